/**
 * Implements `redis.register_function`.
 *
 *   redis.register_function('name', callback)
 *   redis.register_function{function_name='name', callback=…, flags={'no-writes'}, description='…'}
 *
 * Registered functions are collected here until the library loader takes them. It discards them if loading fails.
 */
import type { Profile } from '../base/profiles.js';
import type { Chunk } from './interpreter.js';
import { type Lua, REGISTRY, TYPE } from './lua.js';
import { scriptFlagNamed } from './shebang.js';

/** A function that a library has registered. */
export interface Registered {
  readonly name: string;
  readonly chunk: Chunk;
  /** A bitmask of `SCRIPT_FLAG` values. */
  readonly flags: number;
  readonly description: string | null;
}

const NAME_RULE = 'names can only contain letters, numbers, or underscores(_) and must be at least one character long';
const NOT_NAMED =
  'calling redis.register_function with a single argument is only applicable to Lua table (representing named arguments).';
const ABOVE_ITEM = -2;

export class Registration {
  private readonly found = new Map<string, Registered>();
  /**
   * True while a library is loading. This prevents a function from saving a reference to `register_function` and
   * calling it later.
   */
  isOpen = false;
  /** True if the library may use the flag `allow-key-locking`. */
  hasKeyLocking = false;
  /** The error for the first invalid or repeated name. Valkey reports it only after the library's code has run. */
  private nameError: string | null = null;

  constructor(
    private readonly lua: Lua,
    private readonly profile: Profile,
  ) {}

  /** Returns the functions registered since the last call, and the error that rejects them. */
  take(): { found: Registered[]; nameError: string | null } {
    const taken = { found: [...this.found.values()], nameError: this.nameError };
    this.found.clear();
    this.nameError = null;
    return taken;
  }

  register(state: number): number {
    const { api } = this.lua;
    if (!this.isOpen) return this.fail(state, 'redis.register_function can only be called on FUNCTION LOAD command');
    const count = api.lua_gettop(state);
    if (count < 1 || count > 2) return this.fail(state, 'wrong number of arguments to redis.register_function');
    if (count === 2)
      this.add(state, this.nameAt(state, 1, 'first argument to redis.register_function must be a string'), 2);
    else if (api.lua_type(state, 1) !== TYPE.TABLE) return this.fail(state, NOT_NAMED);
    else this.registerNamed(state);
    return 0;
  }

  private add(state: number, name: string, callback: number): void {
    if (this.lua.api.lua_type(state, callback) !== TYPE.FUNCTION)
      return this.fail(state, 'second argument to redis.register_function must be a function');
    this.keep(state, { name, flags: 0, description: null }, callback);
  }

  private keep(state: number, info: Omit<Registered, 'chunk'>, callback: number): void {
    const { api } = this.lua;
    if (!isName(info.name))
      return this.rejectName(state, `${this.profile.luaServer ? 'Function' : 'Library'} ${NAME_RULE}`);
    if (this.found.has(info.name)) return this.rejectName(state, 'Function already exists in the library');
    api.lua_pushvalue(state, callback);
    this.found.set(info.name, { ...info, chunk: api.luaL_ref(state, REGISTRY) });
  }

  private rejectName(state: number, text: string): void {
    if (this.profile.luaServer) this.nameError ??= text;
    else this.fail(state, text);
  }

  /**
   * Registers a function from the named arguments in the table at stack index 1. Fields are read in iteration order, so
   * if several are invalid, the error names the same field as in Redis.
   */
  private registerNamed(state: number): void {
    const { api } = this.lua;
    let name: string | null = null;
    let description: string | null = null;
    let flags = 0;
    let callback = 0;
    for (api.lua_pushnil(state); api.lua_next(state, 1) !== 0; ) {
      if (api.lua_type(state, ABOVE_ITEM) !== TYPE.STRING)
        return this.fail(state, 'named argument key given to redis.register_function is not a string');
      const top = api.lua_gettop(state);
      const key = this.lua.text(state, ABOVE_ITEM);
      if (key === 'function_name')
        name = this.nameAt(state, top, 'function_name argument given to redis.register_function must be a string');
      else if (key === 'description')
        description = this.nameAt(state, top, 'description argument given to redis.register_function must be a string');
      else if (key === 'callback') callback = this.keepCallback(state, top);
      else if (key === 'flags') flags = this.flagsAt(state, top);
      else return this.fail(state, 'unknown argument given to redis.register_function');
      api.lua_settop(state, top - 1);
    }
    if (name === null) return this.fail(state, 'redis.register_function must get a function name argument');
    if (callback === 0) return this.fail(state, 'redis.register_function must get a callback argument');
    api.lua_rawgeti(state, REGISTRY, callback);
    this.keep(state, { name, flags, description }, api.lua_gettop(state));
    api.luaL_unref(state, REGISTRY, callback);
  }

  private keepCallback(state: number, i: number): number {
    const { api } = this.lua;
    if (api.lua_type(state, i) !== TYPE.FUNCTION)
      return this.fail(state, 'callback argument given to redis.register_function must be a function');
    api.lua_pushvalue(state, i);
    return api.luaL_ref(state, REGISTRY);
  }

  private flagsAt(state: number, i: number): number {
    const { api } = this.lua;
    if (api.lua_type(state, i) !== TYPE.TABLE)
      return this.fail(state, 'flags argument to redis.register_function must be a table representing function flags');
    let flags = 0;
    for (let k = 1; ; k++) {
      api.lua_rawgeti(state, i, k);
      const type = api.lua_type(state, -1);
      if (type === TYPE.NIL) break;
      const name = type === TYPE.STRING ? this.lua.text(state, -1) : '';
      const flag = scriptFlagNamed(name, this.hasKeyLocking);
      if (flag === undefined) return this.fail(state, 'unknown flag given');
      flags |= flag;
      api.lua_settop(state, -2);
    }
    api.lua_settop(state, -2);
    return flags;
  }

  private nameAt(state: number, i: number, otherwise: string): string {
    const type = this.lua.api.lua_type(state, i);
    return type === TYPE.STRING || type === TYPE.NUMBER ? this.lua.text(state, i) : this.fail(state, otherwise);
  }

  private fail(state: number, text: string): never {
    const { lua } = this;
    lua.api.lua_createtable(state, 0, 1);
    lua.pushText(state, `ERR ${this.profile.luaServer ? text.replace('redis.', 'server.') : text}`);
    lua.api.lua_setfield(state, -2, lua.name('err'));
    return lua.api.lua_error(state);
  }
}

function isName(text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    const c = text.charCodeAt(i);
    const letter = c | 32;
    if (!((letter >= 97 && letter <= 122) || (c >= 48 && c <= 57) || c === 95)) return false;
  }
  return text !== '';
}

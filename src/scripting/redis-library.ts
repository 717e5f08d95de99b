/**
 * The `redis` table that scripts use to call commands and change their settings.
 *
 *   redis.call('get', KEYS[1]) ─▶ a Request ─▶ ScriptApi.run ─▶ FromReply ─▶ a value
 *
 * Arguments are copied out of Lua's memory. Commands leave references to their request's buffer in reusable objects,
 * and one such reference would keep all of Lua's memory from being released.
 *
 * `redis.call` raises an error reply as a Lua error, while `redis.pcall` returns it as a table.
 */
import { copyBytes, viewOf } from '../base/bytes.js';
import { ERRORS } from '../base/errors.js';
import type { Profile } from '../base/profiles.js';
import { doubleFormatOf, MAX_DOUBLE_BYTES } from '../base/double-text.js';
import { Request } from '../resp/request.js';
import { FromReply } from './from-reply.js';
import { type Lua, type Native, TYPE } from './lua.js';
import { LuaValues, NOTHING } from './lua-values.js';
import { cString } from './to-reply.js';
import { VALUE_BYTES } from './wasm/lua-layout.js';

/** The location of a command's RESP reply. */
export interface CommandReply {
  readonly buf: Buffer;
  readonly view: DataView;
  readonly at: number;
}

/** The server operations that the `redis` table needs. */
export interface ScriptApi {
  readonly profile: Profile;
  /** Returns the profile's wording of an error text. */
  reword(text: string): string;
  /**
   * Runs a command and returns its reply, or an error message if the command is rejected. The caller must call `done`
   * after reading a reply.
   */
  run(request: Request): CommandReply | string;
  done(): void;
  /** Whether a message of this level would reach the log. */
  isLogged(level: number): boolean;
  /** Implements redis.log. `level` is one of the redis.LOG_* constants, and `text` is a latin1 string. */
  log(level: number, text: string): void;
  /** Implements redis.setresp: selects the protocol version of command replies. */
  setProtocol(resp: 2 | 3): void;
  /** Implements redis.set_repl: selects where subsequent writes are propagated. */
  setPropagation(targets: number): string | null; // returns why it is refused
  /**
   * Implements redis.acl_check_cmd: returns whether the user may run the command, or null if the command does not
   * exist.
   */
  mayRun(request: Request): boolean | 'wrong-arity' | null;
}

/** The debugger's view of the library. */
export interface ScriptObserver {
  /** `request` is null if the arguments are invalid. A string is the reason why the command did not run. */
  called(request: Request | null, reply: CommandReply | string): void;
  breakpoint(): void;
  /** Implements redis.debug, whose arguments are on the stack. */
  debug(state: number): void;
}

export const LOG_LEVEL = { LOG_DEBUG: 0, LOG_VERBOSE: 1, LOG_NOTICE: 2, LOG_WARNING: 3 } as const;
export const REPL_FLAGS = { REPL_NONE: 0, REPL_AOF: 1, REPL_SLAVE: 2, REPL_REPLICA: 2, REPL_ALL: 3 } as const;

/** Longer arguments get a buffer of their own. */
const BUFFER_BYTES = 64 * 1024;
/** As in a client's request, which ends with CRLF, the last argument is not at the very end of the buffer. */
const SPARE_BYTES = 2;

export class RedisLibrary {
  observer: ScriptObserver | null = null;
  private readonly request: Request;
  private readonly buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES + SPARE_BYTES);
  private readonly bufferView = viewOf(this.buffer);
  private readonly fromReply: FromReply;
  private readonly values: LuaValues;
  private readonly err: number;

  constructor(
    private readonly lua: Lua,
    private readonly node: ScriptApi,
    /** Called after each command. */
    private readonly commandOver: () => void,
  ) {
    this.request = new Request(this.buffer, this.bufferView);
    this.values = new LuaValues(lua);
    this.err = this.values.name('err');
    this.fromReply = new FromReply(lua, this.values);
  }

  /** Pushes the `redis` table. Only EVAL scripts get `replicate_commands`, `breakpoint` and `debug`. */
  push(state: number, kind: 'scripts' | 'functions'): void {
    this.lua.pushNatives(state, { ...this.natives(), ...(kind === 'scripts' ? this.forScripts() : {}) });
    this.pushConstants(state, { ...LOG_LEVEL, ...REPL_FLAGS, ...this.versions });
  }

  /** Pushes the restricted `redis` table that a function library sees while it loads. */
  pushForLoading(state: number, register: Native): void {
    this.lua.pushNatives(state, { register_function: register, log: (thread) => this.log(thread) });
    this.pushConstants(state, LOG_LEVEL);
    this.pushConstants(state, this.versions);
  }

  private pushConstants(state: number, values: Readonly<Record<string, number>>): void {
    const { api } = this.lua;
    for (const [name, value] of Object.entries(values)) {
      api.lua_pushnumber(state, value);
      api.lua_setfield(state, -2, this.lua.name(name));
    }
    const { redisVersion, server, version, luaServer } = this.node.profile;
    const texts = {
      REDIS_VERSION: redisVersion,
      ...(luaServer ? { SERVER_NAME: server, VALKEY_VERSION: version } : {}),
    };
    for (const [name, text] of Object.entries(texts)) {
      this.lua.pushText(state, text);
      api.lua_setfield(state, -2, this.lua.name(name));
    }
  }

  private get versions(): Record<string, number> {
    const { redisVersion, version, luaServer } = this.node.profile;
    const packed = (text: string): number => text.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
    return { REDIS_VERSION_NUM: packed(redisVersion), ...(luaServer ? { VALKEY_VERSION_NUM: packed(version) } : {}) };
  }

  private forScripts(): Record<string, Native> {
    const { api } = this.lua;
    const yes: Native = (state) => {
      api.lua_pushboolean(state, 1);
      return 1;
    };
    const breakpoint: Native = (state) => {
      this.observer?.breakpoint();
      api.lua_pushboolean(state, this.observer === null ? 0 : 1);
      return 1;
    };
    const debug: Native = (state) => {
      this.observer?.debug(state);
      return 0;
    };
    return { replicate_commands: yes, breakpoint, debug };
  }

  private natives(): Record<string, Native> {
    return {
      call: (state) => this.call(state, true),
      pcall: (state) => this.call(state, false),
      error_reply: (state) => this.single(state, 'err'),
      status_reply: (state) => this.single(state, 'ok'),
      sha1hex: (state) => this.sha1hex(state),
      log: (state) => this.log(state),
      setresp: (state) => this.setResp(state),
      set_repl: (state) => this.setRepl(state),
      acl_check_cmd: (state) => this.aclCheck(state),
    };
  }

  // ── commands ──────────────────────────────────────────────────────────────

  private call(state: number, raises: boolean): number {
    const { lua } = this;
    const error = this.read(state);
    if (error === null) this.run(state);
    else {
      this.observer?.called(null, this.node.reword(error));
      this.pushField(state, 'err', this.node.reword(error));
    }
    return raises && this.isError(state) ? lua.api.lua_error(state) : 1;
  }

  private run(state: number): void {
    const { node } = this;
    const reply = node.run(this.request);
    this.observer?.called(this.request, reply);
    this.values.clear(state); // pop the arguments, to leave stack space for a deeply nested reply
    if (typeof reply === 'string') return this.pushError(state, reply);
    try {
      this.fromReply.push(state, reply.buf, reply.view, reply.at);
    } finally {
      node.done(); // runs even if Lua runs out of memory
    }
    this.commandOver();
  }

  /** Builds the request from the arguments on the stack. Returns null, or an error for invalid arguments. */
  private read(state: number): string | null {
    const { request, values } = this;
    const count = values.count(state);
    request.restart();
    if (count === 0) return ERRORS.SCRIPT_NO_ARGUMENT;
    const first = values.argument(state, 1);
    const end = first + count * VALUE_BYTES;
    let bytes = 0;
    for (let value = first; value < end; value += VALUE_BYTES) {
      const type = values.type(value);
      if (type === TYPE.STRING) bytes += values.length(value);
      else if (type === TYPE.NUMBER) bytes += MAX_DOUBLE_BYTES;
      else return ERRORS.SCRIPT_ARGUMENT;
    }
    this.copyArguments(first, end, bytes <= BUFFER_BYTES ? this.buffer : this.allocate(state, bytes));
    return null;
  }

  /** Writes the strings and numbers between two addresses of the stack to `buf`, and adds them to the request. */
  private copyArguments(first: number, end: number, buf: Buffer): void {
    const { lua, request, values } = this;
    const view = buf === this.buffer ? this.bufferView : viewOf(buf);
    for (let value = first, at = 0; value < end; value += VALUE_BYTES) {
      const isString = values.type(value) === TYPE.STRING;
      const length = isString ? values.length(value) : this.writeNumber(buf, at, values.number(value)) - at;
      if (isString) copyBytes(buf, view, at, lua.u8, lua.view, values.bytes(value), length);
      request.push(at, length);
      at += length;
    }
    request.start = 0;
    request.buf = buf;
    request.view = view;
  }

  /** The copy has the same limit as Lua's own memory. A script can exceed it by repeating an argument. */
  private allocate(state: number, bytes: number): Buffer {
    try {
      if (bytes <= this.lua.maxBytes) return Buffer.allocUnsafeSlow(bytes + SPARE_BYTES);
    } catch (thrown) {
      if (!(thrown instanceof RangeError)) throw thrown;
    }
    return this.lua.raise(state, 'not enough memory');
  }

  /** Writes a number argument with full precision, and returns its end. */
  private writeNumber(buf: Buffer, at: number, n: number): number {
    const { profile } = this.node;
    // The newer servers first convert a whole number to an integer, so -0 loses its sign.
    return doubleFormatOf(profile)(buf, at, n === 0 && profile.shortestDoubles ? 0 : n);
  }

  /** Pushes the error for a rejected command, flagged as already counted in the error statistics. */
  private pushError(state: number, text: string): void {
    this.pushField(state, 'err', text);
    this.lua.api.lua_pushboolean(state, 1);
    this.lua.api.lua_setfield(state, -2, this.lua.name('ignore_error_stats_update'));
  }

  private isError(state: number): boolean {
    const { values } = this;
    const top = values.top(state);
    if (values.type(top) !== TYPE.TABLE) return false;
    const text = values.field(top, this.err);
    return text !== NOTHING && values.type(text) === TYPE.STRING;
  }

  private pushField(state: number, name: string, text: string): void {
    this.lua.api.lua_createtable(state, 0, 2);
    this.lua.pushText(state, text);
    this.lua.api.lua_setfield(state, -2, this.lua.name(name));
  }

  // ── other functions ───────────────────────────────────────────────────────

  /** Implements error_reply and status_reply, which return a table with one field. */
  private single(state: number, name: 'ok' | 'err'): number {
    const { lua } = this;
    if (lua.api.lua_gettop(state) !== 1 || lua.api.lua_type(state, 1) !== TYPE.STRING) {
      this.pushField(state, 'err', 'ERR wrong number or type of arguments');
      return 1;
    }
    if (name === 'ok') {
      lua.api.lua_createtable(state, 0, 1);
      this.values.push(state, this.values.argument(state, 1));
      lua.api.lua_setfield(state, -2, lua.name(name));
    } else {
      const text = lua.text(state, 1);
      this.pushField(state, name, withCode(cString(text.startsWith('-') ? text.slice(1) : text)));
    }
    return 1;
  }

  private sha1hex(state: number): number {
    const { lua } = this;
    if (lua.api.lua_gettop(state) !== 1) return this.fail(state, 'wrong number of arguments');
    const at = lua.stringAt(state, 1);
    return lua.api.push_sha1(state, at, at === 0 ? 0 : lua.lastLength);
  }

  private log(state: number): number {
    const { lua, node } = this;
    const count = lua.api.lua_gettop(state);
    if (count < 2) return this.fail(state, 'redis.log() requires two arguments or more.');
    if (lua.api.lua_isnumber(state, 1) === 0) return this.fail(state, 'First argument must be a number (log level).');
    const level = Math.trunc(lua.api.lua_tonumber(state, 1));
    if (!(level >= LOG_LEVEL.LOG_DEBUG && level <= LOG_LEVEL.LOG_WARNING))
      return this.failAs(state, ERRORS.SCRIPT_LOG_LEVEL);
    if (!node.isLogged(level)) return 0;
    const words: string[] = [];
    for (let i = 2; i <= count; i++) words.push(lua.text(state, i));
    node.log(level, words.join(' '));
    return 0;
  }

  private setResp(state: number): number {
    const { api } = this.lua;
    if (api.lua_gettop(state) !== 1) return this.fail(state, 'redis.setresp() requires one argument.');
    const resp = Math.trunc(api.lua_tonumber(state, 1));
    if (resp !== 2 && resp !== 3) return this.fail(state, 'RESP version must be 2 or 3.');
    this.node.setProtocol(resp);
    return 0;
  }

  private setRepl(state: number): number {
    const { api } = this.lua;
    if (api.lua_gettop(state) !== 1)
      return this.fail(
        state,
        `redis.set_repl() requires ${this.node.profile.luaOs ? 'one argument' : 'two arguments'}.`,
      );
    const targets = Math.trunc(api.lua_tonumber(state, 1));
    if (!(targets >= REPL_FLAGS.REPL_NONE && targets <= REPL_FLAGS.REPL_ALL)) {
      return this.fail(state, 'Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.');
    }
    const refusal = this.node.setPropagation(targets);
    return refusal ? this.fail(state, refusal) : 0;
  }

  private aclCheck(state: number): number {
    const error = this.read(state);
    if (error !== null) return this.failAs(state, error);
    const may = this.node.mayRun(this.request);
    if (may === null) return this.fail(state, 'Invalid command passed to redis.acl_check_cmd()');
    if (may === 'wrong-arity') return this.fail(state, 'Wrong number of args for redis.acl_check_cmd()');
    this.lua.api.lua_pushboolean(state, may ? 1 : 0);
    return 1;
  }

  private fail(state: number, text: string): never {
    const { luaServer } = this.node.profile;
    return this.failAs(state, `ERR ${luaServer ? text.replace('redis.', 'server.') : text}`);
  }

  private failAs(state: number, text: string): never {
    this.pushField(state, 'err', this.node.reword(text));
    return this.lua.api.lua_error(state);
  }
}

/** Trims line breaks around an error message. A single-word message has no error code, so it gets the prefix `ERR`. */
function withCode(text: string): string {
  const code = text.slice(0, text.indexOf(' ') + 1);
  let [from, to] = [code.length, text.length];
  while (from < to && '\r\n'.includes(text.charAt(from))) from++;
  while (from < to && '\r\n'.includes(text.charAt(to - 1))) to--;
  return (code || 'ERR ') + text.slice(from, to);
}

/**
 * cjson.decode: parses JSON into a Lua value. null becomes cjson.null, because a table cannot hold nil. For duplicate
 * keys, the last value wins.
 *
 * HOT path (benchmarks: scripts, jobs). json_decode (wasm/lua-json.ts) decodes most documents. The parser here starts
 * again with the others, and reports all errors. It is iterative: `ends` and `counts` describe each open table, and the
 * tables and their pending keys are on Lua's stack. Lua's memory may grow with each value, but the input's address does
 * not change.
 */
import type { Lua } from '../lua.js';
import { LuaValues } from '../lua-values.js';
import { JSON_LEVELS } from '../wasm/lua-api.js';
import type { ArrayMetatable } from './json-arrays.js';
import { SETTING } from './json-settings.js';
import { JsonTokens, TOKEN } from './json-tokens.js';
import type { Output } from './output.js';

/** Lua stack slots needed per array (table, value) and per object (table, key, value). */
const LIST_SLOTS = 2;
const OBJECT_SLOTS = 3;

export class JsonDecoder {
  private readonly tokens: JsonTokens;
  private readonly values: LuaValues;
  private depth = 0;
  private maxDepth = 0;
  private marksArrays = false;
  /** For each nesting level: the token that closes the table, and the number of elements read so far. */
  private readonly ends: number[] = [TOKEN.END];
  private readonly counts: number[] = [0];

  constructor(
    private readonly lua: Lua,
    output: Output,
    private readonly arrays: ArrayMetatable | null,
  ) {
    this.tokens = new JsonTokens(lua, output);
    this.values = new LuaValues(lua);
    lua.pushJsonScalar = (state, at) => this.pushScalar(state, at);
  }

  /** Parses the JSON string in the first Lua argument and pushes the decoded value. */
  decode(state: number, settings: number): void {
    const { lua, tokens } = this;
    const at = lua.stringArgument(state, 1);
    const length = lua.lastLength;
    if (length >= 2 && (lua.u8[at] === 0 || lua.u8[at + 1] === 0)) {
      lua.raise(state, 'JSON parser does not support UTF-16 or UTF-32');
    }
    this.depth = 0;
    this.maxDepth = lua.view.getInt32(settings + SETTING.DECODE_DEPTH, true);
    this.marksArrays = lua.view.getInt32(settings + SETTING.ARRAY_METATABLE, true) !== 0;
    tokens.begin(at, length, lua.view.getInt32(settings + SETTING.DECODE_INVALID, true) !== 0);
    if (this.marksArrays || !this.decodeQuickly(state, at)) this.parse(state);
  }

  private parse(state: number): void {
    const { tokens } = this;
    tokens.next(state);
    let isComplete = this.value(state);
    while (this.depth > 0) {
      if (isComplete && !this.store(state)) {
        this.depth--;
        continue;
      }
      if (this.ends[this.depth] === TOKEN.OBJECT_END) this.key(state);
      isComplete = this.value(state);
    }
    tokens.next(state);
    this.expect(state, TOKEN.END, 'the end');
  }

  /** Returns false, and restores the stack, if json_decode declines the document or more input follows it. */
  private decodeQuickly(state: number, at: number): boolean {
    const { tokens } = this;
    const { api } = this.lua;
    tokens.at = api.json_decode(state, at, Math.min(this.maxDepth, JSON_LEVELS));
    if (tokens.at !== 0) {
      tokens.next(state);
      if (tokens.type === TOKEN.END) return true;
    }
    api.lua_settop(state, 1);
    tokens.at = at;
    return false;
  }

  private pushScalar(state: number, at: number): number {
    const { tokens } = this;
    tokens.at = at;
    tokens.next(state);
    if (tokens.type < TOKEN.STRING || tokens.type > TOKEN.NULL) return 0;
    this.value(state);
    return tokens.at;
  }

  /** Pushes the value that starts at the current token. Returns false for a table whose elements are still unread. */
  private value(state: number): boolean {
    const { tokens, lua } = this;
    const { api } = lua;
    switch (tokens.type) {
      case TOKEN.STRING:
        api.lua_pushlstring(state, tokens.stringAt, tokens.stringLength);
        return true;
      case TOKEN.NUMBER:
        this.values.pushNumber(state, tokens.number);
        return true;
      case TOKEN.BOOLEAN:
        this.values.pushBoolean(state, tokens.number !== 0);
        return true;
      case TOKEN.NULL:
        api.lua_pushlightuserdata(state, 0);
        return true;
      case TOKEN.OBJECT:
        return this.open(state, OBJECT_SLOTS, TOKEN.OBJECT_END);
      case TOKEN.LIST:
        return this.open(state, LIST_SLOTS, TOKEN.LIST_END);
      default:
        return this.fail(state, 'value');
    }
  }

  private open(state: number, slots: number, end: number): boolean {
    const { tokens, lua } = this;
    const depth = ++this.depth;
    if (depth > this.maxDepth || !this.values.reserve(state, slots)) {
      lua.raise(state, `Found too many nested data structures (${depth}) at character ${tokens.offset}`);
    }
    tokens.next(state);
    this.ends[depth] = end;
    this.counts[depth] = 0;
    const isEmpty = tokens.type === end;
    lua.api.lua_createtable(state, 0, 0);
    if (this.marksArrays && end === TOKEN.LIST_END) this.arrays?.mark(state);
    if (isEmpty) this.depth--;
    return isEmpty;
  }

  /**
   * Adds the value on top of the stack to the open table. If another value follows, reads its first token and returns
   * true.
   */
  private store(state: number): boolean {
    const { tokens, lua, depth } = this;
    const end = this.ends[depth]!;
    const count = ++this.counts[depth]!;
    if (end === TOKEN.OBJECT_END) lua.api.lua_rawset(state, -3);
    else this.values.popIntoItem(state, count);
    tokens.next(state);
    if (tokens.type === end) return false;
    this.expect(state, TOKEN.COMMA, end === TOKEN.OBJECT_END ? 'comma or object end' : 'comma or array end');
    tokens.next(state);
    return true;
  }

  private key(state: number): void {
    const { tokens } = this;
    this.expect(state, TOKEN.STRING, 'object key string');
    this.lua.api.lua_pushlstring(state, tokens.stringAt, tokens.stringLength);
    tokens.next(state);
    this.expect(state, TOKEN.COLON, 'colon');
    tokens.next(state);
  }

  private expect(state: number, type: number, name: string): void {
    if (this.tokens.type !== type) this.fail(state, name);
  }

  private fail(state: number, expected: string): never {
    return this.lua.raise(state, `Expected ${expected} but found ${this.tokens.found}`);
  }
}

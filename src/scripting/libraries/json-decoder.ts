/**
 * cjson.decode: parses JSON into a Lua value. null becomes cjson.null, because a table cannot hold nil. For duplicate
 * keys, the last value wins.
 *
 * HOT path (benchmark: scripts). The parser is iterative: `levels` records the kind of each open table, and the tables
 * and their pending keys are on Lua's stack. Lua's memory may grow with each value, but the input's address does not
 * change.
 */
import type { Lua } from '../lua.js';
import type { ArrayMetatable } from './json-arrays.js';
import { SETTING } from './json-settings.js';
import { JsonTokens, TOKEN } from './json-tokens.js';
import type { Output } from './output.js';

const IS_OBJECT = 0;
/** Lua stack slots needed per array (table, value) and per object (table, key, value). */
const LIST_SLOTS = 2;
const OBJECT_SLOTS = 3;

export class JsonDecoder {
  private readonly tokens: JsonTokens;
  private depth = 0;
  private maxDepth = 0;
  private marksArrays = false;
  /** For each nesting level: 0 for an object, or the index of the current element for an array. */
  private readonly levels: number[] = [IS_OBJECT];

  constructor(
    private readonly lua: Lua,
    output: Output,
    private readonly arrays: ArrayMetatable | null,
  ) {
    this.tokens = new JsonTokens(lua, output);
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
    tokens.next(state);
    let isComplete = this.value(state);
    while (this.depth > 0) {
      if (isComplete && !this.store(state)) {
        this.depth--;
        continue;
      }
      if (this.levels[this.depth] === IS_OBJECT) this.key(state);
      isComplete = this.value(state);
    }
    tokens.next(state);
    this.expect(state, TOKEN.END, 'the end');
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
        api.lua_pushnumber(state, tokens.number);
        return true;
      case TOKEN.BOOLEAN:
        api.lua_pushboolean(state, tokens.number);
        return true;
      case TOKEN.NULL:
        api.lua_pushlightuserdata(state, 0);
        return true;
      case TOKEN.OBJECT:
        return this.open(state, IS_OBJECT, OBJECT_SLOTS, TOKEN.OBJECT_END);
      case TOKEN.LIST:
        return this.open(state, 1, LIST_SLOTS, TOKEN.LIST_END);
      default:
        return this.fail(state, 'value');
    }
  }

  private open(state: number, level: number, slots: number, end: number): boolean {
    const { tokens, lua } = this;
    const depth = ++this.depth;
    if (depth > this.maxDepth || lua.api.lua_checkstack(state, slots) === 0) {
      lua.raise(state, `Found too many nested data structures (${depth}) at character ${tokens.offset}`);
    }
    lua.api.lua_createtable(state, 0, 0);
    if (this.marksArrays && level !== IS_OBJECT) this.arrays?.mark(state);
    tokens.next(state);
    this.levels[depth] = level;
    if (tokens.type !== end) return false;
    this.depth--;
    return true;
  }

  /**
   * Stores the value on top of the stack in the open table. If another value follows, reads its first token and returns
   * true.
   */
  private store(state: number): boolean {
    const { tokens, lua, levels, depth } = this;
    const i = levels[depth]!;
    if (i === IS_OBJECT) lua.api.lua_rawset(state, -3);
    else {
      lua.api.lua_rawseti(state, -2, i);
      levels[depth] = i + 1;
    }
    tokens.next(state);
    if (tokens.type === (i === IS_OBJECT ? TOKEN.OBJECT_END : TOKEN.LIST_END)) return false;
    this.expect(state, TOKEN.COMMA, i === IS_OBJECT ? 'comma or object end' : 'comma or array end');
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

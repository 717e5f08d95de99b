/**
 * Encodes Lua values as MessagePack.
 *
 *   1  01     -1  ff     300  cd 01 2c     0.5  ca 3f000000     0.1  cb 3fb9…     'ab'  a2 61 62     nil, functions  c0
 *   {1, 2}  92 01 02     {a = 1}  81 a1 61 01     {}  90      a table is an array if its keys are exactly 1 to n
 *
 * HOT path (benchmark: scripts). Recursion is safe here, because a table nested more than 16 levels deep is encoded as
 * nil.
 */
import { type Lua, TYPE } from '../lua.js';
import { HALVES, split, truncated } from './int64.js';
import type { Output } from './output.js';

const MAX_NESTING = 16;
/** The maximum size of an encoded number: one type byte and eight data bytes. */
const LONGEST = 9;
const [NIL, FALSE, TRUE, FLOAT, DOUBLE] = [0xc0, 0xc2, 0xc3, 0xca, 0xcb];
const [UINT8, UINT16, UINT32, UINT64] = [0xcc, 0xcd, 0xce, 0xcf];
const [INT8, INT16, INT32, INT64] = [0xd0, 0xd1, 0xd2, 0xd3];
const [STRING8, STRING16, STRING32, LIST16, MAP16] = [0xd9, 0xda, 0xdb, 0xdc, 0xde];
const [SHORT_MAP, SHORT_LIST, SHORT_STRING] = [0x80, 0x90, 0xa0];

export class MessagePacker {
  constructor(
    private readonly lua: Lua,
    private readonly output: Output,
  ) {}

  /** Pops the top of the stack and encodes it. */
  pack(state: number, level: number): void {
    const { api } = this.lua;
    const { output } = this;
    switch (api.lua_type(state, -1)) {
      case TYPE.STRING:
        this.string(state);
        break;
      case TYPE.NUMBER:
        this.number(state, api.lua_tonumber(state, -1));
        break;
      case TYPE.BOOLEAN:
        output.byte(state, api.lua_toboolean(state, -1) === 0 ? FALSE : TRUE);
        break;
      case TYPE.TABLE:
        if (level === MAX_NESTING) output.byte(state, NIL);
        else if (this.isList(state)) this.list(state, level + 1);
        else this.map(state, level + 1);
        break;
      default:
        output.byte(state, NIL);
    }
    api.lua_settop(state, -2);
  }

  // ── tables ────────────────────────────────────────────────────────────────

  /** Whether the table's keys are exactly 1 to n. Keys must fit in a C int. */
  private isList(state: number): boolean {
    const { lua } = this;
    const { api } = lua;
    const top = api.lua_gettop(state);
    let count = 0;
    let max = 0;
    api.luaL_checkstack(state, 2, lua.name('in function table_is_an_array'));
    api.lua_pushnil(state);
    while (api.lua_next(state, -2) !== 0) {
      api.lua_settop(state, -2);
      const key = api.lua_type(state, -1) === TYPE.NUMBER ? api.lua_tonumber(state, -1) : 0;
      if (key <= 0 || key !== (key | 0)) {
        api.lua_settop(state, top);
        return false;
      }
      if (key > max) max = key;
      count++;
    }
    return max === count;
  }

  private list(state: number, level: number): void {
    const { lua } = this;
    const length = lua.api.lua_objlen(state, -1);
    this.header(state, length, SHORT_LIST, LIST16);
    lua.api.luaL_checkstack(state, 1, lua.name('in function mp_encode_lua_table_as_array'));
    for (let i = 1; i <= length; i++) {
      lua.api.lua_rawgeti(state, -1, i);
      this.pack(state, level);
    }
  }

  private map(state: number, level: number): void {
    const { lua } = this;
    const { api } = lua;
    let length = 0;
    api.luaL_checkstack(state, 3, lua.name('in function mp_encode_lua_table_as_map'));
    for (api.lua_pushnil(state); api.lua_next(state, -2) !== 0; length++) api.lua_settop(state, -2);
    this.header(state, length, SHORT_MAP, MAP16);
    api.lua_pushnil(state);
    while (api.lua_next(state, -2) !== 0) {
      api.lua_pushvalue(state, -2);
      this.pack(state, level);
      this.pack(state, level);
    }
  }

  /**
   * Writes an array or map header. `short` is the type byte for up to 15 elements, `middle` is the type byte for a
   * 16-bit length, and `middle + 1` is the type byte for a 32-bit length.
   */
  private header(state: number, length: number, short: number, middle: number): void {
    if (length <= 15) this.output.byte(state, short | length);
    else if (length <= 0xffff) this.marked(state, middle, length, 2);
    else this.marked(state, middle + 1, length, 4);
  }

  // ── strings and numbers ───────────────────────────────────────────────────

  private string(state: number): void {
    const { lua, output } = this;
    const at = lua.stringAt(state, -1);
    const length = lua.lastLength;
    if (length < 32) output.byte(state, SHORT_STRING | length);
    else if (length <= 0xff) this.marked(state, STRING8, length, 1);
    else if (length <= 0xffff) this.marked(state, STRING16, length, 2);
    else this.marked(state, STRING32, length, 4);
    output.copy(state, at, length);
  }

  /** Writes a number. An integer uses the shortest encoding that holds it. */
  private number(state: number, n: number): void {
    if (truncated(n) !== n) this.fraction(state, n);
    else if (n >= 0) this.natural(state, n);
    else if (n >= -32) this.output.byte(state, n & 0xff);
    else if (n >= -128) this.marked(state, INT8, n, 1);
    else if (n >= -32768) this.marked(state, INT16, n, 2);
    else if (n >= -(2 ** 31)) this.marked(state, INT32, n, 4);
    else this.long(state, INT64, n);
  }

  private natural(state: number, n: number): void {
    if (n <= 127) this.output.byte(state, n);
    else if (n <= 0xff) this.marked(state, UINT8, n, 1);
    else if (n <= 0xffff) this.marked(state, UINT16, n, 2);
    else if (n <= 0xffffffff) this.marked(state, UINT32, n, 4);
    else this.long(state, UINT64, n);
  }

  private fraction(state: number, n: number): void {
    const { lua, output } = this;
    output.reserve(state, LONGEST);
    const isShort = Math.fround(n) === n;
    lua.u8[output.end++] = isShort ? FLOAT : DOUBLE;
    if (isShort) lua.view.setFloat32(output.end, n);
    else lua.view.setFloat64(output.end, n);
    output.end += isShort ? 4 : 8;
  }

  /** Writes a type byte followed by the low bytes of `n`, big-endian. */
  private marked(state: number, mark: number, n: number, bytes: number): void {
    const { output } = this;
    output.reserve(state, LONGEST);
    const { u8 } = this.lua;
    u8[output.end++] = mark;
    for (let shift = (bytes - 1) * 8; shift >= 0; shift -= 8) u8[output.end++] = (n >>> shift) & 0xff;
  }

  private long(state: number, mark: number, n: number): void {
    const { lua, output } = this;
    output.reserve(state, LONGEST);
    lua.u8[output.end++] = mark;
    split(n);
    lua.view.setInt32(output.end, HALVES.high);
    lua.view.setUint32(output.end + 4, HALVES.low);
    output.end += 8;
  }
}

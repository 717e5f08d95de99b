/**
 * Decodes MessagePack into Lua values.
 *
 * HOT path (benchmark: scripts). The decoder is iterative, so deep nesting cannot overflow the JavaScript stack.
 * `remaining` and `index` hold the position in each open table. The tables and their pending keys are on Lua's stack,
 * which is limited to 8000 values. The input's address does not change when Lua's memory grows.
 */
import type { Lua } from '../lua.js';
import { LuaValues } from '../lua-values.js';
import { join } from './int64.js';

const TOO_MANY = 'too many return values at once; use unpack_one or unpack_limit instead.';
const NO_ROOM_FOR_KEY = 'in function mp_decode_to_lua_array';
const MAP = 0;

export class MessageUnpacker {
  private readonly values: LuaValues;
  private at = 0;
  private end = 0;
  private depth = 0;
  /** For each nesting level, the number of values left to read. Map keys count as values. */
  private readonly remaining: number[] = [0];
  /** For each nesting level, the index of the next array element, or 0 for a map. */
  private readonly index: number[] = [MAP];

  constructor(private readonly lua: Lua) {
    this.values = new LuaValues(lua);
  }

  /** Starts decoding the bytes between the addresses `at` and `end` in Lua's memory. */
  begin(at: number, end: number): void {
    this.at = at;
    this.end = end;
  }

  get left(): number {
    return this.end - this.at;
  }

  /** Decodes one complete value, including any nested tables, and pushes it. */
  unpack(state: number): void {
    this.depth = 0;
    let isComplete = this.value(state);
    while (this.depth > 0) {
      if (isComplete && !this.store(state)) {
        this.depth--;
        continue;
      }
      const i = this.index[this.depth]!;
      if (i !== MAP) {
        this.index[this.depth] = i + 1;
        this.values.pushNumber(state, i);
      }
      isComplete = this.value(state);
    }
  }

  /**
   * Pops a value into the table being built. A map key stays on the stack until its value has been decoded. Returns
   * true if the table has more values to read.
   */
  private store(state: number): boolean {
    const { depth } = this;
    const remaining = --this.remaining[depth]!;
    if (this.index[depth] !== MAP || remaining % 2 === 0) this.lua.api.lua_rawset(state, -3);
    return remaining > 0;
  }

  /** Pushes the next scalar or a new table. Returns false for a table whose elements are still unread. */
  private value(state: number): boolean {
    const { lua } = this;
    this.need(state, 1);
    this.reserve(state, TOO_MANY);
    const mark = lua.u8[this.at]!;
    if (mark < 0x80 || mark >= 0xe0) return this.number(state, 1, mark < 0x80 ? mark : mark - 256);
    if (mark < 0x90) return this.map(state, 1, mark & 15);
    if (mark < 0xa0) return this.list(state, 1, mark & 15);
    if (mark < 0xc0) return this.string(state, 1, mark & 31);
    return this.marked(state, mark);
  }

  private marked(state: number, mark: number): boolean {
    switch (mark) {
      case 0xc0:
        this.lua.api.lua_pushnil(state);
        this.at++;
        return true;
      case 0xc2:
      case 0xc3:
        this.lua.api.lua_pushboolean(state, mark - 0xc2);
        this.at++;
        return true;
      case 0xd9:
        return this.string(state, 2, this.unsigned(state, 1));
      case 0xda:
        return this.string(state, 3, this.unsigned(state, 2));
      case 0xdb:
        return this.string(state, 5, this.unsigned(state, 4));
      case 0xdc:
        return this.list(state, 3, this.unsigned(state, 2));
      case 0xdd:
        return this.list(state, 5, this.unsigned(state, 4));
      case 0xde:
        return this.map(state, 3, this.unsigned(state, 2));
      case 0xdf:
        return this.map(state, 5, this.unsigned(state, 4));
      default:
        return this.markedNumber(state, mark);
    }
  }

  private markedNumber(state: number, mark: number): boolean {
    const { view } = this.lua;
    const at = this.at + 1;
    switch (mark) {
      case 0xca:
        this.need(state, 5);
        return this.number(state, 5, view.getFloat32(at));
      case 0xcb:
        this.need(state, 9);
        return this.number(state, 9, view.getFloat64(at));
      case 0xcc:
        return this.number(state, 2, this.unsigned(state, 1));
      case 0xcd:
        return this.number(state, 3, this.unsigned(state, 2));
      case 0xce:
        return this.number(state, 5, this.unsigned(state, 4));
      case 0xd0:
        return this.number(state, 2, (this.unsigned(state, 1) << 24) >> 24);
      case 0xd1:
        return this.number(state, 3, (this.unsigned(state, 2) << 16) >> 16);
      case 0xd2:
        return this.number(state, 5, this.unsigned(state, 4) | 0);
      case 0xcf: // uint64 is read as signed, so values from 2^63 become negative
      case 0xd3:
        this.need(state, 9);
        return this.number(state, 9, join(view.getInt32(at), view.getUint32(at + 4)));
      default:
        return this.lua.raise(state, 'Bad data format in input.');
    }
  }

  /** Reserves one stack slot, or raises Lua's stack overflow error with the given reason. */
  private reserve(state: number, reason: string): void {
    if (!this.values.reserve(state, 1)) this.lua.api.luaL_checkstack(state, 1, this.lua.name(reason));
  }

  private need(state: number, bytes: number): void {
    if (this.left < bytes) this.lua.raise(state, 'Missing bytes in input.');
  }

  /** Reads the big-endian unsigned integer after the type byte. */
  private unsigned(state: number, bytes: number): number {
    this.need(state, 1 + bytes);
    const { u8 } = this.lua;
    let n = 0;
    for (let i = 1; i <= bytes; i++) n = n * 256 + u8[this.at + i]!;
    return n;
  }

  private number(state: number, bytes: number, n: number): boolean {
    this.at += bytes;
    this.values.pushNumber(state, n);
    return true;
  }

  private string(state: number, header: number, length: number): boolean {
    this.need(state, header + length);
    this.lua.api.lua_pushlstring(state, this.at + header, length);
    this.at += header + length;
    return true;
  }

  private list(state: number, header: number, length: number): boolean {
    this.lua.api.lua_createtable(state, 0, 0);
    this.reserve(state, NO_ROOM_FOR_KEY);
    return this.open(header, length, 1);
  }

  private map(state: number, header: number, length: number): boolean {
    this.lua.api.lua_createtable(state, 0, 0);
    return this.open(header, length * 2, MAP);
  }

  private open(header: number, values: number, index: number): boolean {
    this.at += header;
    if (values === 0) return true;
    this.depth++;
    this.remaining[this.depth] = values;
    this.index[this.depth] = index;
    return false;
  }
}

/**
 * Encodes Lua values as MessagePack.
 *
 *   1  01     -1  ff     300  cd 01 2c     0.5  ca 3f000000     0.1  cb 3fb9…     'ab'  a2 61 62     nil, functions  c0
 *   {1, 2}  92 01 02     {a = 1}  81 a1 61 01     {}  90      a table is an array if its keys are exactly 1 to n
 *
 * HOT path (benchmark: lua). Recursion is safe here, because a table nested more than 16 levels deep is encoded as
 * nil. Values are read at their addresses, which stay valid because no Lua code and no collection runs meanwhile.
 */
import { type Lua, TYPE } from '../lua.js';
import { LuaValues, NOTHING } from '../lua-values.js';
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
  private readonly values: LuaValues;

  constructor(
    private readonly lua: Lua,
    private readonly output: Output,
  ) {
    this.values = new LuaValues(lua);
  }

  /** Encodes the argument at stack index `i`. */
  packArgument(state: number, i: number): void {
    this.pack(state, this.values.argument(state, i), 0);
  }

  private pack(state: number, value: number, level: number): void {
    const { output, values } = this;
    const type = values.type(value);
    if (type === TYPE.STRING) this.string(state, value);
    else if (type === TYPE.NUMBER) this.number(state, values.number(value));
    else if (type === TYPE.BOOLEAN) output.byte(state, values.boolean(value) ? TRUE : FALSE);
    else if (type === TYPE.TABLE && level < MAX_NESTING) this.table(state, value, level + 1);
    else output.byte(state, NIL);
  }

  // ── tables ────────────────────────────────────────────────────────────────

  /** A table is an array if its keys are exactly 1 to n. They must fit in a C int. */
  private table(state: number, table: number, level: number): void {
    const { values } = this;
    let count = 0;
    let max = 0;
    let hasOnlyIndexes = true;
    for (let i = values.nextPosition(table, 1); i !== 0; i = values.nextPosition(table, i + 1), count++) {
      const at = values.keyAt(table, i);
      const key = at === NOTHING ? i : values.type(at) === TYPE.NUMBER ? values.number(at) : 0;
      if (key <= 0 || key !== (key | 0)) hasOnlyIndexes = false;
      else if (key > max) max = key;
    }
    this.lua.addWork(values.arrayLength(table) + values.nodeCount(table)); // a large table may be empty
    if (hasOnlyIndexes && max === count) this.list(state, table, count, level);
    else this.map(state, table, count, level);
  }

  private list(state: number, table: number, count: number, level: number): void {
    this.header(state, count, SHORT_LIST, LIST16);
    for (let i = 1; i <= count; i++) this.pack(state, this.values.item(table, i), level);
  }

  private map(state: number, table: number, count: number, level: number): void {
    const { values } = this;
    this.header(state, count, SHORT_MAP, MAP16);
    for (let i = values.nextPosition(table, 1); i !== 0; i = values.nextPosition(table, i + 1)) {
      const key = values.keyAt(table, i);
      if (key === NOTHING) this.natural(state, i);
      else this.pack(state, key, level);
      this.pack(state, values.valueAt(table, i), level);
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

  private string(state: number, value: number): void {
    const { output, values } = this;
    const length = values.length(value);
    if (length < 32) output.byte(state, SHORT_STRING | length);
    else if (length <= 0xff) this.marked(state, STRING8, length, 1);
    else if (length <= 0xffff) this.marked(state, STRING16, length, 2);
    else this.marked(state, STRING32, length, 4);
    output.copy(state, values.bytes(value), length);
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

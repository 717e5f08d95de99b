/**
 * cjson.encode: serialises a Lua value as JSON.
 *
 *   {1,2,nil,4}  [1,2,null,4]     {}  {}     {a=1}  {"a":1}     {[3]=1}  [null,null,1]     {[11]=1}  an error
 *   0.1  0.1     2^53  9.007199254741e+15    "a/b"  "a\/b"      bytes above 127 are copied unchanged
 *
 * HOT path (benchmarks: scripts, jobs). json_encode (wasm/lua-json.ts) encodes most values. The encoder here starts
 * again with the others, and reports all errors. It reads Lua's memory directly (lua-values.ts) and is iterative:
 * `next` and `last` hold the position in each open table, and the tables are on Lua's stack, which is limited to 8000
 * values.
 */
import { writeDigits } from '../../base/bytes.js';
import { GLOBALS, type Lua, TYPE } from '../lua.js';
import { LuaValues, NOTHING } from '../lua-values.js';
import { JSON_LEVELS } from '../wasm/lua-api.js';
import type { ArrayMetatable } from './json-arrays.js';
import { AS_NULL, SETTING, DEFAULT_PRECISION } from './json-settings.js';
import type { Output } from './output.js';

const [QUOTE, COMMA, ZERO, COLON, BACKSLASH, LETTER_U] = [34, 44, 48, 58, 92, 117];
const [OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = [91, 93, 123, 125];
const HEX = Buffer.from('0123456789abcdef');
/** cjson.null is the only light userdata that scripts can obtain. */
const CJSON_NULL = TYPE.LIGHT_USERDATA;
/** The length of the longest escape sequence, such as `\u001f`. */
const LONGEST_ESCAPE = 6;
/** The maximum length of a formatted number: 14 digits, a sign, a decimal point and an exponent. */
const LONGEST_NUMBER = 24;
/** Integers of this magnitude or larger need an exponent in Lua's default format, %.14g. */
const TOO_LONG = 1e14;
/** Lua stack slots for a table and its key, or for a number and its string. */
const STACK_SLOTS = 2;
/** A higher ratio can overflow in `isTooSparse`. As in Redis, even an array without holes is then too sparse. */
const MAX_SAFE_RATIO = 16;

/** The escape character for each byte, or 0 if the byte is written unescaped. */
const ESCAPES = new Uint8Array(256).fill(LETTER_U, 0, 32);
ESCAPES[127] = LETTER_U;
for (const [byte, letter] of Object.entries({
  8: 'b',
  9: 't',
  10: 'n',
  12: 'f',
  13: 'r',
  34: '"',
  47: '/',
  92: '\\',
})) {
  ESCAPES[Number(byte)] = letter.charCodeAt(0);
}

export class JsonEncoder {
  private readonly values: LuaValues;
  private settings = 0;
  private depth = 0;
  /** For each nesting level, the position of the next element to encode. */
  private readonly next: number[] = [0];
  /** For each nesting level, the array's length, or 0 if the table is encoded as an object. */
  private readonly last: number[] = [0];

  constructor(
    private readonly lua: Lua,
    private readonly output: Output,
    private readonly arrays: ArrayMetatable | null,
  ) {
    this.values = new LuaValues(lua);
  }

  /** Encodes the first Lua argument into the output buffer. */
  encode(state: number, settings: number): void {
    this.settings = settings;
    this.depth = 0;
    this.output.restart();
    if (this.encodeQuickly(state)) return;
    this.value(state, this.values.argument(state, 1));
    while (this.depth > 0) {
      if (this.last[this.depth]! > 0) this.element(state);
      else this.field(state);
    }
  }

  /** Returns false if json_encode declines the value. That includes a text for which the buffer must grow. */
  private encodeQuickly(state: number): boolean {
    const { output } = this;
    if (this.setting(SETTING.PRECISION) !== DEFAULT_PRECISION) return false;
    if (this.setting(SETTING.SPARSE_RATIO) > MAX_SAFE_RATIO) return false;
    const levels = Math.min(this.setting(SETTING.ENCODE_DEPTH), JSON_LEVELS);
    const end = this.lua.api.json_encode(this.values.argument(state, 1), output.end, output.limit, levels);
    if (end !== 0) output.end = end;
    return end !== 0;
  }

  private setting(which: number): number {
    return this.lua.view.getInt32(this.settings + which, true);
  }

  /** Writes a scalar, or opens a table by writing its opening bracket. */
  private value(state: number, value: number): void {
    const { values } = this;
    const type = value === NOTHING ? TYPE.NIL : values.type(value);
    if (type === TYPE.STRING) this.string(state, value);
    else if (type === TYPE.NUMBER) this.number(state, values.number(value));
    else if (type === TYPE.TABLE) this.open(state, value);
    else if (type === TYPE.BOOLEAN) this.word(state, values.boolean(value) ? 'true' : 'false');
    else if (type === TYPE.NIL || type === CJSON_NULL) this.word(state, 'null');
    else this.refuse(state, type, 'type not supported');
  }

  // ── tables ────────────────────────────────────────────────────────────────

  private open(state: number, table: number): void {
    const { api } = this.lua;
    // Redis also keeps the object's key on the stack. Push a placeholder, so the stack overflows at the same depth.
    if (this.isInObject) this.values.push(state, table);
    this.values.push(state, table);
    const depth = ++this.depth;
    if (depth > this.setting(SETTING.ENCODE_DEPTH) || !this.values.reserve(state, STACK_SLOTS)) {
      this.lua.raise(state, `Cannot serialise, excessive nesting (${depth})`);
    }
    const isMarked = this.values.hasMetatable(this.values.top(state)) && this.arrays?.isMarked(state) === true;
    const length = isMarked ? api.lua_objlen(state, -1) : this.listLength(state, this.values.top(state));
    // Each element takes at least two bytes, so an array that cannot fit is rejected up front.
    if (length * 2 > this.lua.maxBytes) this.lua.raise(state, 'not enough memory');
    this.next[depth] = 1;
    this.last[depth] = length;
    this.output.byte(state, isMarked || length > 0 ? OPEN_LIST : OPEN_OBJECT);
    if (isMarked && length === 0) this.close(state, CLOSE_LIST);
  }

  private close(state: number, bracket: number): void {
    this.output.byte(state, bracket);
    this.depth--;
    this.values.drop(state);
    if (this.isInObject) this.values.drop(state);
  }

  private get isInObject(): boolean {
    return this.depth > 0 && this.last[this.depth] === 0;
  }

  /** Writes the next element of the innermost array, or closes the array. */
  private element(state: number): void {
    const { depth } = this;
    const i = this.next[depth]!;
    if (i > this.last[depth]!) return this.close(state, CLOSE_LIST);
    if (i > 1) this.output.byte(state, COMMA);
    this.next[depth] = i + 1;
    this.value(state, this.values.item(this.values.top(state), i));
  }

  /** Writes the next field of the innermost object, or closes the object. */
  private field(state: number): void {
    const { values, depth, output } = this;
    const table = values.top(state);
    const i = values.nextPosition(table, this.next[depth]!);
    if (i === 0) return this.close(state, CLOSE_OBJECT);
    const isFirst = this.lua.u8[output.end - 1] === OPEN_OBJECT; // no value ends with an opening brace
    if (!isFirst) output.byte(state, COMMA);
    this.next[depth] = i + 1;
    const value = values.valueAt(table, i);
    const key = values.keyAt(table, i);
    if (key === NOTHING) this.numberedKey(state, i);
    else if (values.type(key) === TYPE.STRING) this.string(state, key);
    else if (values.type(key) === TYPE.NUMBER) this.numberedKey(state, values.number(key));
    else this.refuse(state, values.type(key), 'table key must be a number or string');
    output.byte(state, COLON);
    this.value(state, value);
  }

  private numberedKey(state: number, n: number): void {
    this.output.byte(state, QUOTE);
    this.number(state, n);
    this.output.byte(state, QUOTE);
  }

  /**
   * Returns the highest index if all keys are positive integers, otherwise 0. As in Redis, the index is converted to a
   * C int, so an index of 2^31 or more becomes INT_MIN.
   */
  private listLength(state: number, table: number): number {
    const { values } = this;
    let max = 0;
    let items = 0;
    for (let i = values.nextPosition(table, 1); i !== 0; i = values.nextPosition(table, i + 1)) {
      const at = values.keyAt(table, i);
      const key = at === NOTHING ? i : values.type(at) === TYPE.NUMBER ? values.number(at) : 0;
      if (!(key >= 1 && Math.floor(key) === key)) return 0;
      if (key > max) max = key < 2 ** 31 ? key : -(2 ** 31);
      items++;
    }
    return this.isTooSparse(state, max, items) ? 0 : Math.max(0, max);
  }

  private isTooSparse(state: number, max: number, items: number): boolean {
    const ratio = this.setting(SETTING.SPARSE_RATIO);
    if (ratio === 0 || max <= Math.imul(items, ratio) || max <= this.setting(SETTING.SPARSE_SAFE)) return false;
    if (this.setting(SETTING.SPARSE_CONVERT) === 0) this.refuse(state, TYPE.TABLE, 'excessively sparse array');
    return true;
  }

  // ── scalars ───────────────────────────────────────────────────────────────

  private string(state: number, value: number): void {
    const { lua, output, values } = this;
    const from = values.bytes(value);
    const stop = from + values.length(value);
    output.reserve(state, stop - from + 2);
    let { u8 } = lua;
    let to = output.end;
    u8[to++] = QUOTE;
    for (let p = from; p < stop; p++) {
      const byte = u8[p]!;
      const letter = ESCAPES[byte]!;
      if (letter === 0) {
        u8[to++] = byte;
        continue;
      }
      output.end = to;
      output.reserve(state, LONGEST_ESCAPE + stop - p);
      u8 = lua.u8;
      to = output.end;
      u8[to++] = BACKSLASH;
      u8[to++] = letter;
      if (letter !== LETTER_U) continue;
      u8[to++] = ZERO;
      u8[to++] = ZERO;
      u8[to++] = HEX[byte >> 4]!;
      u8[to++] = HEX[byte & 15]!;
    }
    u8[to++] = QUOTE;
    output.end = to;
  }

  private number(state: number, n: number): void {
    const { lua, output } = this;
    if (!Number.isFinite(n)) return this.invalidNumber(state, n);
    const precision = this.setting(SETTING.PRECISION);
    if (precision !== DEFAULT_PRECISION) return this.roundedNumber(state, n, precision);
    if (Number.isInteger(n) && Math.abs(n) < TOO_LONG && !Object.is(n, -0)) {
      output.reserve(state, LONGEST_NUMBER);
      output.end = writeDigits(lua.u8, output.end, n);
    } else this.asText(state, n);
  }

  private invalidNumber(state: number, n: number): void {
    const how = this.setting(SETTING.ENCODE_INVALID);
    if (how === 0) this.refuse(state, TYPE.NUMBER, 'must not be NaN or Inf');
    else if (how === AS_NULL) this.word(state, 'null');
    else if (Number.isNaN(n)) this.word(state, 'nan');
    else this.asText(state, n);
  }

  /** Writes a number in Lua's default format, %.14g. */
  private asText(state: number, n: number): void {
    this.values.pushNumber(state, n);
    this.takeText(state);
  }

  /** Writes a number with reduced precision, using string.format. */
  private roundedNumber(state: number, n: number, precision: number): void {
    const { lua } = this;
    lua.api.luaL_checkstack(state, STACK_SLOTS, lua.name('no room for a number'));
    lua.api.lua_getfield(state, GLOBALS, lua.name('string'));
    lua.api.lua_getfield(state, -1, lua.name('format'));
    lua.api.lua_replace(state, -2);
    lua.pushName(state, `%.${precision}g`);
    lua.api.lua_pushnumber(state, n);
    lua.api.lua_call(state, 2, 1);
    this.takeText(state);
  }

  private takeText(state: number): void {
    const { lua, output } = this;
    const at = lua.stringAt(state, -1);
    output.copy(state, at, lua.lastLength);
    lua.api.lua_settop(state, -2);
  }

  private word(state: number, text: string): void {
    const { output } = this;
    output.reserve(state, text.length);
    for (let i = 0; i < text.length; i++) this.lua.u8[output.end++] = text.charCodeAt(i);
  }

  private refuse(state: number, type: number, why: string): never {
    const { lua } = this;
    return lua.raise(state, `Cannot serialise ${lua.cText(lua.api.lua_typename(state, type))}: ${why}`);
  }
}

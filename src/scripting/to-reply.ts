/**
 * Converts a script's return value to a RESP reply. from-reply.ts does the reverse.
 *
 *   "a"  $1 a     3.9  :3     false nil  $-1     true  :1, or #t after redis.setresp(3)
 *   {err=…}  {ok=…}  {double=…}  {big_number=…}  {verbatim_string=…}  {map=…}  {set=…}     checked in this order
 *   {1, 2, nil, 3}   *2       an array ends at its first nil
 *
 * The reply is written while the value is read, without an intermediate copy. Scripts control the nesting depth, so the
 * conversion uses an explicit stack (`open`) instead of recursion.
 *
 * HOT path (benchmark: scripts). Values are addresses in Lua's memory. They stay valid because no Lua code runs during
 * the conversion.
 */
import type { ReplyWriter } from '../resp/writer.js';
import { type Lua, TYPE } from './lua.js';
import { LuaValues, NOTHING } from './lua-values.js';

/**
 * Redis' nesting limit for replies, measured in Lua stack slots. Each level of an array takes one slot, and each level
 * of a set or map takes two or three.
 */
const MAX_DEPTH = 7995;
const TOO_DEEP = 'ERR reached lua stack limit';

/** Layout of a frame in `open`: table address, depth, kind, next element, last element. */
const DEPTH = 1;
const KIND = 2;
const NEXT = 3;
const LAST = 4;
const FIELDS = 5;
const ARRAY = 0;
const SET = 1;
const MAP = 2;

export class ToReply {
  /** The protocol selected with redis.setresp, which determines how booleans are converted. */
  resp = 2;
  private readonly values: LuaValues;
  private readonly names;
  /** The stack of tables being written, innermost last. It is reused to avoid allocating per reply. */
  private readonly open: number[] = [];
  private end = 0;

  constructor(
    private readonly lua: Lua,
    /** Records an error in the error statistics. It may be called several times for one reply. */
    private readonly noteError: (text: string) => void,
  ) {
    const values = (this.values = new LuaValues(lua));
    this.names = {
      err: values.name('err'),
      isCounted: values.name('ignore_error_stats_update'),
      ok: values.name('ok'),
      double: values.name('double'),
      map: values.name('map'),
      set: values.name('set'),
      bigNumber: values.name('big_number'),
      verbatim: values.name('verbatim_string'),
      string: values.name('string'),
      format: values.name('format'),
    };
  }

  /** Pops the top of the stack and writes it as a reply. */
  write(state: number, reply: ReplyWriter): void {
    const { open } = this;
    this.end = 0;
    this.begin(this.values.top(state), 1, reply);
    while (this.end > 0 && !reply.isOverLimit) {
      if (open[this.end - FIELDS + KIND] === ARRAY) this.writeItems(reply);
      else this.writePairs(reply);
    }
    this.values.drop(state);
  }

  /** Writes a scalar, or writes a container's header and pushes a frame for its elements. */
  private begin(value: number, depth: number, reply: ReplyWriter): void {
    const { values, lua } = this;
    const type = values.type(value);
    if (depth > MAX_DEPTH) this.fail(TOO_DEEP, reply);
    else if (type === TYPE.STRING) reply.bulk(lua.u8, lua.view, values.bytes(value), values.length(value));
    else if (type === TYPE.NUMBER) writeInteger(values.number(value), reply);
    else if (type === TYPE.BOOLEAN) this.writeBoolean(values.boolean(value), reply);
    else if (type !== TYPE.TABLE) reply.nil();
    else if (!this.writeNamed(value, depth, reply)) this.openArray(value, depth, reply);
  }

  private writeBoolean(yes: boolean, reply: ReplyWriter): void {
    if (this.resp === 3) reply.boolean(yes);
    else if (yes) reply.integer(1);
    else reply.nil();
  }

  /** Writes a table that has a special field such as `err` or `map`. Returns false for an ordinary table. */
  private writeNamed(table: number, depth: number, reply: ReplyWriter): boolean {
    const { values, names } = this;
    const { STRING, NUMBER, TABLE } = TYPE;
    // Fast path: a table with an empty hash part has no named fields.
    if (values.nodeCount(table) === 1 && values.type(values.node(table, 0)) === TYPE.NIL) return false;
    let found: number;
    if ((found = this.find(table, names.err, STRING)) !== NOTHING)
      this.writeError(table, cString(values.text(found)), reply);
    else if ((found = this.find(table, names.ok, STRING)) !== NOTHING) reply.simple(cString(values.text(found)));
    else if ((found = this.find(table, names.double, NUMBER)) !== NOTHING) reply.double(values.number(found));
    else if ((found = this.find(table, names.bigNumber, STRING)) !== NOTHING) writeBigNumber(values.text(found), reply);
    else if (this.writeVerbatim(this.find(table, names.verbatim, TABLE), reply)) return true;
    else if ((found = this.find(table, names.map, TABLE)) !== NOTHING) this.openPairs(found, depth + 1, MAP, reply);
    else if ((found = this.find(table, names.set, TABLE)) !== NOTHING) this.openPairs(found, depth + 1, SET, reply);
    else return false;
    return true;
  }

  /** Returns a table's field if it has the given type, otherwise NOTHING. */
  private find(table: number, name: number, type: number): number {
    const { values } = this;
    const found = values.field(table, name);
    return found !== NOTHING && values.type(found) === type ? found : NOTHING;
  }

  private writeError(table: number, text: string, reply: ReplyWriter): void {
    const isCounted = this.find(table, this.names.isCounted, TYPE.BOOLEAN);
    if (isCounted !== NOTHING && this.values.boolean(isCounted)) reply.forwardError(text);
    else this.fail(text, reply);
  }

  private fail(text: string, reply: ReplyWriter): void {
    reply.error(text);
    reply.isRepeated = true;
    this.noteError(text);
  }

  // ── open tables ───────────────────────────────────────────────────────────

  private push(table: number, depth: number, kind: number, last: number): void {
    const { open, end } = this;
    open[end] = table;
    open[end + DEPTH] = depth;
    open[end + KIND] = kind;
    open[end + NEXT] = 1;
    open[end + LAST] = last;
    this.end = end + FIELDS;
  }

  private openArray(table: number, depth: number, reply: ReplyWriter): void {
    const { values } = this;
    let count = 0;
    while (values.item(table, count + 1) !== NOTHING) count++;
    reply.arrayHeader(count);
    if (count > 0) this.push(table, depth, ARRAY, count);
  }

  /** Writes a map or set header and pushes a frame for the entries. A set consists of the table's keys. */
  private openPairs(table: number, depth: number, kind: number, reply: ReplyWriter): void {
    const positions = this.values.arrayLength(table) + this.values.nodeCount(table);
    let count = 0;
    for (let i = 1; i <= positions; i++) if (this.values.valueAt(table, i) !== NOTHING) count++;
    if (kind === SET) reply.setHeader(count);
    else reply.mapHeader(count);
    this.push(table, depth, kind, positions * 2);
  }

  /** Writes the elements of the innermost array until it ends or a nested table is opened. */
  private writeItems(reply: ReplyWriter): void {
    const { values, open, end } = this;
    const at = end - FIELDS;
    const table = open[at]!;
    const depth = open[at + DEPTH]! + 1;
    const last = open[at + LAST]!;
    for (let i = open[at + NEXT]!; i <= last; i++) {
      this.begin(values.item(table, i), depth, reply);
      if (this.end !== end) return void (open[at + NEXT] = i + 1);
    }
    this.end = at;
  }

  /** Writes the entries of the innermost map or set. Odd values of `i` select a key, and even ones select its value. */
  private writePairs(reply: ReplyWriter): void {
    const { open, end } = this;
    const at = end - FIELDS;
    const table = open[at]!;
    const isMap = open[at + KIND] === MAP;
    const depth = open[at + DEPTH]! + 2;
    const last = open[at + LAST]!;
    for (let i = open[at + NEXT]!; i <= last; i++) {
      const position = (i + 1) >> 1;
      const value = this.values.valueAt(table, position);
      if (value === NOTHING) continue;
      if ((i & 1) === 1) this.beginKey(table, position, isMap ? depth + 1 : depth, reply);
      else if (isMap) this.begin(value, depth, reply);
      if (this.end !== end) return void (open[at + NEXT] = i + 1);
    }
    this.end = at;
  }

  private beginKey(table: number, position: number, depth: number, reply: ReplyWriter): void {
    const key = this.values.keyAt(table, position);
    if (key !== NOTHING) this.begin(key, depth, reply);
    else if (depth > MAX_DEPTH) this.fail(TOO_DEEP, reply);
    else reply.integer(position);
  }

  /** Writes a verbatim string. Returns false if the table lacks the `string` or `format` field. */
  private writeVerbatim(table: number, reply: ReplyWriter): boolean {
    const { values, names } = this;
    if (table === NOTHING) return false;
    const text = this.find(table, names.string, TYPE.STRING);
    const format = this.find(table, names.format, TYPE.STRING);
    if (text === NOTHING || format === NOTHING) return false;
    reply.verbatim(values.text(text), cString(values.text(format)).slice(0, 3).padEnd(3));
    return true;
  }
}

/** Truncates an error or status message at its first NUL, like a C string. */
export function cString(text: string): string {
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
}

/** Writes a double as an integer reply, truncated like a C cast. An out-of-range value becomes LLONG_MIN. */
function writeInteger(n: number, reply: ReplyWriter): void {
  const whole = Math.trunc(n);
  if (Number.isSafeInteger(whole)) reply.integer(whole + 0);
  else reply.bigInteger(whole >= -(2 ** 63) && whole < 2 ** 63 ? BigInt(whole) : -(2n ** 63n));
}

function writeBigNumber(text: string, reply: ReplyWriter): void {
  const digits = text.replaceAll('\r', ' ').replaceAll('\n', ' ');
  if (reply.resp === 3) reply.raw(`(${digits}\r\n`);
  else reply.bulkText(digits);
}

/**
 * Writes the value that a script returns as a reply. The other way round: from-reply.ts.
 *
 *   "a"  $1 a     3.9  :3     false nil  $-1     true  :1, or #t after redis.setresp(3)
 *   {err=…}  {ok=…}  {double=…}  {big_number=…}  {verbatim_string=…}  {map=…}  {set=…}     looked for in this order
 *   {1, 2, nil, 3}   *2       an array ends at its first nil
 *
 * A reply is written while the script's value is read, so a table of a million elements is never twice in memory.
 * Tables that hold others are open until all in them is written; they lie in `open`, as scripts choose how many:
 *
 *   {1, {2, {3}}}    open: the outer one, at 2 of 2 ─▶ the one in it, at 2 of 2 ─▶ the innermost, at 1 of 1
 *
 * HOT. `value` is an address: nothing here lets Lua run, so all of them are good to the end. bench: scripts
 */
import type { ReplyWriter } from '../resp/writer.js';
import { type Lua, TYPE } from './lua.js';
import { LuaValues, NOTHING } from './lua-values.js';

/** The depth at which Redis gives up: places on Lua's stack, of which each array takes one, and pairs two or three. */
const DEEPEST = 7995;
const TOO_DEEP = 'ERR reached lua stack limit';

/** Fields of an open table: its place in Lua's memory, its depth, its kind, and its next and its last element. */
const DEPTH = 1;
const KIND = 2;
const NEXT = 3;
const LAST = 4;
const FIELDS = 5;
const ARRAY = 0;
const SET = 1;
const MAP = 2;

export class ToReply {
  /** The protocol that the script has chosen by redis.setresp: its own booleans are written for that one. */
  resp = 2;
  private readonly values: LuaValues;
  private readonly names;
  /** Open tables, one behind the other, the innermost last. Kept, so that none of it is made for each reply. */
  private readonly open: number[] = [];
  private end = 0;

  constructor(
    private readonly lua: Lua,
    /** Puts an error into the statistics: a reply may have many, and each counts. */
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

  /** Writes the value at the top of the stack, and takes it off. */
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

  /** Writes a value; of a table with others in it only the header, and the table is open then. */
  private begin(value: number, depth: number, reply: ReplyWriter): void {
    const { values, lua } = this;
    const type = values.type(value);
    if (depth > DEEPEST) this.fail(TOO_DEEP, reply);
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

  /** Writes, or opens, a table that names its own kind; false if it does not. */
  private writeNamed(table: number, depth: number, reply: ReplyWriter): boolean {
    const { values, names } = this;
    const { STRING, NUMBER, TABLE } = TYPE;
    if (values.nodeCount(table) === 1 && values.type(values.node(table, 0)) === TYPE.NIL) return false; // has no names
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

  /** The field of a table if it is of this type, else NOTHING. */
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

  /** Opens a table of pairs, of which a set is the keys. Its elements are the places in its array, then its nodes. */
  private openPairs(table: number, depth: number, kind: number, reply: ReplyWriter): void {
    const places = this.values.arrayLength(table) + this.values.nodeCount(table);
    let count = 0;
    for (let i = 1; i <= places; i++) if (this.values.valueAt(table, i) !== NOTHING) count++;
    if (kind === SET) reply.setHeader(count);
    else reply.mapHeader(count);
    this.push(table, depth, kind, places * 2);
  }

  /** Writes the elements of the innermost open table, up to one that is to be written first. */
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

  /** The same for pairs: of each place first the key, then the value. */
  private writePairs(reply: ReplyWriter): void {
    const { open, end } = this;
    const at = end - FIELDS;
    const table = open[at]!;
    const isMap = open[at + KIND] === MAP;
    const depth = open[at + DEPTH]! + 2;
    const last = open[at + LAST]!;
    for (let i = open[at + NEXT]!; i <= last; i++) {
      const place = (i + 1) >> 1;
      const value = this.values.valueAt(table, place);
      if (value === NOTHING) continue;
      if ((i & 1) === 1) this.beginKey(table, place, isMap ? depth + 1 : depth, reply);
      else if (isMap) this.begin(value, depth, reply);
      if (this.end !== end) return void (open[at + NEXT] = i + 1);
    }
    this.end = at;
  }

  private beginKey(table: number, place: number, depth: number, reply: ReplyWriter): void {
    const key = this.values.keyAt(table, place);
    if (key !== NOTHING) this.begin(key, depth, reply);
    else if (depth > DEEPEST) this.fail(TOO_DEEP, reply);
    else reply.integer(place);
  }

  /** False if the table lacks a text or its format: then it is none. */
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

/** Texts of errors and statuses end at their first NUL, as C reads them. */
export function cString(text: string): string {
  const end = text.indexOf('\0');
  return end < 0 ? text : text.slice(0, end);
}

/** Writes a double as C converts it to a long long: one that does not fit becomes the lowest integer. */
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

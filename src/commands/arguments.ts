/**
 * How handlers read numbers out of arguments, and answer where there is none.
 *
 *   const n = readInteger(request, 2, reply);
 *   if (Number.isNaN(n)) return;                       // NaN: it was no integer, and the client was told
 *
 * 64 bits do not fit a double. An integer of a client is therefore a number up to ±2⁵³, and beyond that ±Infinity,
 * which clamps by itself where it is an index or a count. Handlers that must be exact (counters, times) use `int64At`
 * instead, off the common path.
 *
 * HOT: nothing is allocated but by `int64At`. bench: LRANGE
 */
import { ERRORS, unknownCommand, unknownSubcommand } from '../base/errors.js';
import { parseDouble, parseInt64, parseInteger } from '../base/numbers.js';
import { LONGEST_TEXT, type Request } from '../resp/request.js';
import type { ReplyWriter } from '../resp/writer.js';
import { FLAG } from './row.js';
import { UNKNOWN_COMMAND } from './table.js';

const INT64_MIN = -(2n ** 63n);
const INT_MAX = 0x7fffffff;
const INT_MIN = -0x80000000;
const HALF_INT64_MAX = 2n ** 62n - 1n;

/** All arguments from one on, as byte strings. */
export function textsFrom(request: Request, first: number): string[] {
  const texts: string[] = [];
  for (let i = first; i < request.argc; i++) texts.push(request.text(i));
  return texts;
}

/** Argument i as an integer, silently: NaN if it is none, ±Infinity beyond 2⁵³. */
export function integerAt(request: Request, i: number): number {
  return parseInteger(request.buf, request.off[i], request.len[i]);
}

/** Argument i as an exact integer of 64 bits, null if it is none. Allocates. */
export function int64At(request: Request, i: number): bigint | null {
  return parseInt64(request.buf, request.off[i], request.len[i]);
}

/** Argument i as an integer; NaN where it is none, and the reply says so. */
export function readInteger(request: Request, i: number, reply: ReplyWriter): number {
  const n = integerAt(request, i);
  if (Number.isNaN(n)) reply.error(ERRORS.NOT_INTEGER);
  return n;
}

/** Argument i as an integer that fits an `int` of C; NaN where it does not, and the reply says so. */
export function readInt32(request: Request, i: number, reply: ReplyWriter): number {
  const n = readInteger(request, i, reply);
  if (n <= INT_MAX && n >= INT_MIN) return n;
  if (!Number.isNaN(n)) reply.error(ERRORS.INT_BETWEEN);
  return Number.NaN;
}

/** The number of a database; -1 where there is none of that number, and the reply says so. */
export function readDatabase(request: Request, i: number, databaseCount: number, reply: ReplyWriter): number {
  const index = readInt32(request, i, reply);
  if (Number.isNaN(index)) return -1;
  if (index >= 0 && index < databaseCount) return index;
  reply.error(ERRORS.DB_OUT_OF_RANGE);
  return -1;
}

/**
 * An integer of at least `min`. Anything else, a word or a smaller number, is answered with `refusal`: `numkeys`, the
 * COUNT of most commands and the count of LPOP are read so.
 */
export function readAtLeast(request: Request, i: number, min: number, refusal: string, reply: ReplyWriter): number {
  const n = integerAt(request, i);
  if (n >= min) return n;
  reply.error(refusal);
  return Number.NaN;
}

/** LMPOP, ZMPOP: [COUNT count] from argument `from` on. 1 where nothing stands there, NaN where the reply says so. */
export function readCountOption(request: Request, from: number, reply: ReplyWriter): number {
  let count = 0;
  for (let i = from; i < request.argc; i += 2) {
    if (count > 0 || i + 1 >= request.argc || !request.is(i, 'count')) {
      reply.error(ERRORS.SYNTAX);
      return Number.NaN;
    }
    count = readAtLeast(request, i + 1, 1, ERRORS.COUNT_POSITIVE, reply);
    if (Number.isNaN(count)) return count;
  }
  return count === 0 ? 1 : count;
}

/** A count of elements whose reply would never end, small enough that twice as many can still be written. */
const ENDLESS = 2 ** 52;

/** The count of SRANDMEMBER and its kin: its sign means something, so the one number without an opposite is refused. */
export function readSignedCount(request: Request, i: number, reply: ReplyWriter): number {
  const n = readInteger(request, i, reply);
  if (n !== Number.NEGATIVE_INFINITY || int64At(request, i) !== INT64_MIN) return Math.max(n, -ENDLESS);
  reply.error(ERRORS.COUNT_BETWEEN);
  return Number.NaN;
}

/** Whether 64 bits hold twice the integer in argument i: WITHSCORES and WITHVALUES make two elements of one. */
export function fitsTwice(request: Request, i: number): boolean {
  if (Number.isFinite(integerAt(request, i))) return true;
  const n = int64At(request, i);
  return n !== null && n <= HALF_INT64_MAX && n >= -HALF_INT64_MAX;
}

/** Argument i as a double; NaN where it is none, and the reply says so. */
export function readDouble(request: Request, i: number, reply: ReplyWriter): number {
  const x = parseDouble(request.buf, request.off[i], request.len[i]);
  if (Number.isNaN(x)) reply.error(ERRORS.NOT_FLOAT);
  return x;
}

/** The first element that a range from `index` on means, of n: below zero counts from the end. */
export function rangeStart(index: number, n: number): number {
  return index < 0 ? Math.max(0, n + index) : index;
}

/** The last element that a range up to `index` means; the range is empty if that lies before its start. */
export function rangeEnd(index: number, n: number): number {
  return index < 0 ? n + index : Math.min(index, n - 1);
}

// ── requests as a whole ───────────────────────────────────────────────────

/**
 * Bytes that a member of a big collection takes beside its own text, with its share of a table that grows: an estimate.
 */
const ELEMENT_BYTES = 64;

/**
 * The argument from which on a command keeps its bytes as they came. All other arguments of commands that touch no keys
 * become JavaScript strings.
 */
const BYTES_FROM: ReadonlyMap<string, number> = new Map([
  ['echo', 1],
  ['ping', 1],
  ['publish', 2],
  ['spublish', 2],
  ...['eval', 'evalsha', 'eval_ro', 'evalsha_ro', 'fcall', 'fcall_ro'].map((name) => [name, 2] as const),
]);

export function sizeOf({ argc, len, off, start }: Request): number {
  return off[argc - 1] + len[argc - 1] - start;
}

/** Estimates the memory that it takes to keep all that a request says. */
export function takenBy(request: Request): number {
  return sizeOf(request) + request.argc * ELEMENT_BYTES;
}

/** The index after the last argument that a command may turn into a JavaScript string. */
export function textArgumentsEnd(request: Request, name: string, flags: number): number {
  if ((flags & (FLAG.WRITE | FLAG.READONLY)) !== 0 && (flags & FLAG.BLOCKING) === 0) return 0;
  return Math.min(request.argc, BYTES_FROM.get(name) ?? request.argc);
}

/** Whether an argument would have to become a JavaScript string, and is too long for one. */
export function isTooLong(request: Request, name: string, flags: number): boolean {
  const end = textArgumentsEnd(request, name, flags);
  for (let i = 1; i < end; i++) if (request.len[i] > LONGEST_TEXT) return true;
  return false;
}

/**
 * Whether a handler that threw has left nothing half done. Readers change nothing. Other commands that write no keys
 * are trusted only where memory ran out or a string grew too long.
 */
export function isHarmless(error: unknown, flags: number): boolean {
  if ((flags & FLAG.READONLY) !== 0) return true;
  return (flags & FLAG.WRITE) === 0 && error instanceof RangeError;
}

/** Whether a "command" is a line of HTTP, as a browser sends when a malicious page makes it talk to this port. */
export function isHttp(request: Request): boolean {
  return request.is(0, 'post') || request.is(0, 'host:');
}

/** The answer to a command, or a sub-command, that there is not. */
export function unknownTo(request: Request): string {
  const name = request.text(0);
  if (request.command !== UNKNOWN_COMMAND) return unknownSubcommand(name.toUpperCase(), request.text(1));
  return unknownCommand(name, argumentTexts(request));
}

function* argumentTexts(request: Request): Generator<string> {
  for (let i = 1; i < request.argc; i++) yield request.text(i);
}

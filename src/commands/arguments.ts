/**
 * Argument parsers shared by the command handlers. A `read…` function replies with an error if the argument is invalid,
 * and a `…At` function does not.
 *
 *   const n = readInteger(request, 2, reply);
 *   if (Number.isNaN(n)) return;                       // the error reply is already written
 *
 * A double cannot hold every 64-bit integer. Integers beyond ±2⁵³ are therefore returned as ±Infinity, which clamps
 * correctly as an index or a count. Handlers that need the exact value (counters, timestamps) fall back to `int64At`.
 *
 * HOT path (benchmark: LRANGE). Of the number parsers, only `int64At` allocates.
 */
import { ERRORS, unknownCommand, unknownSubcommand } from '../base/errors.js';
import { needsStrtod, parseDouble, parseInt64, parseInteger } from '../base/numbers.js';
import type { Profile } from '../base/profiles.js';
import { MAX_TEXT_BYTES, type Request } from '../resp/request.js';
import type { ReplyWriter } from '../resp/writer.js';
import { allows, type ConnectionSession } from './handler.js';
import { FLAG } from './row.js';
import { UNKNOWN_COMMAND } from './table.js';

const INT64_MIN = -(2n ** 63n);
const INT_MAX = 0x7fffffff;
const INT_MIN = -0x80000000;
const HALF_INT64_MAX = 2n ** 62n - 1n;

/** Returns the arguments from index `first` on as byte strings. */
export function textsFrom(request: Request, first: number): string[] {
  const texts: string[] = [];
  for (let i = first; i < request.argc; i++) texts.push(request.text(i));
  return texts;
}

/** Parses argument i as an integer. Returns NaN if it is invalid, and ±Infinity beyond ±2⁵³. */
export function integerAt(request: Request, i: number): number {
  return parseInteger(request.buf, request.off[i], request.len[i]);
}

/** Parses argument i as an exact 64-bit integer. Returns null if it is invalid. Allocates. */
export function int64At(request: Request, i: number): bigint | null {
  return parseInt64(request.buf, request.off[i], request.len[i]);
}

/** Parses argument i as an integer. Replies with an error and returns NaN if it is invalid. */
export function readInteger(request: Request, i: number, reply: ReplyWriter): number {
  const n = integerAt(request, i);
  if (Number.isNaN(n)) reply.error(ERRORS.NOT_INTEGER);
  return n;
}

/** Like `readInteger`, but the value must fit a C `int`. */
export function readInt32(request: Request, i: number, reply: ReplyWriter): number {
  const n = readInteger(request, i, reply);
  if (n <= INT_MAX && n >= INT_MIN) return n;
  if (!Number.isNaN(n)) reply.error(ERRORS.INT_BETWEEN);
  return Number.NaN;
}

/** Parses a database index. Replies with an error and returns -1 if it is invalid or out of range. */
export function readDatabase(request: Request, i: number, databaseCount: number, reply: ReplyWriter): number {
  const index = readInt32(request, i, reply);
  if (Number.isNaN(index)) return -1;
  if (index >= 0 && index < databaseCount) return index;
  reply.error(ERRORS.DB_OUT_OF_RANGE);
  return -1;
}

/**
 * Parses an integer that must be at least `min`, such as `numkeys` or COUNT. If the argument is invalid or too small,
 * replies with `error` and returns NaN.
 */
export function readAtLeast(request: Request, i: number, min: number, error: string, reply: ReplyWriter): number {
  const n = integerAt(request, i);
  if (n >= min) return n;
  reply.error(error);
  return Number.NaN;
}

/** Parses the [COUNT count] option of LMPOP and ZMPOP. Returns 1 if it is absent, and NaN after an error reply. */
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

/**
 * The cap for huge counts. A reply of this length can never be completed, so the cap is not observable. Twice this
 * value is still an exact integer, which WITHSCORES and WITHVALUES need.
 */
const MAX_COUNT = 2 ** 52;

/** Parses the signed count of SRANDMEMBER, HRANDFIELD and ZRANDMEMBER. Rejects -2⁶³, which cannot be negated. */
export function readSignedCount(request: Request, i: number, reply: ReplyWriter): number {
  const n = readInteger(request, i, reply);
  if (n !== Number.NEGATIVE_INFINITY || int64At(request, i) !== INT64_MIN) return Math.max(n, -MAX_COUNT);
  reply.error(ERRORS.COUNT_BETWEEN);
  return Number.NaN;
}

/** Whether twice the value of argument i fits in 64 bits. WITHSCORES and WITHVALUES double the reply length. */
export function fitsWhenDoubled(request: Request, i: number): boolean {
  if (Number.isFinite(integerAt(request, i))) return true;
  const n = int64At(request, i);
  return n !== null && n <= HALF_INT64_MAX && n >= -HALF_INT64_MAX;
}

/** Parses argument i as a double. Replies with `error` and returns NaN if it is invalid. */
export function readDouble(
  request: Request,
  i: number,
  reply: ReplyWriter,
  session: ConnectionSession,
  error: string = ERRORS.NOT_FLOAT,
): number {
  const { buf, off, len } = request;
  const isRefused = needsStrtod(buf, off[i], len[i]) && !allows(session, 'strtodSyntax');
  const x = isRefused ? Number.NaN : parseDouble(buf, off[i], len[i]);
  if (Number.isNaN(x)) reply.error(error);
  return x;
}

/** Resolves the start index of a range over n elements. A negative index counts from the end. */
export function rangeStart(index: number, n: number): number {
  return index < 0 ? Math.max(0, n + index) : index;
}

/** Resolves the inclusive end index of a range. The range is empty if the result is less than its start. */
export function rangeEnd(index: number, n: number): number {
  return index < 0 ? n + index : Math.min(index, n - 1);
}

// ── whole requests ────────────────────────────────────────────────────────

/** The estimated overhead of one element in a large collection, including its share of hash table growth. */
const ELEMENT_BYTES = 64;

/**
 * Maps a command to the index of its first argument that is never converted to a JavaScript string. Keyless commands
 * that are not listed may convert all of their arguments.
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

/** Estimates the memory needed to store all arguments of a request. */
export function estimateMemory(request: Request): number {
  return sizeOf(request) + request.argc * ELEMENT_BYTES;
}

/** Returns the exclusive end index of the arguments that the command may convert to JavaScript strings. */
export function textArgumentsEnd(request: Request, name: string, flags: number): number {
  if ((flags & (FLAG.WRITE | FLAG.READONLY)) !== 0 && (flags & FLAG.BLOCKING) === 0) return 0;
  return Math.min(request.argc, BYTES_FROM.get(name) ?? request.argc);
}

/** Whether an argument that must be converted to a JavaScript string exceeds the maximum string length. */
export function isTooLong(request: Request, name: string, flags: number): boolean {
  const end = textArgumentsEnd(request, name, flags);
  for (let i = 1; i < end; i++) if (request.len[i] > MAX_TEXT_BYTES) return true;
  return false;
}

/**
 * Whether the node can safely continue after a handler threw. Read-only commands are always safe. Other commands that
 * write no keys are safe only after a RangeError, which means a failed allocation or an oversized string.
 */
export function isRecoverable(error: unknown, flags: number): boolean {
  if ((flags & FLAG.READONLY) !== 0) return true;
  return (flags & FLAG.WRITE) === 0 && error instanceof RangeError;
}

/**
 * Returns true if the request looks like HTTP, for example from a browser that a malicious page directed to this port.
 */
export function isHttp(request: Request): boolean {
  return request.is(0, 'post') || request.is(0, 'host:');
}

/** Returns the error message for an unknown command or subcommand. */
export function unknownCommandError(request: Request, profile: Profile): string {
  const name = request.text(0);
  if (request.command !== UNKNOWN_COMMAND) return unknownSubcommand(name.toUpperCase(), request.text(1));
  const error = unknownCommand(name, argumentTexts(request));
  return request.argc > 1 || profile.echoesNoArguments ? error : error.slice(0, error.lastIndexOf(','));
}

function* argumentTexts(request: Request): Generator<string> {
  for (let i = 1; i < request.argc; i++) yield request.text(i);
}

/** Returns the database arguments of SELECT, MOVE or COPY. COPY may repeat its DB option, and uses the last one. */
export function databasesNamedBy(name: string, request: Request): number[] {
  if (name === 'select' || name === 'move') return [integerAt(request, request.argc - 1)];
  const databases: number[] = [];
  for (let i = 3; name === 'copy' && i + 1 < request.argc; i++)
    if (request.is(i, 'db')) databases.push(integerAt(request, ++i));
  return databases;
}

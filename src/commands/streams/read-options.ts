/**
 * The arguments and reply framing shared by XREAD and XREADGROUP.
 *
 *   XREADGROUP GROUP g c COUNT 2 BLOCK 100 NOACK STREAMS a b > >
 *                                                        │ │ └─┴ the start ID for each key: `idOf`
 *                                                        └─┴ `first` and `last`
 *
 *   *1 ── *2 ─┬─ a              a map in RESP3; streams without entries are omitted
 *             └─ *n ─ entries
 */
import { blockInScript, ERRORS } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { int64At, integerAt, readInteger } from '../arguments.js';
import type { Session } from '../handler.js';
import type { Profile } from '../../base/profiles.js';

const NO_WAIT = -1;
/**
 * The default COUNT for a client that was blocked. It limits the reply, because the client's ID may be far behind the
 * end of the stream.
 */
export const BLOCKED_DEFAULT_COUNT = 1000;

export class ReadOptions {
  /** The argument indexes of the first and the last key. */
  first = 0;
  last = 0;
  /** The maximum number of entries per stream. */
  count = Number.POSITIVE_INFINITY;
  /** The BLOCK timeout. 0 blocks indefinitely, and -1 does not block. */
  timeoutMs = NO_WAIT;
  /** The argument index of the group name, or 0 for XREAD. The consumer name follows it. */
  group = 0;
  noAck = false;
  /** The minimum idle time of pending entries to claim (CLAIM), or null. */
  claimMs: number | null = null;

  get mayBlock(): boolean {
    return this.timeoutMs !== NO_WAIT;
  }

  /** Returns the argument index of the ID that belongs to a key. */
  idOf(key: number): number {
    return key + 1 + this.last - this.first;
  }
}

/** Parses all arguments except the IDs. Replies with an error and returns null if they are invalid. */
export function readOptions(
  request: Request,
  reply: ReplyWriter,
  isOfGroup: boolean,
  session: Session,
): ReadOptions | null {
  const options = new ReadOptions();
  const { profile } = session.node;
  let error: string | null = null;
  for (let i = 1; i < request.argc && error === null && options.first === 0; i++) {
    const left = request.argc - i - 1;
    if (request.is(i, 'block') && left > 0 && session.isScript && !profile.streamBlockInScripts)
      error = blockInScript(request.text(0));
    else if (request.is(i, 'block') && left > 0) {
      options.timeoutMs = readBlock(request, ++i, reply);
      if (Number.isNaN(options.timeoutMs)) return null;
      if (profile.timeoutRangeError && overflows(request, i)) error = ERRORS.TIMEOUT_RANGE;
    } else if (request.is(i, 'claim') && left > 0 && profile.streamExtensions) {
      options.claimMs = integerAt(request, ++i);
      error = claimError(options.claimMs, isOfGroup);
    } else if (request.is(i, 'count') && left > 0) {
      const count = readInteger(request, ++i, reply);
      if (Number.isNaN(count)) return null;
      options.count = count > 0 ? count : Number.POSITIVE_INFINITY;
    } else if (request.is(i, 'streams') && left > 0) {
      options.first = i + 1;
      options.last = i + left / 2;
      if (left % 2 === 1) error = unbalancedError(profile, isOfGroup);
    } else if (request.is(i, 'group') && left > 1) {
      options.group = i + 1;
      i += 2;
      if (!isOfGroup) error = ERRORS.XREAD_GROUP;
    } else if (request.is(i, 'noack')) {
      options.noAck = true;
      if (!isOfGroup) error = ERRORS.XREAD_NOACK;
    } else error = ERRORS.SYNTAX;
  }
  if (error === null && options.first === 0) error = ERRORS.SYNTAX;
  else if (error === null && isOfGroup && options.group === 0) error = ERRORS.XREADGROUP_NO_GROUP;
  if (error === null) return options;
  reply.error(error);
  return null;
}

function unbalancedError({ xreadSpecialIds }: Profile, isOfGroup: boolean): string {
  if (xreadSpecialIds === null) return ERRORS.XREAD_UNBALANCED;
  const [name, ids] = isOfGroup ? ['xreadgroup', " or '>'"] : ['xread', xreadSpecialIds];
  return `ERR Unbalanced '${name}' list of streams: for each stream key an ID${ids} must be specified.`;
}

function claimError(ms: number, isOfGroup: boolean): string | null {
  if (!isOfGroup) return ERRORS.XREAD_CLAIM;
  return Number.isNaN(ms) ? ERRORS.CLAIM_NOT_INTEGER : ms < 0 ? ERRORS.CLAIM_NEGATIVE : null;
}

/** True if adding the current time to the timeout in argument i would overflow 64 bits. */
function overflows(request: Request, i: number): boolean {
  return (int64At(request, i) ?? 0n) > 2n ** 63n - 2n ** 41n;
}

/** Parses the BLOCK timeout in ms. Replies with an error and returns NaN if it is invalid. */
function readBlock(request: Request, i: number, reply: ReplyWriter): number {
  const ms = integerAt(request, i);
  if (ms >= 0) return ms;
  reply.error(Number.isNaN(ms) ? ERRORS.TIMEOUT_NOT_INTEGER : ERRORS.TIMEOUT_NEGATIVE);
  return Number.NaN;
}

// ── the reply ───────────────────────────────────────────────────────────────

/** Writes the key in argument i. The caller then writes its entries. */
export function beginStream(request: Request, i: number, reply: ReplyWriter): void {
  if (reply.resp === 2) reply.arrayHeader(2);
  reply.bulk(request.buf, request.view, request.off[i], request.len[i]);
}

/** Inserts the header at `mark` for a reply that covers `count` streams. */
export function endStreams(reply: ReplyWriter, mark: number, count: number): void {
  if (reply.resp === 2) reply.arrayAt(mark, count);
  else reply.mapAt(mark, count);
}

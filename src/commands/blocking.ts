/**
 * Shared code for blocking commands, such as BLPOP and WAIT.
 *
 *   BLPOP k 0 ──▶ k exists ────────────────▶ take: replies immediately
 *                 in EXEC ─────────────────▶ timedOut
 *                 otherwise ──▶ session.block ──▶ k is created ──▶ take, with a copy of the request
 *                                            └──▶ timeout or CLIENT UNBLOCK ──▶ timedOut
 *
 * The node manages the blocked clients and their order (node/blocking). A handler only describes what it waits for, and
 * uses the same `take` whether or not it had to block.
 *
 * Lists and sorted sets share one implementation (`TwoEnded`): BZPOPMIN works like BLPOP, and ZMPOP like LMPOP. A
 * blocking pop is propagated as the equivalent non-blocking command.
 */
import { ERRORS } from '../base/errors.js';
import { parseDouble } from '../base/numbers.js';
import { NONE, TYPE_LIST, TYPE_STREAM, TYPE_ZSET, WRONG } from '../keyspace/entry.js';
import type { Database } from '../keyspace/database.js';
import type { Request } from '../resp/request.js';
import type { ReplyWriter } from '../resp/writer.js';
import { type Side, LEFT, RIGHT } from '../keyspace/types/common.js';
import { readAtLeast, readCountOption } from './arguments.js';
import type { Handler, Session } from './handler.js';

export interface Wait {
  /** The timeout in milliseconds, or 0 to wait indefinitely. */
  readonly timeoutMs: number;
  /** The keys that the client is blocked on, or null if it waits for something else. */
  readonly keys: KeyWait | null;
  /** True if the wait does not depend on the dataset, so that it continues when the node becomes a replica. */
  readonly survivesRoleChange?: boolean;
  /** True if Redis does not block the client here, so that the command finishes even if its client leaves. */
  readonly isDelay?: boolean;
  /** Writes the reply after a timeout or CLIENT UNBLOCK. */
  timedOut(reply: ReplyWriter): void;
  /** Called when the client is unblocked for any reason, or has disconnected. */
  ended?(): void;
}

const AWAITABLE_TYPES = [TYPE_LIST, TYPE_ZSET, TYPE_STREAM] as const;
type AwaitableType = (typeof AWAITABLE_TYPES)[number];

/** True if creating a key of this type can unblock a client. */
export function isAwaitable(type: number): boolean {
  return (AWAITABLE_TYPES as readonly number[]).includes(type);
}

/** Describes a wait that ends when any one of several keys becomes ready. */
export interface KeyWait {
  /** The value type that the client waits for. A key of another type does not unblock the client. */
  readonly type: AwaitableType;
  /** The argument indexes of the first and the last key. */
  readonly first: number;
  readonly last: number;
  /**
   * Completes the blocked command and writes its reply. `e` is the entry of the key at argument index `key`, and has
   * the expected type.
   */
  take(request: Request, key: number, reply: ReplyWriter, db: Database, e: number): void;
  /** Whether the key has data for this client. Default: true. */
  isReady?(request: Request, key: number, db: Database, e: number): boolean;
  /** Clients of the same group compete for the same data: if a key is not ready for one, it is ready for none. */
  readonly group?: string | undefined;
  /** Writes the reply if the key is deleted or changes type. Without this method, the client stays blocked. */
  keyLost?(reply: ReplyWriter, request: Request, db: Database): void;
  /** True if a key can become ready without being changed. `isReady` is then also called on every tick. */
  readonly dependsOnTime?: boolean;
}

const SECOND_MS = 1000;
/** The smallest timeout that overflows the signed 64-bit integer in which Redis stores timeouts. */
const TOO_LONG_MS = 2 ** 63;

/**
 * Parses a timeout in seconds, which may be fractional, and returns it in milliseconds. Replies with an error and
 * returns NaN if the timeout is invalid.
 */
export function readTimeout(request: Request, i: number, nowMs: number, reply: ReplyWriter): number {
  const seconds = parseDouble(request.buf, request.off[i], request.len[i]);
  if (Number.isNaN(seconds)) reply.error(ERRORS.TIMEOUT_NOT_FLOAT);
  const ms = Math.ceil(seconds * SECOND_MS);
  const isTooLong = reply.profile.timeoutRangeError && ms + nowMs >= TOO_LONG_MS;
  if (ms >= 0 && ms < TOO_LONG_MS && !isTooLong) return ms;
  if (!Number.isNaN(seconds)) reply.error(isTooLong ? ERRORS.TIMEOUT_RANGE : ERRORS.TIMEOUT_NEGATIVE);
  return Number.NaN;
}

/**
 * Runs the command on the first key that exists. If none exists, blocks the client. Inside EXEC, where blocking is not
 * allowed, writes the timeout reply instead.
 */
function takeOrBlock(
  request: Request,
  reply: ReplyWriter,
  db: Database,
  session: Session,
  wait: Wait & { readonly keys: KeyWait },
): void {
  const { keys } = wait;
  for (let i = keys.first; i <= keys.last; i++) {
    const e = db.findOf(request, i, keys.type, reply);
    if (e === WRONG) return;
    if (e !== NONE) return keys.take(request, i, reply, db, e);
  }
  if (session.inExec) wait.timedOut(reply);
  else session.block(request, wait);
}

export function replyNilArray(reply: ReplyWriter): void {
  reply.nilArray();
}

// ── popping from either end ─────────────────────────────────────────────────

/** The type-specific operations that the generic pop commands need. Each tuple is indexed by LEFT or RIGHT. */
export interface TwoEnded {
  readonly type: AwaitableType;
  /** The number of reply elements per popped value: 1, or 2 if it has a score. ZMPOP nests each pair in an array. */
  readonly width: 1 | 2;
  /** The keywords for the two ends, such as LEFT and RIGHT, or MIN and MAX. */
  readonly ends: readonly [string, string];
  /** `commands` holds the command to propagate for each end, and `events` holds the matching keyspace events. */
  readonly commands: readonly [string, string];
  readonly events: readonly [number, number];
  count(db: Database, e: number): number;
  /** Removes the element at one end and writes it to the reply. */
  pop(db: Database, e: number, side: Side, reply: ReplyWriter): void;
}

/** BLPOP key … timeout */
export function blockingPop(of: TwoEnded, side: Side): Handler {
  const take: KeyWait['take'] = (request, key, reply, db, e) => {
    reply.arrayHeader(1 + of.width);
    db.writeKey(e, reply);
    of.pop(db, e, side, reply);
    db.engine.changes?.instead(db.index, 2).text(of.commands[side]).argument(request, key);
    db.wrote(request, key, of.events[side], 1);
    db.removeIfEmpty(request, key, e);
  };
  return (request, reply, db, session) => {
    const last = request.argc - 2;
    const timeoutMs = readTimeout(request, last + 1, db.engine.now, reply);
    if (Number.isNaN(timeoutMs)) return;
    const keys: KeyWait = { type: of.type, first: 1, last, take };
    takeOrBlock(request, reply, db, session, { timeoutMs, keys, timedOut: replyNilArray });
  };
}

/** LMPOP numkeys key … LEFT|RIGHT [COUNT count]. Pops from the first key that exists. */
export function multiPop(of: TwoEnded): Handler {
  return (request, reply, db) => {
    const args = readMultiPopArgs(of, request, 1, reply);
    if (args === null) return;
    for (let i = 2; i <= args.last; i++) {
      const e = db.findOf(request, i, of.type, reply);
      if (e === WRONG) return;
      if (e !== NONE) return popUpTo(of, args)(request, i, reply, db, e);
    }
    reply.nilArray();
  };
}

/** BLMPOP timeout numkeys key … LEFT|RIGHT [COUNT count] */
export function blockingMultiPop(of: TwoEnded): Handler {
  return (request, reply, db, session) => {
    const args = readMultiPopArgs(of, request, 2, reply);
    if (args === null) return;
    const timeoutMs = readTimeout(request, 1, db.engine.now, reply);
    if (Number.isNaN(timeoutMs)) return;
    const keys: KeyWait = { type: of.type, first: 3, last: args.last, take: popUpTo(of, args) };
    takeOrBlock(request, reply, db, session, { timeoutMs, keys, timedOut: replyNilArray });
  };
}

/** The parsed arguments of LMPOP, ZMPOP and their blocking variants. */
interface MultiPopArgs {
  /** The argument index of the last key. */
  readonly last: number;
  readonly side: Side;
  readonly count: number;
}

/** Parses the arguments from `numkeys` at index i. Replies with an error and returns null if they are invalid. */
function readMultiPopArgs(of: TwoEnded, request: Request, i: number, reply: ReplyWriter): MultiPopArgs | null {
  const keys = readAtLeast(request, i, 1, ERRORS.NUMKEYS_POSITIVE, reply);
  if (Number.isNaN(keys)) return null;
  const where = i + 1 + keys;
  const side = where < request.argc ? of.ends.findIndex((name) => request.is(where, name)) : -1;
  if (side === -1) {
    reply.error(ERRORS.SYNTAX);
    return null;
  }
  const count = readCountOption(request, where + 1, reply);
  return Number.isNaN(count) ? null : { last: where - 1, side: side === LEFT ? LEFT : RIGHT, count };
}

/** Returns a `take` callback that pops up to `count` elements and replies with the key and the elements. */
function popUpTo(of: TwoEnded, { side, count }: MultiPopArgs): KeyWait['take'] {
  return (request, key, reply, db, e) => {
    const n = Math.min(count, of.count(db, e));
    reply.arrayHeader(2);
    db.writeKey(e, reply);
    reply.arrayHeader(n);
    for (let i = 0; i < n; i++) {
      if (of.width > 1) reply.arrayHeader(of.width);
      of.pop(db, e, side, reply);
    }
    db.engine.changes?.instead(db.index, 3).text(of.commands[side]).argument(request, key).integer(n);
    db.wrote(request, key, of.events[side], n);
    db.removeIfEmpty(request, key, e);
  };
}

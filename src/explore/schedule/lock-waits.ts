/**
 * Decides how long a service may be silent before its client counts as blocked. A database does not say that a
 * statement waits for a lock, so only time tells. A search meets the same few situations in hundreds of runs, and pays
 * that time once for each. A wrong guess changes the order of a run, but to one that the database allows.
 */
import { digestOf } from '../../embed/relay/protocol.js';
import { usuallyLocks } from '../../embed/relay/sql.js';

/** For a reply that is expected, on a loaded machine. */
export const REPLY_MS = 1000;
const DOUBT_MS = 250;
/** Lets the statement reach the lock's queue. */
const KNOWN_WAIT_MS = 5;

export interface Wait {
  readonly limitMs: number;
  record(outcome: 'answered' | 'blocked'): void;
}

export const EXPECTED_REPLY: Wait = { limitMs: REPLY_MS, record() {} };

export class LockWaits {
  private readonly seen = { answered: new Set<string>(), blocked: new Set<string>() };

  /** `own` has the statements of the sender's transaction, and `rivals` those of each connection that may hold locks. */
  begin(own: readonly string[], rivals: readonly (readonly string[])[]): Wait {
    if (rivals.length === 0) return EXPECTED_REPLY;
    const situation = digestOf(JSON.stringify([own, rivals.map(String).sort()]));
    return {
      limitMs: this.limitIn(situation, own.at(-1) ?? ''),
      record: (outcome) => void this.seen[outcome].add(situation),
    };
  }

  private limitIn(situation: string, statement: string): number {
    const wasAnswered = this.seen.answered.has(situation);
    if (this.seen.blocked.has(situation)) return wasAnswered ? DOUBT_MS : KNOWN_WAIT_MS;
    return wasAnswered || !usuallyLocks(statement) ? REPLY_MS : DOUBT_MS;
  }
}

/**
 * The node's part of the checks: the interface that the dispatcher calls before and after a command.
 *
 * `alert` is 0 while nothing unusual is going on, and then nobody is asked. Each bit has one owner, which sets it.
 */
import type { Request } from '../resp/request.js';
import type { Session } from './handler.js';

/** Reasons for which a command may have to be held back or refused. Bits of `alert`. */
export const ALERT = {
  cluster: 1,
  memory: 2,
  paused: 4,
  monitored: 8,
  closely: 16, // time each command by itself
  refusesSome: 32, // a replica, loading, a failed save or log, too few replicas: some commands are refused
  replicas: 64, // some connections are replicas of ours
  ready: 128, // a key was made that a client waits for, or a client is to hear what its command has changed
  tracked: 256, // a client keeps copies of keys
  heap: 4096, // the JavaScript heap is nearly full
} as const;

/** The node's part of the checks. Each gives an error text, or null where the command may run. */
export interface Gate<S extends Session> {
  alert: number;
  /** The rights of users: null, or the error for a session that may not do everything. */
  userRefusal(request: Request, session: S): string | null;
  /** Cluster mode: null, or the error that sends the client to another node. */
  redirect(request: Request, id: number, session: S): string | null;
  /**
   * Makes room for a command that may take so many bytes; false where that is impossible. Our primary hears of
   * `maxmemory` alone, as in Redis.
   */
  haveMemory(bytes: number, session: S): boolean;
  /** Whether this many more bytes fit on the JavaScript heap. */
  haveHeap(bytes: number): boolean;
  /** Whether a command has one of these flags: also by what its script declares, or by what EXEC has queued. */
  wouldRun(flags: number, request: Request, session: S): boolean;
  /** Ends the node: there is no memory for a command of its primary. */
  cannotObey(command: string, why: string): void;
  /** Whether this request waits for the end of a pause; the session then waits. */
  postpone(request: Request, session: S): boolean;
  /** The rules of roles: null, or why a replica, or a primary with too few replicas, may not run the command. */
  roleRefusal(request: Request, id: number, session: S): string | null;
  /** The rules for DEBUG and MODULE, as configured, and for commands that only our primary may send. */
  protectedRefusal(name: string, session: S): string | null;
  /**
   * Reports the time of a command to slow log and latency monitor. Not called for quick commands, unless `closely` is
   * set.
   */
  took(request: Request, id: number, session: S, micros: number): void;
  /** Suspends an EXEC or a script in its middle: the replies that it has written since `mark` wait with it. */
  hold(request: Request, session: S, mark: number): void;
  /** Shows monitors a command that ran, once its reply is written. */
  feedMonitors(request: Request, session: S): void;
  /** Tells that a command ran, once its reply is written, while `monitored` or `tracked` is set. */
  hasRun(request: Request, session: S): void;
  /** Forgets who has read which keys, where that has become too much. */
  limitTracking(session: S): void;
  /**
   * Called while `ready` or `tracked` is set, when a command, or an EXEC, is over or refused: the client hears what it
   * has changed, and those are served that wait for a key which was just made.
   */
  commandOver(id: number, session: S): void;
  /** Ends the session: `POST` or `Host:` came in place of a command. */
  httpSpoken(session: S): void;
  monotonicMs(): number;
  /** Moves the clock on, and expiry with it, after a command that took long. In EXEC the time stands still. */
  timePassed(nowMs: number, inExec: boolean): void;
  readonly latencyTracking: boolean;
}

/**
 * The hooks that the dispatcher calls before and after a command. The node implements them.
 *
 * The `alert` bit mask says which hooks are needed. It is normally 0, and the dispatcher then skips the hooks. Each bit
 * is set by exactly one component.
 */
import type { Request } from '../resp/request.js';
import type { Session } from './handler.js';
import type { IndexName } from './heap-use.js';

/** The bits of `alert`: conditions that need extra work before or after a command. */
export const ALERT = {
  cluster: 1,
  memory: 2,
  paused: 4,
  monitored: 8,
  timeEach: 16, // time each command individually
  rejectsSome: 32, // some commands are rejected: replica role, loading, a failed RDB or AOF write, too few replicas
  replicas: 64, // replicas are connected
  ready: 128, // a key that a client is blocked on is ready, or invalidation messages are pending
  tracked: 256, // a client uses CLIENT TRACKING
  slotStats: 512, // cluster-slot-stats-enabled
  sampled: 16_384, // cluster-compatibility-sample-ratio
  inspected: 32_768, // the cluster check of an embedded server
  doubt: 1024, // this primary has stalled and may have been replaced
  heap: 4096, // the JavaScript heap is nearly full
} as const;

/** The hooks that every server provides. A check returns an error message, or null if the command may run. */
export interface ConnectionChecks<S> {
  /** Checks the ACL rules for a session whose user is restricted. */
  checkAcl(request: Request, session: S): string | null;
  /** Rejects DEBUG and MODULE as configured, and commands that only the primary may send. */
  checkProtected(name: string, session: S): string | null;
  /** Returns true if the JavaScript heap has room for `bytes` more bytes. */
  hasHeap(bytes: number): boolean;
  /** Returns true if the given index, or a new Map if `index` is null, has room for `entries` more entries. */
  hasMapRoom(index: IndexName | null, entries: number): boolean;
  /** Closes a connection that sent `POST` or `Host:` as a command, which suggests a cross-protocol attack. */
  rejectHttp(session: S): void;
  monotonicMs(): number;
  readonly latencyTracking: boolean;
}

/** The additional hooks that a server with a keyspace provides. */
export interface CommandChecks<S extends Session> extends ConnectionChecks<S> {
  alert: number;
  /** Blocks the session and returns true if the request must wait for the end of a doubt. */
  postponeInDoubt(request: Request, id: number, session: S): boolean;
  /** In cluster mode, returns the error that redirects the client to another node, if any. */
  redirect(request: Request, id: number, session: S): string | null;
  /**
   * Tries to make room for a command that may need `bytes` bytes. Returns false on failure. As in Redis, commands from
   * the primary are subject to no limit other than `maxmemory`.
   */
  ensureMemory(bytes: number, session: S): boolean;
  /**
   * Returns true if the request has any of the given flags. For a script or EXEC, the flags of the script or of the
   * queued commands are included.
   */
  wouldRun(flags: number, request: Request, session: S): boolean;
  /** Stops the node when there is not enough memory to apply a command from its primary. */
  failPrimaryCommand(command: string, why: string): void;
  /** Blocks the session and returns true if the request must wait for a client pause to end. */
  postpone(request: Request, session: S): boolean;
  /** Rejects commands that cannot run on a replica, or on a primary with too few replicas. */
  checkRole(request: Request, id: number, session: S): string | null;
  /**
   * Reports a command's duration to the slow log and the latency monitor. The dispatcher skips this call for fast
   * commands unless `ALERT.timeEach` is set.
   */
  reportDuration(request: Request, id: number, session: S, micros: number): void;
  /** Suspends a running EXEC or script and holds back the replies written since `mark`. */
  suspend(request: Request, session: S, mark: number): void;
  /** Sends a command to MONITOR clients after its reply is written. */
  feedMonitors(request: Request, session: S): void;
  /** Called after a command's reply is written, if `ALERT.monitored`, `tracked`, `sampled` or `inspected` is set. */
  afterCommand(request: Request, session: S): void;
  /** Evicts keys from the tracking table if it is over its limit. */
  limitTracking(session: S): void;
  /**
   * Called after a command or EXEC finishes or is rejected, if `ALERT.ready` or `ALERT.tracked` is set. Sends the
   * client its pending invalidation messages, and serves the clients that are blocked on keys that became ready.
   */
  afterRequest(id: number, session: S): void;
  /** Updates the cached time after a slow command. The time used for expiry stays frozen during EXEC. */
  updateTime(nowMs: number, inExec: boolean): void;
  /** Runs a command through the dispatcher's `call`, and adds its cost to the statistics of its slot. */
  callWithSlotStats(request: Request, session: S): void;
}

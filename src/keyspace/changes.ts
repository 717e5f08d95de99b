/**
 * Lets a command control what is propagated to replicas and the AOF.
 *
 *   no call                                   a command that changed data is propagated as the client sent it
 *   changes.instead(db, 3).word('SREM')…      propagates this command instead; may be called repeatedly
 *   changes.prevent()                         propagates nothing: the change is local to this server
 *   changes.force('all')                      propagates the command although it changed nothing (FLUSHALL)
 *
 * `Engine.changes` is null while there are no replicas and no AOF. The keyspace also uses it for expired and evicted
 * keys.
 */
import type { Slice } from '../base/slice.js';
import type { Request } from '../resp/request.js';

/** Appends the arguments of one command. The caller must add exactly as many as it declared. */
export interface ArgsBuilder {
  /** Adds ASCII text. */
  text(text: string): ArgsBuilder;
  argument(request: Request, i: number): ArgsBuilder;
  /** Adds a safe integer. A timestamp above 2^53 is sent as the nearest double. */
  integer(n: number): ArgsBuilder;
  bytes(bytes: Uint8Array, view: DataView, offset: number, length: number): ArgsBuilder;
  slice(slice: Slice): ArgsBuilder;
}

/** Where a command is propagated: 'all' means the replicas and the AOF, and 'replicas' means the replicas only. */
export type PropagationScope = 'all' | 'replicas';

export interface Changes {
  /**
   * Starts a command with `count` arguments that is propagated instead of the current command. If this method is called
   * several times, the commands are propagated in call order.
   */
  instead(database: number, count: number): ArgsBuilder;
  /** Immediately propagates the arguments from index `i` onward as a separate command, without a preceding SELECT. */
  verbatim(request: Request, i: number): void;
  prevent(): void;
  force(scope: PropagationScope): void;
  /** Propagates the expiry or eviction of a key as DEL or UNLINK. */
  removed(database: number, bytes: Uint8Array, view: DataView, offset: number, length: number, lazily: boolean): void;
  /** Starts a command with `count` arguments that propagates an expiry, in addition to the current command. */
  expired(database: number, count: number): ArgsBuilder;
  /**
   * Ends a series of deletions made outside any command. The deletions are propagated individually, not wrapped in
   * MULTI/EXEC.
   */
  endDeletions(): void;
}

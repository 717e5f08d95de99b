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
export interface Words {
  /** Adds ASCII text. */
  word(text: string): Words;
  argument(request: Request, i: number): Words;
  /** Adds a safe integer. A timestamp above 2^53 is sent as the nearest double. */
  integer(n: number): Words;
  bytes(bytes: Uint8Array, view: DataView, offset: number, length: number): Words;
  slice(slice: Slice): Words;
}

/** Replicas and the AOF, or replicas only. */
export type ToWhom = 'all' | 'replicas';

export interface Changes {
  /**
   * Starts a command with `count` arguments. It is propagated instead of the current command, after any started
   * earlier.
   */
  instead(database: number, count: number): Words;
  /** Propagates the arguments from index `i` on immediately, as a separate command without a SELECT. */
  verbatim(request: Request, i: number): void;
  silence(): void;
  insist(whom: ToWhom): void;
  /** Propagates the expiry or eviction of a key as DEL or UNLINK. */
  removed(database: number, bytes: Uint8Array, view: DataView, offset: number, length: number, lazily: boolean): void;
  /** Ends a series of deletions made outside any command. Each is propagated separately, without MULTI. */
  settle(): void;
}

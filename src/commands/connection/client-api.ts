/**
 * The node interface for the CLIENT commands. A handler passes a filter, and the node applies the operation to each
 * matching client.
 */
import type { Request } from '../../resp/request.js';
import type { ConnectionSession } from '../handler.js';

/** The client types of CLIENT LIST TYPE and CLIENT KILL TYPE. A monitor counts as normal. */
export type ClientKind = 'normal' | 'replica' | 'pubsub' | 'master';

/** What a filter can test about a client. Addresses and letters use the CLIENT LIST format. */
export interface ClientFacts {
  readonly id: number;
  readonly kind: ClientKind;
  readonly address: string;
  readonly localAddress: string;
  /** Null for a client on a Unix socket. */
  readonly ip: string | null;
  readonly user: string | null;
  readonly name: string;
  readonly libraryName: string;
  readonly libraryVersion: string;
  readonly database: number;
  readonly flags: string;
  readonly capa: string;
  readonly ageSeconds: number;
  readonly idleSeconds: number;
}

export type ClientFilter = (client: ClientFacts) => boolean;

export const ANY_CLIENT: ClientFilter = () => true;

export interface ClientsApi {
  /** Returns the CLIENT LIST line of the calling client, including its current request. */
  lineOf(session: ConnectionSession, request: Request): string;
  /** Returns a newline-terminated line for each matching client, oldest connection first. */
  lines(filter: ClientFilter, session: ConnectionSession, request: Request): Iterable<string>;
  /** Closes the matching clients except `session`, and returns how many it closed. */
  closeOthers(filter: ClientFilter, session: ConnectionSession): number;
  matches(filter: ClientFilter, session: ConnectionSession): boolean;
  hasUser(name: string): boolean;
}

/** The node interface for CLIENT PAUSE, UNPAUSE and UNBLOCK. */
export interface ClientControlApi {
  /** Postpones all commands, or only those that may write, for `ms` milliseconds. */
  pause(kind: 'all' | 'writes', ms: number): void;
  unpause(): void;
  /** True while `import-mode` is on. */
  isImporting?(): boolean;
  /** Unblocks a client with a timeout reply or an error. Returns false if the client is not blocked. */
  unblock(id: number, withError: boolean, by: Request): boolean;
}

/**
 * The node interface for the CLIENT commands. A handler passes a filter, and the node applies the operation to each
 * matching client.
 */
import type { Request } from '../../resp/request.js';
import type { ConnectionSession } from '../handler.js';

/** The client types of CLIENT LIST TYPE and CLIENT KILL TYPE. A monitor counts as normal. */
export type ClientKind = 'normal' | 'replica' | 'pubsub' | 'master';

/** A filter that selects clients. A null field matches any client. Addresses use the CLIENT LIST format. */
export interface ClientFilter {
  id: number | null;
  kind: ClientKind | null;
  address: string | null;
  localAddress: string | null;
  user: string | null;
}

export const ANY_CLIENT: ClientFilter = { id: null, kind: null, address: null, localAddress: null, user: null };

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
  /** Unblocks a client with a timeout reply or an error. Returns false if the client is not blocked. */
  unblock(id: number, withError: boolean, by: Request): boolean;
}

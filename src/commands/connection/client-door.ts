/**
 * The part of the node that the CLIENT commands use: the other connections (`NodeDoor.connections`).
 *
 * A handler describes the connections it means by a filter; only the node walks over them.
 */
import type { Request } from '../../resp/request.js';
import type { Session } from '../handler.js';

/** The kinds by which CLIENT LIST TYPE and CLIENT KILL TYPE tell connections apart; a monitor is a normal one. */
export type ClientKind = 'normal' | 'replica' | 'pubsub' | 'master';

/** Chooses connections; null means any. Addresses as CLIENT LIST shows them. */
export interface ClientFilter {
  id: number | null;
  kind: ClientKind | null;
  address: string | null;
  localAddress: string | null;
  user: string | null;
}

export const ANYBODY: ClientFilter = { id: null, kind: null, address: null, localAddress: null, user: null };

export interface ConnectionsDoor {
  /** The line that CLIENT LIST has for the connection that asks, with its current request counted. */
  lineOf(session: Session, request: Request): string;
  /** The lines for all connections that are meant, in the order in which they came, each with a line feed. */
  lines(filter: ClientFilter, session: Session, request: Request): Iterable<string>;
  /** Closes the connections that are meant, except that of `session`, and returns how many. */
  closeOthers(filter: ClientFilter, session: Session): number;
  isMeant(filter: ClientFilter, session: Session): boolean;
  hasUser(name: string): boolean;
  /** Holds back what clients ask for, all of it or what may write. */
  pause(kind: 'all' | 'writes', ms: number): void;
  unpause(): void;
  /** Ends the wait of a client as its timeout would, or with an error; false where it does not wait. */
  unblock(id: number, withError: boolean, by: Request): boolean;
}

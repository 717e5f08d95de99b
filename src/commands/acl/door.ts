/**
 * The part of the node that the ACL commands use (`NodeDoor.acl`).
 *
 * Names, rules and keys are byte strings. Whatever may be wrong comes back as the text of the error, without its code.
 */
import type { Request } from '../../resp/request.js';
import type { Session } from '../handler.js';

/** Rights that belong together, as rules. */
export interface SelectorFacts {
  readonly commandRules: string;
  readonly keyRules: string;
  readonly channelRules: string;
}

export interface UserFacts {
  readonly name: string;
  readonly flags: readonly string[];
  /** SHA-256 of its passwords. */
  readonly digests: ReadonlySet<string>;
  readonly root: SelectorFacts;
  readonly others: readonly SelectorFacts[];
  /** All of it as rules. */
  describe(): string;
}

/** A thing that a request may not use. */
export type Lack = 'command' | 'key' | 'channel';

/** A request that was refused, or several like it. */
export interface Denial {
  readonly count: number;
  readonly reason: Lack | 'auth';
  readonly context: 'toplevel' | 'multi' | 'lua';
  /** The command, key or channel that was refused. */
  readonly object: string;
  readonly user: string;
  /** Wall ms. */
  readonly at: number;
  /** The client as CLIENT LIST shows it. */
  readonly client: string;
}

export interface AclDoor {
  /** Sorted by name. */
  all(): readonly UserFacts[];
  find(name: string): UserFacts | null;
  /** The user of a connection; null for one that needs none. */
  userOf(session: Session): UserFacts | null;
  /** Makes or changes a user, by all rules or none. */
  set(name: string, rules: readonly string[]): string | null;
  /** Removes users and ends their connections; returns how many there were. */
  remove(names: readonly string[], session: Session): number;
  /** Replaces all users by those of the ACL file, or changes nothing. */
  load(session: Session): string | null;
  save(): string | null;
  /** Judges the command that begins at an argument of the request: null if the user may run it. `at`: of a key. */
  lackOf(user: UserFacts, request: Request, from: number): { readonly lack: Lack; readonly at: number } | null;
  /** The latest first. */
  denials(): readonly Denial[];
  forgetDenials(): void;
  wallMs(): number;
}

/**
 * A server's ACL users, keyed by name. The `default` user always exists and is the initial user of every connection.
 *
 * Clients hold references to User objects, so a user is updated in place. Rules are first applied to a draft, so that
 * an invalid rule changes nothing.
 */
import { quoted } from '../base/errors.js';
import { joinSelectors, type AclContext, User } from './user.js';

export const DEFAULT = 'default';

export class Users {
  readonly default: User;
  private readonly byName: Map<string, User>;

  constructor(
    private readonly aclContext: AclContext,
    users: readonly User[] = [],
  ) {
    this.byName = new Map(users.map((user) => [user.name, user]));
    this.default = this.byName.get(DEFAULT) ?? User.unrestricted(DEFAULT, aclContext);
    this.byName.set(DEFAULT, this.default);
  }

  get count(): number {
    return this.byName.size;
  }

  find(name: string): User | null {
    return this.byName.get(name) ?? null;
  }

  /** Returns all users, sorted by name in byte order. */
  all(): User[] {
    return [...this.byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /**
   * Applies rules to a copy of a user, or to a new user, and returns this draft or an error message. The draft takes
   * effect only when it is passed to `commit`.
   */
  draft(name: string, args: readonly string[]): User | string {
    const { rules, open } = joinSelectors(args, this.aclContext.catalog.profile.newerAcl);
    if (open >= 0) return `Unmatched parenthesis in acl selector starting at '${quoted(args[open]!)}'.`;
    const draft = new User(name, this.aclContext);
    const before = this.find(name);
    if (before !== null) draft.copyFrom(before);
    for (const rule of rules) {
      const error = draft.apply(rule, this.aclContext);
      if (error !== null) return `Error in ACL SETUSER modifier '${quoted(rule)}': ${error}`;
    }
    return draft;
  }

  /** Adds a draft as a new user, or copies it into the existing user with that name. */
  commit(draft: User): void {
    const before = this.find(draft.name);
    if (before === null) this.byName.set(draft.name, draft);
    else before.copyFrom(draft);
  }

  remove(name: string): User | null {
    const user = this.find(name);
    this.byName.delete(name);
    return user;
  }

  /** Replaces all users, updating `default` in place. Returns the old users other than `default`. */
  replaceWith(others: Users): User[] {
    const removed = this.all().filter((user) => user !== this.default);
    this.byName.clear();
    for (const user of others.all()) this.byName.set(user.name, user);
    this.default.copyFrom(others.default);
    this.byName.set(DEFAULT, this.default);
    return removed;
  }

  /** Returns the contents of an ACL file with these users. */
  text(): string {
    return this.all()
      .map((user) => `user ${user.name} ${user.describe()}\n`)
      .join('');
  }
}

/**
 * The ACL log: recent denials, newest first.
 *
 * A denial that repeats within a minute increments the count of the existing entry.
 */
import type { Denial } from '../../commands/acl/api.js';
import type { Config } from '../config/config.js';

const GROUPING_MS = 60_000;
/** Only this many recent entries are searched for a duplicate. */
const MAX_SEARCHED_ENTRIES = 10;
/** Longer strings are truncated, because any client can cause an entry with a key or client name of many megabytes. */
const MAX_TEXT_LENGTH = 1024;

/** Truncates a long string. The prefix is copied, because a sliced string would keep the whole original in memory. */
function truncate(text: string): string {
  return text.length <= MAX_TEXT_LENGTH
    ? text
    : Buffer.from(text.slice(0, MAX_TEXT_LENGTH), 'latin1').toString('latin1');
}

export type NewDenial = Omit<Denial, 'count' | 'id' | 'createdAt'>;

export class AclLog {
  readonly name = 'ACL log';
  private nextId = 0;
  private entries: Denial[] = [];

  constructor(private readonly config: Pick<Config, 'acllogMaxLen'>) {}

  get all(): readonly Denial[] {
    return this.entries;
  }

  get heapBytes(): number {
    return this.entries.reduce((sum, { object, user, client }) => sum + object.length + user.length + client.length, 0);
  }

  add(denial: NewDenial): void {
    const { object, user, client } = denial;
    const entry = {
      ...denial,
      object: truncate(object),
      user: truncate(user),
      client: truncate(client),
    };
    const index = this.entries.slice(0, MAX_SEARCHED_ENTRIES).findIndex((each) => isSame(each, entry));
    const [before] = index < 0 ? [] : this.entries.splice(index, 1);
    this.entries.unshift({
      ...entry,
      count: (before?.count ?? 0) + 1,
      id: before?.id ?? this.nextId++,
      createdAt: before?.createdAt ?? entry.at,
    });
    const { acllogMaxLen } = this.config;
    if (this.entries.length > acllogMaxLen) this.entries.length = acllogMaxLen;
  }

  clear(): void {
    this.entries = [];
  }
}

function isSame(a: Denial, b: NewDenial): boolean {
  if (a.reason !== b.reason || a.context !== b.context || Math.abs(a.at - b.at) > GROUPING_MS) return false;
  return a.object === b.object && a.user === b.user;
}

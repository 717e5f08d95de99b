/** Counts what an application can leak. */
import { keyCountsOf, parseInfo } from '../../parsers/info.js';
import { patternsOf } from '../../embed/check/key-patterns.js';
import { applicationClients, bytesOf, type CommandRunner, listOf } from '../../embed/connection.js';
import type { KeyUses } from './key-uses.js';
import { NO_TTL, sizesOf } from './sizes.js';

export const RESOURCES = {
  keys: { title: 'Keys without a TTL', advice: 'Delete them, or give them a TTL.' },
  elements: { title: 'Elements of keys without a TTL', advice: 'Remove each element when the work ends.' },
  bytes: { title: 'Bytes of values without a TTL', advice: 'Limit the size of the value, or give it a TTL.' },
  subscriptions: { title: 'Subscriptions', advice: 'Unsubscribe when the work ends.' },
  connections: { title: 'Connections', advice: 'Close each client, or share one.' },
  listeners: { title: 'Event listeners', advice: 'Remove each listener when the work ends.' },
} as const;

export type Resource = keyof typeof RESOURCES;

export interface Group {
  readonly resource: Resource;
  /** A pattern of key, channel or event names. For connections, it is their last command. */
  readonly pattern: string;
  /** One of the names, as a byte string. */
  readonly example: string;
  count: number;
}

export function isPerKey(resource: Resource): boolean {
  return resource === 'elements' || resource === 'bytes';
}

const SCAN_COUNT = 10_000;
/** The number of hashes with field TTLs, as INFO keyspace of Redis and of Valkey names it. */
const FIELD_TTLS = /(subexpiry|keys_with_volatile_items)=[1-9]/;
/** A worker can delete or replace a key between TYPE and the next command. */
const KEY_CHANGED = /WRONGTYPE|no such key|not found|does not exist/;

/** What the application holds at one moment. */
export class Usage {
  readonly groups = new Map<string, Group>();
  /** The IDs of the groups that measure a bitmap. */
  readonly bitmaps = new Set<string>();
  /** The IDs of the groups that measure the longest element of a collection. */
  readonly longest = new Set<string>();
  private hasFieldTtls = false;
  private readonly streams: { id: string; database: number; name: string; entries: number }[] = [];

  constructor(
    private readonly uses: KeyUses,
    /** If given, other keys are skipped. */
    private readonly onlyKeys?: ReadonlySet<string>,
  ) {}

  add(resource: Resource, name: string, count = 1): void {
    const pattern = patternOf(name);
    this.addTo(`${resource} ${pattern}`, { resource, pattern, example: name, count });
  }

  private addTo(id: string, group: Group): void {
    const known = this.groups.get(id);
    if (known === undefined) this.groups.set(id, group);
    else known.count += group.count;
  }

  /** Call this once, after the last run. Only then is it known which streams the application keeps trimming. */
  ignoreTrimmedEntries(): void {
    for (const { id, database, name, entries } of this.streams)
      if (this.uses.keepsTrimming(database, name)) this.groups.get(id)!.count -= entries;
  }

  /** Changes the selected database of `runner`. */
  async addServer(runner: CommandRunner): Promise<void> {
    const text = bytesOf(await runner.execute(['INFO', 'replication', 'keyspace']));
    const info = parseInfo(text);
    this.hasFieldTtls = FIELD_TTLS.test(text);
    if (info.get('role') !== 'slave') for (const index of keyCountsOf(info).keys()) await this.addKeys(runner, index);
    await this.addChannels(runner, '');
    await this.addChannels(runner, 'SHARD');
    for (const { line } of await applicationClients(runner)) {
      this.add('connections', / cmd=(\w+)/.exec(line)?.[1]?.toUpperCase() ?? '');
      // No command lists the subscribed patterns.
      this.add('subscriptions', 'PSUBSCRIBE', Number(/ psub=(\d+)/.exec(line)?.[1] ?? 0));
    }
  }

  private async addKeys(runner: CommandRunner, database: number): Promise<void> {
    await runner.execute(['SELECT', database]);
    const names = new Set<string>(); // SCAN may repeat a key
    let cursor = '0';
    do {
      const [next, page] = listOf(await runner.execute(['SCAN', cursor, 'COUNT', SCAN_COUNT]));
      cursor = bytesOf(next);
      const keys = (listOf(page) as readonly Buffer[]).filter((key) => !names.has(bytesOf(key)));
      for (const key of keys) names.add(bytesOf(key));
      await Promise.all(keys.map((key) => this.addKey(runner, database, key)));
    } while (cursor !== '0');
  }

  private async addKey(runner: CommandRunner, database: number, key: Buffer): Promise<void> {
    const name = bytesOf(key);
    if (this.onlyKeys?.has(name) === false || Number(await runner.execute(['PTTL', key])) !== NO_TTL) return;
    const sizes = await sizesOf(runner, key, this.hasFieldTtls).catch((error: Error) => {
      if (!KEY_CHANGED.test(error.message)) throw error;
      return [];
    });
    if (sizes === 'expires') return;
    this.add('keys', name);
    const pattern = patternOf(name);
    for (const { resource, count, part = '', entries, isLongest } of sizes) {
      // Sizes are counted per key. Otherwise each leaked hash would be reported twice.
      const id = `${resource} ${database} ${name.length} ${name} ${part}`;
      this.addTo(id, { resource, pattern, example: name, count });
      if (resource === 'bytes' && this.uses.isBitmap(database, name)) this.bitmaps.add(id);
      if (isLongest) this.longest.add(id);
      if (entries !== undefined) this.streams.push({ id, database, name, entries });
    }
  }

  private async addChannels(runner: CommandRunner, prefix: '' | 'SHARD'): Promise<void> {
    const channels = listOf(await runner.execute(['PUBSUB', `${prefix}CHANNELS`])) as readonly Buffer[];
    const counts = listOf(await runner.execute(['PUBSUB', `${prefix}NUMSUB`, ...channels]));
    for (const [i, channel] of channels.entries())
      this.add('subscriptions', bytesOf(channel), Number(counts[2 * i + 1]));
  }
}

function patternOf(name: string): string {
  return patternsOf([{ name, slot: null }])[0]!;
}

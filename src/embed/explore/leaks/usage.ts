/** Counts what an application can leak. */
import { keyCountsOf, parseInfo } from '../../../client/info.js';
import { patternsOf } from '../../check/key-patterns.js';
import { applicationClients, bytesOf, type CommandRunner, listOf } from '../../connection.js';
import type { KeyUses } from './key-uses.js';
import { NO_TTL, sizeOf } from './sizes.js';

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
  private hasFieldTtls = false;

  constructor(
    private readonly uses: KeyUses,
    /** If given, other keys are skipped. */
    private readonly onlyKeys?: ReadonlySet<string>,
  ) {}

  add(resource: Resource, name: string, count = 1, database = 0): void {
    const pattern = patternsOf([{ name, slot: null }])[0]!;
    // Sizes are counted per key. Otherwise each leaked hash would be reported twice.
    const id = isPerKey(resource) ? `${resource} ${database} ${name}` : `${resource} ${pattern}`;
    if (!this.groups.has(id)) this.groups.set(id, { resource, pattern, example: name, count: 0 });
    this.groups.get(id)!.count += count;
    if (resource === 'bytes' && this.uses.has('bitmap', database, name)) this.bitmaps.add(id);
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
    const limits = { isTrimmed: this.uses.has('trimmed', database, name), hasFieldTtls: this.hasFieldTtls };
    const size = await sizeOf(runner, key, limits).catch((error: Error) => {
      if (!KEY_CHANGED.test(error.message)) throw error;
      return null;
    });
    if (size === 'expires') return;
    this.add('keys', name);
    if (size !== null) this.add(size.resource, name, size.count, database);
  }

  private async addChannels(runner: CommandRunner, prefix: '' | 'SHARD'): Promise<void> {
    const channels = listOf(await runner.execute(['PUBSUB', `${prefix}CHANNELS`])) as readonly Buffer[];
    const counts = listOf(await runner.execute(['PUBSUB', `${prefix}NUMSUB`, ...channels]));
    for (const [i, channel] of channels.entries())
      this.add('subscriptions', bytesOf(channel), Number(counts[2 * i + 1]));
  }
}

/** The report of `sextet rdb --stats`: totals, then memory usage by type, key, key prefix, TTL and slot. */
import type { RdbKey, RdbListener } from '../../datafiles/rdb-file.js';
import { keyPrefix, formatKey } from '../../terminal/key-text.js';
import { totalRedisMemory, TTL_BUCKETS, type Sum, RdbStats, statsTable, sizeOf } from './rdb-stats.js';
import type { Cell, Terminal } from '../../terminal/terminal.js';

const KEY_CHARS = 60;

/** Keeps the `count` largest keys seen so far. */
class LargestKeys {
  private readonly kept: RdbKey[] = [];

  constructor(private readonly count: number) {}

  offer(key: RdbKey): void {
    const { kept, count } = this;
    const smallest = kept.at(-1);
    if (kept.length >= count && (smallest === undefined || sizeOf(key) <= sizeOf(smallest))) return;
    let at = kept.length;
    for (let one = kept[at - 1]; one !== undefined && sizeOf(one) < sizeOf(key); one = kept[at - 1]) at--;
    kept.splice(at, 0, { ...key, key: Uint8Array.from(keyPrefix(key.key, KEY_CHARS)) });
    if (kept.length > count) kept.pop();
  }

  get all(): readonly RdbKey[] {
    return this.kept;
  }
}

export class RdbReport implements RdbListener {
  private readonly stats: RdbStats;
  private readonly largest: LargestKeys;

  constructor(
    now: number,
    private readonly top: number,
  ) {
    this.stats = new RdbStats(now);
    this.largest = new LargestKeys(top);
  }

  key(key: RdbKey): void {
    this.stats.add(key);
    this.stats.addDetails(key);
    this.largest.offer(key);
  }

  note(): void {}

  text(terminal: Terminal): string {
    const { stats, top } = this;
    const { keys, volatileKeys, expired, bytes, memory } = stats;
    const sums = `${keys} keys, ${bytes} bytes in the file, ${memory} bytes in memory; ${volatileKeys} with a TTL, ${expired} already expired`;
    if (keys === 0) return sums;
    const inRedis = `about ${totalRedisMemory(stats)} bytes in redis-server 7.0, including its hash tables${streamCaveat(stats)}`;
    const parts = [`${sums}\n${inRedis}`, statsTable(stats, terminal)];
    if (top > 0) {
      parts.push(`Largest keys\n${this.keyTable(terminal)}`);
      parts.push(`By key prefix\n${this.sumTable('prefix', this.prefixRows(), terminal)}`);
    }
    parts.push(`By expiry time\n${this.sumTable('expires', this.ttlRows(), terminal)}`);
    if (top > 0) parts.push(`Largest slots\n${this.slotTable(terminal)}`);
    return parts.join('\n\n');
  }

  private keyTable(terminal: Terminal): string {
    const header = ['memory', 'in redis', 'bytes', 'length', 'type', 'encoding', 'database', 'slot', 'key'];
    const rows = this.largest.all.map((one): Cell[] => [
      one.memory === null ? '-' : String(one.memory),
      `${one.isEstimate ? '~' : ''}${one.redisMemory}`,
      String(one.bytes),
      one.length === null ? '-' : String(one.length),
      one.type,
      one.encoding ?? '-',
      String(one.database),
      String(one.slot),
      formatKey(one.key, KEY_CHARS),
    ]);
    return terminal.table(header, rows);
  }

  private prefixRows(): [string, Sum][] {
    const all = [...this.stats.prefixes].sort(([, a], [, b]) => b.memory - a.memory);
    return all.slice(0, this.top).map(([name, sum]) => [formatKey(Buffer.from(name, 'latin1'), KEY_CHARS), sum]);
  }

  private ttlRows(): [string, Sum][] {
    const names = [...TTL_BUCKETS.map(([, name]) => name), 'never'];
    return names.flatMap((name): [string, Sum][] => {
      const sum = this.stats.ttlBuckets.get(name);
      return sum === undefined ? [] : [[name, sum]];
    });
  }

  private sumTable(title: string, rows: readonly [string, Sum][], terminal: Terminal): string {
    const cells = rows.map(([name, { keys, memory }]): Cell[] => [
      String(memory),
      share(memory, this.total),
      String(keys),
      name,
    ]);
    return terminal.table(['memory', 'share', 'keys', title], cells);
  }

  private slotTable(terminal: Terminal): string {
    const { slotKeys, slotMemory } = this.stats;
    const slots = [...slotMemory.keys()].filter((slot) => slotKeys[slot] !== 0);
    slots.sort((a, b) => (slotMemory[b] ?? 0) - (slotMemory[a] ?? 0));
    const rows = slots.slice(0, this.top).map((slot): Cell[] => {
      const memory = slotMemory[slot] ?? 0;
      return [String(memory), share(memory, this.total), String(slotKeys[slot]), String(slot)];
    });
    return terminal.table(['memory', 'share', 'keys', 'slot'], rows);
  }

  /** The total memory usage of all keys. A key whose memory usage is unknown is counted with its size in the file. */
  private get total(): number {
    let sum = 0;
    for (const { memory } of this.stats.groups.values()) sum += memory;
    return sum;
  }
}

/** Returns a caveat for files with streams: Redis' MEMORY USAGE reports about three times a stream's real size. */
function streamCaveat({ groups }: RdbStats): string {
  const hasStream = [...groups.values()].some(({ example }) => example.type === 'stream');
  return hasStream ? '; streams are counted as MEMORY USAGE reports them, which is an overestimate' : '';
}

function share(part: number, all: number): string {
  return `${((100 * part) / all).toFixed(1)} %`;
}

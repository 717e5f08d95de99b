/**
 * MEMORY STATS and MEMORY DOCTOR, both based on memory-report.ts.
 *
 * The field names match Redis, including `clients.slaves`, because clients parse them.
 */
import type { ProfileName } from '../../base/profiles.js';
import type { MemoryApi, MemoryStat, MemoryStats } from '../../commands/server/memory.js';
import type { Node } from '../node.js';
import { type DatabaseOverhead, type MemoryReport, reportMemory } from './memory-report.js';

/** MEMORY DOCTOR gives no advice below this memory usage. */
const MIN_USED_BYTES = 5 * 1024 * 1024;
/**
 * MEMORY DOCTOR ignores fragmentation up to the size of two arena segments, because one segment is always being filled
 * and another may just have been emptied.
 */
const TOLERATED_GAP = 32 * 1024 * 1024;
/** MEMORY DOCTOR tolerates this many bytes of unaccounted RSS, enough for Node.js itself plus a margin. */
const TOLERATED_RSS = 100 * 1024 * 1024;
const MAX_BYTES_PER_CLIENT = 200 * 1024;

type Added = readonly [profiles: readonly ProfileName[], after: string, name: string, read?: (node: Node) => number];

const VALKEY = ['valkey-9'] as const;
const REDIS = ['redis-8'] as const;
const BOTH = [...VALKEY, ...REDIS] as const;

/** The figures of the newer profiles. Those without a function are zero, because sextet has no such memory. */
// biome-ignore format: a table
const ADDED: readonly Added[] = [
  [VALKEY, 'replication.backlog', 'replicas.repl.buffer'],
  [REDIS,  'replication.backlog', 'replica.fullsync.buffer'],
  [REDIS,  'clients.normal',      'clients.normal.shared'],
  [REDIS,  'clients.normal',      'clients.normal.unshared'],
  [REDIS,  'functions.caches',    'script.VMs', ({ scripting }) => scripting.usage.lua + scripting.functions.usedBytes],
  [BOTH,   'overhead.total',      'overhead.db.hashtable.lut', directoryBytes],
  [BOTH,   'overhead.total',      'overhead.db.hashtable.rehashing'],
  [BOTH,   'overhead.total',      'db.dict.rehashing.count'],
  [BOTH,   'allocator.resident',  'allocator.muzzy'],
];

function directoryBytes({ engine }: Node): number {
  let bytes = 0;
  for (let i = 0; i < engine.databaseCount; i++)
    if (engine.database(i).size > 0) bytes += engine.database(i).directoryBytes;
  return bytes;
}

export class NodeMemory implements MemoryApi {
  constructor(private readonly node: Node) {}

  stats(): MemoryStats {
    const report = reportMemory(this.node);
    const { name } = this.node.profile;
    const added = ADDED.filter(([profiles]) => profiles.includes(name));
    return statsOf(report, added.length === 0).flatMap((row) => [
      row,
      ...added.flatMap(([, after, stat, read]) => (after === row[0] ? [integer(stat, read?.(this.node) ?? 0)] : [])),
    ]);
  }

  compact(): void {
    this.node.compaction.request();
  }

  diagnosis(): string {
    const report = reportMemory(this.node);
    if (report.used < MIN_USED_BYTES) return 'This server holds too little data for a meaningful memory report.\n';
    const found = SYMPTOMS.filter(({ applies }) => applies(report, this.node)).map(({ advice }) => ` * ${advice}\n`);
    if (found.length === 0) return 'No memory problems found.\n';
    return `Found the following memory problems:\n\n${found.join('\n')}`;
  }
}

interface Symptom {
  readonly applies: (report: MemoryReport, node: Node) => boolean;
  readonly advice: string;
}

const SYMPTOMS: readonly Symptom[] = [
  {
    applies: ({ peak, used }) => peak > used * 1.5,
    advice:
      'Peak memory: usage was once more than 150% of its current value. Compaction returns the unused memory in ' +
      'the background, unless activedefrag is off.',
  },
  {
    applies: ({ active, allocated }) => active > allocated * 1.1 && active - allocated > TOLERATED_GAP,
    advice:
      'High fragmentation: the arena is over 10% larger than its contents, which is typical after many deletions. ' +
      'New keys reuse the free space, and MEMORY PURGE releases it, except between the values of modules.',
  },
  {
    applies: ({ rss, active }) => rss > active * 1.4 && rss - active > TOLERATED_RSS,
    advice:
      'High RSS: the process uses far more memory than the server accounts for. Node.js itself needs about ' +
      '50 MB. The rest is used by the garbage collector and by socket buffers.',
  },
  {
    applies: ({ clients }, { clients: { size } }) => clients / Math.max(1, size) > MAX_BYTES_PER_CLIENT,
    advice:
      'Large client buffers: clients use over 200 KB on average. Some do not read their replies or send very long ' +
      'pipelines. Check omem and qbuf in CLIENT LIST.',
  },
];

function integer(name: string, value: number): MemoryStat {
  return [name, value, 'integer'];
}

function ratio(name: string, part: number, total: number): MemoryStat {
  return [name, total === 0 ? 0 : part / total, 'ratio'];
}

function statsOf(report: MemoryReport, hasSlotToKeys: boolean): MemoryStats {
  const { active, allocated, resident, rss, startup, used } = report;
  return [
    integer('peak.allocated', report.peak),
    integer('total.allocated', used),
    integer('startup.allocated', startup),
    integer('replication.backlog', report.backlog),
    integer('clients.slaves', report.replicas),
    integer('clients.normal', report.clients),
    integer('cluster.links', report.busLinks),
    integer('aof.buffer', report.appendLog),
    integer('lua.caches', report.scripts),
    integer('functions.caches', report.libraries),
    ...report.databases.map((each) => [`db.${each.index}`, databaseStats(each, hasSlotToKeys)] as const),
    integer('overhead.total', report.overhead),
    integer('keys.count', report.keyCount),
    integer('keys.bytes-per-key', report.keyCount === 0 ? 0 : Math.floor((used - startup) / report.keyCount)),
    integer('dataset.bytes', report.dataset),
    ['dataset.percentage', report.datasetPercent, 'ratio'],
    ['peak.percentage', report.peakPercent, 'ratio'],
    integer('allocator.allocated', allocated),
    integer('allocator.active', active),
    integer('allocator.resident', resident),
    ratio('allocator-fragmentation.ratio', active, allocated),
    integer('allocator-fragmentation.bytes', active - allocated),
    ratio('allocator-rss.ratio', resident, active),
    integer('allocator-rss.bytes', resident - active),
    ratio('rss-overhead.ratio', rss, resident),
    integer('rss-overhead.bytes', rss - resident),
    ratio('fragmentation', rss, used),
    integer('fragmentation.bytes', rss - used),
  ];
}

function databaseStats({ main, expires }: DatabaseOverhead, hasSlotToKeys: boolean): readonly MemoryStat[] {
  return [
    integer('overhead.hashtable.main', main),
    integer('overhead.hashtable.expires', expires),
    ...(hasSlotToKeys ? [integer('overhead.hashtable.slot-to-keys', 0)] : []),
  ];
}

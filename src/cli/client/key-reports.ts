/**
 * `--bigkeys`, `--memkeys`, `--keystats` and `--hotkeys`. Unlike `sextet rdb`, they need no snapshot, which managed
 * services refuse. The result lines that scripts parse have redis-cli's format.
 */
import { quote } from '../../base/quoting.js';
import { labelOf } from '../../tools/net/client-host.js';
import { UserError } from '../../tools/user-error.js';
import { pause } from '../../tools/wait.js';
import { formatBytes } from '../byte-size.js';
import { pagesOf, type Scan, serversOf } from './bulk.js';
import type { CommandRunner } from './command-runner.js';
import type { CliOptions } from './options.js';

interface Job {
  readonly runner: CommandRunner;
  readonly options: CliOptions;
  readonly scan: Scan;
}

interface SizedKey {
  readonly name: Buffer;
  readonly type: string;
  readonly size: number;
}

type Measure = 'length' | 'memory';
type Command = readonly (string | Buffer)[];

// biome-ignore format: a table
const LENGTHS = new Map([
  ['string', { command: 'STRLEN', unit: 'bytes' }],
  ['list',   { command: 'LLEN',   unit: 'items' }],
  ['set',    { command: 'SCARD',  unit: 'members' }],
  ['hash',   { command: 'HLEN',   unit: 'fields' }],
  ['zset',   { command: 'ZCARD',  unit: 'members' }],
  ['stream', { command: 'XLEN',   unit: 'entries' }],
]);
const PAGES_PER_PAUSE = 100;
const PAGES_PER_PROGRESS_LINE = 10_000;

export async function reportKeySizes(job: Job, measure: Measure): Promise<number> {
  const totals = new TypeTotals(measure);
  await visitKeys(job, async (names) => totals.add(await sizesOf(job, await typesOf(job, names), measure)));
  totals.print(job);
  return 0;
}

export async function reportKeyStats(job: Job): Promise<number> {
  const [memory, lengths] = [new TypeTotals('memory'), new TypeTotals('length')];
  const largest = new Ranking<SizedKey>(job.options.top);
  await visitKeys(job, async (names) => {
    const keys = await sizesOf(job, await typesOf(job, names), 'memory');
    largest.add(keys);
    memory.add(keys);
    lengths.add(await sizesOf(job, keys, 'length'));
  });
  const { terminal } = job.runner;
  terminal.print('\n# The keys that use the most memory\n');
  for (const { name, type, size } of largest.top())
    terminal.print(`${formatBytes(size).padStart(10)}  ${type.padEnd(9)} ${quote(name)}`);
  memory.print(job);
  lengths.print(job);
  return 0;
}

export async function reportHotKeys(job: Job): Promise<number> {
  const hottest = new Ranking<Omit<SizedKey, 'type'>>(job.options.hotkeysCount);
  await visitKeys(job, async (names) => {
    const counters = await askAll(
      job,
      names.map((name) => ['OBJECT', 'FREQ', name]),
    );
    hottest.add(names.map((name, i) => ({ name, size: Number(counters[i]) })));
  });
  for (const { name, size } of hottest.top())
    job.runner.terminal.print(`hot key found with counter: ${size}\tkeyname: ${quote(name)}`);
  return 0;
}

/** Ctrl-C ends the scan, and the report then covers the keys so far. */
async function visitKeys(job: Job, visit: (names: Buffer[]) => Promise<void>): Promise<void> {
  const { session, terminal, options } = job.runner;
  let [keyCount, pageCount, isInterrupted] = [0, 0, false];
  process.once('SIGINT', () => (isInterrupted = true));
  for (const address of await serversOf(session, job.scan)) {
    if (isInterrupted) break;
    session.moveTo(address);
    terminal.print(`# Scanning ${labelOf(address)}, which has ${await askAll(job, [['DBSIZE']])} keys`);
    if (job.options.program.readsFromReplicas) await session.call(['READONLY']); // a standalone server may refuse it
    for await (const { keys, cursor } of pagesOf(session, job.scan)) {
      await visit(keys.map(({ bytes }) => Buffer.from(bytes)));
      keyCount += keys.length;
      if (++pageCount % PAGES_PER_PROGRESS_LINE === 0) terminal.print(`# ${keyCount} keys so far`);
      if (pageCount % PAGES_PER_PAUSE === 0) await pause(options.intervalMs);
      if (!isInterrupted) continue;
      terminal.print(`# Interrupted, so the report is incomplete. --cursor ${cursor} continues on this server.`);
      break;
    }
  }
  terminal.print(`\n-------- summary -------\n`);
  terminal.print(`Sampled ${keyCount} keys in the keyspace!`);
}

/** Pipelines the commands. The result is '' for null, and for a key that was deleted or replaced during the scan. */
async function askAll({ runner }: Job, commands: readonly (Command | null)[]): Promise<string[]> {
  const stream = await runner.session.connect();
  for (const command of commands) if (command) stream.send(command);
  const results: string[] = [];
  for (const command of commands) {
    const reply = command && (await stream.next());
    const text = reply?.bytes.toString() ?? '';
    if (reply?.type === 'error' && !text.startsWith('WRONGTYPE'))
      throw new UserError(`${command?.[0]} failed: ${text}`);
    results.push(reply?.type === 'error' ? '' : text);
  }
  return results;
}

async function typesOf(job: Job, names: readonly Buffer[]): Promise<Omit<SizedKey, 'size'>[]> {
  const types = await askAll(
    job,
    names.map((name) => ['TYPE', name]),
  );
  return names.map((name, i) => ({ name, type: types[i] as string })).filter(({ type }) => type !== 'none');
}

async function sizesOf(job: Job, keys: readonly Omit<SizedKey, 'size'>[], measure: Measure): Promise<SizedKey[]> {
  const samples = job.options.keystatsSamples ?? job.options.memkeysSamples;
  const commands = keys.map(({ name, type }) => {
    if (measure === 'memory') return ['MEMORY', 'USAGE', name, ...(samples === null ? [] : ['SAMPLES', `${samples}`])];
    const length = LENGTHS.get(type);
    return length ? [length.command, name] : null;
  });
  const sizes = await askAll(job, commands);
  return keys.map((key, i) => ({ ...key, size: Number(sizes[i]) }));
}

/** Keeps the largest items. Of equal ones, the first wins. */
class Ranking<Item extends { readonly size: number }> {
  private items: Item[] = [];

  constructor(private readonly limit: number) {}

  add(items: readonly Item[]): void {
    for (const item of items) if (item.size > 0) this.items.push(item);
    if (this.items.length > 2 * this.limit) this.items = this.top();
  }

  top(): Item[] {
    return this.items.sort((a, b) => b.size - a.size).slice(0, this.limit);
  }
}

interface Total {
  count: number;
  size: number;
  biggest?: SizedKey;
}

class TypeTotals {
  private readonly totals = new Map<string, Total>([...LENGTHS.keys()].map((type) => [type, { count: 0, size: 0 }]));
  private keyCount = 0;

  constructor(private readonly measure: Measure) {}

  add(keys: readonly SizedKey[]): void {
    this.keyCount += keys.length;
    for (const key of keys) {
      const total = this.totals.get(key.type) ?? { count: 0, size: 0 };
      this.totals.set(key.type, total);
      total.count++;
      total.size += key.size;
      if (key.size > (total.biggest?.size ?? 0)) total.biggest = key;
    }
  }

  print({ runner: { terminal }, options }: Job): void {
    const unitOf = (type: string): string => (this.measure === 'memory' ? 'bytes' : (LENGTHS.get(type)?.unit ?? '?'));
    const { keyQuote } = options.program;
    terminal.print(`\n# By ${this.measure}\n`);
    for (const [type, { biggest }] of this.totals) {
      if (biggest === undefined) continue;
      const name = keyQuote + quote(biggest.name) + keyQuote;
      terminal.print(`Biggest ${type.padStart(6)} found ${name} has ${biggest.size} ${unitOf(type)}`);
    }
    terminal.print();
    for (const [type, { count, size }] of this.totals) {
      const share = ((100 * count) / (this.keyCount || 1)).toFixed(2).padStart(5, '0');
      const average = (size / (count || 1)).toFixed(2);
      terminal.print(`${count} ${type}s with ${size} ${unitOf(type)} (${share}% of keys, avg size ${average})`);
    }
  }
}

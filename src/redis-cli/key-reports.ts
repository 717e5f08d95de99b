/**
 * `--bigkeys`, `--memkeys`, `--keystats` and `--hotkeys`. Unlike `sextet rdb`, they need no snapshot, which managed
 * services refuse. The result lines that scripts parse have redis-cli's format.
 */
import { quote } from '../base/quoting.js';
import type { ReplyStream } from './session/reply-stream.js';
import { labelOf } from '../client/client-host.js';
import { UserError } from '../system/user-error.js';
import { pause } from '../system/wait.js';
import { formatBytes } from '../terminal/byte-size.js';
import { pagesOf, type Scan, visitServers } from './bulk.js';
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
const KEYS_PER_PROGRESS_LINE = 100_000;

export async function reportKeySizes(job: Job, measure: Measure): Promise<number> {
  const totals = new TypeTotals(measure);
  const failure = await visitKeys(job, async (stream, names) =>
    totals.add(await sizesOf(job, stream, await typesOf(stream, names), measure)),
  );
  totals.print(job);
  return exitCodeOf(failure);
}

export async function reportKeyStats(job: Job): Promise<number> {
  const [memory, lengths] = [new TypeTotals('memory'), new TypeTotals('length')];
  const largest = new Ranking<SizedKey>(job.options.top);
  const failure = await visitKeys(job, async (stream, names) => {
    const keys = await sizesOf(job, stream, await typesOf(stream, names), 'memory');
    largest.add(keys);
    memory.add(keys);
    lengths.add(await sizesOf(job, stream, keys, 'length'));
  });
  const { terminal } = job.runner;
  terminal.print('\n# The keys that use the most memory\n');
  for (const { name, type, size } of largest.top())
    terminal.print(`${formatBytes(size).padStart(10)}  ${type.padEnd(9)} ${quote(name)}`);
  memory.print(job);
  lengths.print(job);
  return exitCodeOf(failure);
}

export async function reportHotKeys(job: Job): Promise<number> {
  const hottest = new Ranking<Omit<SizedKey, 'type'>>(job.options.hotkeysCount);
  const failure = await visitKeys(job, async (stream, names) => {
    const counters = await askAll(
      stream,
      names.map((name) => ['OBJECT', 'FREQ', name]),
    );
    hottest.add(names.map((name, i) => ({ name, size: Number(counters[i]) })));
  });
  for (const { name, size } of hottest.top())
    job.runner.terminal.print(`hot key found with counter: ${size}\tkeyname: ${quote(name)}`);
  return exitCodeOf(failure);
}

function exitCodeOf(failure: string | null): number {
  if (failure !== null) throw new UserError(failure);
  return 0;
}

/**
 * Ctrl-C ends the scan, and the report then covers the keys so far. Returns the result of `visitServers`.
 *
 * The visits of two pages overlap, so that the server and this process work at the same time. Their commands share one
 * connection, so the pages still finish in order.
 */
async function visitKeys(
  { runner, scan, options: { program } }: Job,
  visit: (stream: ReplyStream, names: Buffer[]) => Promise<void>,
): Promise<string | null> {
  const { terminal, options } = runner;
  const overlaps = options.intervalMs === 0;
  let [keyCount, pageCount, isInterrupted] = [0, 0, false];
  process.once('SIGINT', () => (isInterrupted = true));
  const failure = await visitServers(runner, scan, async (session) => {
    const stream = await session.connect();
    terminal.print(`# Scanning ${labelOf(session.address)}, which has ${await askAll(stream, [['DBSIZE']])} keys`);
    if (program.readsFromReplicas) await session.call(['READONLY']); // a standalone server may refuse it
    let previous: Promise<void> | undefined;
    for await (const { keys, cursor } of pagesOf(stream, scan, overlaps)) {
      const names = keys.map(({ bytes }) => bytes);
      const visited = visit(stream, names);
      visited.catch(() => {}); // it is awaited later, unless the previous page fails
      await (overlaps ? previous : visited);
      previous = visited;
      keyCount += keys.length;
      if (keyCount % KEYS_PER_PROGRESS_LINE < keys.length) terminal.print(`# ${keyCount} keys so far`);
      if (++pageCount % PAGES_PER_PAUSE === 0 && !overlaps) await pause(options.intervalMs);
      if (!isInterrupted) continue;
      terminal.print(`# Interrupted, so the report is incomplete. --cursor ${cursor} continues on this server.`);
      break;
    }
    await previous;
    return !isInterrupted;
  });
  terminal.print(`\n-------- summary -------\n`);
  terminal.print(`Sampled ${keyCount} keys in the keyspace!`);
  return failure;
}

/** Pipelines the commands. The result is '' for null, and for a key that was deleted or replaced during the scan. */
async function askAll(stream: ReplyStream, commands: readonly (Command | null)[]): Promise<string[]> {
  const replies = await stream.ask(commands.filter((command) => command !== null));
  const results: string[] = [];
  let next = 0;
  for (const command of commands) {
    const reply = command && replies[next++];
    const text = reply?.bytes.toString() ?? '';
    if (reply?.type === 'error' && !text.startsWith('WRONGTYPE'))
      throw new UserError(`${command?.[0]} failed: ${text}`);
    results.push(reply?.type === 'error' ? '' : text);
  }
  return results;
}

async function typesOf(stream: ReplyStream, names: readonly Buffer[]): Promise<Omit<SizedKey, 'size'>[]> {
  const types = await askAll(
    stream,
    names.map((name) => ['TYPE', name]),
  );
  return names.map((name, i) => ({ name, type: types[i] as string })).filter(({ type }) => type !== 'none');
}

async function sizesOf(
  job: Job,
  stream: ReplyStream,
  keys: readonly Omit<SizedKey, 'size'>[],
  measure: Measure,
): Promise<SizedKey[]> {
  const samples = job.options.keystatsSamples ?? job.options.memkeysSamples;
  const commands = keys.map(({ name, type }) => {
    if (measure === 'memory') return ['MEMORY', 'USAGE', name, ...(samples === null ? [] : ['SAMPLES', `${samples}`])];
    const length = LENGTHS.get(type);
    return length ? [length.command, name] : null;
  });
  const sizes = await askAll(stream, commands);
  return keys.map(({ name, type }, i) => ({ name, type, size: Number(sizes[i]) }));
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

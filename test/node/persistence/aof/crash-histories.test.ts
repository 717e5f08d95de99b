/**
 * Kills the process or cuts the power at each I/O step of a series of transactions. A restart must find exactly the
 * first k transactions, where k is at least what appendfsync guarantees, and later writes must survive another restart.
 * The scenarios cover appending, rewriting, turning the AOF on and off, upgrading a pre-7.0 AOF, and a second crash
 * during recovery.
 */
import { afterAll, expect, test } from 'vitest';
import { Random } from '../../../../src/sim/random.js';
import { Disk } from '../../../../src/sim/simulation/disk.js';
import type { TestConnection } from '../../../support/test-node.js';
import { tries } from '../../../support/tries.js';
import { CrashingServer, numberAt, startsOn } from './crashing-server.js';
import { type AofServer, written } from './aof-server.js';

/** The server starts faster with fewer databases. */
const SMALL = ['databases 4'];

const SEEDS = 4;
/**
 * The number of crash points that are sampled per scenario. SEXTET_CRASHES=10000 tries all of them and prints the
 * count.
 */
const STATES = Number(process.env.SEXTET_CRASHES ?? tries(8));
let states = 0;
afterAll(() => process.env.SEXTET_CRASHES && console.log(`${states} crash states`));

/** The commands of transaction i, which must be recovered completely or not at all. */
const transaction = (i: number): string[] => [
  'MULTI',
  'INCR n',
  `RPUSH l ${i}`,
  `HSET h f${i} ${'v'.repeat(40)}`,
  'SELECT 3',
  `SADD s ${i}`,
  'SELECT 0',
  'EXEC',
];

/** The client's view of how many transactions were sent and acknowledged. */
class Witness {
  acknowledged = 0;
  /** The time of each acknowledgement, and the number of transactions that must survive in any case. */
  readonly times: [atMs: number, acknowledged: number][] = [];
  floor = 0;

  /** `asked` is the number of transactions already on disk. */
  constructor(
    public asked: number,
    private readonly instance: CrashingServer,
  ) {}

  perform(server: AofServer, client: TestConnection): void {
    const i = ++this.asked;
    const reply = transaction(i)
      .map((line) => client.cmd(line))
      .join('');
    this.instance.throwIfCrashed();
    expect(reply).toContain(`:${i}\r\n`);
    this.acknowledged = i;
    this.times.push([server.host.nowMs, i]);
  }

  acknowledgedUntil(ms: number): number {
    return this.times.findLast(([atMs]) => atMs <= ms)?.[1] ?? 0;
  }
}

/** Returns the number of transactions on a server, and fails if one is partial. */
function found(server: AofServer): number {
  const client = server.connect();
  const k = numberAt((line) => client.cmd(line), 'n');
  const list = client
    .cmd('LRANGE l 0 -1')
    .split('\r\n')
    .filter((_, i) => i > 0 && i % 2 === 0);
  expect(list).toEqual(Array.from({ length: k }, (_, i) => String(i + 1)));
  expect(client.cmd('HLEN h')).toBe(`:${k}\r\n`);
  expect(client.cmd('SELECT 3')).toBe('+OK\r\n');
  expect(client.cmd('SCARD s')).toBe(`:${k}\r\n`);
  return k;
}

type History = (server: AofServer, witness: Witness) => void;

/** Each step is a number of transactions, a delay such as `200ms`, or a command. */
function history(...orders: readonly (number | string)[]): History {
  return (server, witness) => {
    const client = server.connect();
    for (const order of orders) {
      if (typeof order === 'number') for (let i = 0; i < order; i++) witness.perform(server, client);
      else if (order.endsWith('ms')) server.pass(Number(order.slice(0, -2)));
      else if (order === 'kept') witness.floor = witness.acknowledged;
      else client.cmd(order);
    }
  };
}

interface Scenario {
  readonly conf: readonly string[];
  readonly history: History;
  /** The number of transactions that `before` puts on the disk. */
  readonly already?: number;
  readonly before?: (disk: Disk) => void;
  /** The configuration for the restarts, if it differs. */
  readonly later?: readonly string[];
  /** The minimum number of transactions that must be recovered. */
  readonly atLeast: (witness: Witness, crashedAtMs: number, how: How) => number;
}

type How = 'killed' | 'power';

/** Runs the scenario and crashes at I/O step `step`. */
function runTo(step: number, disk: Disk, scenario: Scenario): Run {
  const instance = new CrashingServer(step);
  const witness = new Witness(scenario.already ?? 0, instance);
  instance.run([...scenario.conf, ...SMALL], disk, (server) => scenario.history(server, witness));
  return { witness, instance };
}

interface Run {
  readonly witness: Witness;
  readonly instance: CrashingServer;
}

const stepsOf = (scenario: Scenario): number => {
  const disk = new Disk(new Random(0, 1));
  scenario.before?.(disk);
  return runTo(Number.POSITIVE_INFINITY, disk, scenario).instance.steps;
};

/** Crashes at `step`, and optionally again at step `again` of the restart. */
function crash(scenario: Scenario, how: How, step: number, seed: number, again: number | null): void {
  const disk = new Disk(new Random(seed, step));
  scenario.before?.(disk);
  const { witness, instance } = runTo(step, disk, scenario);
  if (how === 'power') disk.losePower();
  const conf = scenario.later ?? scenario.conf;
  const starts = (): AofServer => startsOn(disk, [...conf, ...SMALL]);
  if (again !== null) {
    runTo(again, disk, { ...scenario, conf, history: () => {} });
    if (how === 'power') disk.losePower();
  }
  states++;
  const server = starts();
  const k = found(server);
  const where = `${how} at step ${step}, seed ${seed}, again ${again}`;
  expect(k, where).toBeLessThanOrEqual(witness.asked);
  expect(k, where).toBeGreaterThanOrEqual(scenario.atLeast(witness, instance.atMs, how));
  new Witness(k, new CrashingServer(Number.POSITIVE_INFINITY)).perform(server, server.connect());
  server.pass(2500);
  if (how === 'power' && !conf.includes('appendfsync no')) disk.losePower();
  expect(found(starts()), `${where}, and another start`).toBe(k + 1);
}

const acknowledged: Scenario['atLeast'] = (witness) => witness.acknowledged;
/**
 * While an fsync is running, the AOF write is postponed but the reply is sent. Even killing the process can therefore
 * lose two seconds of writes.
 */
const untilTwoSecondsAgo: Scenario['atLeast'] = (witness, atMs) => witness.acknowledgedUntil(atMs - 2000);
const kept: Scenario['atLeast'] = (witness) => witness.floor;

const WRITTEN = history(2, 'BGREWRITEAOF', 2, '200ms', 2, 'BGREWRITEAOF', '200ms', 1);
const SLOWLY = history(1, '700ms', 2, '700ms', 1, 'BGREWRITEAOF', '900ms', 2, '1500ms', 1, '600ms', 1, '900ms');
const TURNED_ON = history(2, 'CONFIG SET appendonly yes', 2, '300ms', 'kept', 1);
const TURNED_OFF_AND_ON = history(
  ...[2, 'kept', 'CONFIG SET appendonly no', 2, 'CONFIG SET appendonly yes', 1, '300ms', 'kept', 1],
);
const OLD_FILE = [1, 2, 3].flatMap((i) => transaction(i).map(written)).join('');

// biome-ignore format: a table
const SCENARIOS: readonly (readonly [string, Scenario])[] = [
  ['always, RDB base files',    { conf: ['appendfsync always'], history: WRITTEN, atLeast: acknowledged }],
  ['always, AOF base files',    { conf: ['appendfsync always', 'aof-use-rdb-preamble no', 'aof-timestamp-enabled yes'],
                                  history: WRITTEN, atLeast: acknowledged }],
  ['appendfsync everysec',      { conf: ['appendfsync everysec'], history: SLOWLY, atLeast: untilTwoSecondsAgo }],
  ['appendfsync no',            { conf: ['appendfsync no'], history: SLOWLY,
                                  atLeast: (witness, _, how) => (how === 'killed' ? witness.acknowledged : 0) }],
  ['AOF enabled at runtime',    { conf: ['appendonly no', 'appendfsync always'], later: ['appendfsync always'],
                                  history: TURNED_ON, atLeast: kept }],
  ['AOF disabled and re-enabled', { conf: ['appendfsync always'],
                                  history: TURNED_OFF_AND_ON,
                                  atLeast: kept }],
  ['upgrade from a single-file AOF', { conf: ['appendfsync always'], before: (disk) => oldFile(disk),
                                  already: 3,
                                  history: WRITTEN, atLeast: (witness) => Math.max(3, witness.acknowledged) }],
];

function oldFile(disk: Disk): void {
  disk.replace('appendonly.aof', Buffer.from(OLD_FILE));
  disk.sync('appendonly.aof');
  disk.syncNames();
}

/** Lists all crash points of a scenario. */
function crashes(steps: number): [how: How, step: number, seed: number, again: number | null][] {
  const all: ReturnType<typeof crashes> = [];
  for (let step = 1; step <= steps; step++) {
    all.push(['killed', step, 0, null]);
    for (let seed = 0; seed < SEEDS; seed++) all.push(['power', step, seed, null]);
    for (const again of [1, 2, 3, 5, 8]) all.push([step % 2 === 0 ? 'killed' : 'power', step, again, again]);
  }
  return all;
}

test.each(SCENARIOS)(
  'a restart after a crash recovers a prefix of the transactions (AOF scenario: %s)',
  (_, scenario) => {
    const all = crashes(stepsOf(scenario));
    const each = Math.max(1, all.length / STATES);
    for (let i = 0; i < all.length; i += each) crash(scenario, ...(all[Math.floor(i)] as (typeof all)[number]));
    expect(all.length).toBeGreaterThan(100);
  },
  3_600_000,
);

/**
 * Scripts and transactions that move one unit between two counters of a key. Most scripts outlast several time slices,
 * during which the node serves the cluster bus. The counters share a key, because MIGRATE moves keys one by one.
 */
import { slotOfKey } from '../../proxy/routing/keys.js';
import { ReplyError } from '../../resp/reply-reader.js';
import { TAGS } from '../clients/ledger.js';
import { describeOutcome, isSuccess, type Outcome, Requester } from '../clients/requester.js';
import { type ClusterUnderTest, ownersOf, repeat, type Workload } from '../cluster/workload.js';
import { Random } from '../random.js';
import type { Machine } from '../simulation/machine.js';
import { LOGIN } from './users.js';

const INVARIANT = 'A1: a script or transaction is all or nothing';
const KEYS = TAGS.slice(0, 6).map((tag) => `${tag}account`);
const INTERVAL_MS = { transfer: 250, audit: 100 };
/** Each call reads the clock, which takes virtual time. A script of this many calls lasts about 200 ms. */
const MAX_CALLS = 330;
const SCRIPT = [
  'local function half(i) redis.call(ARGV[2], KEYS[1], ARGV[i], ARGV[i + 1]) end',
  "half(3) for i = 1, tonumber(ARGV[1]) do redis.call('PING') end half(5) return 1",
].join(' ');

interface Format {
  /** The command that adds to a counter, and the names of the two counters. */
  readonly increment: string;
  readonly counters: readonly [string, string];
  create(key: string): string[][];
  read(key: string): string[];
}

const HASH: Format = {
  increment: 'HINCRBY',
  counters: ['from', 'to'],
  create: () => [],
  read: (key) => ['HVALS', key],
};
const DOCUMENT: Format = {
  increment: 'JSON.NUMINCRBY',
  counters: ['.from', '.to'],
  create: (key) => [['JSON.SET', key, '$', '{"from":0,"to":0}', 'NX']],
  read: (key) => ['JSON.GET', key],
};

export class TransferWorkload implements Workload {
  readonly counts = { transfers: 0 };
  private readonly random: Random;
  private readonly client: Requester;
  private readonly format: Format;
  private readonly login: readonly (readonly string[])[];

  constructor(private readonly cluster: ClusterUnderTest) {
    const { sim, features } = cluster.run;
    this.random = new Random(sim.seed, 90);
    this.client = new Requester(sim, 'teller', '10.0.9.21');
    this.format = cluster.hasModules ? DOCUMENT : HASH;
    this.login = features.includes('users') ? [LOGIN] : [];
  }

  start(): void {
    const { random } = this;
    const { sim, chaosMs } = this.cluster.run;
    repeat(sim, random, INTERVAL_MS.transfer, chaosMs, () => {
      const key = random.pick(KEYS);
      for (const owner of ownersOf(sim, slotOfKey(key))) this.transfer(owner, key);
    });
    repeat(sim, random, INTERVAL_MS.audit, chaosMs, () => {
      const [machine, key] = [random.pick(sim.machines), random.pick(KEYS)];
      this.client.send(machine, [['READONLY'], this.format.read(key)], (outcome) => {
        if (isSuccess(outcome) && outcome !== null) this.audit(machine, key, String(outcome));
      });
    });
  }

  check(): void {
    for (const machine of this.cluster.run.sim.running)
      for (const key of KEYS) {
        const reply = machine.commands(['READONLY'], this.format.read(key))?.toString() ?? '-';
        if (!reply.startsWith('-')) this.audit(machine, key, reply.replace(/^[$*]-?\d+/gm, ''));
      }
  }

  private transfer(machine: Machine, key: string): void {
    const { random, format } = this;
    const { increment, counters } = format;
    const halves = [
      [increment, key, counters[0], '-1'],
      [increment, key, counters[1], '1'],
    ] as const;
    const calls = String(random.below(MAX_CALLS));
    const script = ['EVAL', SCRIPT, '1', key, calls, increment, counters[0], '-1', counters[1], '1'];
    const transaction = (...body: (readonly string[])[]): (readonly string[])[] => [['MULTI'], ...body, ['EXEC']];
    const body = random.pick([[script], [script], transaction(...halves), transaction(halves[0], script, halves[1])]);
    // A key that expires between the halves would leave only the second one.
    const ttl = format === HASH && random.chance(0.2) ? [['PEXPIRE', key, String(random.below(200))]] : [];
    this.client.send(machine, [...this.login, ...format.create(key), ...ttl, ...body], (outcome) =>
      this.onTransferred(machine, outcome),
    );
  }

  private onTransferred(machine: Machine, outcome: Outcome): void {
    if (isSuccess(outcome)) this.counts.transfers++;
    const failures = Array.isArray(outcome) ? outcome.map((each) => each instanceof ReplyError) : [];
    // A script in a transaction can be refused by its own checks, such as that of the cluster state.
    if (failures[0] !== failures.at(-1))
      this.cluster.run.sim.violate(INVARIANT, `EXEC on ${machine.name} returns ${describeOutcome(outcome)}`);
  }

  private audit(machine: Machine, key: string, text: string): void {
    const numbers = (text.match(/-?\d+/g) ?? []).map(Number);
    if (numbers.reduce((sum, each) => sum + each, 0) !== 0)
      this.cluster.run.sim.violate(INVARIANT, `${key} has the counters ${numbers.join(' and ')} on ${machine.name}`);
  }
}

/** One seeded run of Search in a cluster: writes, queries and changes of definitions under faults and migrations. */
import type { ProfileName } from '../../base/profiles.js';
import { BUILTIN_MODULES } from '../../modules/builtin.js';
import { slotOfKey } from '../../proxy/routing/keys.js';
import { AtomicMigrator } from '../clients/atomic-migrator.js';
import { Ledger } from '../clients/ledger.js';
import { SlotMigrator } from '../clients/slot-migrator.js';
import type { Fault } from '../faults/fault.js';
import { FaultInjector } from '../faults/injector.js';
import { drawFaults, type FaultContext } from '../faults/plan.js';
import { Random } from '../random.js';
import { NODE_TIMEOUT_MS, settingFor, USUAL } from '../setting.js';
import { addMachines, agree, formCluster } from '../simulation/formation.js';
import { Simulation, type Violation } from '../simulation/simulation.js';
import { CREATE, KEPT_KEYS, SearchClient, USED_TAGS } from './client.js';
import { checkRebuilt, describeDivergence, INVARIANTS, ownersOf } from './invariants.js';

const RECOVERY_MS = 60_000;
/** Longer than a client waits for a reply. */
const DRAIN_MS = 3500;
const CLUSTER_WORKS = '37: the cluster converges';
const WORDS = ['red', 'green', 'blue'];

export interface SearchRunOptions {
  readonly seed: number;
  readonly chaosMs?: number;
  readonly compat?: ProfileName;
  readonly isTraced: boolean;
}

export interface SearchRunResult {
  readonly violation: Violation | null;
  readonly virtualMs: number;
  readonly counts: SearchClient['counts'];
  readonly checksum: string;
  readonly trace: readonly string[];
}

export function runSearch({ seed, chaosMs = USUAL.chaosMs, compat, isTraced }: SearchRunOptions): SearchRunResult {
  const sim = new Simulation(seed);
  sim.modules = BUILTIN_MODULES;
  sim.trace.isEnabled = isTraced;
  const random = new Random(seed, 70);
  const { conf, isAtomic } = settingFor({ seed, compat });
  const clients = [new SearchClient(sim, 0), new SearchClient(sim, 1)] as const;
  deploy(sim, conf, random, clients[0]);
  const operator = isAtomic ? new AtomicMigrator(sim) : new SlotMigrator(sim, new Ledger());
  const injector = new FaultInjector(sim);
  injector.onReshard = (slots, _from, to) => {
    const [owner] = ownersOf(sim, slots[0] ?? 0);
    if (owner !== undefined) operator.move(slots, owner, sim.machine(to));
    // A migration is short, so random queries would seldom meet it.
    for (let i = 0; i < 8; i++) sim.clock.after(random.below(40), () => clients[0].query());
  };
  const machines = sim.machines.map(({ name }) => name);
  const primaries = machines.slice(0, USUAL.primaries);
  const hasAof = conf.includes('appendonly yes');
  const context = {
    machines,
    primaries,
    others: clients.map(({ name }) => name),
    chaosMs,
    nodeTimeoutMs: NODE_TIMEOUT_MS,
    hasAof,
  };
  injector.schedule([...drawFaults(new Random(seed, 2), context), ...drawMigrations(random, context)]);
  for (const client of clients) client.work();
  for (let atMs = 0; atMs < chaosMs; atMs += 100) sim.clock.after(atMs, () => write(sim, drawWrite(random)));
  for (let atMs = 0; atMs < chaosMs; atMs += 1000)
    sim.clock.after(atMs, () => checkRebuilt(sim, random.pick(sim.machines)));
  sim.pass(chaosMs);
  for (const client of clients) client.changesDefinitions = false;
  injector.heal();
  sim.trace.note('fault injection ends');
  if (!sim.passUntil(() => agree(sim.machines), RECOVERY_MS)) sim.violate(CLUSTER_WORKS, 'the nodes do not agree');
  operator.finish();
  if (!sim.passUntil(() => operator.isIdle, RECOVERY_MS)) sim.violate(CLUSTER_WORKS, 'a migration did not finish');
  checkRecovery(sim, clients);
  const sum = (name: keyof SearchClient['counts']): number => clients[0].counts[name] + clients[1].counts[name];
  const counts = { answered: sum('answered'), failed: sum('failed'), changes: sum('changes') };
  return {
    violation: sim.violation,
    virtualMs: sim.clock.now,
    counts,
    checksum: sim.trace.checksum,
    trace: sim.trace.lines,
  };
}

function deploy(sim: Simulation, lines: readonly string[], random: Random, client: SearchClient): void {
  const conf = [...lines, 'loadmodule redisearch.so', 'search-tie-order key'];
  sim.trace.note(`configuration: ${conf.join(', ')}`);
  const shape = { ...USUAL, firstPort: 7001, conf };
  if (!formCluster(sim, addMachines(sim, shape), shape)) sim.violate(CLUSTER_WORKS, 'the cluster does not form');
  client.send(CREATE, () => {});
  for (const key of KEPT_KEYS) write(sim, documentOf(random, key));
  sim.pass(NODE_TIMEOUT_MS);
}

function drawMigrations(random: Random, { machines, chaosMs }: FaultContext): Fault[] {
  return Array.from({ length: chaosMs / 1500 }, () => {
    const slots = [slotOfKey(random.pick(USED_TAGS))];
    return { kind: 'reshard', atMs: random.below(chaosMs), from: 'the owner', to: random.pick(machines), slots };
  });
}

function documentOf(random: Random, key: string): string {
  return `HSET ${key} t ${random.pick(WORDS)},${random.pick(WORDS)} g ${random.pick(WORDS)} n ${random.below(9)}`;
}

function drawWrite(random: Random): string {
  const tag = random.pick(USED_TAGS);
  const key = tag + random.below(3);
  if (random.chance(0.5)) return documentOf(random, random.pick([key, key, random.pick(KEPT_KEYS)]));
  const ttl = random.below(2000);
  return random.pick([
    `DEL ${key}`,
    `HDEL ${key} t`,
    `PEXPIRE ${key} ${ttl}`,
    `HPEXPIRE ${key} ${ttl} FIELDS 1 g`,
    `RENAME ${key} ${tag}0`,
  ]);
}

/** The outcome does not matter, because the invariants compare with the keys that exist. */
function write(sim: Simulation, line: string): void {
  const args = line.split(' ');
  ownersOf(sim, slotOfKey(args[1]!))[0]?.command(...args);
}

function checkRecovery(sim: Simulation, clients: readonly [SearchClient, SearchClient]): void {
  sim.pass(DRAIN_MS);
  const dropped = clients.flatMap((client) => client.dropped);
  if (!sim.passUntil(() => describeDivergence(sim, dropped) === null, RECOVERY_MS))
    sim.violate(INVARIANTS.definitions, describeDivergence(sim, dropped) ?? '');
  for (const machine of sim.running) checkRebuilt(sim, machine);
  const [client] = clients;
  const { answered } = client.counts;
  client.send(CREATE, () => {}); // without persistence, all nodes may have lost it
  if (!sim.passUntil(() => client.counts.answered > answered + 5, RECOVERY_MS))
    sim.violate(INVARIANTS.live, 'queries still fail');
}

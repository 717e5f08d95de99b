/**
 * One seeded run of the proxy in front of a cluster:
 *
 *   faults under clients ─▶ all faults end ─▶ every request is answered ─▶ the clients leave ─▶ new ones are served
 */
import type { ProfileName } from '../../base/profiles.js';
import { slotOfKey } from '../../proxy/routing/keys.js';
import type { Settings } from '../../proxy/settings.js';
import { AtomicMigrator } from '../clients/atomic-migrator.js';
import { Ledger } from '../clients/ledger.js';
import { SlotMigrator } from '../clients/slot-migrator.js';
import type { Fault } from '../faults/fault.js';
import { FaultInjector } from '../faults/injector.js';
import { drawFaults, type FaultContext } from '../faults/plan.js';
import { readDirectly } from '../invariants/read-directly.js';
import { Random } from '../random.js';
import { NODE_TIMEOUT_MS, settingFor, USUAL } from '../setting.js';
import { addMachines, agree, formCluster } from '../simulation/formation.js';
import type { Machine } from '../simulation/machine.js';
import { Simulation, type Violation } from '../simulation/simulation.js';
import { PipeliningClient, TAGS } from './client.js';
import { INVARIANTS, WriteWatcher } from './invariants.js';
import { ProxyMachine } from './machine.js';

const PORT = 7777;
const RECOVERY_MS = 60_000;
/** Long enough for a silent link to time out, and for the shared links to close after their last client. */
const RELEASE_MS = 20_000;
/** Longer than the nodes' `repl-timeout`. */
const REPLICATION_MS = 6000;
const CLUSTER_WORKS = '37: the cluster converges';

export interface ProxyRunOptions {
  readonly seed: number;
  /** The virtual time during which faults begin. */
  readonly chaosMs?: number;
  /** The profile of all nodes. Default: drawn from the seed. */
  readonly compat?: ProfileName;
  readonly isTraced: boolean;
}

export interface ProxyRunResult {
  readonly violation: Violation | null;
  readonly virtualMs: number;
  readonly writes: WriteWatcher['counts'];
  readonly checksum: string;
  readonly trace: readonly string[];
}

export function runProxy({ seed, chaosMs = USUAL.chaosMs, compat, isTraced }: ProxyRunOptions): ProxyRunResult {
  const sim = new Simulation(seed);
  sim.trace.isEnabled = isTraced;
  const random = new Random(seed, 60);
  const watcher = new WriteWatcher(sim);
  const { conf, isAtomic } = settingFor({ seed, compat });
  const proxy = deploy(sim, conf, random);
  watcher.proxy = proxy;
  const timeouts = [Number.POSITIVE_INFINITY, random.between(100, 600), random.between(600, 3000)];
  const clients = timeouts.map((ms, i) => new PipeliningClient(proxy, watcher, new Random(seed, 61 + i), i, ms));
  const operator = isAtomic ? new AtomicMigrator(sim) : migratorFor(sim, clients);
  const injector = new FaultInjector(sim);
  injector.onReshard = (slots, _from, to) => {
    const owner = ownerOf(sim, slots[0] ?? 0);
    if (owner !== undefined) operator.move(slots, owner, sim.machine(to));
  };
  const machines = proxy.nodes.map(({ name }) => name);
  const context = {
    machines,
    primaries: machines.slice(0, USUAL.primaries),
    others: [proxy.name],
    chaosMs,
    nodeTimeoutMs: NODE_TIMEOUT_MS,
    hasAof: conf.includes('appendonly yes'),
  };
  injector.schedule([...drawFaults(new Random(seed, 2), context), ...drawProxyFaults(random, proxy.name, context)]);
  for (const client of clients) client.work();
  sim.pass(chaosMs);
  injector.heal();
  sim.trace.note('fault injection ends');
  if (!sim.passUntil(() => agree(proxy.nodes), RECOVERY_MS)) sim.violate(CLUSTER_WORKS, 'the nodes do not agree');
  operator.finish();
  if (!sim.passUntil(() => operator.isIdle, RECOVERY_MS)) sim.violate(CLUSTER_WORKS, 'a migration did not finish');
  checkRecovery(proxy, clients);
  const { checksum, lines } = sim.trace;
  return { violation: sim.violation, virtualMs: sim.clock.now, writes: watcher.counts, checksum, trace: lines };
}

function deploy(sim: Simulation, lines: readonly string[], random: Random): ProxyMachine {
  const conf = [...lines, `cluster-require-full-coverage ${random.pick(['yes', 'no'])}`];
  const settings: Partial<Settings> = {
    'retry-timeout': random.pick([1000, 5000, 30_000]),
    'reply-timeout': random.pick([2000, 8000]),
    'read-from-replicas': random.chance(0.3),
    'disable-multiplexing': random.chance(0.2) ? 'always' : 'auto',
    'connections-pool-size': random.pick([0, 2]),
  };
  sim.trace.note(`configuration: ${conf.join(', ')}; proxy: ${JSON.stringify(settings)}`);
  const shape = { ...USUAL, firstPort: 7001, conf };
  const nodes = addMachines(sim, shape);
  if (!formCluster(sim, nodes, shape)) sim.violate(CLUSTER_WORKS, 'the cluster does not form');
  const machine = new ProxyMachine(sim, PORT, nodes, settings);
  machine.boot();
  if (!sim.passUntil(() => machine.proxy !== null, RECOVERY_MS))
    sim.violate(INVARIANTS.live, 'the proxy does not start');
  return machine;
}

/** The migrator resolves a key that exists on both nodes only if its ledger has that key. */
function migratorFor(sim: Simulation, clients: readonly PipeliningClient[]): SlotMigrator {
  const ledger = new Ledger();
  for (const { keys } of clients) for (const key of keys) ledger.newKey(key, 'register');
  return new SlotMigrator(sim, ledger);
}

/** Draws faults of the proxy's links, and further reasons for redirects. */
function drawProxyFaults(random: Random, proxy: string, { machines, chaosMs }: FaultContext): Fault[] {
  return Array.from({ length: random.below(chaosMs / 1500) }, () => {
    const [atMs, forMs, machine] = [random.below(chaosMs), 100 + random.below(4000), random.pick(machines)];
    const [from = '', to = ''] = random.shuffle([proxy, machine]);
    return random.pick<Fault>([
      { kind: 'reset', atMs, a: proxy, b: machine },
      { kind: 'cut', atMs, forMs, from: [from], to: [to] },
      { kind: 'delay', atMs, forMs, from, to, maxMs: 10 + random.below(800) },
      { kind: 'failover', atMs, machine, how: 'PLAIN' },
      { kind: 'reshard', atMs, from: 'the owner', to: machine, slots: [slotOfKey(random.pick(TAGS))] },
    ]);
  });
}

function ownerOf(sim: Simulation, slot: number): Machine | undefined {
  return sim.running.find(({ node }) => node?.membership?.cluster.slots.isMine(slot));
}

function checkRecovery(machine: ProxyMachine, clients: readonly PipeliningClient[]): void {
  const { sim } = machine;
  const awaitReplies = (): void => {
    if (!sim.passUntil(() => clients.every(({ isIdle }) => isIdle), RECOVERY_MS))
      sim.violate(INVARIANTS.live, 'a client is still waiting');
  };
  const storedAt = (key: string): string | null => {
    const node = ownerOf(sim, slotOfKey(key))?.node;
    return node ? readDirectly(node, key) : null;
  };
  for (const client of clients) client.stop();
  awaitReplies();
  for (const client of clients) client.leave();
  // Replicas must have caught up before the values are compared, because the proxy may read from them.
  sim.pass(REPLICATION_MS);
  if (!sim.passUntil(() => describeHeld(machine) === null, RELEASE_MS))
    sim.violate(INVARIANTS.released, `the proxy keeps ${describeHeld(machine)}`);
  for (const client of clients) client.verify(storedAt);
  awaitReplies();
}

function describeHeld({ proxy }: ProxyMachine): string | null {
  if (proxy === null) return null;
  if (proxy.clients.size > 0) return `${proxy.clients.size} clients`;
  // The proxy keeps its spare links, and the links with which it has probed unreachable nodes.
  const links = [...proxy.links.open].filter((link) => !proxy.links.forAuth.all.includes(link));
  for (const { node } of links) {
    const { length } = links.filter((link) => link.node === node);
    if (length > proxy.settings['connections-pool-size']) return `${length} links to ${node.address}`;
  }
  return null;
}

/**
 * The proxy in front of the cluster, with clients that pipeline and leave:
 *
 *   faults under clients ─▶ all faults end ─▶ every request is answered ─▶ the clients leave ─▶ new ones are served
 */
import { slotOfKey } from '../../proxy/routing/keys.js';
import type { Settings } from '../../proxy/settings.js';
import { type ClusterUnderTest, ownersOf, RECOVERY_MS, type Workload } from '../cluster/workload.js';
import { type Fault, OWNER } from '../faults/fault.js';
import type { FaultContext } from '../faults/plan.js';
import { readDirectly } from '../invariants/read-directly.js';
import { Random } from '../random.js';
import type { Counts } from '../seeded/runner.js';
import { PipeliningClient, TAGS } from './client.js';
import { INVARIANTS, WriteWatcher } from './invariants.js';
import { ProxyMachine } from './machine.js';

const PORT = 7777;
/** Long enough for a silent link to time out, and for the shared links to close after their last client. */
const RELEASE_MS = 20_000;
/** Longer than the nodes' `repl-timeout`. */
const REPLICATION_MS = 6000;

export class ProxyWorkload implements Workload {
  readonly conf: readonly string[];
  readonly hosts = [String(PORT)];
  private readonly random: Random;
  private readonly watcher: WriteWatcher;
  private machine: ProxyMachine | null = null;
  private clients: PipeliningClient[] = [];

  constructor(private readonly cluster: ClusterUnderTest) {
    const { sim } = cluster.run;
    this.random = new Random(sim.seed, 60);
    this.watcher = new WriteWatcher(sim);
    this.conf = cluster.isDurable ? [] : [`cluster-require-full-coverage ${this.random.pick(['yes', 'no'])}`];
  }

  get counts(): Counts {
    return { proxied: this.watcher.counts.acknowledged, abandoned: this.watcher.counts.abandoned };
  }

  prepare(): void {
    const { random, watcher } = this;
    const { sim } = this.cluster.run;
    const settings: Partial<Settings> = {
      'retry-timeout': random.pick([1000, 5000, 30_000]),
      'reply-timeout': random.pick([2000, 8000]),
      'read-from-replicas': random.chance(0.3),
      'disable-multiplexing': random.chance(0.2) ? 'always' : 'auto',
      'connections-pool-size': random.pick([0, 2]),
    };
    sim.trace.note(`proxy: ${JSON.stringify(settings)}`);
    const machine = new ProxyMachine(sim, PORT, [...sim.machines], settings);
    this.machine = watcher.proxy = machine;
    sim.setAside(machine);
    machine.boot();
    if (!sim.passUntil(() => machine.proxy !== null, RECOVERY_MS))
      sim.violate(INVARIANTS.live, 'the proxy does not start');
    const timeouts = [Number.POSITIVE_INFINITY, random.between(100, 600), random.between(600, 3000)];
    this.clients = timeouts.map((ms, i) => new PipeliningClient(machine, watcher, random.fork(), i, ms));
  }

  start(): void {
    for (const client of this.clients) client.work();
  }

  /** Draws faults of the proxy's links, and further reasons for redirects. */
  drawFaults({ machines, chaosMs }: FaultContext): Fault[] {
    const { random } = this;
    const proxy = String(PORT);
    return Array.from({ length: random.below(chaosMs / 1500) }, () => {
      const [atMs, forMs, machine] = [random.below(chaosMs), 100 + random.below(4000), random.pick(machines)];
      const [from = '', to = ''] = random.shuffle([proxy, machine]);
      return random.pick<Fault>([
        { kind: 'reset', atMs, a: proxy, b: machine },
        { kind: 'cut', atMs, forMs, from: [from], to: [to] },
        { kind: 'delay', atMs, forMs, from, to, maxMs: 10 + random.below(800) },
        { kind: 'failover', atMs, machine, how: 'PLAIN' },
        { kind: 'reshard', atMs, from: OWNER, to: machine, slots: [slotOfKey(random.pick(TAGS))] },
      ]);
    });
  }

  stop(): void {
    for (const client of this.clients) client.stop();
  }

  check(): void {
    const { clients } = this;
    const machine = this.machine!;
    const { sim } = machine;
    const awaitReplies = (): void => {
      if (!sim.passUntil(() => clients.every(({ isIdle }) => isIdle), RECOVERY_MS))
        sim.violate(INVARIANTS.live, 'a client is still waiting');
    };
    const storedAt = (key: string): string | null => {
      const node = ownersOf(sim, slotOfKey(key))[0]?.node;
      return node ? readDirectly(node, key) : null;
    };
    awaitReplies();
    for (const client of clients) client.leave();
    // Replicas must have caught up before the values are compared, because the proxy may read from them.
    sim.pass(REPLICATION_MS);
    if (!sim.passUntil(() => describeHeld(machine) === null, RELEASE_MS))
      sim.violate(INVARIANTS.released, `the proxy keeps ${describeHeld(machine)}`);
    for (const client of clients) client.verify(storedAt);
    awaitReplies();
  }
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

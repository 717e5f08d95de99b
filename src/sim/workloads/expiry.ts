/**
 * Keys that expire, are evicted or are deleted. Each is written once, so a durable cluster that has shown a key to be
 * gone must never show it again. In both modes, no node may keep a key that its primary has removed.
 */
import { slotOfKey } from '../../proxy/routing/keys.js';
import { TAGS } from '../clients/ledger.js';
import { isSuccess, Requester } from '../clients/requester.js';
import { type ClusterUnderTest, ownersOf, RECOVERY_MS, repeat, type Workload } from '../cluster/workload.js';
import { hasKey } from '../invariants/read-directly.js';
import { Random } from '../random.js';
import type { Machine } from '../simulation/machine.js';

const INVARIANTS = {
  gone: 'E1: a key that was seen to be gone does not return',
  replicas: 'E2: replicas lose the keys that their primary loses',
} as const;

const INTERVAL_MS = { write: 150, read: 40, eviction: 1500 };
/** Reads go to the newest keys, which are about to vanish or have just vanished. */
const RECENT = 8;
const SHORTAGE_MS = 5;
const LONG_TTL = '1000000000';

interface VolatileKey {
  readonly name: string;
  readonly isShortLived: boolean;
  isGone: boolean;
}

export class ExpiryWorkload implements Workload {
  readonly counts = { vanished: 0 };
  private readonly random: Random;
  private readonly client: Requester;
  /** The keys whose write was acknowledged. */
  private readonly keys: VolatileKey[] = [];
  private written = 0;

  constructor(private readonly cluster: ClusterUnderTest) {
    const { sim } = cluster.run;
    this.random = new Random(sim.seed, 91);
    this.client = new Requester(sim, 'cache', '10.0.9.22');
  }

  start(): void {
    const { random } = this;
    const { run } = this.cluster;
    const { sim, chaosMs } = run;
    repeat(sim, random, INTERVAL_MS.write, chaosMs, () => this.write());
    repeat(sim, random, INTERVAL_MS.read, chaosMs, () => this.keys.length > 0 && this.read());
    repeat(sim, random, INTERVAL_MS.eviction, chaosMs - SHORTAGE_MS, () =>
      run.strike('eviction', random, (own) => this.evict(own.pick(sim.machines))),
    );
  }

  check(): void {
    const { sim } = this.cluster.run;
    const describeDifference = (): string | null => {
      for (const { name, node } of sim.running.filter((each) => each.node.replication.isConnected)) {
        const primary = sim.machineOf(node.clusterApi?.shardPrimaryId ?? '')?.node;
        const key = primary && this.keys.find((each) => hasKey(node, each.name) !== hasKey(primary, each.name));
        if (key) return `${name} and its primary disagree on ${key.name}`;
      }
      return null;
    };
    if (!sim.passUntil(() => describeDifference() === null, RECOVERY_MS))
      sim.violate(INVARIANTS.replicas, describeDifference() ?? '');
    for (const key of this.keys) if (key.isGone) this.checkCopies(key);
  }

  private write(): void {
    const { random, cluster } = this;
    const name = `${random.pick(TAGS.slice(0, 8))}cached:${++this.written}`;
    // A key with the long TTL vanishes only by eviction or DEL.
    const ttl = random.pick([String(1 + random.below(600)), LONG_TTL]);
    const create = cluster.hasModules && random.chance(0.5) ? ['BF.ADD', name, 'item'] : ['SET', name, 'value'];
    const [owner] = random.shuffle(ownersOf(cluster.run.sim, slotOfKey(name)));
    if (owner === undefined) return;
    this.client.send(owner, [['MULTI'], create, ['PEXPIRE', name, ttl], ['EXEC']], (outcome) => {
      if (isSuccess(outcome)) this.keys.push({ name, isShortLived: ttl !== LONG_TTL, isGone: false });
    });
  }

  private read(): void {
    const { random, cluster } = this;
    const { sim } = cluster.run;
    const key = random.pick(this.keys.slice(-RECENT));
    const wasGone = key.isGone;
    const command = random.chance(0.1) ? 'DEL' : 'EXISTS';
    for (const owner of ownersOf(sim, slotOfKey(key.name))) {
      const pausesWrites = (): boolean => owner.node?.checks.pause != null;
      const wasPausing = pausesWrites();
      this.client.send(owner, [[command, key.name]], (outcome) => {
        if (!isSuccess(outcome)) return;
        if (outcome === 1 && wasGone && cluster.keepsEveryWrite)
          sim.violate(INVARIANTS.gone, `${command} finds ${key.name} on ${owner.name}`);
        if (outcome === 1 && command === 'EXISTS') return;
        if (key.isShortLived && !key.isGone && (wasPausing || pausesWrites()))
          return void sim.allowances.use('expired-in-pause', key);
        if (!key.isGone) this.counts.vanished++;
        key.isGone = true;
        this.checkCopies(key);
      });
    }
  }

  private checkCopies({ name }: VolatileKey): void {
    const holder = this.cluster.copiesOf(slotOfKey(name)).find(({ node }) => hasKey(node, name));
    if (holder !== undefined) this.cluster.run.sim.violate(INVARIANTS.gone, `${holder.name} still has ${name}`);
  }

  /** Only keys with a TTL are evicted, and the other workloads do not rely on those. */
  private evict(machine: Machine): string | null {
    const { sim } = this.cluster.run;
    const { instance, node } = machine;
    if (instance === null || node === null || machine.isPaused) return null;
    const limit = ['CONFIG', 'SET', 'maxmemory-policy', 'volatile-random', 'maxmemory', '1'];
    // A busy script or a paused process can refuse the command that lifts the limit.
    const lift = (): void => {
      if (machine.instance !== instance || node.config.maxmemory === 0) return;
      machine.command('CONFIG', 'SET', 'maxmemory', '0');
      sim.clock.after(SHORTAGE_MS, lift);
    };
    const text = `${machine.name} is out of memory for ${SHORTAGE_MS} ms`;
    sim.trace.note(text);
    machine.commands(limit, ['PING']);
    sim.clock.after(SHORTAGE_MS, lift);
    return text;
  }
}

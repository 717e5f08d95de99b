/** The two ways in which an index takes its documents along: TEMPORARY, and FT.DROPINDEX with DD. */
import { slotOfKey } from '../../proxy/routing/keys.js';
import { isSuccess, REQUEST_TIMEOUT_MS, Requester } from '../clients/requester.js';
import { type ClusterUnderTest, ownersOf, repeat } from '../cluster/workload.js';
import { hasKey } from '../invariants/read-directly.js';
import { Random } from '../random.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';
import { USED_TAGS } from './client.js';
import { INVARIANTS, ownsSlots, searchOf } from './invariants.js';

const TEMPORARY = 'temporary';
const IDLE_MS = 1000;
const QUERY_EVERY_MS = 100;
const DROP_EVERY_MS = 700;

/** Keeps a TEMPORARY index alive with queries, which no replica sees. Faults may still let it expire. */
export class TemporaryIndex implements Watcher {
  private readonly random: Random;
  private readonly client: Requester;
  /** For each slot owner that has the index, its wall clock when it became one. */
  private readonly holders = new Map<Machine, number>();
  private queriedAt = 0;
  private isOver = false;

  constructor(private readonly sim: Simulation) {
    this.random = new Random(sim.seed, 75);
    this.client = new Requester(sim, 'session-store', '10.0.9.35');
    sim.watchers.push(this);
  }

  start(forMs: number): void {
    const { sim, random, client } = this;
    const send = (line: string): void => client.send(random.pick(sim.machines), [line.split(' ')]);
    send(`FT.CREATE ${TEMPORARY} PREFIX 1 session: TEMPORARY ${IDLE_MS / 1000} SCHEMA t TEXT`);
    repeat(sim, random, QUERY_EVERY_MS, forMs, () => {
      this.queriedAt = sim.clock.now;
      send(`FT.SEARCH ${TEMPORARY} *`);
    });
  }

  stop(): void {
    this.isOver = true;
  }

  died(machine: Machine): void {
    this.holders.delete(machine);
  }

  ran(machine: Machine): void {
    const { node, instance } = machine;
    if (this.isOver || node === null || instance === null) return;
    if (!ownsSlots(node) || node.loading.progress !== null) return void this.holders.delete(machine);
    const since = this.holders.get(machine);
    if (searchOf(node).catalog.indexes.has(TEMPORARY)) {
      if (since === undefined && !this.isBeingDroppedAsUnused) this.holders.set(machine, instance.wallMs());
      return;
    }
    if (since === undefined) return;
    // The other nodes will follow this one, however new they are.
    this.isOver = true;
    const ms = instance.wallMs() - since;
    // A clock that was set back makes the time negative. The tolerance is for the first event after a promotion.
    if (ms >= 0 && ms < IDLE_MS / 2)
      this.sim.violate(INVARIANTS.temporary, `${machine.name} drops the index after ${ms} ms as a primary`);
  }

  /** A promotion does not stop such a drop, because other shards may already have deleted their documents. */
  private get isBeingDroppedAsUnused(): boolean {
    const { clock, running } = this.sim;
    return clock.now - this.queriedAt >= IDLE_MS && running.some(({ node }) => searchOf(node).cluster.isExpiring);
  }
}

/** Creates an index, writes documents, and drops it with them. The names are not used again. */
export class DroppedDocuments {
  private readonly random: Random;
  private readonly client: Requester;
  private readonly deleted: string[] = [];
  private rounds = 0;

  constructor(private readonly cluster: ClusterUnderTest) {
    const { sim } = cluster.run;
    this.random = new Random(sim.seed, 76);
    this.client = new Requester(sim, 'cleaner', '10.0.9.36');
  }

  start(): void {
    const { sim, chaosMs } = this.cluster.run;
    repeat(sim, this.random, DROP_EVERY_MS, chaosMs, () => this.createAndDrop(`batch${++this.rounds}`));
  }

  check(keys: readonly string[] = this.deleted): void {
    const { cluster } = this;
    for (const key of keys) {
      const holder = cluster.copiesOf(slotOfKey(key)).find(({ node }) => hasKey(node, key));
      if (holder !== undefined) cluster.run.sim.violate(INVARIANTS.deleted, `${holder.name} still has ${key}`);
    }
  }

  private createAndDrop(index: string): void {
    const { random, client, cluster } = this;
    const { sim } = cluster.run;
    const written: string[] = [];
    const drop = (): void => {
      const [machine, keys] = [random.pick(sim.machines), [...written]];
      cluster.onCriticalMoment(machine);
      client.send(machine, [['FT.DROPINDEX', index, 'DD']], (outcome) => {
        if (!isSuccess(outcome)) return;
        this.deleted.push(...keys);
        this.check(keys);
      });
    };
    client.send(
      random.pick(sim.machines),
      [`FT.CREATE ${index} PREFIX 1 ${index}: SCHEMA t TEXT`.split(' ')],
      (created) => {
        if (!isSuccess(created)) return;
        for (const key of random
          .shuffle(USED_TAGS)
          .slice(0, 3)
          .map((tag) => `${index}:${tag}`))
          for (const owner of ownersOf(sim, slotOfKey(key)).slice(0, 1))
            client.send(owner, [['HSET', key, 't', 'red']], (outcome) => isSuccess(outcome) && written.push(key));
        sim.clock.after(random.between(10, REQUEST_TIMEOUT_MS / 10), drop);
      },
    );
  }
}

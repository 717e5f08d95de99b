/** Search in a cluster: writes, queries and changes of definitions, with frequent slot migrations. */
import type { Node } from '../../node/node.js';
import { slotOfKey } from '../../proxy/routing/keys.js';
import { REQUEST_TIMEOUT_MS } from '../clients/requester.js';
import { type ClusterUnderTest, ownersOf, RECOVERY_MS, type Workload } from '../cluster/workload.js';
import { type Fault, OWNER } from '../faults/fault.js';
import type { FaultContext } from '../faults/plan.js';
import { Random } from '../random.js';
import type { Counts } from '../seeded/runner.js';
import type { Machine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';
import { CREATE, KEPT_KEYS, SearchClient, USED_TAGS } from './client.js';
import { AcknowledgedDrops } from './drops.js';
import { checkRebuilt, describeDivergence, INVARIANTS, ownsSlots, STANDING_INDEX, searchOf } from './invariants.js';
import { DroppedDocuments, TemporaryIndex } from './lifetimes.js';

const SETUP_MS = 300;
/** Longer than a client waits for a reply. */
const DRAIN_MS = REQUEST_TIMEOUT_MS + 500;
const WORDS = ['red', 'green', 'blue'];

export class SearchWorkload implements Workload, Watcher {
  readonly conf = ['loadmodule redisearch.so', 'search-tie-order key'];
  readonly hosts: readonly string[];
  private readonly sim: Simulation;
  private readonly random: Random;
  private readonly clients: readonly [SearchClient, SearchClient];
  private readonly drops: AcknowledgedDrops;
  private readonly temporary: TemporaryIndex;
  private readonly dropped: DroppedDocuments;
  /** The machines that have owned slots without a break since the standing index was created. */
  private witnesses: Machine[] = [];

  constructor(private readonly cluster: ClusterUnderTest) {
    const sim = (this.sim = cluster.run.sim);
    this.random = new Random(sim.seed, 70);
    this.drops = new AcknowledgedDrops(cluster);
    this.clients = [new SearchClient(sim, 0, this.drops), new SearchClient(sim, 1, this.drops)];
    this.hosts = this.clients.map(({ name }) => name);
    this.temporary = new TemporaryIndex(sim);
    this.dropped = new DroppedDocuments(cluster);
    sim.watchers.push(this);
  }

  get counts(): Counts {
    const sum = (name: keyof SearchClient['counts']): number =>
      this.clients[0].counts[name] + this.clients[1].counts[name];
    return { queries: sum('answered'), failedQueries: sum('failed'), definitions: sum('changes') };
  }

  prepare(): void {
    const { sim, random } = this;
    this.clients[0].send(CREATE);
    this.clients[0].send(`FT.CREATE ${STANDING_INDEX} PREFIX 1 none SCHEMA t TEXT`);
    for (const key of KEPT_KEYS) write(sim, documentOf(random, key));
    sim.pass(SETUP_MS);
    this.witnesses = sim.running.filter(({ node }) => !node.isReplica && hasStandingIndex(node));
  }

  drawFaults({ machines, chaosMs }: FaultContext): Fault[] {
    const { sim, random } = this;
    return Array.from({ length: chaosMs / 1500 }, () => {
      const atMs = random.below(chaosMs);
      // A migration is short, so random queries would seldom meet it.
      for (let i = 0; i < 8; i++) sim.clock.after(atMs + random.below(40), () => this.clients[0].query());
      return {
        kind: 'reshard',
        atMs,
        from: OWNER,
        to: random.pick(machines),
        slots: [slotOfKey(random.pick(USED_TAGS))],
      };
    });
  }

  start(): void {
    const { sim, random } = this;
    const { chaosMs } = this.cluster.run;
    for (const client of this.clients) client.work();
    for (let atMs = 0; atMs < chaosMs; atMs += 100) sim.clock.after(atMs, () => write(sim, drawWrite(random)));
    for (let atMs = 0; atMs < chaosMs; atMs += 1000)
      sim.clock.after(atMs, () => checkRebuilt(sim, random.pick(sim.machines)));
    this.temporary.start(chaosMs);
    if (this.cluster.isDurable || random.chance(0.3)) this.dropped.start();
  }

  stop(): void {
    for (const client of this.clients) client.changesDefinitions = false;
  }

  died(machine: Machine): void {
    this.witnesses = this.witnesses.filter((each) => each !== machine);
  }

  ran(machine: Machine): void {
    if (!this.witnesses.includes(machine)) return;
    const { node } = machine;
    if (node === null || !ownsSlots(node)) this.died(machine);
    else if (!hasStandingIndex(node)) this.sim.violate(INVARIANTS.standing, `${machine.name} has lost it`);
  }

  check(): void {
    const { sim, clients } = this;
    sim.pass(DRAIN_MS);
    const dropped = this.drops.binding;
    if (!sim.passUntil(() => describeDivergence(sim, dropped) === null, RECOVERY_MS))
      sim.violate(INVARIANTS.definitions, describeDivergence(sim, dropped) ?? '');
    this.drops.countLosses();
    for (const machine of sim.running) checkRebuilt(sim, machine);
    this.dropped.check();
    const [client] = clients;
    const { answered } = client.counts;
    client.send(CREATE); // without persistence, all nodes may have lost it
    if (!sim.passUntil(() => client.counts.answered > answered + 5, RECOVERY_MS))
      sim.violate(INVARIANTS.live, 'queries still fail');
    for (const each of clients) each.isStopped = true;
    // The last checks of the cluster may send FLUSHALL, which deletes all definitions.
    this.witnesses = [];
    this.temporary.stop();
  }
}

function hasStandingIndex(node: Node): boolean {
  return searchOf(node).catalog.indexes.has(STANDING_INDEX);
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

/**
 * A node that has a past: it is a cluster of its own, with keys and with indexes that have the names of ours. During
 * the faults it gets FLUSHALL and CLUSTER RESET, and joins. The other workloads check that it brings nothing along.
 */
import { type ClusterUnderTest, RECOVERY_MS, type Workload } from '../cluster/workload.js';
import { hasKey } from '../invariants/read-directly.js';
import { Random } from '../random.js';
import { INDEX, STANDING_INDEX } from '../search/invariants.js';
import { clusterCommand } from '../simulation/formation.js';
import type { Machine } from '../simulation/machine.js';

const INVARIANT = 'N1: a node that was reset joins, and brings nothing along';
const PORT = 7901;
const OLD_KEY = 'of-the-old-cluster';
/** The operator repeats CLUSTER MEET, because a handshake is given up during a partition. */
const MEET_EVERY_MS = 1000;

export class Newcomer implements Workload {
  readonly counts = { joined: 0 };
  private readonly random: Random;
  private machine: Machine | null = null;

  constructor(private readonly cluster: ClusterUnderTest) {
    this.random = new Random(cluster.run.sim.seed, 93);
  }

  prepare(): void {
    const { sim, features } = this.cluster.run;
    const machine = (this.machine = sim.addMachine(PORT, this.cluster.conf));
    sim.setAside(machine);
    machine.boot();
    clusterCommand(machine, 'ADDSLOTSRANGE', '0', '16383');
    const write = (): boolean => {
      machine.command('HSET', OLD_KEY, 't', 'old');
      return machine.node !== null && hasKey(machine.node, OLD_KEY);
    };
    if (!sim.passUntil(write, RECOVERY_MS)) return sim.violate(INVARIANT, 'its first cluster does not start');
    for (const index of features.includes('search') ? [INDEX, STANDING_INDEX] : []) {
      machine.submit(['FT.CREATE', index, 'SCHEMA', 'old', 'TEXT']);
      if (this.random.chance(0.3)) machine.submit(['FT.DROPINDEX', index]);
    }
    sim.pass(100);
  }

  start(): void {
    const { run } = this.cluster;
    run.sim.clock.after(this.random.below(run.chaosMs), () => run.strike('join', this.random, (own) => this.join(own)));
  }

  check(): void {
    const { sim } = this.cluster.run;
    const holder = sim.running.find(({ node }) => hasKey(node, OLD_KEY));
    if (holder !== undefined) sim.violate(INVARIANT, `${holder.name} has a key of the other cluster`);
  }

  private join(random: Random): string {
    const { sim } = this.cluster.run;
    const machine = this.machine!;
    const how = random.pick(['HARD', 'HARD', 'SOFT']);
    const text = `${machine.name} gets FLUSHALL and CLUSTER RESET ${how}, and joins from another cluster`;
    sim.trace.note(text);
    machine.submit(['FLUSHALL']);
    const operator = machine.openConsole();
    if (operator === null) return text; // the node has thrown, which violates invariant 0
    operator.send(['CLUSTER', 'RESET', how]);
    // The reply follows the fsync. Until then, a power failure would undo the reset, and two clusters would meet.
    const joinAfterReply = (): void => {
      const reply = operator.takeReplies().toString();
      if (reply === '') return void sim.clock.after(1, joinAfterReply);
      if (reply !== '+OK\r\n') return sim.violate(INVARIANT, `CLUSTER RESET returns ${reply}`);
      sim.admit(machine);
      this.counts.joined++;
      this.meet(machine, random);
    };
    joinAfterReply();
    return text;
  }

  private meet(machine: Machine, random: Random): void {
    const { sim } = this.cluster.run;
    const knows = ({ node }: Machine, other: Machine): boolean =>
      node?.membership?.cluster.view.table.get(other.node?.membership?.cluster.myId ?? '') != null;
    const strangers = sim.machines.filter((each) => !knows(each, machine) || !knows(machine, each));
    if (strangers.length === 0) return;
    const { address, port } = random.pick(strangers);
    machine.command('CLUSTER', 'MEET', address, String(port));
    sim.clock.after(MEET_EVERY_MS, () => this.meet(machine, random));
  }
}

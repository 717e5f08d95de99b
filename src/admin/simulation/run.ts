/**
 * Seeded runs of the operations that change a cluster, under writers. A cycle gives the cluster a shard and takes it
 * away:
 *
 *    add a primary ─▶ add its replica ─▶ rebalance ─▶ fail over beside a half-moved slot ─▶ remove both nodes
 *
 * The first cycle meets only the operator's mistakes, and records the requests of each operation. In each later one,
 * an operation meets a fault or a second command at one of those steps. trial.ts judges each operation.
 */
import { PROFILE_NAMES } from '../../base/profiles.js';
import { Random } from '../../sim/random.js';
import type { Run, SeededSimulation } from '../../sim/seeded/runner.js';
import type { Machine } from '../../sim/simulation/machine.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import { addNode, findLeaving, moveSlot, promote, rebalance, removeNode } from '../changes.js';
import { attachUnsynced } from './mistakes.js';
import { type Focus, Trials } from './trial.js';
import { type Operation, type Setting, World } from './world.js';

const NEW_WEIGHT = 0.03;
const FORCED = 'forced failover';

export function adminSimulation(focus?: Focus): SeededSimulation {
  return {
    chaosMs: () => 1,
    labels: {
      operations: 'operations',
      faults: 'faults',
      rivals: 'second commands',
      mistakes: 'mistakes',
      refusals: 'refusals',
      reruns: 'second runs',
      conflicts: 'stops for two copies of a key',
    },
    features: {
      'key-by-key': 0.4,
      databases: 0.5,
      durability: 0.25,
      'no-replicas': 0.1,
      'no-transactions': 0.1,
      'second-command': 0.6,
      'full-node': 0.6,
      'outdated-node': 0.6,
      'changed-address': 0.6,
      'refused-command': 0.6,
      'stalled-replica': 0.6,
      'unsynced-replica': 0.2,
    },
    *play(seeded) {
      const script = new Script(new World(seeded.sim, settingOf(seeded)), seeded, focus);
      yield script.play();
      return script.trials.counts;
    },
  };
}

function settingOf({ options, features }: Run): Setting {
  const profile = options.compat ?? new Random(options.seed, 30).pick([...PROFILE_NAMES, 'redis-7.0'] as const);
  const isDurable = features.includes('durability') && profile !== 'redis-7.0';
  const atomicCommand = { 'redis-7.0': '', 'valkey-9': '-cluster|migrateslots', 'redis-8': '-cluster|migration' }[
    profile
  ];
  return {
    profile,
    isDurable,
    replicasEach: features.includes('no-replicas') && !isDurable ? 0 : 1,
    databases: features.includes('databases') && profile === 'valkey-9' ? 3 : 1,
    rules: [
      features.includes('key-by-key') && !isDurable ? atomicCommand : '',
      features.includes('no-transactions') ? '-multi' : '',
    ].join(' '),
  };
}

class Script {
  readonly trials: Trials;

  constructor(
    private readonly world: World,
    private readonly seeded: Run,
    private readonly focus?: Focus,
  ) {
    this.trials = new Trials(world, seeded, focus);
  }

  async play(): Promise<void> {
    const { world, seeded, focus } = this;
    const { sim } = world;
    if (focus === undefined) await this.cycle(seeded.features.includes('unsynced-replica') && !world.setting.isDurable);
    for (const end = sim.clock.now + seeded.chaosMs; sim.clock.now < end && sim.violation === null; )
      await this.cycle(focus?.operation === FORCED);
  }

  /** With `isUnsynced`, the replica is added by hand after the slots have moved, and cannot synchronize. */
  private async cycle(isUnsynced: boolean): Promise<void> {
    const { world } = this;
    const [first, second] = [world.startMachine(), world.startMachine()];
    await world.driver.pass(100);
    const [firstId = '', secondId = ''] = [first, second].map((machine) => world.clusterOf(machine)?.myId);
    await this.add(first, firstId, first, null);
    if (!isUnsynced) await this.add(second, secondId, first, firstId);
    await this.rebalance(first, firstId);
    if (isUnsynced) await this.forceFailover(first, second);
    if (world.sim.violation !== null) return;
    world.heat([world.primaryOf(first)]);
    await this.failOver(world.primaryOf(first), world.random.pick(this.primariesBeside(first)));
    const leaving = [[first, firstId] as const, [second, secondId] as const];
    for (const [machine, id] of world.primaryOf(first) === first ? leaving : leaving.reverse())
      await this.remove(machine, id);
  }

  private primariesBeside(machine: Machine): Machine[] {
    const { world } = this;
    return world.primaries.filter((one) => one !== world.primaryOf(machine) && world.slotsOf(one).length > 0);
  }

  private isKnown(machine: Machine, id: string): boolean {
    return this.world.clusterOf(machine)?.node(id) != null;
  }

  private add(machine: Machine, id: string, first: Machine, replicaOf: string | null): Promise<void> {
    const { world } = this;
    world.members.push(machine);
    return this.trials.perform({
      name: replicaOf === null ? 'add a primary' : 'add a replica',
      sides: [machine, first],
      work: (operator, endpointOf) =>
        addNode(operator, endpointOf(machine), { replica: false, replicaOf, keepsId: true }),
      isDone: () =>
        world.members.every((one) => this.isKnown(one, id)) && world.primaryOf(machine) === world.primaryOf(first),
      rival: (random) => (random.chance(0.5) ? null : this.slotMove(random)),
    });
  }

  private rebalance(first: Machine, id: string): Promise<void> {
    const { world } = this;
    world.heat(world.primaries);
    // While `first` is down, its successor cannot be told from the primary of another shard.
    const beside = this.primariesBeside(first);
    const operation: Operation = {
      name: 'rebalance',
      sides: world.primaries,
      move: () => ({ sources: this.primariesBeside(first), targets: [world.primaryOf(first)] }),
      work: (operator) => rebalance(operator, [[id, NEW_WEIGHT]]),
      isDone: () => {
        const share = (SLOT_COUNT * NEW_WEIGHT) / (world.primaries.length - 1 + NEW_WEIGHT);
        return Math.abs(world.slotsOf(world.primaryOf(first)).length - share) < 1;
      },
      // These weights send the same slots to another target, and leave the share of the new shard as it is.
      rival: (random) => {
        if (random.chance(0.3)) return null;
        const others = random.shuffle([...beside]);
        const weights = [[id, NEW_WEIGHT] as const, ...others.map(({ name }, i) => [name, i ? 0.99 : 1.02] as const)];
        return { ...operation, name: 'rebalance with other weights', work: (operator) => rebalance(operator, weights) };
      },
    };
    return this.trials.perform(operation);
  }

  private remove(machine: Machine, id: string): Promise<void> {
    const { world } = this;
    const { members } = world;
    const hasSlots = world.slotsOf(machine).length > 0;
    if (hasSlots) world.heat([machine]);
    return this.trials.perform({
      name: hasSlots ? 'remove a primary' : 'remove a replica',
      sides: [machine, machine, ...world.primaries],
      ...(hasSlots && { move: () => ({ sources: [machine], targets: this.primariesBeside(machine) }) }),
      work: (operator) => removeNode(operator, { find: (survey) => findLeaving(survey, id) }),
      isDone: () => !members.some((one) => one !== machine && this.isKnown(one, id)),
      // The user deletes its directory.
      cleanUp: () => members.splice(members.indexOf(machine), 1)[0]?.kill('removed'),
      rival: (random) => (random.chance(0.3) ? null : this.slotMove(random)),
    });
  }

  /** Moves a busy slot to one of the shards that stay. The first busy slot is left to `failOver`. */
  private slotMove(random: Random): Operation {
    const { world } = this;
    const slot = random.pick(world.writers.hotSlots.length > 1 ? world.writers.hotSlots.slice(1) : [0]);
    const target = random.pick(world.members.slice(0, 3));
    return {
      name: `move slot ${slot} to the shard of ${target.name}`,
      sides: [target],
      work: (operator) => moveSlot(operator, slot, target.name),
      isDone: () => world.slotsOf(world.primaryOf(target)).includes(slot),
      rival: () => null,
    };
  }

  /** A forced failover may lose the latest writes, so the writers rest. It must keep all others. */
  private async forceFailover(primary: Machine, replica: Machine): Promise<void> {
    const { world } = this;
    if (world.sim.violation !== null) return;
    const mistake = await attachUnsynced(world, replica, primary);
    const named = world.random.pick([primary, replica]);
    const mode = world.random.pick(['force', 'force', 'takeover'] as const);
    world.writers.isResting = true;
    const operation: Operation = {
      name: FORCED,
      sides: [primary, replica],
      work: (operator) => promote(operator, named.name, mode),
      isDone: () => world.primaryOf(primary) === replica,
      rival: () => null,
    };
    await this.trials.perform(operation, mistake);
    world.writers.isResting = false;
  }

  private async failOver(one: Machine, other: Machine): Promise<void> {
    const { world } = this;
    const [slot = 0] = world.writers.hotSlots;
    const target = String(other.port);
    const [replica] = world.replicasOf(world.random.chance(0.5) && world.replicasOf(other).length > 0 ? other : one);
    if (replica === undefined || world.sim.violation !== null) return;
    if (!world.setting.isDurable) {
      await world.run((operator) => moveSlot(operator, slot, target, true));
      const keys = world.writers.keys.filter((key) => key.slot === slot && key.database === 0).slice(0, 1);
      const login = ['AUTH2', 'tool', 'secret'];
      for (const { name } of keys) one.submit(['MIGRATE', other.address, target, name, '0', '1000', ...login]);
    }
    let hasAsked = false;
    await this.trials.perform({
      name: 'failover',
      sides: [one, other, replica],
      work: async (operator, _, run) => {
        if (!hasAsked || replica.node?.isReplica) {
          hasAsked = true;
          await promote(operator, String(replica.port), 'coordinated');
          world.beginOperation(run); // the move is an operation of its own
        }
        await moveSlot(operator, slot, target);
      },
      isDone: () => world.slotsOf(world.primaryOf(other)).includes(slot),
      rival: (random) => this.slotMove(random),
    });
  }
}

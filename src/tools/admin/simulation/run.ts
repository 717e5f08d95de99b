/**
 * Seeded runs of the operations of changes.ts, under writers. A cycle gives the cluster a shard and takes it away:
 *
 *    add a primary ─▶ add its replica ─▶ rebalance ─▶ fail over beside a half-moved slot ─▶ remove both nodes
 *
 * The first cycle has no faults, and records the requests of each operation. In each later one, every operation meets
 * one fault at one of those steps. The user then repairs the node and runs the operation again.
 */
import { PROFILE_NAMES } from '../../../base/profiles.js';
import { Random } from '../../../sim/random.js';
import type { Run, SeededSimulation } from '../../../sim/seeded/runner.js';
import type { Machine } from '../../../sim/simulation/machine.js';
import { SLOT_COUNT } from '../../../slots/slot-set.js';
import { ask } from '../../copy/simulation/side.js';
import { addNode, findLeaving, moveSlot, promote, rebalance, removeNode } from '../changes.js';
import { NodeDown } from '../operations.js';
import { NODE_TIMEOUT_MS, PROMISES, type Setting, type ToolRun, World } from './world.js';

interface Operation {
  readonly name: string;
  /** The primaries on its two sides, which faults prefer. */
  readonly sides: readonly Machine[];
  readonly work: Parameters<World['run']>[0];
  /** True once the cluster shows the result. */
  isDone(): boolean;
}

/** Returns false if the fault does not apply to the node. */
type Fault = (world: World, run: ToolRun, victim: Machine, random: Random) => boolean;

const FAULTS: Readonly<Record<string, Fault>> = {
  'kill of the tool': (_, run) => {
    run.process.kill();
    return (run.isKilled = true);
  },
  'manual failover': (world, _, victim, random) => {
    const replicas = victim.node?.isReplica ? [victim] : world.replicasOf(victim);
    if (replicas.length > 0) random.pick(replicas).submit(['CLUSTER', 'FAILOVER']);
    return replicas.length > 0;
  },
  'crash and restart': (world, _, victim, random) => {
    crash(world, victim);
    world.sim.clock.after(random.between(0, 500), () => victim.instance ?? victim.boot());
    return true;
  },
  crash: (world, _, victim) => crash(world, victim),
  'short pause': (_, __, victim, random) => {
    victim.pause(random.between(10, NODE_TIMEOUT_MS / 2));
    return true;
  },
  'long pause': (world, _, victim, random) => {
    world.excuseUnreplicated(victim);
    victim.pause(random.pick([3 * NODE_TIMEOUT_MS, 40_000, 100_000]));
    return true;
  },
};
/** Failovers are the hardest faults, and have the shortest windows. */
const FAULT_NAMES = [...Object.keys(FAULTS), 'manual failover', 'manual failover'];
const SURVEY = /^(AUTH|INFO|COMMAND|CLUSTER (NODES|INFO|MYID))/;
const NEW_WEIGHT = 0.03;
const HOT_SLOTS = 30;
const MAX_WAIT_MS = 500;
/** A run can name only a few keys with two copies. */
const MAX_RUNS = 60;

/**
 * Replaces the draws of a run, for a test that needs one kind of case. Only this operation meets a fault, on its first
 * side.
 */
export interface Focus {
  readonly operation: string;
  readonly fault: string;
  /** The name of a request, such as MIGRATE. */
  readonly step: string;
}

export function adminSimulation(focus?: Focus): SeededSimulation {
  return {
    chaosMs: () => 1,
    labels: {
      operations: 'operations',
      faults: 'faults',
      reruns: 'second runs',
      conflicts: 'stops for two copies of a key',
    },
    features: { 'key-by-key': 0.4, databases: 0.5, durability: 0.25, 'no-replicas': 0.1, 'no-transactions': 0.1 },
    *play(seeded) {
      const script = new Script(new World(seeded.sim, settingOf(seeded)), seeded, focus);
      yield script.play();
      return script.counts;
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

function crash(world: World, victim: Machine): true {
  world.excuseUnreplicated(victim);
  victim.kill('killed');
  return true;
}

class Script {
  readonly counts = { operations: 0, faults: 0, reruns: 0, conflicts: 0 };
  /** The requests of each operation without a fault. */
  private readonly steps = new Map<string, readonly string[]>();

  constructor(
    private readonly world: World,
    private readonly seeded: Run,
    private readonly focus?: Focus,
  ) {}

  async play(): Promise<void> {
    const { sim } = this.world;
    if (this.focus === undefined) await this.cycle();
    for (const end = sim.clock.now + this.seeded.chaosMs; sim.clock.now < end && sim.violation === null; )
      await this.cycle();
  }

  private async cycle(): Promise<void> {
    const { world } = this;
    const { members, random } = world;
    const [first, second] = [world.startMachine(), world.startMachine()];
    const isKnown = (machine: Machine, id: string): boolean => world.clusterOf(machine)?.node(id) != null;
    await world.driver.pass(100);
    const [firstId = '', secondId = ''] = [first, second].map((machine) => world.clusterOf(machine)?.myId);

    for (const [machine, id, replicaOf] of [[first, firstId, null] as const, [second, secondId, firstId] as const]) {
      members.push(machine);
      await this.perform({
        name: replicaOf === null ? 'add a primary' : 'add a replica',
        sides: [machine, first],
        work: (operator, endpointOf) =>
          addNode(operator, endpointOf(machine), { replica: false, replicaOf, keepsId: true }),
        isDone: () => members.every((one) => isKnown(one, id)) && world.primaryOf(machine) === world.primaryOf(first),
      });
    }
    this.heat(world.primaries);
    await this.perform({
      name: 'rebalance',
      sides: world.primaries,
      work: (operator) => rebalance(operator, [[firstId, NEW_WEIGHT]]),
      isDone: () => {
        const share = (SLOT_COUNT * NEW_WEIGHT) / (world.primaries.length - 1 + NEW_WEIGHT);
        return Math.abs(world.slotsOf(world.primaryOf(first)).length - share) < 1;
      },
    });
    this.heat([world.primaryOf(first)]);
    await this.failOver(
      world.primaryOf(first),
      random.pick(world.primaries.filter((one) => one !== world.primaryOf(first))),
    );

    const isFirstPrimary = world.primaryOf(first) === first;
    const leaving = [[first, firstId] as const, [second, secondId] as const];
    for (const [machine, id] of isFirstPrimary ? leaving : leaving.reverse()) {
      const hasSlots = world.slotsOf(machine).length > 0;
      if (hasSlots) this.heat([machine]);
      await this.perform({
        name: hasSlots ? 'remove a primary' : 'remove a replica',
        sides: [machine, machine, ...world.primaries],
        work: (operator) => removeNode(operator, { find: (survey) => findLeaving(survey, id) }),
        isDone: () => {
          if (members.some((one) => one !== machine && isKnown(one, id))) return false;
          // The user deletes its directory.
          if (members.includes(machine)) members.splice(members.indexOf(machine), 1)[0]?.kill('removed');
          return true;
        },
      });
    }
  }

  /** Puts keys into the last slots of the primaries, which move first, and directs the writers there. */
  private heat(primaries: readonly Machine[]): void {
    const { world } = this;
    const owners = new Map(
      primaries.flatMap((one) =>
        world
          .slotsOf(one)
          .slice(-4 * HOT_SLOTS)
          .map((slot) => [slot, one] as const),
      ),
    );
    if (owners.size === 0) return;
    world.writers.hotSlots = world.random.shuffle([...owners.keys()]).slice(0, HOT_SLOTS);
    for (let i = 0; i < 60; i++) {
      const [key, token] = [world.writers.newKey(), world.writers.nextToken()];
      const reply = ask(owners.get(key.slot) as Machine, ['SELECT', String(key.database)], ['APPEND', key.name, token]);
      if (typeof reply === 'number') key.acknowledged.push(token);
    }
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
    await this.perform({
      name: 'failover',
      sides: [one, other, replica],
      work: async (operator, _, run) => {
        if (!hasAsked || replica.node?.isReplica) {
          hasAsked = true;
          await promote(operator, String(replica.port), 'coordinated');
          run.hasChanged = false; // the move is an operation of its own
        }
        await moveSlot(operator, slot, target);
      },
      isDone: () => world.slotsOf(world.primaryOf(other)).includes(slot),
    });
  }

  private async perform(operation: Operation): Promise<void> {
    const { world, counts } = this;
    const { sim, writers, driver } = world;
    if (sim.violation !== null) return;
    // A primary votes for a shard only once in two node timeouts.
    const mayFailOver = this.steps.has(operation.name) || [this.focus?.operation, 'failover'].includes(operation.name);
    await driver.pass(mayFailOver ? 2 * NODE_TIMEOUT_MS : 100);
    sim.trace.note(`operation: ${operation.name}`);
    counts.operations++;
    const strike = this.plan(operation);
    [writers.errors, writers.longestMs] = [[], 0];
    let run = await world.run(operation.work);
    world.onStep = () => {};
    const { fault, victim } = strike;
    // Clients create a second copy of a key that a failover has hidden from them.
    const error = run.end?.error?.message.includes('different values') ? null : run.end?.error;
    if (fault === null) {
      if (!this.steps.has(operation.name)) this.steps.set(operation.name, run.steps);
      if (error) return sim.violate(PROMISES.repaired, `it fails without a fault: ${error.message}`);
    }
    if (fault === 'kill of the tool') await this.checkNoPause();
    // A failover holds the writes, and under Redis 7.0 its replica does not know the open slots.
    if ((fault === null || fault === 'kill of the tool') && operation.name !== 'failover') this.checkWriters(operation);
    if (
      strike.isBeforeStart &&
      error &&
      (run.hasChanged || !(error instanceof NodeDown) || !error.message.includes(String(victim?.port)))
    )
      sim.violate(
        PROMISES.checked,
        `with ${victim?.name} down, it ${run.hasChanged ? 'has begun and ' : ''}says: ${error.message}`,
      );

    // Some users run it again before they repair the node.
    if (fault !== null && run.end?.error !== null && world.random.chance(0.5)) {
      await driver.pass(world.random.pick([0, 3 * NODE_TIMEOUT_MS]));
      if (
        !operation.name.startsWith('remove') ||
        world.members.every(({ isRunning, isPaused }) => isRunning && !isPaused)
      )
        run = await world.run(operation.work);
    }
    if (fault !== null) await this.repair();
    for (let runs = 0; sim.violation === null; runs++) {
      const isDone = operation.isDone();
      if (isDone && (run.end?.error === null || operation.name.startsWith('remove'))) break;
      const message = run.end?.error?.message ?? '';
      const hasConflict = world.mergeCopies(message);
      // A node that was down brings a removed one back, as the command warns.
      if (run.end?.error === null && !operation.name.startsWith('remove'))
        return sim.violate(PROMISES.verified, `${operation.name} has succeeded without its result`);
      if ((runs > 0 && !hasConflict) || runs === MAX_RUNS)
        return sim.violate(PROMISES.repaired, `a second run ends with: ${message || 'success, without the result'}`);
      counts[hasConflict ? 'conflicts' : 'reruns']++;
      await driver.pass(20);
      run = await world.run(operation.work);
    }
    await world.settle();
    if (sim.violation === null) world.check();
  }

  /** Draws a step and a fault. The name of the request is drawn first, because most requests are polls. */
  private plan({ name, sides }: Operation): { fault: string | null; victim: Machine | null; isBeforeStart: boolean } {
    const { world, seeded, focus } = this;
    const strike: ReturnType<Script['plan']> = { fault: null, victim: null, isBeforeStart: false };
    const steps = focus ? [focus.step, focus.step] : this.steps.get(name);
    if (steps === undefined || (focus && focus.operation !== name)) return strike;
    const random = world.random.fork();
    const names = [...new Set(steps)];
    const step = random.pick(focus || random.chance(0.25) ? names : names.filter((one) => !SURVEY.test(one)));
    let left = random.below(steps.filter((one) => one === step).length);
    const inject = (run: ToolRun | null, to: Machine, fault: string): void =>
      seeded.strike('admin', random, (own) => {
        const victim = focus
          ? (sides[0] ?? to)
          : own.pick([to, own.pick(sides), own.pick(sides), own.pick(world.members)]);
        if (!FAULTS[fault]?.(world, run as ToolRun, victim, own)) return null;
        Object.assign(strike, { fault, victim, isBeforeStart: run === null });
        this.counts.faults++;
        const text = `${fault} (${victim.name}) ${run === null ? 'before' : `at ${step} of`} "${name}"`;
        world.sim.trace.note(`fault: ${text}`);
        return text;
      });
    if (!focus && random.chance(0.06)) inject(null, random.pick(sides), 'crash');
    else
      world.onStep = (run, to) => {
        if (run.steps.at(-1) !== step || left-- !== 0) return;
        // The fault races with the next requests, or is complete before the tool reads this reply.
        if (random.chance(0.4)) run.process.suspend(random.pick([100, 1500]));
        const fault = focus?.fault ?? random.pick(FAULT_NAMES);
        world.sim.clock.after(random.between(0, 4), () => run.end ?? inject(run, to, fault));
      };
    return strike;
  }

  private checkWriters({ name }: Operation): void {
    const { sim, writers } = this.world;
    const isExcused = (error: string): boolean =>
      name === 'remove a primary' && error.includes('CLUSTERDOWN') && sim.allowances.use('emptied-primary', error);
    const error = writers.errors.find((one) => !isExcused(one));
    if (error !== undefined) sim.violate(PROMISES.served, `a client has got ${error}`);
    if (writers.longestMs > MAX_WAIT_MS) sim.violate(PROMISES.served, `a client has waited ${writers.longestMs} ms`);
  }

  private async checkNoPause(): Promise<void> {
    const { world } = this;
    await world.driver.pass(1200);
    for (const machine of world.members.filter(({ node }) => node?.isReplica))
      if (ask(machine, ['PUBLISH', 'channel', 'message']) === undefined && !machine.isPaused)
        world.sim.violate(PROMISES.served, `${machine.name} is still paused`);
  }

  /** Restarts or resumes the node, and waits until any failover is over. The slots may stay in disorder. */
  private async repair(): Promise<void> {
    const { members, driver } = this.world;
    for (const machine of members) {
      if (machine.instance === null) machine.boot();
      if (machine.isPaused) machine.resume();
    }
    await driver.pass(4 * NODE_TIMEOUT_MS);
  }
}

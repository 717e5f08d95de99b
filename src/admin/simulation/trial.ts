/**
 * One operation with what goes wrong in it, and the verdict.
 *
 *    a mistake ─▶ run ─▶ success, or nothing has changed ─▶ cure ──────┐
 *                                                                      ├─▶ run again until it is done ─▶ check
 *    run, with a fault and a second command at any step ─▶ repair ─────┘
 */
import type { Run } from '../../sim/seeded/runner.js';
import type { Machine } from '../../sim/simulation/machine.js';
import { ask } from '../../copy/simulation/side.js';
import { NodeDown } from '../errors.js';
import { FAULTS, FULL, KILL, LATE_CRASH, STALL, STALL_AND_ELECTION_MS } from './faults.js';
import { MISTAKES, type Mistake } from './mistakes.js';
import { NODE_TIMEOUT_MS, type Operation, PROMISES, type ToolRun, type World } from './world.js';

/**
 * Replaces the draws of a run, for a test that needs one kind of case. Only this operation meets a fault, on its first
 * side.
 */
export interface Focus {
  readonly operation: string;
  /** A row of FAULTS or MISTAKES, or `second command`. */
  readonly fault?: string;
  /** The name of a request, such as MIGRATE. A mistake needs none. */
  readonly step?: string;
}

const RIVAL = 'second command';
const MOVE_FAULTS = [STALL, STALL, LATE_CRASH, FULL];
/** Failovers are the hardest faults, and have the shortest windows. */
const FAULT_NAMES = [
  ...Object.keys(FAULTS).filter((name) => !MOVE_FAULTS.includes(name)),
  'manual failover',
  'manual failover',
];
const SURVEY = /^(AUTH|INFO|COMMAND|CLUSTER (NODES|INFO|MYID))/;
const MAX_WAIT_MS = 500;
/** A run can name only a few keys with two copies. */
const MAX_RUNS = 60;

/** What has happened to the first run of an operation. */
interface Incidents {
  fault: string | null;
  victim: Machine | null;
  isBeforeStart: boolean;
  rival: { readonly operation: Operation; readonly run: ToolRun } | null;
}

export class Trials {
  readonly counts = { operations: 0, faults: 0, rivals: 0, mistakes: 0, refusals: 0, reruns: 0, conflicts: 0 };
  /** The requests of each operation without a fault. */
  private readonly steps = new Map<string, readonly string[]>();

  constructor(
    private readonly world: World,
    private readonly seeded: Run,
    private readonly focus?: Focus,
  ) {}

  /** `given` is a mistake that the caller has already made. */
  async perform(operation: Operation, given?: Mistake): Promise<void> {
    const { world } = this;
    const { sim, driver } = world;
    const { name } = operation;
    if (sim.violation !== null) return;
    // A primary votes for a shard only once in two node timeouts.
    const mayFailOver = this.steps.has(name) || this.focus?.operation === name || name.includes('failover');
    await driver.pass(mayFailOver ? 2 * NODE_TIMEOUT_MS : 100);
    sim.trace.note(`operation: ${name}`);
    this.counts.operations++;
    const mistake = given ?? (await this.drawMistake(operation));
    if (sim.violation !== null) return;
    world.recordReplicated();
    world.writers.model.isDisturbed = name.includes('failover');
    await (mistake ? this.tryWithMistake(operation, mistake) : this.tryWithFault(operation));
    if (sim.violation !== null) return;
    operation.cleanUp?.();
    await world.settle();
    if (sim.violation === null) world.check();
  }

  // ── mistakes ──────────────────────────────────────────────────────────────

  /** Faults need the steps of an earlier run, so the mistakes mostly take the first cycle. */
  private async drawMistake(operation: Operation): Promise<Mistake | null> {
    const { world, seeded, focus } = this;
    const random = world.random.fork();
    const rows = Object.entries(MISTAKES).filter(
      ([name, row]) =>
        (focus ? focus.operation === operation.name && focus.fault === name : seeded.features.includes(row.feature)) &&
        row.appliesTo({ world, operation }),
    );
    if (rows.length === 0 || !(focus || random.chance(this.steps.has(operation.name) ? 0.1 : 0.9))) return null;
    let made: Mistake | Promise<Mistake> | null = null;
    seeded.strike('mistake', random, (own) => {
      const [name, row] = own.pick(rows);
      made = row.make({ world, operation, random: own });
      return `${name} before "${operation.name}"`;
    });
    return made;
  }

  private async tryWithMistake(operation: Operation, mistake: Mistake): Promise<void> {
    const { world, counts } = this;
    const { sim, writers, driver } = world;
    sim.trace.note(`mistake: ${mistake.text}`);
    counts.mistakes++;
    writers.clearErrors();
    let run = await world.run(operation.work);
    const error = operation.name === 'failover' && isConflict(run) ? null : run.end?.error;
    const complain = (promise: string, text: string): void => sim.violate(promise, `with ${mistake.text}, ${text}`);
    world.checkOutside();
    if (error) {
      counts.refusals++;
      const isStop = mistake.mayStop === true && error.message.includes('slots have moved');
      const changed = isStop ? null : world.changesSince(run);
      if (mistake.cause === null) complain(PROMISES.repaired, `it fails: ${error.message}`);
      else if (changed !== null) complain(PROMISES.refused, `${changed}, and it says: ${error.message}`);
      else if (!mistake.cause.test(error.message)) complain(PROMISES.refused, `it only says: ${error.message}`);
    } else {
      mistake.verify?.();
      if (!operation.name.includes('failover')) this.checkWriters(operation);
    }
    if (sim.violation !== null) return;
    await mistake.cure();
    await driver.pass(operation.name.includes('failover') ? 2 * NODE_TIMEOUT_MS : 100);
    run = await this.complete(operation, run);
    if (!this.steps.has(operation.name)) this.steps.set(operation.name, run.steps);
  }

  // ── faults and second commands ────────────────────────────────────────────

  private async tryWithFault(operation: Operation): Promise<void> {
    const { world } = this;
    const { sim, writers, driver } = world;
    writers.clearErrors();
    const incidents = this.plan(operation);
    let run = await world.run(operation.work);
    world.onStep = () => {};
    const { fault, victim, rival } = incidents;
    if (rival) await world.awaitExit(rival.run);
    if (rival && fault === null) world.checkSurvival();
    const errorOf = (one?: ToolRun): Error | null | undefined =>
      isConflict(one) && (fault !== null || operation.name === 'failover') ? null : one?.end?.error;
    const error = errorOf(run);
    if (fault === null && rival === null) {
      if (!this.steps.has(operation.name)) this.steps.set(operation.name, run.steps);
      if (error) return sim.violate(PROMISES.repaired, `it fails without a fault: ${error.message}`);
    }
    if (fault === KILL) await this.checkNoPause();
    if (fault === STALL || fault === LATE_CRASH) await driver.pass(STALL_AND_ELECTION_MS);
    // A failover holds the writes, and under Redis 7.0 its replica does not know the open slots.
    const checksWriters = (fault === null || fault === KILL) && operation.name !== 'failover';
    if (checksWriters && rival === null) this.checkWriters(operation);
    if (
      incidents.isBeforeStart &&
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
    // A node that was down has brought a removed one back, and other commands ask the user to remove it again first.
    const isBack = operation.name.startsWith('remove') && run.end?.error === null && !operation.isDone();
    if (rival && isBack) run = await this.complete(operation, run);
    if (rival) await this.complete(rival.operation, rival.run);
    await this.complete(operation, run);
    if (rival === null || fault !== null || sim.violation !== null) return;
    const errors = [error, errorOf(rival.run)].filter((one) => one != null);
    // Of two removals of one node, the later one no longer finds it.
    const [failure] = errors.slice(rival.operation === operation && operation.name.startsWith('remove') ? 1 : 0);
    if (failure) sim.violate(PROMISES.alone, `beside a second command, one says: ${failure.message}`);
    if (checksWriters) this.checkWriters(operation);
  }

  /** Runs the operation again until it has succeeded. Returns the last run. */
  private async complete(operation: Operation, first: ToolRun): Promise<ToolRun> {
    const { world, counts } = this;
    const { sim } = world;
    const isRemoval = operation.name.startsWith('remove');
    let run = first;
    for (let runs = 0; sim.violation === null; runs++) {
      if (operation.isDone() && (run.end?.error === null || isRemoval)) break;
      const message = run.end?.error?.message ?? '';
      const hasConflict = world.mergeCopies(message);
      // A node that was down brings a removed one back, as the command warns.
      if (run.end?.error === null && !isRemoval)
        sim.violate(PROMISES.verified, `${operation.name} has succeeded without its result`);
      else if ((runs > 0 && !hasConflict) || runs === MAX_RUNS)
        sim.violate(PROMISES.repaired, `a second run ends with: ${message || 'success, without the result'}`);
      else {
        counts[hasConflict ? 'conflicts' : 'reruns']++;
        await world.driver.pass(20);
        run = await world.run(operation.work);
      }
    }
    return run;
  }

  /** Draws a fault and a second command, each with its step. */
  private plan(operation: Operation): Incidents {
    const { world, seeded, focus } = this;
    const { name, sides } = operation;
    const incidents: Incidents = { fault: null, victim: null, isBeforeStart: false, rival: null };
    const steps = focus ? (focus.step === undefined ? undefined : [focus.step, focus.step]) : this.steps.get(name);
    if (steps === undefined || (focus && focus.operation !== name)) return incidents;
    const random = world.random.fork();
    /** The name of the request is drawn first, because most requests are polls. */
    const drawStep = (): ((run: ToolRun) => boolean) => {
      const names = [...new Set(steps)];
      const step = random.pick(focus || random.chance(0.25) ? names : names.filter((one) => !SURVEY.test(one)));
      let left = random.below(steps.filter((one) => one === step).length);
      return (run) => run.steps.at(-1) === step && left-- === 0;
    };
    const inject = (run: ToolRun | null, to: Machine, fault: string, step?: string): void =>
      seeded.strike('admin', random, (own) => {
        const drawn = focus
          ? (sides[0] ?? to)
          : own.pick([to, own.pick(sides), own.pick(sides), own.pick(world.members)]);
        const victim = FAULTS[fault]?.({ world, operation, run, victim: drawn, random: own });
        if (!victim) return null;
        Object.assign(incidents, { fault, victim, isBeforeStart: run === null });
        world.writers.model.isDisturbed ||= fault !== KILL && fault !== FULL;
        this.counts.faults++;
        return world.note('fault', `${fault} (${victim.name}) ${run === null ? 'before' : `at ${step} of`} "${name}"`);
      });
    const startRival = (step?: string): void =>
      seeded.strike('rival', random, (own) => {
        const other = operation.rival(own) ?? operation;
        incidents.rival = { operation: other, run: world.start(other.work, own) };
        this.counts.rivals++;
        return world.note(RIVAL, `"${other.name}" at ${step} of "${name}"`);
      });
    if (!focus && random.chance(0.06)) {
      inject(null, random.pick(sides), 'crash');
      return incidents;
    }
    const hasRival = focus ? focus.fault === RIVAL : seeded.features.includes('second-command') && random.chance(0.6);
    const hasFault = !hasRival || (!focus && random.chance(0.4));
    const mayStall = operation.move !== undefined && seeded.features.includes('stalled-replica');
    const [isFaultDue, isRivalDue] = [drawStep(), drawStep()];
    let first: ToolRun | undefined;
    world.onStep = (run, to) => {
      if (run !== (first ??= run)) return;
      const step = run.steps.at(-1);
      // Two start-up scripts begin at the same moment.
      if (hasRival && incidents.rival === null && (isRivalDue(run) || (run.steps.length === 1 && random.chance(0.3))))
        startRival(step);
      if (!hasFault || !isFaultDue(run)) return;
      // The fault races with the next requests, or is complete before the tool reads this reply.
      if (random.chance(0.4)) run.process.suspend(random.pick([100, 1500]));
      const fault = focus?.fault ?? random.pick(mayStall && random.chance(0.6) ? MOVE_FAULTS : FAULT_NAMES);
      world.sim.clock.after(random.between(0, 4), () => run.end ?? inject(run, to, fault, step));
    };
    return incidents;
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
      machine.submit(['CONFIG', 'SET', 'maxmemory', '0']);
    }
    await driver.pass(4 * NODE_TIMEOUT_MS);
  }
}

/** Clients create a second copy of a key that a failover has hidden from them. */
function isConflict(run: ToolRun | undefined): boolean {
  return run?.end?.error?.message.includes('different values') === true;
}

/** Runs one schedule: gives the scheduler the events of the gate and the actors, and performs its effects. */
import { CRON_MS } from '../../node/connections/resp-server.js';
import { realMonotonicMs } from '../../server/real-timers.js';
import { within } from '../../system/wait.js';
import { SextetError } from '../../embed/error.js';
import type { EmbeddedCluster } from '../../embed/in-process/cluster.js';
import type { InProcessNode } from '../../embed/in-process/node.js';
import type { EmbeddedServer } from '../../embed/in-process/server.js';
import { nextIteration } from '../../embed/in-process/virtual-clock.js';
import { flushLoopback } from '../../embed/loopback.js';
import type { Task } from './actor.js';
import { type Change, MAX_ACTORS, type Schedule } from './changes.js';
import { Trace } from './diagram.js';
import { type Command, Gate } from './gate.js';
import { type EndState, keyStates } from './hints.js';
import { noteWorkers, untilWorkersWait } from './idle-workers.js';
import { LONG_WAIT_MS, MAX_WAIT_MS } from './job-wait.js';
import { type KeyRef, outlast, volatileOf } from './keys.js';
import { type Effect, type Event, Scheduler, type Step } from './scheduler.js';
import { Ttls } from './ttls.js';

/** The actors of one call of `together`, in any language. */
export interface Actors {
  readonly count: number;
  /** Resolves when the actor ends, with its value or error as a text. */
  start(index: number): Promise<{ readonly hasThrown: boolean; readonly text: string }>;
  /** Waits until the actors' process has handled its input. Resolves with true if an actor only lacks a processor. */
  probe?(): Promise<boolean>;
}

/** A node does not announce that a postponed command has run, or that it has closed a connection. */
const POLL_MS = 10;
/** Ends the wait for a quiet moment, which an application with constant traffic never has. */
const MAX_ITERATIONS = 60;
/** A client reads its reply, node-redis writes in the next iteration, and the node reads in the one after that. */
const QUIET_ITERATIONS = 3;
/** See loopback.ts. A round trip for each step would be a large part of a search's time. */
const DELIVERS_AT_ONCE = process.platform === 'linux' && process.versions.deno === undefined;
/** An actor that wants a processor for longer than this may be spinning until another one runs. */
const MAX_BUSY_MS = 1000;
/** How long an actor that is still running gets to end after each reset. */
const GRACE_MS = 400;
const GRACE_AFTER_HANG_MS = 100;

export class ScheduleRunner {
  readonly scheduler: Scheduler;
  readonly trace = new Trace();
  /** The changes that could be added to the schedule. */
  readonly offers: Change[] = [];
  readonly endState: EndState = { results: [], keys: new Map() };
  actorCount = 0;
  commandCount = 0;
  /** True if the function ended or timed out during `together`. */
  isAbandoned = false;
  /** The real time for which actors were held while another one slept. */
  delayMs = 0;
  /** Set while crashed actors are being cancelled, so that their cleanup has no effect. */
  refusesRequests = false;
  private readonly gate = new Gate((event) => this.report(event));
  readonly ttls = new Ttls();
  private readonly resumes: (() => void)[] = [];
  private readonly running = new Set<Promise<unknown>>();
  private readonly crashed: number[] = [];
  private call: { actors: Actors; first: number; resolve(): void; reject(error: unknown): void } | null = null;
  private loop: Promise<void> | null = null;
  private step: Step | null = null;
  private hasNews = false;
  private wake: () => void = () => {};
  private lacksKey = false;
  private hasLeftActors = false;
  private isOver = false;
  /** The time that does not count as silence, in total and since the last step. */
  private readonly busy = { totalMs: 0, stepMs: 0 };

  constructor(
    private readonly servers: readonly EmbeddedServer[],
    readonly schedule: Schedule = [],
    jobWaitMs = 0,
  ) {
    this.scheduler = new Scheduler(schedule, jobWaitMs);
  }

  /** True if every change of the schedule has happened. */
  get isApplied(): boolean {
    return this.scheduler.applied.size === this.schedule.length && !this.lacksKey;
  }

  /** The time for which `together` may wait for jobs, which does not count toward the function's limit. */
  get maxJobWaitMs(): number {
    return this.scheduler.jobWaitMs >= LONG_WAIT_MS ? MAX_WAIT_MS : this.scheduler.jobWaitMs;
  }

  get services(): Gate['services'] {
    return this.gate.services;
  }

  get relayUse(): Gate['relayUse'] {
    return this.gate.relayUse;
  }

  private get nodes(): InProcessNode[] {
    return this.servers.flatMap(({ instance }) => instance?.node ?? []);
  }

  untilWorkersWait(): Promise<void> {
    return untilWorkersWait(this.nodes);
  }

  /** Resolves with the indexes of the actors that crashed, once the others have ended. */
  together(actors: Actors): Promise<number[]> {
    const first = this.actorCount;
    if (this.isOver) throw new SextetError('NOT_RUNNING', 'together() was called after its run had ended');
    if (this.call !== null)
      throw new SextetError('UNSUPPORTED', 'Another together() is still running. Pass all actors to one call.');
    if (actors.count === 0 || first + actors.count > MAX_ACTORS)
      throw new SextetError('INVALID_ARGUMENT', `together() needs 1 to ${MAX_ACTORS} actors in one run`);
    this.actorCount += actors.count;
    const finished = new Promise<void>((resolve, reject) => (this.call = { actors, first, resolve, reject }));
    if (this.loop === null) this.loop = this.runLoop().catch((error) => this.call?.reject(error));
    else this.begin();
    return finished.then(() => this.crashed.filter((id) => id >= first).map((id) => id - first));
  }

  others(): Promise<void> {
    if (this.call === null || this.isOver) return Promise.resolve();
    return new Promise((resolve) => this.report({ kind: 'others', call: this.resumes.push(resolve) - 1 }));
  }

  /** Crashed actors stay held, so that the check sees what they have left behind. */
  async functionEnded(): Promise<void> {
    this.isAbandoned = this.call !== null;
    if (this.isAbandoned) await this.end();
  }

  /** Releases everything, also for the actors that crashed, so that their clients work in the next run. */
  async end(): Promise<void> {
    this.isOver = true;
    this.hasLeftActors ||= this.running.size > 0 || this.crashed.length > 0;
    this.wake();
    await this.loop;
    if (this.actorCount > 0 && !this.hasLeftActors) noteWorkers(this.nodes);
    this.openGate();
    this.call?.resolve();
  }

  /** Extends the wait for a function that hangs to the actors that were still running at the end. */
  alsoEnded(hasEnded?: () => Promise<boolean>): (() => Promise<boolean>) | undefined {
    if (!this.hasLeftActors) return hasEnded;
    const graceMs = hasEnded === undefined ? GRACE_MS : GRACE_AFTER_HANG_MS;
    return async () => (await hasEnded?.()) !== false && (await within(graceMs, Promise.all(this.running))) !== null;
  }

  private begin(): void {
    const { nodes, servers, gate } = this;
    const cluster = servers[0]!.context.cluster as EmbeddedCluster | undefined;
    gate.takeRelays([cluster, ...servers].flatMap((owner) => owner?.relays.all ?? []));
    for (const node of nodes) gate.takeListeners(node);
    this.ttls.begin(nodes.filter(({ isReplica }) => !isReplica));
    for (const { context } of this.servers) context.inputGate = this.gate;
    if (gate.hasOtherParties) this.delayMs += this.maxJobWaitMs;
    this.report({ kind: 'together', count: this.call!.actors.count, ordersLateWork: gate.hasOtherParties });
  }

  private openGate(): void {
    for (const { context } of this.servers) if (context.inputGate === this.gate) context.inputGate = undefined;
    this.gate.open();
    for (const resume of this.resumes) resume();
  }

  private get now(): number {
    return realMonotonicMs() - this.busy.totalMs;
  }

  private report(event: Event | null): void {
    this.hasNews = true;
    this.wake();
    if (event === null || this.isOver) return;
    const sender = this.refusesRequests && event.kind === 'request' ? this.gate.connection(event.connection) : null;
    if (sender?.heldCount === 1) return sender.refuse();
    if (this.step !== null && event.kind === 'replied') this.trace.reply(event.reply, event.rows, event.plainRows);
    if (this.step !== null && event.kind === 'blocked') this.trace.reply('(blocks)');
    for (const effect of this.scheduler.step(event, this.now))
      if (effect.kind === 'deliver') this.gate.connection(effect.connection).deliver();
  }

  private async runLoop(): Promise<void> {
    await this.settle();
    this.begin();
    while (!this.isOver) {
      await this.awaitServices();
      // The time is read first, so that a stall of this process cannot make an actor look silent.
      const { now } = this;
      await this.drain();
      this.busy.totalMs += Math.max(0, this.now - now - POLL_MS);
      if (this.isOver) return;
      if (this.gate.awaitsService) continue;
      for (const effect of this.scheduler.step({ kind: 'idle' }, now)) {
        if (effect.kind === 'wait') await this.wait(effect);
        else if (effect.kind === 'advance') await this.advance(effect);
        else if (effect.kind !== 'finish') this.perform(effect);
        else if (await this.finish()) return;
      }
    }
  }

  /** The set-up may not have awaited its last commands, and a worker that it has started may not be waiting yet. */
  private async settle(): Promise<void> {
    const beganAt = realMonotonicMs();
    const takes = (): boolean => {
      this.hasNews = true;
      return false;
    };
    for (const { context } of this.servers) context.inputGate = { takes, takesEnd: () => false };
    await this.drain();
    await this.untilWorkersWait();
    noteWorkers(this.nodes);
    this.delayMs += realMonotonicMs() - beganAt;
  }

  /** The time that a relayed service takes is not silence of an actor. */
  private async awaitServices(): Promise<void> {
    while (this.gate.awaitsService && !this.isOver) {
      const beganAt = realMonotonicMs();
      await within(POLL_MS / 2, new Promise<void>((resolve) => (this.wake = resolve)));
      this.gate.poll();
      this.busy.totalMs += realMonotonicMs() - beganAt;
      this.delayMs += realMonotonicMs() - beganAt;
    }
  }

  /** Waits until the clients have read their replies, and the nodes have read what the clients sent in response. */
  private async drain(): Promise<void> {
    for (let i = 0, quiet = 0; quiet < QUIET_ITERATIONS && i < MAX_ITERATIONS; i++) {
      this.hasNews = false;
      if (quiet === 0) await this.call?.actors.probe?.();
      await (DELIVERS_AT_ONCE ? nextIteration() : flushLoopback().then(nextIteration));
      this.gate.poll();
      quiet = this.hasNews ? 0 : quiet + 1;
    }
  }

  private async wait({ ms, delaysOthers }: Extract<Effect, { kind: 'wait' }>): Promise<void> {
    const beganAt = realMonotonicMs();
    const plannedMs = Math.min(Math.ceil(ms), POLL_MS);
    await within(plannedMs, new Promise<void>((resolve) => (this.wake = resolve)));
    const isBusy = !this.hasNews && this.busy.stepMs < MAX_BUSY_MS && (await this.call?.actors.probe?.());
    const waitedMs = realMonotonicMs() - beganAt;
    if (delaysOthers) this.delayMs += waitedMs;
    // If this process was stalled, the actors probably were too.
    const busyMs = isBusy ? waitedMs : Math.max(0, waitedMs - plannedMs - POLL_MS);
    this.busy.totalMs += busyMs;
    this.busy.stepMs += busyMs;
  }

  private async advance({ ms, ifFrozen }: Extract<Effect, { kind: 'advance' }>): Promise<void> {
    const { clock } = this.servers[0]!.context;
    if (ifFrozen && clock.isReal) return;
    // The actor whose command times out must get its turn before any more time passes.
    for (let leftMs = ms; leftMs > 0 && !this.hasNews && !this.isOver; leftMs -= CRON_MS)
      await clock.advance(Math.min(leftMs, CRON_MS), 1);
  }

  /** Returns false if the gate must stay, because it holds the requests of a crashed actor. */
  private async finish(): Promise<boolean> {
    const isDone = this.crashed.length === 0;
    this.step = null;
    if (isDone) this.openGate();
    this.endState.keys = await keyStates(this.servers, this.ttls.usedKeys);
    this.ttls.end();
    if (isDone) this.loop = null;
    this.call?.resolve();
    this.call = null;
    return isDone;
  }

  private perform(effect: Exclude<Effect, { kind: 'wait' | 'advance' | 'finish' }>): void {
    const { gate, trace, ttls, step } = this;
    switch (effect.kind) {
      case 'step':
        return this.record(effect.step);
      case 'start':
        return this.start(effect.actor);
      case 'resume':
        return this.resumes[effect.call]!();
      case 'run': {
        const connection = gate.connection(effect.connection);
        const run = (): void => connection.run(effect.holdsReply);
        return step === null ? run() : ttls.observe(step.actor, connection.nextCommands, run);
      }
      case 'deliver':
        return trace.reply(gate.connection(effect.connection).deliver());
      case 'refuse':
        return gate.connection(effect.connection).refuse();
      case 'roll-back':
        return gate.connection(effect.connection).rollBack?.();
      case 'crash':
        this.crashed.push(effect.actor);
        return trace.crash();
      case 'expire': {
        const key = ttls.expirableOf(keysOf(gate.connection(effect.connection).nextCommands));
        if (key === undefined) return void (this.lacksKey = true);
        return trace.expiry(key.name, ttls.expireUpTo(key));
      }
      case 'outwait': {
        const [key] = volatileOf(keysOf(gate.connection(effect.connection).nextCommands));
        if (key === undefined) return;
        outlast(key);
        return trace.expiry(key.name);
      }
      case 'pause': {
        const key = ttls.leaseOf(effect.actor, keysOf(this.commandsOf(effect.task)));
        if (key === undefined) return void (this.lacksKey = true);
        ttls.pausePast(key);
        return trace.pause(effect.actor, key.name);
      }
      default:
        effect satisfies never;
    }
  }

  private commandsOf(task: Task): readonly Command[] {
    return task.kind === 'run' ? this.gate.connection(task.connection).nextCommands : [];
  }

  private record(step: Step): void {
    const commands = this.commandsOf(step.task);
    const canExpire = this.ttls.expirableOf(keysOf(commands)) !== undefined;
    const lease = this.ttls.leaseOf(step.actor, keysOf(commands));
    for (const offer of step.offers) {
      if (offer.fault === 'expiry' && !canExpire) continue;
      if (offer.fault !== 'pause') this.offers.push(offer);
      else if (lease !== undefined) this.offers.push({ ...offer, isLongStall: this.ttls.needsLongStall(lease) });
    }
    this.trace.step(step, commands);
    this.step = step;
    this.commandCount += commands.length;
    this.busy.stepMs = 0;
  }

  private start(actor: number): void {
    const { actors, first } = this.call!;
    const ended = actors.start(actor - first).then(({ hasThrown, text }) => {
      this.running.delete(ended);
      if (!this.isOver && !this.crashed.includes(actor)) {
        this.endState.results.push(text);
        this.trace.end(actor, hasThrown, text);
      }
      this.report({ kind: 'ended', actor, hasThrown });
    });
    this.running.add(ended);
  }
}

function keysOf(commands: readonly Command[]): KeyRef[] {
  return commands.flatMap(({ refs }) => refs);
}

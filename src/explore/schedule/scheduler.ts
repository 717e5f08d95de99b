/**
 * Decides the order of the actors of `together` in one run. It does no I/O: `step(event, now)` returns effects.
 *
 *   idle ─▶ choose an actor ─▶ start, run, deliver or resume ─▶ it sends, blocks, ends or stays silent ─▶ idle
 *
 * One actor runs at a time. By default it continues until it ends, blocks, sleeps or polls; the schedule lists the
 * exceptions. The requests of one connection are never reordered, and neither is its output, so every order is one that
 * Redis and the relayed services allow.
 */
import { Actor, type Connection, MAIN, type RunTask, type Task } from './actor.js';
import { type Change, MAX_ACTORS, type Schedule, STAY } from './changes.js';
import { LONG_WAIT_MS, MAX_WAIT_MS } from './job-wait.js';
import { awakeActor, REACTION_MS, type Scene, Senders } from './senders.js';

export type Event =
  /**
   * With `ordersLateWork`, the requests that follow an actor's return stay steps, such as those of a handler that
   * responds first. It is off without a relay or worker, where new steps would rename the cases of existing tests.
   */
  | { readonly kind: 'together'; readonly count: number; readonly ordersLateWork?: boolean }
  | { readonly kind: 'ended'; readonly actor: number; readonly hasThrown: boolean }
  | { readonly kind: 'others'; readonly call: number }
  /** Requests with equal signatures count as repeats. */
  | ({ readonly kind: 'request' } & Pick<RunTask, 'connection' | 'signature' | 'relayed'>)
  /** `query` is the whole text of a read. A write may have a new token in each attempt. */
  | {
      readonly kind: 'replied';
      readonly connection: number;
      readonly query?: string;
      readonly reply: string;
      /** A digest of the rows from a database. */
      readonly rows?: string;
      readonly plainRows?: string | undefined;
      readonly hasWritten: boolean;
    }
  /** `output` is held until `deliver`. It is a message, or the reply to a command that was blocked. */
  | { readonly kind: 'output'; readonly connection: number; readonly isMessage?: boolean }
  | { readonly kind: 'blocked' | 'closed'; readonly connection: number }
  /** Everything that was on its way has arrived. Steps are taken only now, so that no order depends on speed. */
  | { readonly kind: 'idle' };

export type Effect =
  | { readonly kind: 'start' | 'crash'; readonly actor: number }
  | { readonly kind: 'resume'; readonly call: number }
  | { readonly kind: 'run'; readonly connection: number; readonly holdsReply: boolean }
  /** `refuse` answers the next request with an error. `expire` and `outwait` end the TTL of that request's key. */
  | { readonly kind: 'deliver' | 'refuse' | 'expire' | 'outwait'; readonly connection: number }
  | { readonly kind: 'pause'; readonly actor: number; readonly task: Task }
  /** Ends the transaction that a crashed actor may have open in a database. */
  | { readonly kind: 'roll-back'; readonly connection: number }
  /** Precedes the effects of a step. */
  | { readonly kind: 'step'; readonly step: Step }
  /** Moves the server's clock. `ifFrozen` only makes up for real time that has passed. */
  | { readonly kind: 'advance'; readonly ms: number; readonly ifFrozen: boolean }
  /** Asks for `idle` after the next event, or after `ms`. */
  | { readonly kind: 'wait'; readonly ms: number; readonly delaysOthers: boolean }
  | { readonly kind: 'finish' };

export interface Step {
  readonly at: number;
  readonly actor: number;
  readonly task: Task;
  /** The changes that another run could make here. */
  readonly offers: readonly Change[];
}

/** An actor that is silent for this long is asleep. The usual delays of 100 and 200 ms are clearly on either side. */
export const QUIET_MS = 150;
/** How long a change waits for its actor to wake up. */
const WAKE_MS = 450;
/** An actor that calls `others()` this often in a row is waiting for another one, and gives way despite `stay`. */
const MAX_SPINS = 20;
/** The steps for workers and late work after the last actor has ended. A job may enqueue the next one forever. */
const MAX_STEPS_AFTER_ACTORS = 100;
/** How long the others get to end after an actor has thrown. They may be waiting for that actor. */
const AFTER_ERROR_MS = 1000;
/** A worker that is not an actor gets this long to end a blocked command, before the clock jumps to its timeout. */
const PATIENCE_MS = 1000;
const FIRST_JUMP_MS = 1000;
const MAX_JUMP_MS = 60_000;

export class Scheduler {
  /** The changes of the schedule that have happened. */
  readonly applied = new Set<Change>();
  /** False once an actor has taken a step between two steps of another, or a fault has happened. */
  isSerial = true;
  hasCalledOthers = false;
  /** The longest silence after which a job went on, when `together` would have returned without `jobWaitMs`. */
  jobPauseMs = 0;
  /** True if `together` has returned although a worker had more to do. */
  hasCutOffWork = false;
  /** True if `together` has returned because the workers were silent, which does not prove that their jobs are done. */
  mayHaveLeftJob = false;
  /** The offers that became known only after their step. */
  readonly wakeOffers: Change[] = [];
  /** Workers take their IDs from the end, so that they do not rename the actors of a later `together`. */
  readonly workers: Actor[] = [];
  private readonly senders = new Senders();
  private readonly actors: Actor[] = [];
  /** The actors of the current call of `together`, and the workers that have woken during it. */
  private group: Actor[] = [];
  /** The function outside `together`. Its requests are not steps, but may be behind those of a crashed actor. */
  private readonly main = new Actor(MAIN);
  private readonly connections = new Map<number, Connection>();
  private current = this.main;
  /** The actor that a change has chosen, or that waits for others that are ahead on its connection. */
  private wanted: { readonly actor: Actor; readonly change?: Change } | null = null;
  private inFlight: (RunTask & { readonly isLate: boolean }) | null = null;
  private actorEndedAtStep = 0;
  private actorEndedAt = 0;
  /** The time of the last reply. A blocking command that only times out is no sign of work. */
  private workedAt = 0;
  private isAwaitingJobs = false;
  private ordersLateWork = false;
  private at = 1;
  private steppedAt = 0;
  private advancedAt = 0;
  private hasJustStepped = false;
  private failedAt: number | null = null;
  private jumpMs = FIRST_JUMP_MS;
  /** Set once the actors and workers are done, so that background work cannot keep `together` from returning. */
  private isClosing = true;

  /** `jobWaitMs` is the silence after which the jobs of workers count as done. */
  constructor(
    private readonly schedule: Schedule,
    readonly jobWaitMs = 0,
  ) {
    if (schedule.includes(STAY)) this.applied.add(STAY);
  }

  get sharesConnection(): boolean {
    return this.senders.sharesConnection;
  }

  private get scene(): Scene {
    return { current: this.current, group: this.group };
  }

  step(event: Event, now: number): Effect[] {
    switch (event.kind) {
      case 'idle':
        this.senders.correct(this.current);
        return this.onIdle(now);
      case 'output':
        return this.onOutput(event.connection, event.isMessage === true);
      case 'together':
        this.ordersLateWork = event.ordersLateWork === true;
        this.onTogether(event.count);
        break;
      case 'ended':
        this.onEnded(this.actors[event.actor]!, event.hasThrown, now);
        break;
      case 'others':
        this.onOthers(event.call);
        break;
      case 'request':
        this.onRequest(event, now);
        break;
      case 'replied':
        this.onReply(`${event.query} ${event.reply} ${event.rows}`, event.hasWritten);
        if (this.isAwaitingJobs) this.jobPauseMs = Math.max(this.jobPauseMs, now - this.workedAt);
        this.isAwaitingJobs = false;
        this.steppedAt = now;
        this.workedAt = now;
        break;
      case 'blocked':
        this.connection(event.connection).isBlocked = true;
        this.current.state = this.inFlight?.relayed ? 'locked' : 'blocked';
        this.inFlight = null;
        break;
      case 'closed':
        this.onClose(event.connection);
    }
    return [];
  }

  // ── events ────────────────────────────────────────────────────────────────

  private connection(id: number): Connection {
    if (!this.connections.has(id))
      this.connections.set(id, { id, senders: [], user: null, receiver: null, isBlocked: false, isSubscribed: false });
    return this.connections.get(id)!;
  }

  private onTogether(count: number): void {
    this.group = Array.from({ length: count }, (_, i) => new Actor(this.actors.length + i));
    for (const actor of this.group) actor.add({ kind: 'start' });
    this.actors.push(...this.group);
    this.isClosing = false;
    this.failedAt = null;
  }

  private onEnded(actor: Actor, hasThrown: boolean, now: number): void {
    actor.outcome = hasThrown ? 'threw' : 'returned';
    this.actorEndedAtStep = this.at;
    this.actorEndedAt = now;
    this.workedAt = now;
    if (!hasThrown || actor.hasCrashed) return;
    this.failedAt ??= now;
    // The actor may have counted on a worker that is still held, which is a race.
    this.isSerial &&= !this.workers.some((it) => this.isReady(it));
  }

  private onOthers(call: number): void {
    const actor = this.isClosing ? this.main : awakeActor(this.scene);
    actor.add({ kind: 'resume', call });
    actor.givesWay ||= !this.applied.has(STAY) || ++actor.spins >= MAX_SPINS;
    this.hasCalledOthers = true;
  }

  private onRequest(request: Extract<Event, { kind: 'request' }>, now: number): void {
    const { current, main } = this;
    const connection = this.connection(request.connection);
    let actor = main;
    if (current.hasCrashed && current.isRunning) actor = current;
    else if (!this.isClosing && current !== main)
      actor = this.senders.guess(this.scene, connection, request.relayed, now - this.steppedAt);
    if (this.isAwaitingJobs && !actor.isWorker && !this.isClosing)
      actor = this.group.find((it) => it.isWorker && it.connections.has(connection.id)) ?? actor;
    actor.add({ ...request, kind: 'run', isPipelined: connection.senders.includes(actor) });
    actor.spins = 0;
    if (request.relayed === undefined) actor.connections.add(connection.id);
    connection.senders.push(actor);
  }

  private onReply(reply: string, hasWritten: boolean): void {
    if (this.inFlight === null) return;
    const { connection, signature, isLate, relayed } = this.inFlight;
    this.inFlight = null;
    this.current.noteReply(signature, reply, hasWritten);
    // Once an actor has its rows, its next command takes a place in a shared Redis client that no other can pass.
    if (isLate || relayed) this.holdOutput(connection, this.current);
  }

  private onOutput(id: number, isMessage: boolean): Effect[] {
    const connection = this.connection(id);
    connection.isBlocked = false;
    connection.isSubscribed = isMessage;
    if (connection.receiver !== null) return [];
    if (!this.isClosing) connection.user ??= this.newWorker(connection);
    if (this.isClosing || connection.user?.outcome !== null) return [{ kind: 'deliver', connection: id }];
    this.holdOutput(id, connection.user);
    if (connection.user.isWorker) this.offerOvertaking(connection.user);
    return [];
  }

  /** A worker can be faster than the reply to the command that has woken it. That step could not yet offer this. */
  private offerOvertaking({ id: to }: Actor): void {
    const { inFlight, current } = this;
    const at = this.at - 1;
    if (inFlight === null || inFlight.relayed || current.id === to || !current.isAlive) return;
    const isLastInPipeline = !this.connection(inFlight.connection).senders.includes(current);
    if (isLastInPipeline) this.wakeOffers.push({ fault: 'late-reply', at, to });
  }

  private newWorker(connection: Connection): Actor | null {
    const id = MAX_ACTORS - 1 - this.group.filter(({ isWorker }) => isWorker).length;
    if (id < this.actors.length) return null;
    const worker = new Actor(id, connection);
    worker.connections.add(connection.id);
    this.workers.push(worker);
    this.group.push(worker);
    const change = this.schedule.find(({ fault, at, to }) => fault === 'late-reply' && at === this.at - 1 && to === id);
    if (change !== undefined) this.wanted = { actor: worker, change };
    return worker;
  }

  private holdOutput(connection: number, receiver: Actor): void {
    this.connection(connection).receiver = receiver;
    receiver.add({ kind: 'deliver', connection });
  }

  private onClose(id: number): void {
    const { user, isBlocked } = this.connection(id);
    this.connections.delete(id);
    if (this.inFlight?.connection === id) this.inFlight = null;
    for (const actor of [this.main, ...this.actors, ...this.workers]) {
      const rest = actor.tasks.filter((task) => !('connection' in task) || task.connection !== id);
      const isAffected = rest.length < actor.tasks.length || (isBlocked && actor === user);
      actor.tasks.splice(0, actor.tasks.length, ...rest);
      if (isAffected && rest.length === 0) actor.state = actor === this.current ? 'running' : 'asleep';
    }
  }

  // ── choosing an actor ─────────────────────────────────────────────────────

  private onIdle(now: number): Effect[] {
    const { current, group } = this;
    // The work of the step itself, which may be a long computation of the actor, is not silence.
    if (this.hasJustStepped) this.steppedAt = now;
    this.hasJustStepped = false;
    const silentMs = now - this.steppedAt;
    if (this.inFlight !== null) return this.wait(QUIET_MS);
    if (current.isRunning) {
      const quietMs = current.isListening ? REACTION_MS : QUIET_MS;
      if (silentMs < quietMs) return this.wait(quietMs - silentMs);
      const subscribers = group.filter((it) => it.wokenBy?.isSubscribed && !it.hasStarted && this.isReady(it));
      if (subscribers.length > 0 && !current.isWorker) return subscribers.map((it) => this.passMessage(it));
      current.state = current.isListening ? 'blocked' : 'asleep';
      current.givesWay = !current.isListening;
    }
    const hasWork = group.some((it) => this.hasWork(it));
    if (!hasWork && !this.isClosing) {
      if (group.some((it) => it.isWorker && this.isReady(it))) this.hasCutOffWork = true;
      else if (this.mayHaveJob(now)) {
        this.isAwaitingJobs = true;
        return this.wait(REACTION_MS);
      }
    }
    this.isClosing ||= !hasWork || now - (this.failedAt ?? now) > AFTER_ERROR_MS;
    if (this.isClosing && group.length > 0 && !group.some((it) => this.isReady(it))) return this.finish();
    if (this.isReady(this.main)) return this.take(this.main, now);
    const race = this.due('race');
    const rival = group.find(({ id }) => id === race?.to);
    if (race !== undefined && rival !== undefined) this.wanted = { actor: rival, change: race };
    const wanted = this.wanted?.actor;
    if (wanted !== undefined && this.isReady(wanted)) return this.take(wanted, now);
    if (wanted?.isAsleep && silentMs < WAKE_MS) return this.wait(WAKE_MS - silentMs);
    this.wanted = null;
    const next = this.defaultActor();
    return next === undefined ? this.passTime(now) : this.take(next, now);
  }

  /** An actor that falls silent may be waiting for a held message. Its turn goes on, so this is not a step. */
  private passMessage(subscriber: Actor): Effect {
    const connection = subscriber.wokenBy!;
    subscriber.tasks.shift();
    subscriber.state = 'blocked';
    connection.receiver = null;
    this.hasJustStepped = true;
    return { kind: 'deliver', connection: connection.id };
  }

  private hasWork(actor: Actor): boolean {
    if (!actor.isWorker && (actor.isAlive || !this.ordersLateWork)) return actor.isAlive;
    return this.isReady(actor) && this.at - this.actorEndedAtStep < MAX_STEPS_AFTER_ACTORS;
  }

  private mayHaveJob(now: number): boolean {
    const workers = this.group.filter(({ isWorker }) => isWorker);
    if (workers.length === 0 || this.failedAt !== null || now - this.actorEndedAt >= MAX_WAIT_MS) return false;
    if (now - this.workedAt < this.jobWaitMs) return true;
    return this.jobWaitMs >= LONG_WAIT_MS && workers.some((it) => !it.isListening);
  }

  private wait(ms: number): Effect[] {
    return [{ kind: 'wait', ms, delaysOthers: this.group.some((it) => this.isReady(it) && !it.isPolling) }];
  }

  private due(fault: Change['fault']): Change | undefined {
    return this.schedule.find((it) => it.at === this.at && it.fault === fault && !this.applied.has(it));
  }

  private nextTask(actor: Actor): Task | undefined {
    return actor.tasks.find((task) => task.kind !== 'run' || !this.connection(task.connection).isBlocked);
  }

  private isReady(actor: Actor): boolean {
    return !actor.hasCrashed && this.nextTask(actor) !== undefined;
  }

  /** Workers follow the actors. Those that slept or poll come last, so that real time does not decide the order. */
  private defaultActor(): Actor | undefined {
    const { group, current } = this;
    const isWaiting = (actor: Actor): boolean => actor.givesWay || actor.isPolling;
    const first = group.includes(current) ? group.indexOf(current) + Number(isWaiting(current)) : 0;
    const ready = [...group.slice(first), ...group.slice(0, first)].filter((it) => this.isReady(it));
    const eager = ready.filter((it) => !isWaiting(it));
    return eager.find((it) => it === current || !it.isWorker) ?? eager[0] ?? ready[0];
  }

  /** Returns the next task of a ready actor, or the one that is ahead of it on its connection. */
  private firstInLine(actor: Actor): { actor: Actor; task: Task } {
    const task = this.nextTask(actor)!;
    if (task.kind !== 'run') return { actor, task };
    const { receiver, senders } = this.connection(task.connection);
    const [ahead, kind] = receiver === null ? [senders[0]!, 'run'] : [receiver, 'deliver'];
    const isAhead = (it: Task): boolean => it.kind === kind && 'connection' in it && it.connection === task.connection;
    return { actor: ahead, task: ahead.tasks.find(isAhead)! };
  }

  /** No actor is ready. Lets blocked commands time out, and hurries if no actor can end the wait. */
  private passTime(now: number): Effect[] {
    const leftMs = QUIET_MS - (now - Math.max(this.steppedAt, this.advancedAt));
    if (leftMs > 0) return this.wait(leftMs);
    const alive = this.group.filter(({ isAlive, isWorker }) => isAlive && !isWorker);
    const blocked = alive.filter(({ state }) => state === 'blocked');
    if (!this.group.some((it) => it.isAlive && it.state === 'blocked' && !it.wokenBy?.isSubscribed))
      return this.wait(QUIET_MS);
    this.advancedAt = now;
    if (blocked.length < alive.length || now - this.steppedAt < PATIENCE_MS)
      return [{ kind: 'advance', ms: QUIET_MS, ifFrozen: true }];
    const ms = this.jumpMs;
    this.jumpMs = Math.min(2 * ms, MAX_JUMP_MS);
    return [{ kind: 'advance', ms, ifFrozen: false }];
  }

  private finish(): Effect[] {
    for (const connection of this.connections.values()) if (connection.user?.isWorker) connection.user = null;
    this.mayHaveLeftJob ||= this.failedAt === null && this.group.some(({ isWorker }) => isWorker);
    this.isAwaitingJobs = false;
    this.group = [];
    this.wanted = null;
    this.current = this.main;
    // Without a crash nothing is held until the next call, so no event would keep these up to date.
    if (!this.actors.some(({ hasCrashed }) => hasCrashed)) for (const id of this.connections.keys()) this.onClose(id);
    return [{ kind: 'finish' }];
  }

  // ── taking a step ─────────────────────────────────────────────────────────

  private take(chosen: Actor, now: number): Effect[] {
    const { actor, task } = this.firstInLine(chosen);
    this.steppedAt = now;
    this.hasJustStepped = true;
    this.jumpMs = FIRST_JUMP_MS;
    if (actor.hasCrashed && chosen !== this.main) this.wanted ??= { actor: chosen };
    if (!this.group.includes(actor) || actor.hasCrashed) return [this.perform(actor, task)];
    const cause = this.wanted?.change;
    if (cause !== undefined) this.applied.add(cause);
    const pause = this.due('pause');
    if (pause !== undefined) {
      this.inject(pause);
      if (pause.to === undefined) this.wanted = { actor: chosen };
      return [{ kind: 'pause', actor: actor.id, task }];
    }
    this.wanted = actor === chosen ? null : { actor: chosen };
    const fault = task.kind === 'run' ? (this.due('expiry') ?? this.due('crash') ?? this.due('late-reply')) : undefined;
    const offers = this.offers(actor, task, cause === undefined);
    const step: Effect = { kind: 'step', step: { at: this.at++, actor: actor.id, task, offers } };
    this.isSerial &&= !this.group.some((it) => it !== actor && it.hasStarted && it.isAlive);
    // The jobs of one worker can overlap too.
    this.isSerial &&= !actor.isWorker || actor.tasks.length === 1;
    if (task.kind !== 'run') return [step, this.perform(actor, task)];
    if (fault !== undefined) this.inject(fault);
    if (fault?.fault === 'crash') {
      actor.hasCrashed = true;
      const used = [...this.connections.values()].filter(({ user }) => user === actor);
      const rollbacks = used.map(({ id }): Effect => ({ kind: 'roll-back', connection: id }));
      return [step, { kind: 'crash', actor: actor.id }, ...rollbacks];
    }
    const before: Effect[] = [];
    if (fault?.fault === 'expiry') before.push({ kind: 'expire', connection: task.connection });
    else if (this.waitsForCrashed(actor)) before.push({ kind: 'outwait', connection: task.connection });
    return [...before, step, this.perform(actor, task, fault?.fault === 'late-reply')];
  }

  private inject(change: Change): void {
    const next = this.group.find(({ id }) => id === change.to);
    this.applied.add(change);
    this.isSerial = false;
    if (next !== undefined) this.wanted = { actor: next, change };
  }

  /** True if only a TTL can end the polling, such as that of a lock whose owner has crashed. */
  private waitsForCrashed(actor: Actor): boolean {
    const isStuck = (it: Actor): boolean => !it.isAlive || it.isPolling || ['blocked', 'locked'].includes(it.state);
    return actor.isPolling && this.actors.some(({ hasCrashed }) => hasCrashed) && this.group.every(isStuck);
  }

  private perform(actor: Actor, task: Task, isLate = false): Effect {
    if (actor !== this.current) actor.beginTurn();
    this.current = actor;
    actor.tasks.splice(actor.tasks.indexOf(task), 1);
    actor.state = actor.tasks.length > 0 ? 'held' : 'running';
    actor.givesWay = isLate;
    if (task.kind === 'start') return { kind: 'start', actor: actor.id };
    if (task.kind === 'resume') return task;
    const connection = this.connection(task.connection);
    connection.receiver = null;
    if (task.kind === 'deliver') return task;
    connection.user = connection.senders.shift()!;
    // A connection cannot skip a request, and a living actor needs this one.
    if (actor.hasCrashed) return { kind: 'refuse', connection: task.connection };
    this.inFlight = { ...task, isLate };
    return { kind: 'run', connection: task.connection, holdsReply: isLate };
  }

  /** `mayRace` is false if a change has chosen the actor, because choosing another one is a sibling of that change. */
  private offers(actor: Actor, task: Task, mayRace: boolean): Change[] {
    const { at, group } = this;
    if (this.schedule.some((it) => it.at === at && it.fault !== 'race')) return [];
    // While a worker has work, a sleeper is probably waiting for its result, and would not wake.
    const mayWake = !this.workers.some((it) => this.isReady(it));
    const canRun = (it: Actor): boolean =>
      this.isReady(it) ? this.firstInLine(it).actor === it : mayWake && it.isAsleep && !it.isWorker;
    const rivals = group.filter((it) => it !== actor && canRun(it));
    const toRivals = (fault: Change['fault']): Change[] => rivals.map(({ id }) => ({ fault, at, to: id }));
    const isSerial = this.isSerial && group.every((it) => !it.hasStarted || (!it.isAlive && it.tasks.length === 0));
    const offers: Change[] = mayRace ? toRivals('race').map((it) => ({ ...it, isSerial })) : [];
    if (task.kind !== 'start') offers.push({ fault: 'pause', at }, ...toRivals('pause'));
    if (task.kind !== 'run') return offers;
    offers.push({ fault: 'expiry', at });
    if (!task.relayed && this.connection(task.connection).senders.lastIndexOf(actor) === 0)
      offers.push(...toRivals('late-reply'));
    // A pipeline has left the process as a whole. A blocked command would go on consuming after the crash.
    const isBlocked = [...this.connections.values()].some((it) => it.isBlocked && it.user === actor);
    if (!task.isPipelined && !isBlocked && actor.isAlive && !actor.isWorker) offers.push({ fault: 'crash', at });
    return offers;
  }
}

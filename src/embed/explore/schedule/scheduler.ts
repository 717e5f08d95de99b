/**
 * Decides the order of the actors of `together` in one run. It does no I/O: `step(event, now)` returns effects.
 *
 *   idle ─▶ choose an actor ─▶ start, run, deliver or resume ─▶ it sends, blocks, ends or stays silent ─▶ idle
 *
 * One actor runs at a time, so a new request is normally that actor's. By default it continues until it ends, blocks,
 * sleeps or polls; the schedule lists the exceptions. The requests of one connection are never reordered, and neither
 * is its output. A wrong guess about a sender therefore costs coverage, but the order is still one that Redis allows.
 */
import { Actor, type Task } from './actor.js';
import type { Change, Schedule } from './changes.js';

export type Event =
  | { readonly kind: 'together'; readonly count: number }
  | { readonly kind: 'ended'; readonly actor: number; readonly hasThrown: boolean }
  | { readonly kind: 'others'; readonly call: number }
  /** Requests with equal signatures count as repeats. */
  | { readonly kind: 'request'; readonly connection: number; readonly signature: string }
  /** `query` is the whole text of a read. A write may have a new token in each attempt. */
  | {
      readonly kind: 'replied';
      readonly connection: number;
      readonly query?: string;
      readonly reply: string;
      readonly hasWritten: boolean;
    }
  /** `output` is held until `deliver`. It is a message, or the reply to a command that was blocked. */
  | { readonly kind: 'blocked' | 'output' | 'closed'; readonly connection: number }
  /** Everything that was on its way has arrived. Steps are taken only now, so that no order depends on speed. */
  | { readonly kind: 'idle' };

export type Effect =
  | { readonly kind: 'start' | 'crash'; readonly actor: number }
  | { readonly kind: 'resume'; readonly call: number }
  | { readonly kind: 'run'; readonly connection: number; readonly holdsReply: boolean }
  /** `refuse` answers the next request with an error. `expire` and `outwait` end the TTL of that request's key. */
  | { readonly kind: 'deliver' | 'refuse' | 'expire' | 'outwait'; readonly connection: number }
  | { readonly kind: 'pause'; readonly actor: number; readonly task: Task }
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

interface Connection {
  /** The senders of the held requests, in order. */
  readonly senders: Actor[];
  /** The sender of the request that ran last. */
  user: Actor | null;
  /** The actor for which output is held. */
  receiver: Actor | null;
  isBlocked: boolean;
}

/** An actor that is silent for this long is asleep. The usual delays of 100 and 200 ms are clearly on either side. */
export const QUIET_MS = 150;
/** How long a change waits for its actor to wake up. */
const WAKE_MS = 450;
/** A request that follows a step within this time is a reaction to it, and does not come from a timer. */
const REACTION_MS = 20;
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
  sharesConnection = false;
  private readonly actors: Actor[] = [];
  /** The actors of the current call of `together`. */
  private group: Actor[] = [];
  /** The function outside `together`. Its requests are not steps, but may be behind those of a crashed actor. */
  private readonly main = new Actor(-1);
  private readonly connections = new Map<number, Connection>();
  private current = this.main;
  /** The actor that a change has chosen, or that waits for others that are ahead on its connection. */
  private wanted: { readonly actor: Actor; readonly change?: Change } | null = null;
  private inFlight: { readonly connection: number; readonly signature: string; readonly isLate: boolean } | null = null;
  /** The connections that the current actor seems to have joined since `idle`, with the actor that waits on each. */
  private readonly joined = new Map<number, Actor>();
  private at = 1;
  private steppedAt = 0;
  private advancedAt = 0;
  private hasJustStepped = false;
  private failedAt: number | null = null;
  private jumpMs = FIRST_JUMP_MS;
  /** Set once all actors have ended, so that background work cannot keep `together` from returning. */
  private isClosing = true;

  constructor(private readonly schedule: Schedule) {}

  step(event: Event, now: number): Effect[] {
    switch (event.kind) {
      case 'idle':
        this.correctSenders();
        return this.onIdle(now);
      case 'output':
        return this.onOutput(event.connection);
      case 'together':
        this.onTogether(event.count);
        break;
      case 'ended':
        this.actors[event.actor]!.outcome = event.hasThrown ? 'threw' : 'returned';
        if (event.hasThrown && !this.actors[event.actor]!.hasCrashed) this.failedAt ??= now;
        break;
      case 'others': {
        const actor = this.isClosing ? this.main : this.awakeActor();
        actor.add({ kind: 'resume', call: event.call });
        actor.givesWay = true;
        break;
      }
      case 'request':
        this.onRequest(event.connection, event.signature, now);
        break;
      case 'replied':
        this.onReply(`${event.query} ${event.reply}`, event.hasWritten);
        this.steppedAt = now;
        break;
      case 'blocked':
        this.connection(event.connection).isBlocked = true;
        this.current.state = 'blocked';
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
      this.connections.set(id, { senders: [], user: null, receiver: null, isBlocked: false });
    return this.connections.get(id)!;
  }

  private onTogether(count: number): void {
    this.group = Array.from({ length: count }, (_, i) => new Actor(this.actors.length + i));
    for (const actor of this.group) actor.add({ kind: 'start' });
    this.actors.push(...this.group);
    this.isClosing = false;
    this.failedAt = null;
  }

  private onRequest(connection: number, signature: string, now: number): void {
    const actor = this.senderOn(connection, now);
    const { senders, receiver } = this.connection(connection);
    const other = [receiver, ...senders].find((it) => it !== actor && it?.isAlive);
    if (other && !this.isClosing && !this.joined.has(connection)) {
      if (actor === this.current && !actor.sharesWith(other)) this.joined.set(connection, other);
      else this.sharesConnection ||= actor.isAlive;
    }
    actor.add({ kind: 'run', connection, signature, isPipelined: senders.includes(actor) });
    actor.connections.add(connection);
    senders.push(actor);
  }

  /**
   * A timer of a held actor can fire just as the current one reacts to its step. If the current actor has gone on with
   * a connection of its own, then the request on the other actor's connection came from such a timer.
   */
  private correctSenders(): void {
    const { current, joined } = this;
    const isOwn = (id: number): boolean => !joined.has(id);
    for (const [id, owner] of joined) {
      const hasGoneOn = !current.isAlive || current.tasks.some((it) => it.kind !== 'run' || isOwn(it.connection));
      if (hasGoneOn && [...current.connections].some(isOwn) && !current.sharesWith(owner, id)) {
        const { senders } = this.connection(id);
        senders.splice(0, senders.length, ...senders.map((it) => (it === current ? owner : it)));
        current.handOver(id, owner);
      } else this.sharesConnection ||= current.isAlive;
    }
    joined.clear();
  }

  private senderOn(connection: number, now: number): Actor {
    const { current } = this;
    const { user, senders } = this.connection(connection);
    if (current.hasCrashed && this.isRunning(current)) return current;
    if (this.isClosing || current === this.main) return this.main;
    const isUsual = current.connections.has(connection) || current.connections.size === 0;
    if (isUsual && this.isRunning(current)) return current;
    const sleepers = this.group.filter((it) => it.isAlive && it.state === 'asleep' && it.connections.has(connection));
    if (sleepers.length > 0) return sleepers.find((it) => it === user) ?? sleepers[0]!;
    if (current.connections.has(connection)) return current;
    // A timer of another actor has fired, for example to extend a lock.
    const [waiting] = senders;
    if (waiting && now - this.steppedAt > REACTION_MS && !current.sharesWith(waiting)) return waiting;
    return this.awakeActor();
  }

  private awakeActor(): Actor {
    if (this.isRunning(this.current)) return this.current;
    return this.group.find((it) => it.isAlive && it.state === 'asleep') ?? this.current;
  }

  private isRunning(actor: Actor): boolean {
    return actor !== this.main && actor.state === 'running' && actor.outcome === null;
  }

  private onReply(reply: string, hasWritten: boolean): void {
    if (this.inFlight === null) return;
    const { connection, signature, isLate } = this.inFlight;
    this.inFlight = null;
    this.current.noteReply(signature, reply, hasWritten);
    if (isLate) this.holdOutput(connection, this.current);
  }

  private onOutput(id: number): Effect[] {
    const connection = this.connection(id);
    connection.isBlocked = false;
    if (connection.receiver !== null) return [];
    if (this.isClosing || connection.user?.outcome !== null) return [{ kind: 'deliver', connection: id }];
    this.holdOutput(id, connection.user);
    return [];
  }

  private holdOutput(connection: number, receiver: Actor): void {
    this.connection(connection).receiver = receiver;
    receiver.add({ kind: 'deliver', connection });
  }

  private onClose(id: number): void {
    const { user, isBlocked } = this.connection(id);
    this.connections.delete(id);
    if (this.inFlight?.connection === id) this.inFlight = null;
    for (const actor of [this.main, ...this.actors]) {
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
    if (this.isRunning(current)) {
      if (silentMs < QUIET_MS) return this.wait(QUIET_MS - silentMs);
      current.state = 'asleep';
      current.givesWay = true;
    }
    this.isClosing ||= !group.some(({ isAlive }) => isAlive) || now - (this.failedAt ?? now) > AFTER_ERROR_MS;
    if (this.isClosing && group.length > 0 && !group.some((it) => this.isReady(it))) return this.finish();
    if (this.isReady(this.main)) return this.take(this.main, now);
    const race = this.due('race');
    const rival = group.find(({ id }) => id === race?.to);
    if (race !== undefined && rival !== undefined) this.wanted = { actor: rival, change: race };
    const wanted = this.wanted?.actor;
    if (wanted !== undefined && this.isReady(wanted)) return this.take(wanted, now);
    if (wanted?.isAlive && wanted.state === 'asleep' && silentMs < WAKE_MS) return this.wait(WAKE_MS - silentMs);
    this.wanted = null;
    const next = this.defaultActor();
    return next === undefined ? this.passTime(now) : this.take(next, now);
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

  /** Actors that slept or poll come last, so that real time does not decide the order. */
  private defaultActor(): Actor | undefined {
    const { group, current } = this;
    const isWaiting = (actor: Actor): boolean => actor.givesWay || actor.isPolling;
    const first = group.includes(current) ? group.indexOf(current) + Number(isWaiting(current)) : 0;
    const ready = [...group.slice(first), ...group.slice(0, first)].filter((it) => this.isReady(it));
    return ready.find((it) => !isWaiting(it)) ?? ready[0];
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
    const alive = this.group.filter(({ isAlive }) => isAlive);
    const blocked = alive.filter(({ state }) => state === 'blocked');
    if (blocked.length === 0) return this.wait(QUIET_MS);
    this.advancedAt = now;
    if (blocked.length < alive.length || now - this.steppedAt < PATIENCE_MS)
      return [{ kind: 'advance', ms: QUIET_MS, ifFrozen: true }];
    const ms = this.jumpMs;
    this.jumpMs = Math.min(2 * ms, MAX_JUMP_MS);
    return [{ kind: 'advance', ms, ifFrozen: false }];
  }

  private finish(): Effect[] {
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
    if (task.kind !== 'run') return [step, this.perform(actor, task)];
    if (fault !== undefined) this.inject(fault);
    if (fault?.fault === 'crash') {
      actor.hasCrashed = true;
      return [step, { kind: 'crash', actor: actor.id }];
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
    const isStuck = (it: Actor): boolean => !it.isAlive || it.isPolling || it.state === 'blocked';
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
    const canRun = (it: Actor): boolean =>
      this.isReady(it) ? this.firstInLine(it).actor === it : it.isAlive && it.state === 'asleep';
    const rivals = group.filter((it) => it !== actor && canRun(it));
    const toRivals = (fault: Change['fault']): Change[] => rivals.map(({ id }) => ({ fault, at, to: id }));
    const isSerial = this.isSerial && group.every((it) => !it.hasStarted || (!it.isAlive && it.tasks.length === 0));
    const offers: Change[] = mayRace ? toRivals('race').map((it) => ({ ...it, isSerial })) : [];
    if (task.kind !== 'start') offers.push({ fault: 'pause', at }, ...toRivals('pause'));
    if (task.kind !== 'run') return offers;
    offers.push({ fault: 'expiry', at });
    if (this.connection(task.connection).senders.lastIndexOf(actor) === 0) offers.push(...toRivals('late-reply'));
    // A pipeline has left the process as a whole. A blocked command would go on consuming after the crash.
    const isBlocked = [...this.connections.values()].some((it) => it.isBlocked && it.user === actor);
    if (!task.isPipelined && !isBlocked && actor.isAlive) offers.push({ fault: 'crash', at });
    return offers;
  }
}

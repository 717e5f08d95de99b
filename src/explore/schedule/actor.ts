/** What the scheduler knows about an actor and a connection. */

/** Something that the scheduler holds back. Letting it happen is a step. */
export type Task =
  | { readonly kind: 'start' }
  | { readonly kind: 'resume'; readonly call: number }
  | { readonly kind: 'deliver'; readonly connection: number }
  | RunTask;

export interface RunTask {
  readonly kind: 'run';
  readonly connection: number;
  readonly signature: string;
  readonly isPipelined: boolean;
  /** Set for a request to another service. Its connection is `reserved` during a transaction. */
  readonly relayed?: 'pooled' | 'reserved' | undefined;
}

export interface Connection {
  readonly id: number;
  /** The senders of the held requests, in order. */
  readonly senders: Actor[];
  /** The sender of the request that ran last. */
  user: Actor | null;
  /** The actor for which output is held. */
  receiver: Actor | null;
  isBlocked: boolean;
  isSubscribed: boolean;
}

/** An actor polls if it repeats a command that changed nothing and got the same reply this many times. */
const FUTILE_REPEATS = 2;
/** Some loops write, or read a TTL that shrinks. They give way after this many repeats in one turn. */
const REPEATS_PER_TURN = 8;

/** The ID of the function outside `together`. */
export const MAIN = -1;

export class Actor {
  /**
   * `running`: the scheduler waits for its next request. `held`: it has sent one, or has not started. `asleep`: it has
   * been silent for a long time. `blocked`: its last command waits in the server. `locked`: its last request
   * waits in another service, whose clock the scheduler cannot move.
   */
  state: 'running' | 'held' | 'asleep' | 'blocked' | 'locked' = 'held';
  outcome: 'returned' | 'threw' | null = null;
  hasCrashed = false;
  /** True if the other actors go first, until this one has taken its next step. */
  givesWay = false;
  readonly tasks: Task[] = [];
  /** The calls of `others()` since its last request, in this turn. */
  spins = 0;
  /** The connections to Redis that it has used. */
  readonly connections = new Set<number>();
  private readonly history = new Map<string, { reply: string; futile: number; inTurn: number }>();

  /** A worker is not a function of `together`, and never ends. Output on the connection `wokenBy` has started it. */
  constructor(
    readonly id: number,
    readonly wokenBy: Connection | null = null,
  ) {}

  get isWorker(): boolean {
    return this.wokenBy !== null;
  }

  /** True for a worker that can receive more work, and so may have nothing left to do. */
  get isListening(): boolean {
    return this.wokenBy !== null && (this.wokenBy.isBlocked || this.wokenBy.isSubscribed);
  }

  /** For a worker, each job counts as a new start. */
  get hasStarted(): boolean {
    const [task] = this.tasks;
    if (this.wokenBy === null) return task?.kind !== 'start';
    return task === undefined
      ? this.state !== 'blocked'
      : task.kind !== 'deliver' || task.connection !== this.wokenBy.id;
  }

  get isRunning(): boolean {
    return this.id !== MAIN && this.state === 'running' && this.outcome === null;
  }

  get isAsleep(): boolean {
    return this.isAlive && this.state === 'asleep';
  }

  get isAlive(): boolean {
    return this.outcome === null && !this.hasCrashed;
  }

  get isPolling(): boolean {
    const [task] = this.tasks;
    const seen = task?.kind === 'run' && !task.isPipelined ? this.history.get(task.signature) : undefined;
    return seen !== undefined && (seen.futile >= FUTILE_REPEATS || seen.inTurn >= REPEATS_PER_TURN);
  }

  add(task: Task): void {
    this.tasks.push(task);
    this.state = 'held';
  }

  /** True if both have used one connection, other than `except`. */
  sharesWith(other: Actor, except?: number): boolean {
    return [...this.connections].some((id) => id !== except && other.connections.has(id));
  }

  /** Gives the requests on a connection to the actor that has really sent them. */
  handOver(connection: number, sender: Actor): void {
    this.connections.delete(connection);
    for (const task of this.tasks.splice(0))
      if (task.kind === 'run' && task.connection === connection) sender.add({ ...task, isPipelined: true });
      else this.tasks.push(task);
  }

  noteReply(signature: string, reply: string, hasWritten: boolean): void {
    const seen = this.history.get(signature);
    const earlier = seen?.reply === reply ? seen.futile : 0;
    this.history.set(signature, { reply, futile: hasWritten ? 0 : earlier + 1, inTurn: (seen?.inTurn ?? 0) + 1 });
  }

  beginTurn(): void {
    this.spins = 0;
    for (const seen of this.history.values()) seen.inTurn = 0;
  }
}

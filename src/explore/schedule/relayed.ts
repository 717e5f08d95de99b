/**
 * Holds the requests and replies of one connection through a relay. Each round trip is two steps:
 *
 *   idle ─run─▶ running ───────────────────▶ answered ─deliver─▶ idle
 *                  └─ no reply in time ─▶ blocked ─┘
 *
 * Logins, the preparation of statements and a driver's housekeeping are not steps.
 */
import { escapeControls } from '../../base/text.js';
import { realMonotonicMs } from '../../server/real-timers.js';
import type { Holder, Link } from '../../embed/relay/link.js';
import { digestOf, type Request } from '../../embed/relay/protocol.js';
import type { Relay } from '../../embed/relay/relays.js';
import * as sql from '../../embed/relay/sql.js';
import type { Command, HeldConnection } from './gate.js';
import { EXPECTED_REPLY, LockWaits, type Wait } from './lock-waits.js';
import { withoutTimes } from './repeatability.js';
import type { Event } from './scheduler.js';

interface Parcel {
  readonly requests: (Request | null)[];
  /** The statements. Empty if the parcel is not a step. */
  readonly lines: readonly string[];
}

/** A longer gap between two polls is a stall of this process, and not silence of the service. */
const MAX_POLL_GAP_MS = 20;
/** What earlier runs have learned about each service. */
const lockWaits = new WeakMap<Relay, LockWaits>();

export class RelayedConnection implements HeldConnection, Holder {
  /** True once a request has been a step, or has passed because it was unreadable. */
  isUsed = false;
  private state: 'idle' | 'running' | 'blocked' | 'answered' | 'rolling-back' = 'idle';
  private readonly queue: Parcel[] = [];
  private readonly output: (Buffer | null)[] = [];
  /** Digests of the reply's rows, without and with their times. */
  private rows = '';
  private exactRows = '';
  private lines: readonly string[] = [];
  /** The shapes of the statements since the connection last had no locks. */
  private history: string[] = [];
  private hasSessionLock = false;
  private wait: Wait = EXPECTED_REPLY;
  private leftMs = 0;
  private polledAt = 0;

  /** `all` has the open connections of every relay. */
  constructor(
    readonly id: number,
    readonly relay: Relay,
    readonly link: Link,
    private readonly all: ReadonlySet<RelayedConnection>,
    private readonly report: (event: Event | null) => void,
  ) {
    link.holder = this;
    if (!lockWaits.has(relay)) lockWaits.set(relay, new LockWaits());
  }

  get nextCommands(): readonly Command[] {
    return this.queue.find(isStep)?.lines.map(commandOf) ?? [];
  }

  get heldCount(): number {
    return this.queue.length;
  }

  /** True while the service is probably at work, so that the next step would race with it. */
  get isAwaited(): boolean {
    return this.leftMs > 0 && this.isAnswering;
  }

  private get isAnswering(): boolean {
    return this.link.protocol?.isAnswering === true && this.state !== 'answered';
  }

  private get isOpaque(): boolean {
    return this.link.protocol?.name === 'unknown';
  }

  private get mayHoldLocks(): boolean {
    return this.hasSessionLock || this.link.protocol?.isInTransaction === true;
  }

  private get peers(): RelayedConnection[] {
    return [...this.all].filter((it) => it !== this && it.relay === this.relay);
  }

  onRequest(request: Request | null): void {
    const { queue, link, isOpaque } = this;
    this.isUsed ||= request !== null && link.protocol?.name === 'unreadable';
    // Without framing, these bytes may be the rest of the previous request.
    if (isOpaque && queue.length > 0) queue.at(-1)!.requests.push(request);
    else if (queue.length === 0 && (request === null || (isOpaque && this.isAnswering))) link.send(request);
    else this.hold(request);
    this.pump();
    this.report(null);
  }

  private hold(request: Request | null): void {
    const lines = this.isOpaque
      ? [`request to ${this.relay.name}`]
      : (request?.statements ?? []).map(sql.normalize).filter((line) => !sql.isHousekeeping(line, this.hasSessionLock));
    this.queue.push({ requests: [request], lines });
    if (lines.length === 0) return;
    const relayed = this.mayHoldLocks ? 'reserved' : 'pooled';
    this.report({ kind: 'request', connection: this.id, signature: `${lines} ${request?.parameters}`, relayed });
  }

  onOutput(bytes: Buffer | null, rows: readonly Buffer[]): void {
    if (this.state === 'idle') this.link.deliver(bytes);
    else if (this.state === 'rolling-back') {
      if (bytes === null) this.link.deliver(null);
      if (!this.isAnswering) this.state = 'idle';
      this.wakePeers();
    } else {
      this.output.push(bytes);
      for (const row of rows.map((each) => each.toString('latin1'))) {
        this.rows = digestOf(this.rows + withoutTimes(row));
        this.exactRows = digestOf(this.exactRows + row);
      }
      if (this.state !== 'answered' && (bytes === null || !this.isAnswering)) this.onAnswer();
    }
    this.report(null);
  }

  private get result(): string {
    return this.output[0] === null ? '(closed)' : escapeControls(this.link.protocol!.result);
  }

  private onAnswer(): void {
    const { id: connection, lines, result: reply, rows } = this;
    const wasBlocked = this.state === 'blocked';
    // The reply to a waiter can overtake the reply to the COMMIT that has freed it.
    if (this.leftMs > 0 || this.isOpaque || !this.peers.some((it) => it.isAnswering)) this.wait.record('answered');
    this.state = 'answered';
    const unlocks = lines.some(sql.unlocksSession);
    this.hasSessionLock = lines.some(sql.locksSession) || (this.hasSessionLock && !unlocks);
    const hasEndedTransaction = this.history.length > 1 && !this.link.protocol!.isInTransaction && !this.hasSessionLock;
    const mayRelease = reply.startsWith('(error)') || lines.some((line) => /^(commit|rollback)/i.test(line));
    if (unlocks || hasEndedTransaction || mayRelease) this.wakePeers();
    if (!this.mayHoldLocks) this.history = [];
    const hasWritten = lines.some((line) => sql.verbOf(line) !== 'select');
    const plainRows = lines.every(sql.isPlainRead) && !reply.startsWith('(') ? this.exactRows : undefined;
    if (wasBlocked) this.report({ kind: 'output', connection });
    else this.report({ kind: 'replied', connection, reply, rows, plainRows, hasWritten });
  }

  /** Locks may have been released, so the blocked statements get time to finish before the next step. */
  private wakePeers(): void {
    for (const peer of this.peers) if (peer.state === 'blocked' && !peer.isOpaque) peer.awaitStatement();
  }

  private awaitStatement(): void {
    const rivals = this.peers.filter((it) => it.mayHoldLocks).map(({ history }) => history);
    // Any client of an unknown service may hold a lock.
    this.beginWait(lockWaits.get(this.relay)!.begin(this.history, this.isOpaque ? [[]] : rivals));
  }

  private beginWait(wait: Wait): void {
    this.wait = wait;
    this.leftMs = wait.limitMs;
    this.polledAt = realMonotonicMs();
  }

  run(): void {
    const parcels = this.queue.splice(0, this.queue.findIndex(isStep) + 1);
    this.isUsed = true;
    this.state = 'running';
    this.rows = '';
    this.exactRows = '';
    this.lines = parcels.at(-1)!.lines;
    this.history.push(this.lines.map(sql.shapeOf).join());
    this.send(parcels);
    this.awaitStatement();
    if (!this.isAnswering) this.onAnswer(); // Postgres skips the rest of a pipeline after an error
  }

  deliver(): string {
    const { result } = this;
    this.state = 'idle';
    for (const bytes of this.output.splice(0)) this.link.deliver(bytes);
    this.pump();
    return result;
  }

  /** The relay cannot make up an error in each protocol. */
  refuse(): void {
    this.queue.length = 0;
    this.link.destroy();
  }

  /** Does what the database would do after a crash of its client, but leaves the pool intact for the next run. */
  rollBack(): void {
    if (this.state !== 'idle' || !this.link.protocol?.isInTransaction) return;
    this.state = 'rolling-back';
    this.link.rollBack();
    this.beginWait(EXPECTED_REPLY);
  }

  /** Returns false once the connection has closed. */
  poll(): boolean {
    if (this.link.isClosed) {
      this.open();
      this.report({ kind: 'closed', connection: this.id });
      if (this.mayHoldLocks) this.wakePeers();
      return false;
    }
    if (!this.isAwaited) return true;
    const now = realMonotonicMs();
    this.leftMs -= Math.min(now - this.polledAt, MAX_POLL_GAP_MS);
    this.polledAt = now;
    if (this.leftMs > 0) return true;
    this.wait.record('blocked');
    if (this.state === 'running') {
      this.state = 'blocked';
      this.report({ kind: 'blocked', connection: this.id });
    }
    return true;
  }

  open(): void {
    this.link.holder = null;
    if (this.state === 'rolling-back') this.link.destroy();
    for (const bytes of this.output.splice(0)) this.link.deliver(bytes);
    this.send(this.queue.splice(0));
  }

  private pump(): void {
    while (this.state === 'idle' && this.queue.length > 0 && !isStep(this.queue[0]!)) {
      this.send(this.queue.splice(0, 1));
      this.beginWait(EXPECTED_REPLY);
    }
  }

  private send(parcels: readonly Parcel[]): void {
    for (const { requests } of parcels) for (const request of requests) this.link.send(request);
  }
}

function isStep({ lines }: Parcel): boolean {
  return lines.length > 0;
}

/** The verb and the table take the places of a command's name and key, so that `accept` can name a statement. */
function commandOf(line: string): Command {
  const [name, table] = [sql.verbOf(line), sql.tableOf(line)];
  const keys = table === undefined ? [] : [Buffer.from(table)];
  const text = escapeControls(sql.abbreviate(line));
  return {
    name,
    text,
    statement: line,
    keys,
    key: keys[0] ?? null,
    refs: [],
    queued: [],
    mayWrite: name !== 'select',
    mayBlock: false,
    port: 0,
  };
}

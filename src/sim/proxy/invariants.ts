/**
 * Follows each write from its client through the proxy to the nodes. Every write has a unique value, such as `w17`.
 *
 * A MONITOR connection on each node reports what has run. The data cannot tell that: a failover may lose a write, and
 * thereby hide that it ran twice.
 */
import type { Endpoint } from '../simulation/endpoint.js';
import type { LocalConsole, Machine } from '../simulation/machine.js';
import type { Simulation, Watcher } from '../simulation/simulation.js';

export const INVARIANTS = {
  /** Each reply answers its request. A read returns only a value that was sent earlier for its key. */
  replies: 'P1: each reply answers its request',
  /** A write runs at most once. An acknowledged write has run, and a refused one never does. */
  once: 'P2: a write runs at most once, and as its reply says',
  /** A client's acknowledged writes to a key run in order. */
  order: 'P3: acknowledged writes run in order',
  /** An abandoned write is sent to a node only within the documented limits (docs/operate/PROXY.md). */
  abandoned: 'P4: an abandoned write does not wait for the cluster',
  /** After the clients have left, the proxy releases them and their links. */
  released: 'P5: nothing is held for a client that has left',
  /** No client is disconnected. After the faults, every request is answered, and every key can be read and written. */
  live: 'P6: clients are served after the faults',
} as const;

/** The 500 ms of docs/operate/PROXY.md, one tick of the proxy's clock, and the latency of the client's connection. */
const GRACE_MS = 500 + 100 + 10;
const VALUES = /\bw\d+\b/g;
const HANDSHAKE = /^\*1\r\n\$\d\r\n(PING|READONLY)\r\n$/;

export interface Write {
  readonly id: number;
  readonly key: string;
  readonly value: string;
  /** The position among all executions, or null. */
  ranAs: number | null;
  firstSentAt: number | null;
  isRefused: boolean;
  /** When the client left without a reply. */
  abandonedAt: number;
  /** True if an earlier request was unanswered then. A slow node may delay such a write for any length of time. */
  isBehind: boolean;
}

export class WriteWatcher implements Watcher {
  readonly counts = { acknowledged: 0, refused: 0, unknown: 0, abandoned: 0 };
  proxy: Machine | null = null;
  private readonly writes = new Map<string, Write>();
  private readonly monitors = new Map<Machine, LocalConsole | null>();
  /** The `ranAs` of each key's latest acknowledged write. */
  private readonly latest = new Map<string, number>();
  /** When each of the proxy's links began its handshake, until it carries a request. */
  private readonly openedAt = new Map<Endpoint, number>();
  private executions = 0;

  constructor(private readonly sim: Simulation) {
    sim.watchers.push(this);
  }

  // ── clients ───────────────────────────────────────────────────────────────

  get nextId(): number {
    return this.writes.size;
  }

  begin(key: string): Write {
    const id = this.nextId;
    const write: Write = {
      id,
      key,
      value: `w${id}`,
      ranAs: null,
      firstSentAt: null,
      isRefused: false,
      abandonedAt: Number.POSITIVE_INFINITY,
      isBehind: false,
    };
    this.writes.set(write.value, write);
    return write;
  }

  acknowledge({ key, value, ranAs }: Write): void {
    this.counts.acknowledged++;
    if (ranAs === null) return this.sim.violate(INVARIANTS.once, `${value} is acknowledged, but has not run`);
    if (ranAs < (this.latest.get(key) ?? 0))
      this.sim.violate(INVARIANTS.order, `${value} has overtaken an earlier write to ${key}`);
    this.latest.set(key, ranAs);
  }

  refuse(write: Write): void {
    this.counts.refused++;
    write.isRefused = true;
    if (write.ranAs !== null) this.sim.violate(INVARIANTS.once, `${write.value} is refused, but has run`);
  }

  abandon(write: Write, isBehind: boolean): void {
    this.counts.abandoned++;
    write.abandonedAt = this.sim.clock.now;
    write.isBehind = isBehind;
  }

  /** Returns true if a read of `key` that was sent before the write `nextId` may return `value`. */
  isReadable(key: string, value: string, nextId: number): boolean {
    const write = this.writes.get(value);
    return write?.key === key && write.id < nextId && !write.isRefused;
  }

  // ── Watcher ───────────────────────────────────────────────────────────────

  booted(machine: Machine): void {
    const monitor = machine.openConsole();
    monitor?.send(['MONITOR']);
    this.monitors.set(machine, monitor);
  }

  ran(machine: Machine): void {
    const monitor = this.monitors.get(machine);
    const lines = monitor?.takeReplies();
    // A durable leader that steps down closes the connections whose output it holds.
    if (monitor?.isOpen === false && machine.isRunning) this.booted(machine);
    if (lines === undefined || lines.length === 0) return;
    for (const line of lines.toString('latin1').split('\n'))
      if (line.includes(` ${this.proxy?.address}:`))
        for (const write of this.writesIn(line)) this.onExecuted(write, machine);
  }

  died(machine: Machine): void {
    this.ran(machine);
  }

  sent(machine: Machine, to: string, bytes: Uint8Array, end: Endpoint): void {
    if (machine !== this.proxy) return;
    const { now } = this.sim.clock;
    const text = Buffer.from(bytes).toString('latin1');
    if (this.proxy.port === end.localPort) return; // a reply to a client
    if (HANDSHAKE.test(text)) return void this.openedAt.set(end, now);
    // A link keeps its first requests until a slow node has answered the handshake.
    const handedOverAt = this.openedAt.get(end) ?? now;
    this.openedAt.delete(end);
    for (const write of this.writesIn(text)) {
      const lateMs = Math.round(handedOverAt - Math.max(write.abandonedAt, write.firstSentAt ?? 0));
      const mayBeLate = write.isBehind && write.firstSentAt === null;
      write.firstSentAt ??= now;
      if (lateMs > GRACE_MS && !(mayBeLate && this.sim.allowances.use('late-abandoned-write', write)))
        this.sim.violate(INVARIANTS.abandoned, `${write.value} is sent to ${to} ${lateMs} ms after it was abandoned`);
    }
  }

  private onExecuted(write: Write, { name }: Machine): void {
    const { sim } = this;
    if (sim.trace.isEnabled) sim.trace.addLine(name, `sets ${write.key} to ${write.value}`);
    if (write.ranAs !== null) sim.violate(INVARIANTS.once, `${write.value} runs again on ${name}`);
    if (write.isRefused) sim.violate(INVARIANTS.once, `${write.value} was refused, and runs on ${name}`);
    write.ranAs = ++this.executions;
  }

  private writesIn(text: string): Write[] {
    return (text.match(VALUES) ?? []).flatMap((value) => this.writes.get(value) ?? []);
  }
}

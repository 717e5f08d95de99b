/**
 * Records a run's state and notable events over time. The simulation only runs forward, so rewinding reads from this
 * recording.
 *
 * After each event, the affected node's snapshot is stored if it has changed, and any state transition is added to
 * `marks`. `Flights` records the network traffic.
 */
import { displayText } from '../../../base/text.js';
import type { LogLevel } from '../../../base/host.js';
import type { Machine } from '../../../sim/simulation/machine.js';
import type { Watcher, Simulation } from '../../../sim/simulation/simulation.js';
import { Flights } from './flights.js';
import { Forwards } from './forwards.js';
import { type SnapshotOptions, snapshotOf } from './node-snapshot.js';
import type { ClientSnapshot, Mark, MarkKind, NodeSnapshot, Snapshot, LinkFault } from '../types.js';
import { Timeline } from './timeline.js';
import { transitionsBetween } from './transitions.js';

const ID = /[0-9a-f]{40}/g;
/** Matches `‹7002›`. The bundle must be ASCII, and esbuild does not escape regular expressions. */
const QUOTED_NAME = /\u2039(\w+)\u203a/g;
/** The formation of the cluster is never shown, so only its end is recorded. Every machine runs within this time. */
const LEAD_IN_MS = 1000;

export class Recording implements Watcher {
  readonly marks: Mark[] = [];
  readonly flights: Flights;
  private readonly clients = new Timeline<readonly ClientSnapshot[]>([]);
  private readonly linkFaults = new Timeline<readonly LinkFault[]>([]);
  private readonly nodes = new Timeline<readonly NodeSnapshot[]>([]);
  private readonly forwards = new Forwards((name) =>
    this.nodes.last.some((node) => node.name === name && node.kind === 'proxy'),
  );
  private readonly names = new Map<string, string>();

  /** `now` returns the playback time, which is negative while the initial cluster forms. */
  constructor(
    sim: Simulation,
    private readonly now: () => number,
    private readonly options: SnapshotOptions,
  ) {
    sim.watchers.push(this);
    this.flights = new Flights(
      sim.network,
      now,
      (name) => this.nodes.last.some((node) => node.name === name && storesKeys(node)),
      (flight, bytes) => this.forwards.departed(flight, bytes),
    );
  }

  snapshot(atMs: number): Snapshot {
    const nodes = this.nodes.at(atMs);
    // A request that was sent to a node just as it died is back with the proxy.
    const isDead = (name: string): boolean => nodes.some((node) => node.name === name && node.life === 'dead');
    return {
      atMs,
      nodes,
      clients: this.clients.at(atMs),
      flights: this.flights.at(atMs),
      ways: this.linkFaults.at(atMs),
      forwards: this.forwards.at(atMs).filter(({ node }) => !isDead(node)),
    };
  }

  get initialNodes(): readonly NodeSnapshot[] {
    return this.nodes.at(-1);
  }

  /** Replaces known node IDs with names in the form `‹7002›`. */
  readable(text: string): string {
    return text.replace(ID, (id) => (this.names.has(id) ? `‹${this.names.get(id)}›` : id));
  }

  /** Replaces names in the form `‹7002›` with node IDs, and the first `‹50KB›` with a value of that size. */
  expand(text: string): string {
    return text
      .replace(QUOTED_NAME, (match, name) => this.nodes.last.find((node) => node.name === name)?.id ?? match)
      .replace('‹50KB›', () => 'x'.repeat(50 * 1024));
  }

  /** Replaces known node IDs with bare names. */
  readonly named = (text: string): string => text.replace(ID, (id) => this.nameOf(id));

  readonly nameOf = (id: string): string => this.names.get(id) ?? id;

  mark(kind: MarkKind, who: string | null, text: string): void {
    if (this.now() >= 0) this.marks.push({ atMs: this.now(), kind, who, text });
    if (kind === 'typed') this.forwards.begin(this.now(), text);
    if (kind === 'answer') this.forwards.end();
  }

  // ── Watcher ───────────────────────────────────────────────────────────────

  logged(machine: Machine, level: LogLevel, text: string): void {
    if (level === 'notice' || level === 'warning') this.mark('log', machine.name, this.readable(displayText(text)));
  }

  booted(machine: Machine): void {
    const id = machine.node?.membership?.cluster.myId;
    if (id !== undefined) this.names.set(id, machine.name);
  }

  died(machine: Machine): void {
    this.capture(machine);
  }

  ran(machine: Machine): void {
    if (this.now() >= -LEAD_IN_MS || this.nodes.last[machine.index] === undefined) this.capture(machine);
  }

  /** Records the machine's state if it has changed. */
  capture(machine: Machine): void {
    const all = this.nodes.last;
    const before = all[machine.index] ?? null;
    const after = snapshotOf(machine, before, this.nameOf, this.now(), this.options);
    if (after === before) return;
    if (after.kind === 'sentinel' && after.id !== '') this.names.set(after.id, after.name);
    if (before !== null)
      for (const transition of transitionsBetween(before, after, all)) this.mark('turn', machine.name, transition);
    const snapshots = [...all];
    snapshots[machine.index] = after;
    this.nodes.put(this.now(), snapshots);
  }

  setClients(snapshots: readonly ClientSnapshot[]): void {
    this.clients.put(this.now(), snapshots);
  }

  hasClient(wanted: string): boolean {
    return this.clients.last.some(({ name }) => name === wanted);
  }

  setLinkFaults(faults: readonly LinkFault[]): void {
    this.linkFaults.put(this.now(), faults);
  }

  // ── stepping ──────────────────────────────────────────────────────────────

  /** Returns the time of the next recorded event or heartbeat, or Infinity if there is none yet. */
  next(afterMs: number, what: 'event' | 'heartbeat'): number {
    if (what === 'heartbeat')
      return this.flights.nextDeparture(afterMs, ({ look }) => look === 'ping') ?? Number.POSITIVE_INFINITY;
    const mark = this.marks.find(({ atMs }) => atMs > afterMs)?.atMs ?? Number.POSITIVE_INFINITY;
    const departure = this.flights.nextDeparture(afterMs, () => true) ?? Number.POSITIVE_INFINITY;
    return Math.min(mark, departure, this.flights.nextArrival(afterMs));
  }
}

function storesKeys({ kind }: NodeSnapshot): boolean {
  return kind !== 'sentinel' && kind !== 'proxy';
}

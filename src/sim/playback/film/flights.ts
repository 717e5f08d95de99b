/**
 * Records every network transmission (a flight) in order of departure.
 *
 *   flights   │ 0 │ 1 │ 2 │ 3 │ 4 │ 5 │ …        a flight's id is its index
 *   ticks      └──────┬───────┘                  every 100 ms: the ids in flight, and the next id
 *
 * The ticks are an index, so a snapshot scans at most 100 ms of departures. Payloads are kept for a minute; older ones
 * are recovered by replaying the run.
 */
import type { Endpoint } from '../../simulation/endpoint.js';
import type { Network } from '../../simulation/network.js';
import { isPacket, typeOf } from '../../simulation/trace.js';
import type { Flight, Look } from '../terms.js';

interface Beat {
  readonly next: number;
  readonly aloft: readonly number[];
}

/** A flight whose bytes have not all arrived. */
interface Expected {
  readonly id: number;
  missing: number;
}

export const BEAT_MS = 100;
const BYTES_KEPT_MS = 60_000;

/** Indexed by the cluster bus packet type. */
const LOOKS: readonly Look[] = [
  'ping',
  'pong',
  'meet',
  'fail',
  'publish',
  'vote-request',
  'vote',
  'update',
  'failover-start',
  'publish',
  'publish',
];

export class Flights {
  private readonly flights: Flight[] = [];
  private readonly bytes: (Uint8Array | null)[] = [];
  /** The time at which each flight arrived or was dropped. */
  private readonly overAt: number[] = [];
  private readonly beats: Beat[] = [];
  private readonly aloft = new Set<number>();
  private readonly expected = new Map<Endpoint, Expected[]>();
  private oldest = 0;

  constructor(
    network: Network,
    private readonly now: () => number,
    private readonly isNode: (name: string) => boolean,
  ) {
    network.onDeparture = (to, bytes, inMs) => this.leave(to, bytes, this.now() + inMs);
    network.onClosed = (end) => this.drop(end);
    const { onArrival } = network;
    network.onArrival = (length, bytes, at) => {
      onArrival(length, bytes, at);
      if (length > 0) this.arrive(at, length);
    };
  }

  // ── recording ─────────────────────────────────────────────────────────────

  private leave(to: Endpoint, bytes: Uint8Array, dueMs: number): void {
    const now = this.now();
    const id = this.flights.length;
    const [from, there] = [to.peer?.party.name ?? '', to.party.name];
    this.flights.push({ id, from, to: there, look: this.lookOf(from, there, bytes), leftAtMs: now, dueAtMs: dueMs });
    this.bytes.push(bytes);
    this.overAt.push(to.isClosed ? dueMs : Number.POSITIVE_INFINITY);
    this.aloft.add(id);
    if (!to.isClosed) this.expect(to, { id, missing: bytes.length });
    for (; (this.flights[this.oldest] as Flight).leftAtMs < now - BYTES_KEPT_MS; this.oldest++)
      this.bytes[this.oldest] = null;
  }

  private expect(at: Endpoint, flight: Expected): void {
    const queue = this.expected.get(at);
    if (queue === undefined) this.expected.set(at, [flight]);
    else queue.push(flight);
  }

  private lookOf(from: string, to: string, bytes: Uint8Array): Look {
    if (isPacket(bytes)) return LOOKS[typeOf(bytes)] ?? 'ping';
    if (!this.isNode(from)) return 'request';
    return this.isNode(to) ? 'stream' : 'reply';
  }

  private arrive(at: Endpoint, length: number): void {
    const queue = this.expected.get(at) ?? [];
    for (let first = queue[0]; first !== undefined && length > 0; first = queue[0]) {
      const part = Math.min(length, first.missing);
      first.missing -= part;
      length -= part;
      if (first.missing > 0) return;
      this.overAt[first.id] = this.now();
      queue.shift();
    }
  }

  /** Drops the flights to a closed endpoint. They stay visible until their due time. */
  private drop(end: Endpoint): void {
    for (const { id } of this.expected.get(end) ?? [])
      this.overAt[id] = Math.max(this.now(), (this.flights[id] as Flight).dueAtMs);
    this.expected.delete(end);
  }

  /** Called every 100 ms. */
  beat(): void {
    const now = this.now();
    for (const id of this.aloft) if ((this.overAt[id] as number) <= now) this.aloft.delete(id);
    this.beats.push({ next: this.flights.length, aloft: [...this.aloft] });
  }

  // ── queries ───────────────────────────────────────────────────────────────

  at(atMs: number): Flight[] {
    const { next, aloft } = this.beats[Math.floor(atMs / BEAT_MS)] as Beat;
    const found = aloft.filter((id) => (this.overAt[id] as number) > atMs).map((id) => this.flights[id] as Flight);
    for (let id = next; id < this.flights.length; id++) {
      const flight = this.flights[id] as Flight;
      if (flight.leftAtMs > atMs) break;
      if ((this.overAt[id] as number) > atMs) found.push(flight);
    }
    return found;
  }

  /** Returns the departure time of the next matching flight, or null if none is recorded yet. */
  nextDeparture(afterMs: number, isWanted: (flight: Flight) => boolean): number | null {
    const from = this.beats[Math.floor(afterMs / BEAT_MS)]?.next ?? this.flights.length;
    for (let id = from; id < this.flights.length; id++) {
      const flight = this.flights[id] as Flight;
      if (flight.leftAtMs > afterMs && isWanted(flight)) return flight.leftAtMs;
    }
    return null;
  }

  /** Returns the earliest arrival time of the flights in progress. */
  nextArrival(afterMs: number): number {
    return Math.min(...this.at(afterMs).map(({ id }) => this.overAt[id] as number));
  }

  flight(id: number): Flight | null {
    return this.flights[id] ?? null;
  }

  /** Returns null if the payload has been discarded. */
  bytesOf(id: number): Uint8Array | null {
    return this.bytes[id] ?? null;
  }
}

/**
 * Records every network transmission (a flight) in order of departure.
 *
 *   flights   │ 0 │ 1 │ 2 │ 3 │ 4 │ 5 │ …        a flight's id is its index
 *   ticks      └──────┬───────┘                  every 100 ms: the ids in flight, and the next id
 *
 * The ticks are an index, so a snapshot scans at most 100 ms of departures. Payloads are kept for a minute; older ones
 * are recovered by replaying the run.
 */
import { SHARD_LOOKS, shardMessageIn } from '../packet/shard-messages.js';
import type { Endpoint } from '../../../sim/simulation/endpoint.js';
import type { Network } from '../../../sim/simulation/network.js';
import { isPacket, typeOf } from '../../../sim/simulation/trace.js';
import { summaryOf } from '../packet/summary.js';
import type { Flight, FlightKind } from '../types.js';

interface Tick {
  readonly next: number;
  readonly inFlight: readonly number[];
}

/** A transmission that has not fully arrived yet. `missing` is the number of outstanding bytes. */
interface Expected {
  readonly id: number;
  missing: number;
}

export const TICK_MS = 100;
const BYTES_KEPT_MS = 60_000;

/** The `FlightKind` for each cluster bus packet type, indexed by type number. */
const PACKET_KINDS: readonly FlightKind[] = [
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
  private readonly endedAt: number[] = [];
  private readonly ticks: Tick[] = [];
  private readonly inFlight = new Set<number>();
  private readonly expected = new Map<Endpoint, Expected[]>();
  private oldest = 0;

  constructor(
    network: Network,
    private readonly now: () => number,
    private readonly isNode: (name: string) => boolean,
    private readonly onDeparture: (flight: Flight, bytes: Uint8Array) => void,
  ) {
    network.onDeparture = (to, bytes, inMs) => this.depart(to, bytes, this.now() + inMs);
    network.onClosed = (end) => this.drop(end);
    const { onArrival } = network;
    network.onArrival = (length, bytes, at) => {
      onArrival(length, bytes, at);
      if (length > 0) this.arrive(at, length);
    };
  }

  // ── recording ─────────────────────────────────────────────────────────────

  private depart(to: Endpoint, bytes: Uint8Array, dueMs: number): void {
    const now = this.now();
    const id = this.flights.length;
    const [from, target] = [to.peer?.party.name ?? '', to.party.name];
    const look = this.kindOf(from, to, bytes);
    const flight = { id, from, to: target, look, leftAtMs: now, dueAtMs: dueMs, ...summaryOf(look, bytes) };
    this.flights.push(flight);
    this.onDeparture(flight, bytes);
    this.bytes.push(bytes);
    this.endedAt.push(to.isClosed ? dueMs : Number.POSITIVE_INFINITY);
    this.inFlight.add(id);
    if (!to.isClosed) this.expect(to, { id, missing: bytes.length });
    for (; (this.flights[this.oldest] as Flight).leftAtMs < now - BYTES_KEPT_MS; this.oldest++)
      this.bytes[this.oldest] = null;
  }

  private expect(at: Endpoint, flight: Expected): void {
    const queue = this.expected.get(at);
    if (queue === undefined) this.expected.set(at, [flight]);
    else queue.push(flight);
  }

  private kindOf(from: string, to: Endpoint, bytes: Uint8Array): FlightKind {
    if (isPacket(bytes)) {
      const message = shardMessageIn(bytes);
      return message ? SHARD_LOOKS[message.kind] : (PACKET_KINDS[typeOf(bytes)] ?? 'ping');
    }
    if (this.isNode(from) && this.isNode(to.party.name)) return 'stream';
    // A process is named after the port on which it accepts requests.
    return String(to.localPort) === to.party.name ? 'request' : 'reply';
  }

  private arrive(at: Endpoint, length: number): void {
    const queue = this.expected.get(at) ?? [];
    for (let first = queue[0]; first !== undefined && length > 0; first = queue[0]) {
      const part = Math.min(length, first.missing);
      first.missing -= part;
      length -= part;
      if (first.missing > 0) return;
      this.endedAt[first.id] = this.now();
      queue.shift();
    }
  }

  /** Drops the transmissions addressed to a closed endpoint. They stay visible until their scheduled arrival time. */
  private drop(end: Endpoint): void {
    for (const { id } of this.expected.get(end) ?? [])
      this.endedAt[id] = Math.max(this.now(), (this.flights[id] as Flight).dueAtMs);
    this.expected.delete(end);
  }

  /** Adds an index entry with the transmissions that are in flight. Must be called every 100 ms. */
  tick(): void {
    const now = this.now();
    for (const id of this.inFlight) if ((this.endedAt[id] as number) <= now) this.inFlight.delete(id);
    this.ticks.push({ next: this.flights.length, inFlight: [...this.inFlight] });
  }

  // ── queries ───────────────────────────────────────────────────────────────

  at(atMs: number): Flight[] {
    const { next, inFlight } = this.ticks[Math.floor(atMs / TICK_MS)] as Tick;
    const found = inFlight.filter((id) => (this.endedAt[id] as number) > atMs).map((id) => this.flights[id] as Flight);
    for (let id = next; id < this.flights.length; id++) {
      const flight = this.flights[id] as Flight;
      if (flight.leftAtMs > atMs) break;
      if ((this.endedAt[id] as number) > atMs) found.push(flight);
    }
    return found;
  }

  /**
   * Returns the departure time of the first transmission after `afterMs` that matches `isWanted`, or null if none has
   * been recorded yet.
   */
  nextDeparture(afterMs: number, isWanted: (flight: Flight) => boolean): number | null {
    const from = this.ticks[Math.floor(afterMs / TICK_MS)]?.next ?? this.flights.length;
    for (let id = from; id < this.flights.length; id++) {
      const flight = this.flights[id] as Flight;
      if (flight.leftAtMs > afterMs && isWanted(flight)) return flight.leftAtMs;
    }
    return null;
  }

  /** Returns the earliest arrival time among the transmissions that are in flight at `afterMs`. */
  nextArrival(afterMs: number): number {
    return Math.min(...this.at(afterMs).map(({ id }) => this.endedAt[id] as number));
  }

  flight(id: number): Flight | null {
    return this.flights[id] ?? null;
  }

  /** Returns a transmission's payload, or null if the payload has been discarded. */
  bytesOf(id: number): Uint8Array | null {
    return this.bytes[id] ?? null;
  }
}

/**
 * A simulated TCP network with latency, one-way partitions, resets and silent connection loss.
 *
 *   write ──split into chunks──▶ │ chunk │ chunk │ FIN │ ──latency──▶ peer      one queue per direction
 *
 * A partition delays data but does not lose it, because TCP retransmits until the partition heals. Each direction keeps
 * its order, but two connections between the same hosts can overtake each other.
 *
 * When a process is killed, its kernel sends FIN. A machine that loses power sends nothing: a peer gets RST only if it
 * writes after the machine is back.
 */
import type { LinkEvents, StreamAddress } from '../../base/host.js';
import { BufferPool } from '../../resp/buffer-pool.js';
import type { Random } from '../random.js';
import type { Clock } from './clock.js';
import { Endpoint } from './endpoint.js';

/** A participant in the network that owns connections: a node process or a client. */
export interface Party {
  /** The name by which partitions and delays refer to this party. */
  readonly name: string;
  readonly address: string;
  /** Virtual time that the party has consumed in the current event. */
  readonly aheadMs: number;
  /** The party's open connections, which are closed when it exits. */
  readonly ends: Set<Endpoint>;
  /**
   * Runs a callback on behalf of the party. The callback is deferred while the party is paused, and dropped if the
   * party has exited.
   */
  deliver(run: () => void): void;
}

/**
 * The event handlers for an endpoint. `onEnd` is called when the peer half-closes the connection. If `onEnd` is not
 * defined, the connection is closed instead.
 */
export interface EndpointEvents extends LinkEvents {
  onEnd?(): void;
}

export type Acceptor = (end: Endpoint) => EndpointEvents | null;

/** The machine properties that the network needs to route connections. */
export interface Site {
  readonly name: string;
  readonly isPowered: boolean;
  /** The process that accepts connections, or null if none is running. */
  readonly party: Party | null;
  acceptorAt(port: number): Acceptor | null;
}

/** An active skew fault, which gives each connection its own random extra latency of up to `maxMs`. */
interface Skew {
  readonly id: number;
  readonly maxMs: number;
}

/** The minimum and maximum one-way latency without faults. */
export type Lag = readonly [minMs: number, maxMs: number];

/** Typical latency within a data centre. */
export const DEFAULT_LAG: Lag = [0.1, 1.5];
const SYN_RETRY_MS = 200;
const RETRANSMIT_MS = 200;
/** The maximum number of times that one packet can be lost in a row. The last retransmission is sent after 51 s. */
const MAX_LOSSES = 8;
const FIRST_PORT = 32_768;
const PORTS = 28_000;

export class Network {
  private readonly sites = new Map<string, Site>();
  private readonly cuts = new Map<string, number>();
  private readonly delays = new Map<string, number>();
  private readonly losses = new Map<string, number>();
  private readonly skews = new Map<string, Skew>();
  private readonly stuck = new Set<Endpoint>();
  private opened = 0;
  private skewCount = 0;
  /** The pool of buffers for chunks in flight. A large cluster has thousands of chunks in flight at once. */
  readonly buffers = new BufferPool();
  /** Called for every chunk that arrives. The simulation uses it to update the trace's checksum. */
  onArrival: (length: number, bytes: Uint8Array | null, at: Endpoint) => void = () => {};
  /** Called once per transmitted write, with the time until its last chunk arrives. */
  onDeparture: (to: Endpoint, bytes: Uint8Array, inMs: number) => void = () => {};
  /** Called when an endpoint closes. Data in flight to that endpoint is dropped. */
  onClosed: (end: Endpoint) => void = () => {};
  /** Called for every write, before it is split into chunks. */
  onWrite: (from: Endpoint, bytes: Uint8Array) => void = () => {};
  /** Rewrites outgoing bytes, so that a scenario can imitate another server version. */
  translate: (from: Endpoint, bytes: Uint8Array) => Uint8Array = (_from, bytes) => bytes;

  constructor(
    private readonly clock: Clock,
    private readonly random: Random,
    private readonly baseLagRange: Lag = DEFAULT_LAG,
  ) {}

  addSite(address: string, site: Site): void {
    this.sites.set(address, site);
  }

  /** Frees an address, unless another site has taken it already. */
  removeSite(address: string, site: Site): void {
    if (this.sites.get(address) === site) this.sites.delete(address);
  }

  nameAt(address: string): string {
    return this.sites.get(address)?.name ?? address;
  }

  // ── faults ────────────────────────────────────────────────────────────────

  /** Blocks traffic from `from` to `to`. Each call must be undone by its own `heal` call. */
  cut(from: string, to: string): void {
    const direction = directionOf(from, to);
    this.cuts.set(direction, (this.cuts.get(direction) ?? 0) + 1);
  }

  heal(from: string, to: string): void {
    const direction = directionOf(from, to);
    const left = (this.cuts.get(direction) ?? 0) - 1;
    if (left > 0) this.cuts.set(direction, left);
    else this.cuts.delete(direction);
    if (left > 0) return;
    for (const end of [...this.stuck]) {
      if (end.peer?.party.name !== from || end.party.name !== to) continue;
      this.stuck.delete(end);
      this.clock.after(this.random.between(0, RETRANSMIT_MS), () => end.resumeDelivery());
    }
  }

  isCut(from: string, to: string): boolean {
    return this.cuts.size > 0 && this.cuts.has(directionOf(from, to));
  }

  /** Adds a random latency of up to `maxMs` in one direction. Pass 0 to remove the latency. */
  delay(from: string, to: string, maxMs: number): void {
    if (maxMs === 0) this.delays.delete(directionOf(from, to));
    else this.delays.set(directionOf(from, to), maxMs);
  }

  /**
   * Simulates packet loss in one direction. `share` is the fraction of chunks that are dropped and retransmitted later.
   * Pass 0 to end the packet loss.
   */
  lose(from: string, to: string, share: number): void {
    if (share === 0) this.losses.delete(directionOf(from, to));
    else this.losses.set(directionOf(from, to), share);
  }

  /**
   * Gives each connection between two hosts its own extra latency, so that data on different connections is reordered.
   * Pass 0 to remove the latency.
   */
  skew(a: string, b: string, maxMs: number): void {
    for (const direction of [directionOf(a, b), directionOf(b, a)]) {
      if (maxMs === 0) this.skews.delete(direction);
      else this.skews.set(direction, { id: ++this.skewCount, maxMs });
    }
  }

  /** Resets all connections between two parties. */
  reset(a: Party, b: string): void {
    for (const end of [...a.ends]) {
      if (end.peer === null || end.peer.party.name !== b) continue;
      const { peer } = end;
      end.abort('Connection reset by peer');
      peer.abort('Connection reset by peer');
    }
  }

  // ── connections ───────────────────────────────────────────────────────────

  connect(party: Party, address: StreamAddress, events: EndpointEvents): Endpoint {
    const local = FIRST_PORT + (this.opened++ % PORTS);
    const end = new Endpoint(this, party, [party.address, local], [address.host, address.port]);
    end.events = events;
    this.clock.after(party.aheadMs + this.baseLag(), () => this.attempt(end));
    return end;
  }

  private attempt(end: Endpoint): void {
    if (end.isClosed) return;
    const site = this.sites.get(end.remoteHost);
    const opener = end.party.name;
    if (!site?.isPowered || this.isCut(opener, site.name) || this.isCut(site.name, opener)) {
      this.clock.after(SYN_RETRY_MS, () => this.attempt(end));
      return;
    }
    const acceptor = site.acceptorAt(end.remotePort);
    if (acceptor === null || site.party === null)
      return this.clock.after(this.baseLag(), () => end.abort('Connection refused'));
    const far = new Endpoint(this, site.party, [end.remoteHost, end.remotePort], [end.localHost, end.localPort]);
    end.peer = far;
    far.peer = end;
    site.party.deliver(() => far.accept(acceptor));
    this.clock.after(this.lag(site.name, opener), () => end.establish());
  }

  // ── used by Endpoint ──────────────────────────────────────────────────────

  /** Sends bytes to an endpoint in chunks of random size. If `bytes` is null, a FIN is sent instead. */
  transmit(to: Endpoint, bytes: Uint8Array | null, aheadMs: number): void {
    const from = to.peer as Endpoint;
    for (let at = 0; bytes !== null && at < bytes.length; ) {
      const rest = bytes.length - at;
      const size = this.random.chance(0.6) ? rest : 1 + this.random.below(rest);
      const due = this.clock.now + aheadMs + this.lag(from.party.name, to.party.name) + this.skewOf(to);
      const chunk = this.buffers.take(size);
      chunk.set(size === bytes.length ? bytes : bytes.subarray(at, at + size));
      to.enqueue(chunk, due);
      at += size;
    }
    if (bytes === null) to.enqueue(null, this.clock.now + aheadMs + this.lag(from.party.name, to.party.name));
    else this.onDeparture(to, bytes, to.lastDue - this.clock.now);
  }

  at(atMs: number, run: () => void): void {
    this.clock.at(atMs, run);
  }

  /**
   * Returns true if a partition blocks delivery to this endpoint. The endpoint is then remembered, so that `heal` can
   * resume the delivery.
   */
  isBlocked(end: Endpoint): boolean {
    const from = (end.peer as Endpoint).party.name;
    if (!this.isCut(from, end.party.name)) return false;
    this.stuck.add(end);
    return true;
  }

  /**
   * Handles data that arrives at a closed endpoint. The endpoint's machine replies with RST if it is powered on and can
   * reach the sender.
   */
  bounce(end: Endpoint): void {
    const sender = end.peer as Endpoint;
    const site = this.sites.get(end.localHost);
    if (!site?.isPowered || this.isCut(site.name, sender.party.name)) return;
    this.clock.after(this.baseLag(), () => sender.abort('Connection reset by peer'));
  }

  private lag(from: string, to: string): number {
    const extra = this.delays.size === 0 ? 0 : (this.delays.get(directionOf(from, to)) ?? 0);
    return this.baseLag() + (extra === 0 ? 0 : this.random.between(0, extra)) + this.retransmitDelay(from, to);
  }

  /** Returns the extra delay from packet loss. TCP doubles the retransmission timeout after each loss. */
  private retransmitDelay(from: string, to: string): number {
    const share = this.losses.size === 0 ? undefined : this.losses.get(directionOf(from, to));
    if (share === undefined) return 0;
    let lost = 0;
    while (lost < MAX_LOSSES && this.random.chance(share)) lost++;
    return RETRANSMIT_MS * (2 ** lost - 1);
  }

  private baseLag(): number {
    return this.random.between(this.baseLagRange[0], this.baseLagRange[1]);
  }

  private skewOf(to: Endpoint): number {
    if (this.skews.size === 0) return 0;
    const skew = this.skews.get(directionOf((to.peer as Endpoint).party.name, to.party.name));
    if (skew === undefined) return 0;
    if (to.skew?.id !== skew.id) to.skew = { id: skew.id, ms: this.random.between(0, skew.maxMs) };
    return to.skew.ms;
  }
}

function directionOf(from: string, to: string): string {
  return `${from}>${to}`;
}

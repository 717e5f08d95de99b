/**
 * One end of a simulated TCP connection, with the queue of data in flight to it.
 *
 *   connecting ──establish──▶ open ──FIN, close, abort──▶ closed
 *
 * `onDown` is called once, whichever side closes the connection.
 */
import type { ByteLink } from '../../base/host.js';
import type { Acceptor, EndpointEvents, Network, Party } from './network.js';

/** A chunk of data in flight. A chunk whose `bytes` is null represents a TCP FIN. */
interface Chunk {
  readonly bytes: Buffer | null;
  readonly due: number;
}

/**
 * The combined size of the sender's and the receiver's socket buffers. `queuedBytes()` reports only the data in flight
 * that exceeds this size.
 */
const KERNEL_BYTES = 512 * 1024;

export class Endpoint implements ByteLink {
  readonly localHost: string;
  readonly localPort: number;
  readonly remoteHost: string;
  readonly remotePort: number;
  peer: Endpoint | null = null;
  events: EndpointEvents | null = null;
  isClosed = false;
  skew: { id: number; ms: number } | null = null;
  /** The request that is in progress on this connection. The client sets this field, and invariant checks read it. */
  tag: unknown = null;
  private readonly early: Uint8Array[] = [];
  private inbox: Chunk[] = [];
  private inboxBytes = 0;
  /** The arrival time of the last chunk in flight to this end. */
  lastDue = 0;
  private isScheduled = false;
  private onDue: (() => void) | null = null;
  private readingPaused = false;

  constructor(
    private readonly network: Network,
    readonly party: Party,
    local: readonly [string, number],
    remote: readonly [string, number],
  ) {
    [this.localHost, this.localPort] = local;
    [this.remoteHost, this.remotePort] = remote;
    party.ends.add(this);
  }

  // ── ByteLink ──────────────────────────────────────────────────────────────

  write(written: Uint8Array): void {
    if (this.isClosed || written.length === 0) return;
    const bytes = this.network.translate(this, written);
    this.network.onWrite(this, bytes);
    // The peer exists before this end is established. A write in between must not overtake the earlier ones.
    if (this.peer === null || this.early.length > 0) this.early.push(bytes);
    else this.network.transmit(this.peer, bytes, this.party.aheadMs);
  }

  queuedBytes(): number {
    return this.peer === null ? 0 : Math.max(0, this.peer.inboxBytes - KERNEL_BYTES);
  }

  close(): void {
    if (this.isClosed) return;
    if (this.peer !== null) this.network.transmit(this.peer, null, this.party.aheadMs);
    this.abort('');
  }

  pauseReading(): void {
    this.readingPaused = true;
  }

  resumeReading(): void {
    if (!this.readingPaused) return;
    this.readingPaused = false;
    this.scheduleDelivery();
  }

  // ── lifecycle ─────────────────────────────────────────────────────────────

  /** Offers an incoming connection to the listening process, which may reject it. */
  accept(acceptor: Acceptor): void {
    if (this.isClosed) return;
    this.events = acceptor(this);
    if (this.events === null) this.close();
  }

  establish(): void {
    if (this.isClosed) return;
    this.party.deliver(() => {
      if (this.isClosed) return;
      const { peer } = this;
      for (const bytes of this.early.splice(0)) this.network.transmit(peer as Endpoint, bytes, this.party.aheadMs);
      this.events?.onUp();
    });
  }

  /** Closes this end immediately and drops the data in flight to it. The peer is not notified. */
  abort(reason: string): void {
    if (this.isClosed) return;
    this.discard();
    const { events } = this;
    this.events = null;
    this.party.deliver(() => events?.onDown(reason));
  }

  /** Closes this end without calling `onDown`, for a process that has already exited. */
  discard(): void {
    this.isClosed = true;
    this.network.onClosed(this);
    this.inbox = [];
    this.inboxBytes = 0;
    this.party.ends.delete(this);
  }

  /** Closes the connection as the kernel does for a process that was killed. */
  closeOnExit(): void {
    const { peer } = this;
    this.discard();
    if (peer !== null && !peer.isClosed) this.network.transmit(peer, null, 0);
  }

  // ── receiving ─────────────────────────────────────────────────────────────

  /** Queues a chunk for delivery at `due`, or later if necessary to keep the chunks in order. */
  enqueue(bytes: Buffer | null, due: number): void {
    this.lastDue = Math.max(this.lastDue, due);
    this.inbox.push({ bytes, due: this.lastDue });
    this.inboxBytes += bytes?.length ?? 0;
    this.scheduleDelivery();
  }

  private scheduleDelivery(): void {
    const first = this.inbox[0];
    if (first === undefined || this.isScheduled || (this.readingPaused && !this.isClosed)) return;
    this.isScheduled = true;
    this.network.at(first.due, (this.onDue ??= () => this.arrive()));
  }

  /** Resumes delivery after a partition heals. */
  resumeDelivery(): void {
    this.isScheduled = false;
    this.scheduleDelivery();
  }

  private arrive(): void {
    if (this.readingPaused && !this.isClosed) {
      this.isScheduled = false;
      return;
    }
    if (this.network.isBlocked(this)) return;
    this.isScheduled = false;
    const chunk = this.inbox.shift();
    if (chunk === undefined) return;
    if (this.isClosed) return chunk.bytes === null ? undefined : this.network.bounce(this);
    this.inboxBytes -= chunk.bytes?.length ?? 0;
    this.network.onArrival(chunk.bytes?.length ?? -1, chunk.bytes, this);
    this.party.deliver(() => this.take(chunk.bytes));
    this.scheduleDelivery();
  }

  private take(bytes: Buffer | null): void {
    if (this.isClosed) return;
    if (bytes !== null) this.lend(bytes);
    else if (this.events?.onEnd !== undefined) this.events.onEnd();
    else this.close();
  }

  /**
   * Delivers a chunk and then overwrites its buffer. This exposes bugs in receivers that keep a reference to the bytes
   * instead of copying them.
   */
  private lend(bytes: Buffer): void {
    this.events?.onBytes(bytes);
    this.network.buffers.release(bytes.fill(0xff));
  }
}

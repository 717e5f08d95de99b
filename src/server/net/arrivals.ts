/**
 * Queues the input of clients in two cases where libuv's own order would make some of them wait for too long.
 *
 * 1. A burst of connections. libuv accepts ONE per event-loop iteration, and serves all requests before the next:
 *
 *      1    accept A, serve A          │ here:  1    accept A
 *      2    accept B, serve A B        │        2    accept B, queue A's request
 *      50   accept …, serve all        │        51   no new connection: serve all in arrival order
 *
 *    The last of 50 clients would wait 0.3 s under a pipelined load, whereas Redis accepts up to 1000 at once.
 *
 * 2. A long iteration with many clients. A request that just misses the poll waits for that iteration, and comes last
 *    in the next one. The input is therefore queued and served in slices with a poll between them, so that a request
 *    waits only for those that arrived before it.
 *
 * Input is always served in the order in which it was read, and it is queued for a bounded time.
 *
 * HOT path (benchmark: the p99.9 of --workloads limiter,mget).
 */
import Denque from 'denque';
import { realImmediate, realMonotonicMs } from '../real-timers.js';

/** A connection whose input can be queued. `received` processes the first `length` bytes of the shared read buffer. */
interface Sender {
  received(length: number): void;
}

const MAX_BURST_MS = 2;
const MAX_QUEUED_BYTES = 1024 * 1024;
/** An iteration is long once it has taken this time and has changed between clients this many times. */
const LONG_MS = 2;
const MANY_SENDERS = 8;
const SLICE_MS = 1;
/** A slice lasts at least this multiple of the time since the last one, so that a slow fsync is still shared. */
const SLICE_PER_GAP = 2;
/** No input stays queued after an iteration or slice this long, or a timer could take a waiting client for idle. */
const STALL_MS = 20;
/** Copying a longer read would cost more than its fairness is worth. */
const MAX_SLICED_BYTES = 8 * 1024;

const isWorthSlicing = (iterationMs: number): boolean => iterationMs > LONG_MS && iterationMs <= STALL_MS;

export type InputScheduler = Pick<Arrivals, 'add' | 'received' | 'flush'>;

/**
 * Serves each read at once, for an embedded server. Its user's code runs between two iterations, so queued requests
 * would run after `pause()`, `kill()` or `clear()`.
 */
export const UNQUEUED: InputScheduler = {
  add: () => {},
  received: (sender, length) => sender.received(length),
  flush: () => {},
};

export class Arrivals {
  private mode: 'direct' | 'burst' | 'sliced' = 'direct';
  /** True while `check` is scheduled. */
  private armed = false;
  private hasAccepted = false;
  /** When the iteration or the burst began, or the last slice ended. */
  private since = Number.NaN;
  private lastSender: Sender | null = null;
  private senderChanges = 0;
  /** The input of the queued reads is in `bytes`, from `start` up to `end`. */
  private readonly queue = new Denque<{ sender: Sender; length: number }>();
  private bytes = Buffer.alloc(0);
  private start = 0;
  private end = 0;

  constructor(
    private readonly shared: Buffer,
    private readonly maxBurstMs = MAX_BURST_MS,
    private readonly now = realMonotonicMs,
  ) {}

  /** Records an accepted connection and starts queuing input. */
  add(): void {
    this.hasAccepted = true;
    if (this.mode !== 'burst') this.begin('burst');
  }

  private begin(mode: Arrivals['mode']): void {
    this.mode = mode;
    this.since = this.now();
    this.arm();
  }

  private arm(): void {
    if (this.armed) return;
    this.armed = true;
    realImmediate(this.check);
  }

  /** Passes the first `length` bytes of the shared buffer to `sender`, now or later. */
  received(sender: Sender, length: number): void {
    if (this.mode === 'direct' && sender !== this.lastSender && length <= MAX_SLICED_BYTES) {
      this.lastSender = sender;
      if (this.senderChanges++ === 0) this.begin('direct');
      else if (this.senderChanges > MANY_SENDERS && isWorthSlicing(this.now() - this.since)) this.begin('sliced');
    }
    if (this.mode === 'direct') return sender.received(length);
    this.enqueue(sender, length);
    if (this.end - this.start > MAX_QUEUED_BYTES || (this.mode === 'sliced' && length > MAX_SLICED_BYTES)) this.flush();
  }

  private enqueue(sender: Sender, length: number): void {
    const { bytes, start, end } = this;
    if (end + length > bytes.length) {
      const wanted = 2 * (end - start + length);
      if (wanted > bytes.length) this.bytes = Buffer.allocUnsafeSlow(wanted);
      this.end = bytes.copy(this.bytes, 0, start, end);
      this.start = 0;
    }
    this.end += this.shared.copy(this.bytes, this.end, 0, length);
    this.queue.push({ sender, length });
  }

  /** Returns false if the queue is empty. */
  private serveNext(): boolean {
    const next = this.queue.shift();
    if (next === undefined) return false;
    this.start += this.bytes.copy(this.shared, 0, this.start, this.start + next.length);
    next.sender.received(next.length);
    return true;
  }

  /** Serves all queued input. Call it before a connection is reported as ended or closed. */
  flush(): void {
    this.lastSender = null;
    this.mode = 'direct';
    while (this.serveNext());
    this.start = this.end = 0;
  }

  /** Runs after an event-loop iteration. If the iteration accepted no connection, the accept queue is empty. */
  private readonly check = (): void => {
    this.armed = false;
    this.senderChanges = 0;
    if (this.mode === 'sliced') this.serveSlice();
    else if (this.mode === 'burst') {
      if (!this.hasAccepted || this.now() - this.since > this.maxBurstMs) return this.flush();
      this.hasAccepted = false;
      this.arm();
    }
  };

  private serveSlice(): void {
    const began = this.now();
    const until = began + Math.max(SLICE_MS, (began - this.since) * SLICE_PER_GAP);
    let now = began;
    while (now < until && this.serveNext()) now = this.now();
    if (this.queue.isEmpty() || now - began > STALL_MS) this.flush();
    else this.begin('sliced');
  }
}

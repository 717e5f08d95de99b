/**
 * Speeds up connection bursts by deferring requests until all pending connections are accepted.
 *
 *   libuv accepts ONE connection per event-loop iteration and serves all requests before the next:
 *   1    accept A, serve A          │ here:  1    accept A
 *   2    accept B, serve A B        │        2    accept B, buffer A's request
 *   …                               │        …
 *   50   accept …, serve all        │        51   no new connection: serve all in arrival order
 *
 * Without this, the last of 50 clients waited 0.3 s under a pipelined load, whereas Redis accepts up to 1000 at once.
 * Requests are deferred for a bounded time, so a constant stream of connections cannot starve existing clients.
 */
import { realImmediate } from '../real-timers.js';

/**
 * A connection whose input can be deferred. `received` processes the first `length` bytes of the shared read buffer.
 */
interface Sender {
  received(length: number): void;
}

const MAX_DEFER_MS = 2;
const MAX_DEFERRED_BYTES = 1024 * 1024;

export class Arrivals {
  private isOn = false;
  /** True while `check` is scheduled. */
  private armed = false;
  private hasAccepted = false;
  private since = 0;
  private bytes = 0;
  private deferred: { sender: Sender; bytes: Buffer }[] = [];

  constructor(
    private readonly shared: Buffer,
    private readonly maxDeferMs = MAX_DEFER_MS,
  ) {}

  /** Records an accepted connection and starts deferring input. */
  add(): void {
    this.hasAccepted = true;
    if (this.isOn) return;
    this.isOn = true;
    this.since = performance.now();
    this.arm();
  }

  private arm(): void {
    if (this.armed) return;
    this.armed = true;
    realImmediate(this.check);
  }

  /** Passes the first `length` bytes of the shared buffer to `sender`, or queues a copy during a connection burst. */
  received(sender: Sender, length: number): void {
    if (!this.isOn) return sender.received(length);
    this.deferred.push({ sender, bytes: Buffer.from(this.shared.subarray(0, length)) });
    this.bytes += length;
    if (this.bytes > MAX_DEFERRED_BYTES) this.flush();
  }

  /** Delivers all deferred input to its connections. */
  flush(): void {
    this.isOn = false;
    const { deferred } = this;
    if (deferred.length === 0) return;
    this.deferred = [];
    this.bytes = 0;
    for (const { sender, bytes } of deferred) sender.received(bytes.copy(this.shared));
  }

  /**
   * Runs after each event-loop iteration. If the iteration accepted no connection, the accept queue is empty and the
   * deferred input is delivered.
   */
  private readonly check = (): void => {
    this.armed = false;
    if (!this.isOn) return;
    if (!this.hasAccepted || performance.now() - this.since > this.maxDeferMs) return this.flush();
    this.hasAccepted = false;
    this.arm();
  };
}

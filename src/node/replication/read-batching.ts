/**
 * Lets a replica read a busy replication stream on a timer. Waking up for each write costs more than applying it.
 *
 *   on each arrival ──── many small reads, and nothing observes the replica ───▶ every BATCH_MS
 *                   ◀─── a client's request, WAIT, an idle stream, a large batch ──
 *
 * The primary still sends each write before its reply, so the write waits in the replica's socket and outlives the
 * primary. The replica empties that socket before it runs a client's command, and before it sends an acknowledgement:
 * a write to a dead primary would close the socket with the unread bytes.
 */
import type { ByteLink, Timer } from '../../base/host.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

const BATCH_MS = 5;
/** In a cron tick of 100 ms, this is twice as many reads as the timer would cause. */
const BUSY_READS_PER_TICK = 40;
/** Half of a new socket's receive window. Once the window is full, writes would wait in the primary instead. */
const LARGE_BATCH_BYTES = 32 * 1024;
const LARGE_TICK_BYTES = (LARGE_BATCH_BYTES * 100) / BATCH_MS;
/** Fewer empty batches in a row can be a garbage collection in the application. */
const IDLE_BATCHES = 3;
/** Ends a catch-up with a primary that writes faster than the replica applies. */
const MAX_CATCH_UP_READS = 32;
/** A WAIT beside a busy stream is probably the application's, which will send more. */
const AFTER_WAIT_MS = 60_000;

/** True if the client learns of a write without sending a request. */
const isObserver = (client: Client): boolean =>
  client.isSubscribed || client.monitor || client.waiting || client.tracking !== null || client.replicaState !== null;

export class ReadBatching {
  /** Null unless reads are being batched. */
  private timer: Timer | null = null;
  private isReading = false;
  private emptyBatches = 0;
  private blockedUntil = 0;
  /** What has happened since the last tick. */
  private reads = 0;
  private bytes = 0;
  private hadRequest = false;
  private hadWait = false;

  constructor(
    private readonly node: Node,
    private readonly link: Pick<ByteLink, 'readNow'>,
    private readonly throttle: { pause(): void; resume(): void },
  ) {}

  get isOn(): boolean {
    return this.timer !== null;
  }

  onRead(bytes: number): void {
    this.reads++;
    this.bytes += bytes;
  }

  /** Call this before a client's commands run. */
  onRequest(): void {
    this.hadRequest = true;
    this.catchUp();
    this.stop();
  }

  /** Called when the primary asks for an acknowledgement. */
  onWait(): void {
    this.hadWait = true;
    if (this.isOn) this.blockedUntil = this.node.host.monotonicMs() + AFTER_WAIT_MS;
    this.stop();
  }

  tick(now: number): void {
    const isBusy = this.reads >= BUSY_READS_PER_TICK;
    if (isBusy && this.hadWait) this.blockedUntil = now + AFTER_WAIT_MS;
    const isUseful = this.isOn || (isBusy && this.bytes < LARGE_TICK_BYTES);
    if (isUseful && now >= this.blockedUntil && !this.isObserved()) this.start();
    else {
      this.catchUp();
      this.stop();
    }
    this.reads = this.bytes = 0;
    this.hadRequest = this.hadWait = false;
  }

  private isObserved(): boolean {
    const { durable, membership, clients } = this.node;
    if (this.hadRequest || durable !== null) return true;
    const view = membership?.cluster.view;
    if (view !== undefined && (view.manualFailover !== null || view.table.primaryOf(view.me)?.health !== 'ok'))
      return true;
    for (const client of clients.all.values()) if (isObserver(client)) return true;
    return false;
  }

  private start(): void {
    if (this.isOn) return;
    this.throttle.pause();
    this.timer = this.node.host.every(BATCH_MS, this.readBatch);
  }

  stop(): void {
    if (this.timer === null) return;
    this.timer.cancel();
    this.timer = null;
    this.throttle.resume();
  }

  /** Applies what has arrived since the last batch. This can close the link. */
  catchUp(): void {
    if (this.isOn && !this.isReading) for (let i = 0; i < MAX_CATCH_UP_READS && this.read() > 0; i++);
  }

  private readonly readBatch = (): void => {
    const bytes = this.read();
    this.emptyBatches = bytes === 0 ? this.emptyBatches + 1 : 0;
    if (this.emptyBatches >= IDLE_BATCHES || bytes >= LARGE_BATCH_BYTES) this.stop();
  };

  private read(): number {
    this.isReading = true;
    const bytes = this.link.readNow?.() ?? 0;
    this.isReading = false;
    return bytes;
  }
}

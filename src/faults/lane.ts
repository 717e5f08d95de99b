/**
 * One direction of a connection that a fault can delay. As on TCP, nothing is lost or overtaken.
 *
 *   write ▸ write ▸ ┃ write ▸ close ▸ …     everything after a barrier waits until that is lifted
 */
import Denque from 'denque';
import { type Host, MAX_TIMER_MS, type Timer } from '../base/host.js';
import type { Latency } from './network.js';

export type LaneHost = Pick<Host, 'monotonicMs' | 'random' | 'after' | 'endOfIteration'>;

/** The latency across a partition, or of an unreachable host. TCP retransmits, so all data arrives when that ends. */
export const SILENT: Latency = { delayMs: Number.POSITIVE_INFINITY, jitterMs: 0 };

/**
 * A receiver stops reading while this much is on its way, so that the sender meets backpressure as from TCP's window.
 */
const WINDOW_BYTES = 4 * 1024 * 1024;
/** The heap size of a step, which counts towards the window. */
const STEP_BYTES = 256;

interface Step {
  readonly run: () => void;
  readonly bytes: number;
  readonly sentAt: number;
  /** The share of the jitter, from -1 to 1. */
  readonly variation: number;
  isBarrier: boolean;
}

export class Lane {
  queuedBytes = 0;
  latency: Latency | null = null;
  private readonly steps = new Denque<Step>();
  private timer: Timer | null = null;

  constructor(private readonly host: LaneHost) {}

  /** True if `add` would run its step at once, so that the step needs no copy of borrowed bytes. */
  get isDirect(): boolean {
    return this.latency === null && this.steps.isEmpty();
  }

  get isFull(): boolean {
    return this.queuedBytes + this.steps.length * STEP_BYTES > WINDOW_BYTES;
  }

  /** Also applies to what is on its way. That is delivered in a later call, because the caller may be a command. */
  setLatency(latency: Latency | null): void {
    this.latency = latency;
    if (!this.steps.isEmpty()) this.host.endOfIteration(() => this.flush());
  }

  add(run: () => void, bytes = 0): void {
    if (this.isDirect) return run();
    this.push(run, bytes, false);
    if (this.steps.length === 1) this.flush();
  }

  /** Holds back all later steps until the result is called. */
  addBarrier(): () => void {
    const step = this.push(() => {}, 0, true);
    return () => {
      step.isBarrier = false;
      this.flush();
    };
  }

  discard(): void {
    this.timer?.cancel();
    this.steps.clear();
    this.queuedBytes = 0;
  }

  private push(run: () => void, bytes: number, isBarrier: boolean): Step {
    const step = { run, bytes, isBarrier, sentAt: this.host.monotonicMs(), variation: 2 * this.host.random() - 1 };
    this.steps.push(step);
    this.queuedBytes += bytes;
    return step;
  }

  /** `due` is the step whose timer has fired. A virtual clock fires a short timer without moving. */
  private flush(due?: Step): void {
    this.timer?.cancel();
    for (let step = this.steps.peekFront(); step?.isBarrier === false; step = this.steps.peekFront()) {
      const waitMs = this.waitMsOf(step);
      if (waitMs > MAX_TIMER_MS) return;
      if (waitMs > 0 && step !== due) {
        this.timer?.cancel();
        this.timer = this.host.after(waitMs, this.flush.bind(this, step));
        return;
      }
      this.steps.shift();
      this.queuedBytes -= step.bytes;
      step.run();
    }
  }

  private waitMsOf({ sentAt, variation }: Step): number {
    const { latency } = this;
    return latency === null ? 0 : sentAt + latency.delayMs + variation * latency.jitterMs - this.host.monotonicMs();
  }
}

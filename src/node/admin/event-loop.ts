/** The event loop measurements of INFO, from the counters of libuv. A simulated node has none. */
import type { ProcessInfo } from '../../base/host.js';
import type { Field } from './info.js';
import { Rate } from './rates.js';

export class EventLoopStats {
  private readonly cycleRate = new Rate();
  private readonly activeRate = new Rate();
  private atReset = { cycles: 0, activeMs: 0 };

  constructor(private readonly source: Pick<ProcessInfo, 'eventLoop'>) {}

  private get totals(): { cycles: number; activeMs: number } | null {
    const now = this.source.eventLoop?.();
    if (now === undefined) return null;
    return { cycles: now.cycles - this.atReset.cycles, activeMs: now.activeMs - this.atReset.activeMs };
  }

  sample(nowMs: number): void {
    const { totals } = this;
    if (totals === null) return;
    this.cycleRate.sample(totals.cycles, nowMs);
    this.activeRate.sample(totals.activeMs, nowMs);
  }

  reset(): void {
    this.atReset = this.source.eventLoop?.() ?? this.atReset;
    this.cycleRate.reset();
    this.activeRate.reset();
  }

  /** `commandMs` is the part of the active time in which commands ran. */
  fields(commandMs: number): Field[] {
    const { totals } = this;
    if (totals === null) return [];
    const cycles = this.cycleRate.perSecond();
    const cycleMs = cycles === 0 ? 0 : this.activeRate.perSecond() / cycles;
    return [
      ['eventloop_cycles', totals.cycles],
      ['eventloop_duration_sum', Math.round(totals.activeMs * 1000)],
      ['eventloop_duration_cmd_sum', Math.round(commandMs * 1000)],
      ['instantaneous_eventloop_cycles_per_sec', Math.round(cycles)],
      ['instantaneous_eventloop_duration_usec', Math.round(cycleMs * 1000)],
    ];
  }
}

/** Adds up the reports of many seeds for a summary. */
import { ALLOWANCES } from '../../sim/simulation/allowances.js';
import { counted } from '../../system/user-error.js';
import type { SeedReport } from './simulations.js';

export class Totals {
  seeds = 0;
  readonly failed: number[] = [];
  private virtualMs = 0;
  private readonly counts: Record<string, number> = {};
  private readonly allowances: Record<string, { uses: number; seeds: number }> = {};

  add(seed: number, { hasFailed, virtualMs, counts, allowances }: SeedReport): void {
    this.seeds++;
    this.virtualMs += virtualMs;
    if (hasFailed) this.failed.push(seed);
    for (const [name, count] of Object.entries(counts)) this.counts[name] = (this.counts[name] ?? 0) + count;
    for (const [name, uses] of Object.entries(allowances)) {
      const total = this.allowances[name] ?? { uses: 0, seeds: 0 };
      this.allowances[name] = { uses: total.uses + uses, seeds: total.seeds + 1 };
    }
  }

  /** `labels` has the words that follow each count. A count that no seed has reported is left out. */
  describe(labels: Readonly<Record<string, string>>): string {
    const { counts, failed } = this;
    const totals = Object.entries(labels).flatMap(([name, label]) =>
      name in counts ? `${counts[name]} ${label}` : [],
    );
    const minutes = (this.virtualMs / 60_000).toFixed(1);
    const failures = `${counted(failed.length, 'seed', 'seeds')} failed${failed.length > 0 ? `: ${failed.join(' ')}` : ''}`;
    return `${counted(this.seeds, 'seed', 'seeds')}, ${minutes} minutes of virtual time: ${[...totals, failures].join(', ')}`;
  }

  /** Returns one line for each allowance that was used. */
  describeAllowances(): string[] {
    return Object.entries(ALLOWANCES).flatMap(([name, what]) => {
      const total = this.allowances[name];
      return total ? `allowed (${name}), in ${counted(total.seeds, 'seed', 'seeds')}: ${total.uses} ${what}` : [];
    });
  }
}

/**
 * Finds the names with the highest total weight in bounded memory: Space-Saving (Metwally et al., 2005), evicting in
 * batches. Totals are exact until `capacity` names have been seen. After that, a total is never too high, and too low
 * by at most 2 / capacity of all weight.
 */
export class HeavyHitters {
  /** `missed` is the most that the name can have received before it was last added. */
  private readonly entries = new Map<string, { total: number; readonly missed: number }>();
  private missed = 0;

  constructor(private readonly capacity: number) {}

  add(name: string, weight: number): void {
    const entry = this.entries.get(name);
    if (entry !== undefined) return void (entry.total += weight);
    if (this.entries.size === this.capacity) this.evictHalf();
    this.entries.set(name, { total: weight, missed: this.missed });
  }

  top(count: number): [name: string, total: number][] {
    const totals = Array.from(this.entries, ([name, { total }]): [string, number] => [name, total]);
    return totals.sort((a, b) => b[1] - a[1]).slice(0, count);
  }

  private evictHalf(): void {
    const bounds = Float64Array.from(this.entries.values(), ({ total, missed }) => total + missed).sort();
    this.missed = bounds[this.capacity >> 1]!;
    for (const [name, { total, missed }] of this.entries) if (total + missed <= this.missed) this.entries.delete(name);
  }
}

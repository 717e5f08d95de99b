/**
 * The history of a value, which can be read at any past time.
 *
 *   put(0, a)  put(12.5, b)  put(40, c)      at(20) = b
 *
 * Playback reads sequentially, so the position of the last read is tried before a binary search.
 */
export class Timeline<T> {
  private readonly times: number[] = [];
  private readonly values: T[] = [];
  private cursor = 0;

  constructor(private readonly before: T) {}

  /** The most recent value. */
  get last(): T {
    return this.values.at(-1) ?? this.before;
  }

  /** Stores a value. `atMs` must not decrease between calls. A second value for the same time replaces the first. */
  put(atMs: number, value: T): void {
    if (this.times.at(-1) === atMs) this.values.pop();
    else this.times.push(atMs);
    this.values.push(value);
  }

  at(atMs: number): T {
    if (!this.isAt(this.cursor, atMs))
      this.cursor = this.isAt(this.cursor + 1, atMs) ? this.cursor + 1 : this.find(atMs);
    return this.cursor === 0 ? this.before : (this.values[this.cursor - 1] as T);
  }

  /** Returns true if exactly `cursor` values have a timestamp at or before `atMs`. */
  private isAt(cursor: number, atMs: number): boolean {
    const [since, until] = [this.times[cursor - 1] ?? Number.NEGATIVE_INFINITY, this.times[cursor]];
    return cursor <= this.times.length && since <= atMs && (until === undefined || atMs < until);
  }

  private find(atMs: number): number {
    let [low, high] = [0, this.times.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.times[middle] as number) <= atMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

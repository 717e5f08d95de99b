/**
 * The history of a value, which can be read at any past time.
 *
 *   put(0, a)  put(12.5, b)  put(40, c)      at(20) = b
 *
 * Playback reads sequentially, so the position of the last read is tried before a binary search.
 */
export class Timeline<T> {
  private readonly moments: number[] = [];
  private readonly values: T[] = [];
  private place = 0;

  constructor(private readonly before: T) {}

  /** The most recent value. */
  get last(): T {
    return this.values.at(-1) ?? this.before;
  }

  /** Times must not decrease. A second value for the same time replaces the first. */
  put(atMs: number, value: T): void {
    if (this.moments.at(-1) === atMs) this.values.pop();
    else this.moments.push(atMs);
    this.values.push(value);
  }

  at(atMs: number): T {
    if (!this.isAt(this.place, atMs)) this.place = this.isAt(this.place + 1, atMs) ? this.place + 1 : this.find(atMs);
    return this.place === 0 ? this.before : (this.values[this.place - 1] as T);
  }

  /** Whether exactly `count` values had been stored by `atMs`. */
  private isAt(place: number, atMs: number): boolean {
    const [since, until] = [this.moments[place - 1] ?? Number.NEGATIVE_INFINITY, this.moments[place]];
    return place <= this.moments.length && since <= atMs && (until === undefined || atMs < until);
  }

  private find(atMs: number): number {
    let [low, high] = [0, this.moments.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.moments[middle] as number) <= atMs) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

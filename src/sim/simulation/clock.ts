/**
 * The virtual clock: a priority queue of callbacks with a deterministic order.
 *
 *   at(12.5, a)  at(12.5, b)  at(3, c)      →      c, a, b
 *
 * Time jumps from one entry to the next. Entries with the same time run in insertion order.
 */

interface Entry {
  readonly at: number;
  readonly order: number;
  readonly run: () => void;
}

export class Clock {
  /** Milliseconds since the start of the simulation. May be fractional. */
  now = 0;
  private readonly heap: Entry[] = [];
  private nextOrder = 0;

  after(ms: number, run: () => void): void {
    this.at(this.now + ms, run);
  }

  at(atMs: number, run: () => void): void {
    const { heap } = this;
    const entry: Entry = { at: Math.max(atMs, this.now), order: this.nextOrder++, run };
    let i = heap.length;
    heap.push(entry);
    while (i > 0) {
      const parent = (i - 1) >> 1;
      const above = heap[parent] as Entry;
      if (!comesFirst(entry, above)) break;
      heap[i] = above;
      i = parent;
    }
    heap[i] = entry;
  }

  /**
   * Runs all entries that are due at or before `end`. `stop` is called before each entry, and returning true ends the
   * loop early.
   */
  runUntil(end: number, stop: () => boolean): void {
    for (;;) {
      const first = this.heap[0];
      if (first === undefined || first.at > end) break;
      if (stop()) return;
      this.takeFirst();
      this.now = first.at;
      first.run();
    }
    this.now = end;
  }

  private takeFirst(): void {
    const { heap } = this;
    const last = heap.pop() as Entry;
    const count = heap.length;
    if (count === 0) return;
    let i = 0;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= count) break;
      if (child + 1 < count && comesFirst(heap[child + 1] as Entry, heap[child] as Entry)) child++;
      if (!comesFirst(heap[child] as Entry, last)) break;
      heap[i] = heap[child] as Entry;
      i = child;
    }
    heap[i] = last;
  }
}

function comesFirst(a: Entry, b: Entry): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}

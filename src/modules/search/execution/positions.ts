/** How close the parts of a query are in a document. HOT path (benchmark: search). */

/** A reusable list of word positions with a read index. */
export class Positions {
  readonly values: number[] = [];
  length = 0;
  at = 0;
  private isSorted = true;

  clear(): this {
    this.length = this.at = 0;
    this.isSorted = true;
    return this;
  }

  push(position: number): void {
    if (this.length > 0 && this.values[this.length - 1] > position) this.isSorted = false;
    this.values[this.length++] = position;
  }

  sort(): void {
    if (this.isSorted) return;
    this.values.length = this.length;
    this.values.sort((a, b) => a - b);
  }

  get current(): number {
    return this.values[this.at];
  }

  advance(): boolean {
    return ++this.at < this.length;
  }
}

/** Whether the first `count` lists occur in their order, with at most `slop` other words among them. */
export function occurInOrder(lists: readonly Positions[], count: number, slop: number): boolean {
  do {
    for (let i = 1; i < count; i++) {
      while (lists[i].current < lists[i - 1].current) if (!lists[i].advance()) return false;
    }
    if (lists[count - 1].current - lists[0].current - (count - 1) <= slop) return true;
  } while (lists[0].advance());
  return false;
}

/** Like `occurInOrder`, in any order. One word cannot stand for all lists. */
export function occurTogether(lists: readonly Positions[], count: number, slop: number): boolean {
  for (;;) {
    let first = lists[0];
    let last = first.current;
    for (let i = 1; i < count; i++) {
      if (lists[i].current < first.current) first = lists[i];
      last = Math.max(last, lists[i].current);
    }
    if (last > first.current && last - first.current - (count - 1) <= slop) return true;
    if (!first.advance()) return false;
  }
}

/** The smallest distance between two lists. The search ends at the first words that are adjacent or the same. */
export function smallestGap(a: Positions, b: Positions): number {
  a.at = b.at = 0;
  let gap = Number.POSITIVE_INFINITY;
  do gap = Math.min(gap, Math.abs(a.current - b.current));
  while (gap > 1 && (a.current < b.current ? a : b).advance());
  return gap;
}

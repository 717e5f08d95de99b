/**
 * A doubly linked list, for the clients that block and unblock all the time.
 *
 * A Set would keep the same order, but V8 replaces its table after a few deletions, and each old table refers to the
 * next. Once one of them is in the old generation, all later ones survive the scavenger, which then takes 3 ms instead
 * of 0.3. A removed link drops its neighbors for the same reason.
 */

export interface Link<T> {
  readonly value: T;
  previous: Link<T> | null;
  next: Link<T> | null;
}

export class LinkedList<T> {
  size = 0;
  private head: Link<T> | null = null;
  private tail: Link<T> | null = null;
  /** The link that `visitWhile` visits next. */
  private cursor: Link<T> | null = null;

  get last(): T | undefined {
    return this.tail?.value;
  }

  push(value: T): Link<T> {
    const link: Link<T> = { value, previous: this.tail, next: null };
    if (this.tail === null) this.head = link;
    else this.tail.next = link;
    this.tail = link;
    this.size++;
    return link;
  }

  /** The link must be in this list. */
  remove(link: Link<T>): void {
    const { previous, next } = link;
    if (previous === null) this.head = next;
    else previous.next = next;
    if (next === null) this.tail = previous;
    else next.previous = previous;
    if (this.cursor === link) this.cursor = next;
    link.previous = link.next = null;
    this.size--;
  }

  /** Visits the values in order until `visit` returns false. It may remove any link, but not start another visit. */
  visitWhile(visit: (value: T) => boolean): void {
    for (let link = this.head; link !== null; link = this.cursor) {
      this.cursor = link.next;
      if (!visit(link.value)) break;
    }
    this.cursor = null;
  }

  toArray(): T[] {
    const values: T[] = [];
    for (let link = this.head; link !== null; link = link.next) values.push(link.value);
    return values;
  }
}

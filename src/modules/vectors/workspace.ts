/** The temporary lists of vector searches. All indexes of a server share them, so a small index owns none. HOT path. */

const INITIAL_LENGTH = 256;

/** Vector ids with their distances. `push` and `pop` keep it as a binary heap with the least distance first. */
export class Neighbors {
  ids = new Int32Array(INITIAL_LENGTH);
  distances = new Float64Array(INITIAL_LENGTH);
  count = 0;

  clear(): this {
    this.count = 0;
    return this;
  }

  append(id: number, distance: number): void {
    if (this.count === this.ids.length) this.grow();
    this.ids[this.count] = id;
    this.distances[this.count++] = distance;
  }

  /** The last entry takes the place of the removed one. */
  removeAt(at: number): void {
    this.ids[at] = this.ids[--this.count];
    this.distances[at] = this.distances[this.count];
  }

  push(id: number, distance: number): void {
    if (this.count === this.ids.length) this.grow();
    const { ids, distances } = this;
    let at = this.count++;
    for (let parent = (at - 1) >> 1; at > 0 && distances[parent] > distance; parent = (at - 1) >> 1) {
      ids[at] = ids[parent];
      distances[at] = distances[parent];
      at = parent;
    }
    ids[at] = id;
    distances[at] = distance;
  }

  pop(): void {
    const last = --this.count;
    this.replaceFirst(this.ids[last], this.distances[last]);
  }

  /**
   * Keeps the `limit` nearest of the offered vectors, with negated distances so that the farthest is first. Returns the
   * distance that the next offer must be below.
   */
  offer(id: number, distance: number, limit: number): number {
    if (this.count < limit) this.push(id, -distance);
    else this.replaceFirst(id, -distance);
    return this.count < limit ? Infinity : -this.distances[0];
  }

  /** Turns the offered vectors into a list with the nearest first. */
  sortOffers(): this {
    const { ids, distances, count } = this;
    while (this.count > 0) {
      const id = ids[0];
      const distance = -distances[0];
      this.pop();
      ids[this.count] = id;
      distances[this.count] = distance;
    }
    this.count = count;
    return this;
  }

  private replaceFirst(id: number, distance: number): void {
    const { ids, distances, count } = this;
    let at = 0;
    for (let child = 1; child < count; child = 2 * at + 1) {
      if (child + 1 < count) child += +(distances[child + 1] < distances[child]);
      if (distances[child] >= distance) break;
      ids[at] = ids[child];
      distances[at] = distances[child];
      at = child;
    }
    ids[at] = id;
    distances[at] = distance;
  }

  private grow(): void {
    const { ids, distances } = this;
    this.ids = new Int32Array(ids.length * 2);
    this.distances = new Float64Array(ids.length * 2);
    this.ids.set(ids);
    this.distances.set(distances);
  }
}

export class Workspace {
  readonly batch = new Neighbors();
  readonly single = new Neighbors();
  readonly frontier = new Neighbors();
  readonly found = new Neighbors();
  readonly others = new Neighbors();
  /** A vector is marked if its entry equals the value that `newMark` returned last. */
  marks = new Uint16Array(INITIAL_LENGTH);
  private mark = 0;

  newMark(count: number): number {
    if (count > this.marks.length) this.marks = new Uint16Array(count * 2);
    if (this.mark === 0xffff) this.marks.fill((this.mark = 0));
    return ++this.mark;
  }
}

/**
 * The best candidates for eviction, in a ring that is sorted with the stalest first. Most new candidates belong at one
 * of its ends, where nothing has to move. A key may be in the pool twice, or have been deleted.
 *
 * HOT path (benchmark: --parts everyday).
 */
import { NONE } from '../entry.js';

const POOL_SIZE = 16;
const MASK = POOL_SIZE - 1;

export class Candidate {
  staleness = 0;
  database = 0;
  slot = 0;
  hash = 0;
  entry = NONE;
}

export class EvictionPool {
  private readonly ring = Array.from({ length: POOL_SIZE }, () => new Candidate());
  private first = 0;
  private size = 0;

  clear(): void {
    this.size = 0;
  }

  accepts(staleness: number): boolean {
    return this.size < POOL_SIZE || staleness > this.ring[(this.first - 1) & MASK].staleness;
  }

  /** Adds a candidate that the pool `accepts`. A full pool drops its last one. */
  add(staleness: number, database: number, slot: number, hash: number, entry: number): void {
    const candidate = this.makeRoom(staleness);
    candidate.staleness = staleness;
    candidate.database = database;
    candidate.slot = slot;
    candidate.hash = hash;
    candidate.entry = entry;
  }

  private makeRoom(staleness: number): Candidate {
    const { ring, first } = this;
    if (this.size < POOL_SIZE) this.size++;
    if (staleness >= ring[first].staleness) return ring[(this.first = (first - 1) & MASK)];
    let at = first + this.size - 1;
    const candidate = ring[at & MASK];
    for (; at > first && ring[(at - 1) & MASK].staleness < staleness; at--) ring[at & MASK] = ring[(at - 1) & MASK];
    return (ring[at & MASK] = candidate);
  }

  /** Removes the stalest candidate, which is valid until the next `add`. The pool must not be empty. */
  take(): Candidate {
    const candidate = this.ring[this.first];
    this.first = (this.first + 1) & MASK;
    this.size--;
    return candidate;
  }
}

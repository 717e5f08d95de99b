/**
 * Finds the indexes that cover a key, in a time that depends on the key and not on the number of indexes. Prefixes are
 * stored by their hash, and one pass over the key yields the hash of each prefix length in use.
 *
 * HOT path (benchmark: search).
 */
import type { Database } from '../../../keyspace/database.js';

interface Route<T> {
  readonly prefix: string;
  readonly target: T;
}

/** Stays a small integer, which a Map does not box. */
const nextHash = (hash: number, byte: number): number => (Math.imul(hash + 1, 0x01000193) ^ byte) & 0x3fffffff;

function hashOf(prefix: string): number {
  let hash = 0;
  for (let i = 0; i < prefix.length; i++) hash = nextHash(hash, prefix.charCodeAt(i));
  return hash;
}

/** Leaves out each prefix that a shorter one covers, so that a key matches at most one. */
function shortestOf(prefixes: readonly string[]): string[] {
  const kept: string[] = [];
  for (const prefix of [...prefixes].sort())
    if (kept.length === 0 || !prefix.startsWith(kept.at(-1)!)) kept.push(prefix);
  return kept;
}

export function startsWith(bytes: Uint8Array, offset: number, length: number, prefix: string): boolean {
  let i = 0;
  while (i < prefix.length && i < length && bytes[offset + i] === prefix.charCodeAt(i)) i++;
  return i === prefix.length;
}

export class PrefixTable<T> {
  private readonly routes = new Map<number, Route<T>[]>();
  /** The number of prefixes of each length. */
  private readonly counts = new Map<number, number>();
  /** The keys of `counts` in ascending order. Null after a change. */
  private lengths: number[] | null = null;

  add(prefixes: readonly string[], target: T): void {
    for (const prefix of shortestOf(prefixes)) {
      const hash = hashOf(prefix);
      if (!this.routes.has(hash)) this.routes.set(hash, []);
      this.routes.get(hash)!.push({ prefix, target });
      this.count(prefix.length, 1);
    }
  }

  delete(prefixes: readonly string[], target: T): void {
    for (const prefix of shortestOf(prefixes)) {
      const hash = hashOf(prefix);
      const others = this.routes.get(hash)!.filter((route) => route.target !== target || route.prefix !== prefix);
      if (others.length > 0) this.routes.set(hash, others);
      else this.routes.delete(hash);
      this.count(prefix.length, -1);
    }
  }

  /** Calls `visit` once for each target that covers the key of entry `e`, and passes `e` and `detail` on. */
  each<D>(db: Database, e: number, visit: (target: T, e: number, detail: D) => void, detail: D): void {
    const lengths = (this.lengths ??= [...this.counts.keys()].sort((a, b) => a - b));
    const bytes = db.bytes(e);
    const offset = db.keyOffset(e);
    const keyLength = db.keyLength(e);
    for (let i = 0, at = 0, hash = 0; i < lengths.length && lengths[i] <= keyLength; i++) {
      for (; at < lengths[i]; at++) hash = nextHash(hash, bytes[offset + at]);
      const routes = this.routes.get(hash);
      if (routes === undefined) continue;
      for (const { prefix, target } of routes)
        if (prefix.length === at && startsWith(bytes, offset, at, prefix)) visit(target, e, detail);
    }
  }

  private count(length: number, change: 1 | -1): void {
    const count = (this.counts.get(length) ?? 0) + change;
    if (count > 0) this.counts.set(length, count);
    else this.counts.delete(length);
    this.lengths = null;
  }
}

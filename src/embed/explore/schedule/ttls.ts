/** Chooses the keys for the faults `expiry` and `pause` in one run. */
import type { DisturbedNode } from '../../in-process/disturbed-node.js';
import type { Command } from './gate.js';
import { allVolatileKeys, expire, idOf, type KeyRef, type VolatileKey, volatileOf } from './keys.js';

/** On a clock that stands still, a TTL that one of these has renewed looks unchanged. */
const RENEWS_TTL = /^(p?expire|p?setex|getex|set(?!.* (nx|keepttl)( |$))) /i;

export class Ttls {
  /** The keys that still have the TTL that they had before the actors started. Any part of it may have been left. */
  private old = new Map<string, VolatileKey>();
  private readonly usedBy: Map<string, KeyRef>[] = [];

  begin(primaries: readonly DisturbedNode[]): void {
    this.old = new Map(primaries.flatMap(allVolatileKeys).map((key) => [idOf(key), key]));
    const clock = primaries[0]?.host.context.clock;
    // A renewal must give another expiry time, however soon it follows the set-up.
    if (this.old.size > 0 && clock?.isReal) clock.advancedMs += 1;
  }

  get usedKeys(): KeyRef[] {
    return [...new Map(this.usedBy.flatMap((keys) => [...keys])).values()];
  }

  /** Call it after an actor's commands have run. */
  noteUse(actor: number, commands: readonly Command[]): void {
    const used = (this.usedBy[actor] ??= new Map());
    for (const { text, refs } of commands)
      for (const key of refs) {
        used.set(idOf(key), key);
        if (RENEWS_TTL.test(text) || this.oldOf([key]).length === 0) this.old.delete(idOf(key));
      }
  }

  oldOf(keys: Iterable<KeyRef>): VolatileKey[] {
    return volatileOf(keys).filter((key) => this.isOld(key));
  }

  /**
   * Expires an old key, and those that expire no later, as if the actors had started in its last moment. Moving the
   * clock would also end the locks that the actors have taken since, which is what `pause` is for.
   */
  expireUpTo(last: VolatileKey): void {
    for (const key of this.oldOf(this.old.values())) if (key.expireAt <= last.expireAt) expire(key);
  }

  /** Returns the key that a pause outlasts. One with a new TTL, such as a lock, takes precedence. */
  leaseOf(actor: number, nextKeys: readonly KeyRef[]): VolatileKey | undefined {
    const keys = volatileOf([...(this.usedBy[actor]?.values() ?? []), ...nextKeys]);
    return keys.find((key) => !this.isOld(key)) ?? keys[0];
  }

  private isOld(key: VolatileKey): boolean {
    return this.old.get(idOf(key))?.expireAt === key.expireAt;
  }
}

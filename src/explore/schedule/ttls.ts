/**
 * Chooses the keys for the faults `expiry` and `pause` in one run.
 *
 * `expiry` leaves the clock alone, and stands for a run whose steps happened later. A step can be delayed only while
 * the keys that it has found still exist, and that limits how long the TTLs set until then can last.
 */
import type { InProcessNode } from '../../embed/in-process/node.js';
import type { Command } from './gate.js';
import {
  allVolatileKeys,
  expire,
  find,
  idOf,
  isLongLived,
  type KeyRef,
  outlast,
  type VolatileKey,
  volatileOf,
} from './keys.js';

/** On a clock that stands still, a TTL that one of these has renewed looks unchanged. */
const RENEWS_TTL = /^(p?expire(?!.* nx$)|p?setex|getex|set(?!.* (nx|keepttl)( |$))) /i;
const IGNORES_OLD_VALUE = /^(p?setex|set(?!.* (nx|xx|get|keepttl)( |$))) /i;
const READS_TTL = /^(p?ttl|rename|renamenx|copy) /i;

/** Identifies a key in another run too, where it may have another random name. */
export interface Expiry {
  /** The number of the call of `together`. */
  readonly call: number;
  /** The key's index among the volatile keys at the start of that call, by expiry time. */
  readonly rank: number;
  readonly name: Buffer;
}

/** An expiry before the actors start, or after they have ended. */
export interface PlannedExpiry extends Expiry {
  readonly when: 'start' | 'end';
}

/** A lookup is an actor's first command on a key, or a repeat of it. It usually stands for the start of a request. */
interface Lookups {
  count: number;
  /** True if one of them did not find the key. */
  hasMissed: boolean;
  /** True if the first miss was a repeat, so that its actor had found the key before. */
  hasLostKey?: boolean;
}

export class Ttls {
  /** The key from before the actors that `expiry` or `pause` has ended. */
  expiry: Expiry | undefined;
  planned: PlannedExpiry | undefined;
  /** The lookups of the key of `expiry`. */
  lookups: Lookups = { count: 0, hasMissed: false };
  private readonly lookupsByKey = new Map<string, Lookups>();
  /** By actor and key. */
  private readonly firstCommands = new Map<string, string>();
  private call = 0;
  private initial: VolatileKey[] = [];
  /** The keys that still have the TTL that they had before the actors started. Any part of it may have been left. */
  private old = new Map<string, VolatileKey>();
  /** The keys with a TTL from an actor, and how much later it could have been set. */
  private readonly fresh = new Map<string, VolatileKey & { maxDelayMs: number }>();
  private readonly usedBy: Map<string, KeyRef>[] = [];

  begin(primaries: readonly InProcessNode[]): void {
    this.call++;
    this.initial = primaries.flatMap(allVolatileKeys).sort((a, b) => a.expireAt - b.expireAt);
    this.expirePlanned('start');
    for (const key of this.initial) this.lookupsByKey.set(idOf(key), { count: 0, hasMissed: false });
    this.old = new Map(this.initial.map((key) => [idOf(key), key]));
    this.fresh.clear();
    const clock = primaries[0]?.host.context.clock;
    // A renewal must give another expiry time, however soon it follows the set-up.
    if (this.old.size > 0 && clock?.isReal) clock.advancedMs += 1;
  }

  end(): void {
    this.expirePlanned('end');
  }

  private expirePlanned(when: PlannedExpiry['when']): void {
    if (this.planned?.call !== this.call || this.planned.when !== when) return;
    for (const key of this.initial.splice(0, this.planned.rank + 1)) expire(key);
  }

  get usedKeys(): KeyRef[] {
    return [...new Map(this.usedBy.flatMap((keys) => [...keys])).values()];
  }

  /** Calls `run`, which runs the commands of an actor's step. */
  observe(actor: number, commands: readonly Command[], run: () => void): void {
    const maxDelayMs = commands.reduce((ms, command) => Math.min(ms, this.maxDelayOf(command)), Infinity);
    for (const key of this.fresh.values()) key.maxDelayMs = Math.min(key.maxDelayMs, maxDelayMs);
    for (const { name, refs } of commands) for (const ref of refs) this.noteUse(actor, name, ref);
    run();
    const used = (this.usedBy[actor] ??= new Map());
    for (const { text, refs } of commands)
      for (const ref of refs) {
        const id = idOf(ref);
        const [key] = volatileOf([ref]);
        used.set(id, ref);
        if (key?.expireAt === (this.old.get(id) ?? this.fresh.get(id))?.expireAt && !RENEWS_TTL.test(text)) continue;
        this.old.delete(id);
        if (key === undefined) this.fresh.delete(id);
        else this.fresh.set(id, { ...key, maxDelayMs });
      }
  }

  private noteUse(actor: number, command: string, key: KeyRef): void {
    const lookups = this.lookupsByKey.get(idOf(key));
    const use = `${actor} ${idOf(key)}`;
    if (lookups === undefined || (this.firstCommands.get(use) ?? command) !== command) return;
    lookups.count++;
    lookups.hasMissed ||= find(key) === null;
    if (lookups.hasMissed) lookups.hasLostKey ??= this.firstCommands.has(use);
    this.firstCommands.set(use, command);
  }

  /** Returns the first of the keys to expire, if its TTL is old and every new TTL can outlast it. */
  expirableOf(keys: readonly KeyRef[]): VolatileKey | undefined {
    const [first] = this.oldOf(keys);
    if (first === undefined) return undefined;
    return [...this.fresh.values()].every((key) => key.expireAt + key.maxDelayMs >= first.expireAt) ? first : undefined;
  }

  /**
   * Expires an old key, and those that expire no later, as if the actors had started in its last moment. Moving the
   * clock would also end the locks that the actors have taken since, which is what `pause` is for. Returns the names
   * of the other keys.
   */
  expireUpTo(last: VolatileKey): Buffer[] {
    const keys = this.oldOf(this.old.values()).filter(({ expireAt }) => expireAt <= last.expireAt);
    for (const key of keys) expire(key);
    this.noteExpiry(last);
    return keys.filter((key) => idOf(key) !== idOf(last)).map(({ name }) => name);
  }

  /** Returns the key that a pause outlasts. One with a new TTL, such as a lock, takes precedence. */
  leaseOf(actor: number, nextKeys: readonly KeyRef[]): VolatileKey | undefined {
    const keys = volatileOf([...(this.usedBy[actor]?.values() ?? []), ...nextKeys]);
    return keys.find((key) => !this.isOld(key)) ?? keys[0];
  }

  pausePast(lease: VolatileKey): void {
    if (this.isOld(lease)) this.noteExpiry(lease);
    outlast(lease);
  }

  private noteExpiry(key: VolatileKey): void {
    const rank = this.initial.findLastIndex(({ expireAt }) => expireAt <= key.expireAt);
    this.expiry = { call: this.call, rank, name: key.name };
    this.lookups = this.lookupsByKey.get(idOf(key))!;
  }

  needsLongStall(lease: VolatileKey): boolean {
    return !this.isOld(lease) && isLongLived(lease);
  }

  /** Returns how much later a command could run with the same result. */
  private maxDelayOf({ text, refs }: Command): number {
    if (this.old.size === 0 || IGNORES_OLD_VALUE.test(text)) return Infinity;
    return volatileOf(refs).reduce((ms, key) => {
      const leftMs = READS_TTL.test(text) ? 0 : key.expireAt - key.node.engine.now;
      return Math.min(ms, leftMs + (this.fresh.get(idOf(key))?.maxDelayMs ?? 0));
    }, Infinity);
  }

  private oldOf(keys: Iterable<KeyRef>): VolatileKey[] {
    return volatileOf(keys).filter((key) => this.isOld(key));
  }

  private isOld(key: VolatileKey): boolean {
    return this.old.get(idOf(key))?.expireAt === key.expireAt;
  }
}

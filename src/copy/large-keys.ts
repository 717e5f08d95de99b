/**
 * Decides which commands of a replication stream are replayed on large keys. It does no I/O.
 *
 * DUMP of a large value blocks the source, so it must not follow each small change. A replay is right only if the
 * target's copy is the source's value at a known position of the same stream. In any doubt, the key is read again.
 */
import type { StreamPosition } from './core/follow-state.js';
import type { Argument } from '../client/batch.js';
import type { StreamCommand } from './changes.js';
import type { ReadEntry } from './key-reader.js';
import { hasFieldTtlEncoding, sizeOf } from './value.js';

const LARGE_BYTES = 8 * 1024;
const MAX_KEYS = 100_000;
/** A key that expires sooner could be gone in the target before a replayed command reaches it. */
const EXPIRY_MARGIN_MS = 10_000;

export interface Replay {
  readonly commands: readonly (readonly Argument[])[];
  /** The indexes of the EXISTS commands. If one of them gives 0, the replay has built on a key that was gone. */
  readonly checks: readonly number[];
  /** True if a consumer group has moved. XCLAIM, which carries that in the stream, lacks the group's read counter. */
  readonly hasGroupChange: boolean;
}

export class LargeKeys {
  /** `position` is null until the key has been read together with it. */
  private readonly keys = new Map<string, { readonly position: StreamPosition | null; expireAt: number | null }>();

  has(id: string): boolean {
    return this.keys.has(id);
  }

  clear(): void {
    this.keys.clear();
  }

  /** Notes the value that the target has been given, or null if it has none or an unknown one. */
  note(id: string, entry: ReadEntry | null): void {
    const { keys } = this;
    keys.delete(id);
    // A field could expire in the target before a replayed command reaches it, and nothing would show that.
    if (entry === null || sizeOf(entry.value) < LARGE_BYTES || hasFieldTtlEncoding(entry.value.type)) return;
    if (keys.size === MAX_KEYS) keys.delete(keys.keys().next().value as string);
    keys.set(id, { position: entry.readAt, expireAt: entry.expireAt });
  }

  /** Returns the transaction that brings the target's copy up to date, or why there is none. */
  replayOf(id: string, key: Buffer, all: readonly StreamCommand[], wallMs: number): Replay | 'current' | 'read-again' {
    const known = this.keys.get(id);
    const position = known?.position;
    if (!known || !position || all.some(({ replid }) => replid !== position.replid)) return 'read-again';
    const newer = all.filter(({ offset }) => offset > position.offset);
    if (newer.length === 0) return 'current';
    const isNear = (): boolean => known.expireAt !== null && known.expireAt < wallMs + EXPIRY_MARGIN_MS;
    // The checks cover what the margin cannot: another clock, a slow target, and a deletion by someone else.
    const commands: (readonly Argument[])[] = [['EXISTS', key]];
    const checks = [0];
    for (const { name, args } of newer) {
      if (isNear()) return 'read-again';
      commands.push(args);
      if (name === 'persist') known.expireAt = null;
      if (name !== 'pexpireat') continue;
      known.expireAt = Number(String(args[2]));
      checks.push(commands.push(['EXISTS', key]) - 1);
    }
    return { commands, checks, hasGroupChange: newer.some(({ name }) => name === 'xclaim' || name === 'xgroup') };
  }
}

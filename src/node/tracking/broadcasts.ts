/**
 * CLIENT TRACKING BCAST: invalidates every modified key that matches a prefix, whether or not the client read it.
 *
 * Keys modified in one event-loop iteration are sent together, in one message per prefix. Prefixes are stored as latin1
 * strings, like channel names. Keys are stored as bytes.
 */
import { sameBytes } from '../../base/bytes.js';
import { ChangedKeys } from '../../keyspace/tracking/changed-keys.js';
import type { Client } from '../client.js';

interface Prefix {
  readonly bytes: Buffer;
  /** The value of the change counter when the prefix was registered. Earlier changes are not sent for this prefix. */
  readonly since: number;
  readonly clients: Set<Client>;
}

/** The callbacks that `Broadcasts` needs from its owner. */
export interface BroadcastHooks {
  send(client: Client, keys: readonly Buffer[]): void;
  /** Sends every tracking client an invalidation for all keys. */
  invalidateAll(): void;
  haveHeap(bytes: number): boolean;
  /** Calls `run` at the end of the event-loop iteration, before its replies are sent. */
  endOfIteration(run: () => void): void;
}

/** The approximate heap bytes needed per changed key while the invalidation messages are built. */
const KEY_HEAP_BYTES = 400;
/** Batches of up to this many keys skip the heap check, because they fit in the heap reserve. */
const FEW_KEYS = 1024;

export class Broadcasts {
  private readonly prefixes = new Map<string, Prefix>();
  private readonly changed: ChangedKeys;
  private isDue = false;

  constructor(
    random: () => number,
    private readonly hooks: BroadcastHooks,
  ) {
    this.changed = new ChangedKeys(random);
  }

  /** The number of registered prefixes (`tracking_total_prefixes` in INFO). */
  get count(): number {
    return this.prefixes.size;
  }

  get usedBytes(): number {
    return this.changed.usedBytes;
  }

  add(client: Client, texts: readonly string[]): void {
    for (const text of texts) {
      let prefix = this.prefixes.get(text);
      if (prefix === undefined) {
        prefix = { bytes: Buffer.from(text, 'latin1'), since: this.changed.changes, clients: new Set() };
        this.prefixes.set(text, prefix);
      }
      prefix.clients.add(client);
    }
  }

  remove(client: Client, texts: readonly string[]): void {
    for (const text of texts) {
      const prefix = this.prefixes.get(text);
      prefix?.clients.delete(client);
      if (prefix?.clients.size === 0) this.prefixes.delete(text);
    }
    if (this.prefixes.size === 0) this.changed.clear();
  }

  /** Records that a key was modified. `by` is the client's ID, or 0 if no client caused the change. */
  record(bytes: Uint8Array, offset: number, length: number, by: number): void {
    if (!this.matchesPrefix(bytes, offset, length)) return;
    if (!this.changed.record(bytes, offset, length, by)) return this.hooks.invalidateAll();
    if (this.isDue) return;
    this.isDue = true;
    this.hooks.endOfIteration(this.send);
  }

  private matchesPrefix(bytes: Uint8Array, offset: number, length: number): boolean {
    for (const { bytes: prefix } of this.prefixes.values())
      if (prefix.length <= length && sameBytes(bytes, offset, prefix, 0, prefix.length)) return true;
    return false;
  }

  private readonly send = (): void => {
    this.isDue = false;
    const { count } = this.changed;
    if (count > FEW_KEYS && !this.hooks.haveHeap(count * KEY_HEAP_BYTES)) {
      this.changed.clear();
      return this.hooks.invalidateAll();
    }
    const changed = this.changed.takeAll();
    for (const text of [...this.prefixes.keys()].sort()) {
      const prefix = this.prefixes.get(text);
      if (prefix === undefined) continue; // its last client was closed for exceeding the output buffer limit
      const { bytes, since, clients } = prefix;
      const matching = changed.filter(({ key, at }) => at >= since && bytes.equals(key.subarray(0, bytes.length)));
      const keys = matching.map(({ key }) => key);
      for (const client of clients) {
        const others = client.tracking?.noLoop === true ? matching.filter(({ by }) => by !== client.id) : null;
        const toSend = others === null ? keys : others.map(({ key }) => key);
        if (toSend.length > 0) this.hooks.send(client, toSend);
      }
    }
  };
}

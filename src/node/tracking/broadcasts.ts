/**
 * CLIENT TRACKING BCAST: clients that hear of all changes of keys that begin in a certain way, whoever has read them.
 *
 *   user:   │ since change 4711 │ clients │         keys of one turn are told together, in order, once for each prefix
 *
 * Prefixes are latin1 strings, as the names of channels; keys stay bytes.
 */
import { sameBytes } from '../../base/bytes.js';
import { ChangedKeys } from '../../keyspace/tracking/changed-keys.js';
import type { Client } from '../client.js';

interface Prefix {
  readonly bytes: Buffer;
  /** Number of changes before it was asked for: these are not told. */
  readonly since: number;
  readonly clients: Set<Client>;
}

/** The way out of here. */
export interface Caller {
  tell(client: Client, keys: readonly Buffer[]): void;
  /** Tells everybody that all keys may have changed. */
  tellAll(): void;
  haveHeap(bytes: number): boolean;
  endOfIteration(run: () => void): void;
}

/** Heap bytes for one changed key while its message is built. */
const KEY_HEAP_BYTES = 400;
/** This many keys fit into the reserve of the heap. */
const FEW_KEYS = 1024;

export class Broadcasts {
  private readonly prefixes = new Map<string, Prefix>();
  private readonly changed: ChangedKeys;
  private isDue = false;

  constructor(
    random: () => number,
    private readonly caller: Caller,
  ) {
    this.changed = new ChangedKeys(random);
  }

  /** INFO tracking_total_prefixes. */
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

  /** Notes that a key was changed by this client, or by none (0). */
  note(bytes: Uint8Array, offset: number, length: number, by: number): void {
    if (!this.isMeant(bytes, offset, length)) return;
    if (!this.changed.record(bytes, offset, length, by)) return this.caller.tellAll();
    if (this.isDue) return;
    this.isDue = true;
    this.caller.endOfIteration(this.tell);
  }

  private isMeant(bytes: Uint8Array, offset: number, length: number): boolean {
    for (const { bytes: prefix } of this.prefixes.values())
      if (prefix.length <= length && sameBytes(bytes, offset, prefix, 0, prefix.length)) return true;
    return false;
  }

  private readonly tell = (): void => {
    this.isDue = false;
    const { count } = this.changed;
    if (count > FEW_KEYS && !this.caller.haveHeap(count * KEY_HEAP_BYTES)) {
      this.changed.clear();
      return this.caller.tellAll();
    }
    const changed = this.changed.takeAll();
    for (const text of [...this.prefixes.keys()].sort()) {
      const prefix = this.prefixes.get(text);
      if (prefix === undefined) continue; // its last client was closed, since it does not read
      const { bytes, since, clients } = prefix;
      const meant = changed.filter(({ key, at }) => at >= since && bytes.equals(key.subarray(0, bytes.length)));
      const keys = meant.map(({ key }) => key);
      for (const client of clients) {
        const others = client.tracking?.noLoop === true ? meant.filter(({ by }) => by !== client.id) : null;
        const told = others === null ? keys : others.map(({ key }) => key);
        if (told.length > 0) this.caller.tell(client, told);
      }
    }
  };
}

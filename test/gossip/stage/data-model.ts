/**
 * A model of a node's data and replication: a list of writes and a replication history.
 *
 *   primary   writes  a b c d e     history 7001.1, offset 70
 *   replica   writes  a b c         the same history, offset 42: a partial resync continues from there
 *   promoted  writes  a b c f       history 7004.2, which equals 7001.1 up to offset 42
 *
 * A replica pulls before each tick if it can reach its primary. Data with an unrelated history needs a full sync, which
 * the core may refuse.
 */

import type { Millis } from '../../../src/gossip/node-table.js';
import { NEVER } from '../../../src/gossip/node-table.js';
import type { ResyncOffer } from '../../../src/gossip/failover/rescue.js';

/** The size of the PING that a primary sends to its replicas. */
const BYTES_PER_WRITE = 14;

export class DataModel {
  writes: string[] = [];
  /** The port of our primary. */
  source: number | null = null;
  synced = false;
  heardAt: Millis = NEVER;
  /** Pauses replication: the primary's writes are not applied. */
  held = false;
  writesPaused = false;
  private histories = 1;
  private earlier: { history: string; upTo: number } | null = null;
  private history: string;

  constructor(
    private readonly port: number,
    boot: number,
  ) {
    this.history = `${port}.${boot}`;
  }

  get offset(): number {
    return this.writes.length * BYTES_PER_WRITE;
  }

  follow(source: number): void {
    this.source = source;
    this.synced = false;
  }

  promote(): void {
    this.source = null;
    this.earlier = { history: this.history, upTo: this.offset };
    this.history = `${this.port}.p${++this.histories}`;
  }

  clear(): void {
    this.writes = [];
    this.history = `${this.port}.c${++this.histories}`;
    this.earlier = null;
  }

  /** Calls `may` before a full sync replaces our data. */
  pull(from: DataModel, now: Millis, may: (offer: Omit<ResyncOffer, 'emptiedEpoch'>) => boolean): void {
    this.heardAt = now;
    if (this.held) return;
    if (!this.synced || this.history !== from.history) {
      const shared =
        this.history === from.history || (from.earlier?.history === this.history && this.offset <= from.earlier.upTo);
      const offer = {
        history: shared ? ('shared' as const) : ('unknown' as const),
        keysOffered: from.writes.length,
        keysHeld: this.writes.length,
        offsetOffered: from.offset,
        offsetHeld: this.offset,
      };
      if (!shared && !may(offer)) return;
      this.history = from.history;
    }
    this.writes = [...from.writes];
    this.synced = true;
  }
}

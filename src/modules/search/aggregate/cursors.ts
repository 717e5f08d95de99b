/**
 * The open cursors of FT.AGGREGATE. A cursor holds the finished result, so writes and slot migrations between two reads
 * neither repeat nor skip a row.
 */
import type { Host } from '../../../base/host.js';
import { fail } from '../arguments.js';
import { MAX_AGGREGATION_MIB } from './meter.js';
import type { AggregateResult } from './pipeline.js';

export const MAX_CURSORS_PER_INDEX = 128;
export const MAX_IDLE_MS = 300_000;
/** Each cursor counts at least this much, which bounds their number over all indexes. */
const CURSOR_BYTES = 16 * 1024;

/** In a cluster, an ID starts with 28 bits of its node's ID. It has 52 bits, as some clients keep it in a double. */
const IDS_PER_NODE = 2 ** 24;
const baseOf = (nodeId: string): number => Number.parseInt(nodeId.slice(0, 7), 16) * IDS_PER_NODE;

export function isCursorOf(id: number, nodeId: string): boolean {
  return id > 0 && id - (id % IDS_PER_NODE) === baseOf(nodeId);
}

export interface Cursor {
  readonly index: string;
  /** The user and the user's key patterns. The rows are valid only for these. */
  readonly owner: string;
  readonly result: AggregateResult;
  readonly maxIdleMs: number;
  /** The number of rows in a reply. */
  count: number;
  position: number;
}

export class Cursors {
  bytes = 0;
  private readonly open = new Map<number, { readonly cursor: Cursor; expiresAt: number }>();

  constructor(private readonly host: Pick<Host, 'monotonicMs' | 'random'>) {}

  get size(): number {
    return this.open.size;
  }

  countOf(index: string): number {
    return [...this.open.values()].filter(({ cursor }) => cursor.index === index).length;
  }

  /** Returns the ID. It is random, so that one from before a restart or from another node finds nothing. */
  add(cursor: Cursor, nodeId?: string): number {
    this.expire();
    if (this.countOf(cursor.index) >= MAX_CURSORS_PER_INDEX) fail('Too many cursors allocated for index');
    if (this.bytes + cursor.result.bytes > MAX_AGGREGATION_MIB * 2 ** 20)
      fail(`Open cursors are limited to ${MAX_AGGREGATION_MIB} MiB. Read them to the end, or use FT.CURSOR DEL.`);
    const [base, range] = nodeId === undefined ? [0, 2 ** 30] : [baseOf(nodeId), IDS_PER_NODE / 2];
    let id = base + 1 + Math.floor(this.host.random() * range);
    while (this.open.has(id)) id++;
    this.open.set(id, { cursor, expiresAt: this.host.monotonicMs() + cursor.maxIdleMs });
    this.bytes += CURSOR_BYTES + cursor.result.bytes;
    return id;
  }

  /** Finds a cursor of this owner, and restarts its idle time. */
  use(id: number, owner: string): Cursor | undefined {
    const entry = this.open.get(id);
    const now = this.host.monotonicMs();
    if (entry?.cursor.owner !== owner || entry.expiresAt <= now) return undefined;
    entry.expiresAt = now + entry.cursor.maxIdleMs;
    return entry.cursor;
  }

  delete(id: number): void {
    this.bytes -= CURSOR_BYTES + this.open.get(id)!.cursor.result.bytes;
    this.open.delete(id);
  }

  deleteAllOf(index: string): void {
    for (const [id, { cursor }] of this.open) if (cursor.index === index) this.delete(id);
  }

  /** Deletes the cursors that have been idle for too long, and returns their number. */
  expire(): number {
    const before = this.size;
    const now = this.host.monotonicMs();
    for (const [id, { expiresAt }] of this.open) if (expiresAt <= now) this.delete(id);
    return before - this.size;
  }
}

/**
 * The open cursors of FT.AGGREGATE. A cursor holds finished rows, and the keys of the matches that it has not loaded
 * yet. So writes and slot migrations between two reads neither repeat nor skip a document that keeps matching.
 */
import type { Host } from '../../../base/host.js';
import { fail } from '../arguments.js';
import type { AggregatePlan } from '../commands/aggregate-plan.js';
import { sizeOf } from '../expression/value.js';
import { MAX_AGGREGATION_MIB } from './meter.js';
import type { AggregateResult } from './pipeline.js';
import type { RowFormat } from './reply.js';
import type { UnreadKeys } from './unread.js';

/** Each cursor counts at least this much, which bounds their number over all indexes. */
const CURSOR_BYTES = 16 * 1024;
const PLAN_FACTOR = 32;

/** In a cluster, an ID starts with 28 bits of its node's ID. It has 52 bits, as some clients keep it in a double. */
const IDS_PER_NODE = 2 ** 24;
const baseOf = (nodeId: string): number => Number.parseInt(nodeId.slice(0, 7), 16) * IDS_PER_NODE;

export function isCursorOf(id: number, nodeId: string): boolean {
  return id > 0 && id - (id % IDS_PER_NODE) === baseOf(nodeId);
}

interface Unread {
  readonly keys: UnreadKeys;
  readonly plan: AggregatePlan;
  /** The command, for the shards. */
  readonly args: string[];
  /** The settings that decided which keys matched. They may change, or differ on the node that reads a later page. */
  readonly settings: Readonly<Record<string, number>>;
}

export interface Cursor {
  readonly index: string;
  /** The user and the rules that decide which keys the user may read. The rows are valid only for these. */
  readonly owner: string;
  readonly format: RowFormat;
  result: AggregateResult;
  /** Null once `result` has all remaining rows. */
  unread: Unread | null;
  readonly maxIdleMs: number;
  /** The number of rows in a reply. */
  count: number;
  position: number;
}

/** The bytes that a cursor with these rows keeps. A plan is counted as a multiple of its arguments. */
function bytesOf({ unread }: Cursor, result: AggregateResult): number {
  return CURSOR_BYTES + result.bytes + (unread === null ? 0 : unread.keys.bytes + PLAN_FACTOR * sizeOf(unread.args));
}

export class Cursors {
  bytes = 0;
  private readonly open = new Map<number, { readonly cursor: Cursor; expiresAt: number; bytes: number }>();

  constructor(private readonly host: Pick<Host, 'monotonicMs' | 'random'>) {}

  get size(): number {
    return this.open.size;
  }

  countOf(index: string): number {
    return [...this.open.values()].filter(({ cursor }) => cursor.index === index).length;
  }

  /** Returns the ID. It is random, so that one from before a restart or from another node finds nothing. */
  add(cursor: Cursor, nodeId?: string): number {
    const bytes = bytesOf(cursor, cursor.result);
    this.grow(bytes);
    const [base, range] = nodeId === undefined ? [0, 2 ** 30] : [baseOf(nodeId), IDS_PER_NODE / 2];
    let id = base + 1 + Math.floor(this.host.random() * range);
    while (this.open.has(id)) id++;
    this.open.set(id, { cursor, expiresAt: this.host.monotonicMs() + cursor.maxIdleMs, bytes });
    return id;
  }

  /** Replaces the rows of a cursor, or throws if the memory does not suffice. */
  setRows(id: number, result: AggregateResult): void {
    const entry = this.open.get(id)!;
    const bytes = bytesOf(entry.cursor, result);
    this.grow(bytes - entry.bytes);
    entry.bytes = bytes;
    entry.cursor.result = result;
  }

  /** Whether a cursor has rows that are still to be computed. */
  hasUnread(id: number): boolean {
    return Boolean(this.open.get(id)?.cursor.unread);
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
    this.bytes -= this.open.get(id)?.bytes ?? 0;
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

  private grow(bytes: number): void {
    if (this.bytes + bytes > MAX_AGGREGATION_MIB * 2 ** 20)
      fail(`Open cursors are limited to ${MAX_AGGREGATION_MIB} MiB. Read them to the end, or use FT.CURSOR DEL.`);
    this.bytes += bytes;
  }
}

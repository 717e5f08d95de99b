/**
 * Moves slots with Valkey's or Redis' atomic slot migration, for `sextet rebalance` and the embedded cluster. Both fall
 * back to moving key by key (slots/slot-migration.ts) where the nodes cannot do it.
 */
import { parseInfo } from '../client/info.js';
import { isDurable } from '../client/durability.js';
import { parseClusterNodes } from '../client/cluster-nodes.js';
import { rangeArguments, rangesText } from '../slots/atomic/dialect.js';
import { bitmapOf, rangesIn } from '../slots/slot-set.js';

export interface AtomicMove {
  readonly slots: readonly number[];
  readonly targetId: string;
  /** Sends a command. An error reply rejects. */
  send(node: 'source' | 'target', args: string[]): Promise<unknown>;
  /** Waits before the next look at the migration's state. */
  pause(): Promise<void>;
}

export type AtomicResult = { kind: 'moved' } | { kind: 'unavailable' | 'failed'; reason: string };

const NO_PROTOCOL = "both nodes need 'compat valkey-9', or both 'compat redis-8'";
/** Redis retries a failed import until it is cancelled. Right after a node has joined, its secret may not match yet. */
const MAX_RETRIES = 3;
/** Failures before any key was sent. A Valkey source can log in to its target only if it has `masterauth`. */
const REFUSALS = ['Received error during handshake', 'Failed to AUTH'];

/** `unavailable` means that the caller should move the slots key by key. */
export async function moveAtomically(move: AtomicMove): Promise<AtomicResult> {
  const result = await attempt(move);
  if (result.kind !== 'unavailable') return result;
  const info = parseInfo(String(await move.send('source', ['INFO', 'replication'])));
  if (!isDurable(info)) return result;
  return { kind: 'failed', reason: `'durability quorum' allows only atomic migration: ${result.reason}` };
}

function unavailable(cause: unknown): AtomicResult {
  return { kind: 'unavailable', reason: cause instanceof Error ? cause.message : String(cause) };
}

async function attempt(move: AtomicMove): Promise<AtomicResult> {
  const { slots, targetId, send } = move;
  if (slots.length === 0) return { kind: 'moved' };
  const ranges = rangesIn(bitmapOf(slots));
  const bounds = rangeArguments(ranges);
  const protocols = await Promise.all([protocolOf(move, 'source'), protocolOf(move, 'target')]);
  if (protocols[0] === null || protocols[0] !== protocols[1]) return unavailable(NO_PROTOCOL);
  // A node refuses to start while any slot is open. Moving key by key completes such a slot.
  if (protocols[0] === 'redis') {
    return send('target', ['CLUSTER', 'MIGRATION', 'IMPORT', ...bounds]).then(
      (id) => awaitImport(move, String(id)),
      unavailable,
    );
  }
  const command = ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...bounds, 'NODE', targetId];
  return send('source', command).then(() => awaitExport(move, rangesText(ranges)), unavailable);
}

async function protocolOf({ send }: AtomicMove, node: 'source' | 'target'): Promise<'valkey' | 'redis' | null> {
  const nodes = String(await send(node, ['CLUSTER', 'NODES']));
  const reply = await send(node, ['COMMAND', 'INFO', 'cluster|migrateslots', 'cluster|migration']).catch(() => []);
  const [valkey, redis] = Array.isArray(reply) ? reply : [];
  if (parseClusterNodes(nodes).some(({ moves }) => moves.length > 0)) return null;
  if (Array.isArray(valkey)) return 'valkey';
  return Array.isArray(redis) ? 'redis' : null;
}

async function awaitExport({ send, pause }: AtomicMove, slots: string): Promise<AtomicResult> {
  const jobAt = async (node: 'source' | 'target', operation: string) =>
    recordsIn(await send(node, ['CLUSTER', 'GETSLOTMIGRATIONS'])).find(
      (job) => job.get('operation') === operation && job.get('slot_ranges') === slots,
    );
  for (;;) {
    // A source that has lost its last slot becomes a replica, and Valkey forgets its jobs when it loads the new data.
    const job = (await jobAt('source', 'EXPORT').catch(() => undefined)) ?? (await jobAt('target', 'IMPORT'));
    const state = job?.get('state') ?? 'failed';
    const reason = job === undefined ? 'neither node lists the migration' : job.get('message') || state;
    if (state === 'success') return { kind: 'moved' };
    if (state === 'failed' || state === 'cancelled') return failure(reason);
    await pause();
  }
}

async function awaitImport({ send, pause }: AtomicMove, id: string): Promise<AtomicResult> {
  for (;;) {
    const [task] = recordsIn(await send('target', ['CLUSTER', 'MIGRATION', 'STATUS', 'ID', id]));
    const state = task?.get('state');
    const reason = task?.get('last_error') ?? 'the target no longer lists the migration';
    if (state === 'completed') return { kind: 'moved' };
    if (task === undefined || state === 'canceled') return failure(reason);
    if (state === 'failed' && Number(task.get('retries')) >= MAX_RETRIES) {
      await send('target', ['CLUSTER', 'MIGRATION', 'CANCEL', 'ID', id]);
      return failure(reason);
    }
    await pause();
  }
}

function failure(reason: string): AtomicResult {
  return REFUSALS.some((start) => reason.startsWith(start)) ? unavailable(reason) : { kind: 'failed', reason };
}

/** Converts a reply that is a list of maps. */
function recordsIn(reply: unknown): Map<string, string>[] {
  return (Array.isArray(reply) ? reply : []).map((fields: unknown[]) => {
    const record = new Map<string, string>();
    for (let i = 0; i + 1 < fields.length; i += 2) record.set(String(fields[i]), String(fields[i + 1]));
    return record;
  });
}

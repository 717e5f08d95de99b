/** Moves slots with Valkey's or Redis' atomic slot migration, where both nodes can do that. */
import { isDurable } from '../../client/durability.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { rangeArguments, rangesText } from '../../slots/atomic/dialect.js';
import { sleep } from '../net/client-host.js';
import { withoutArguments } from '../net/errors.js';
import { arrayOf } from '../net/reply-decoder.js';
import { formatRanges, rangesOf } from '../plan.js';
import { ask, infoOf, ownLineOf, send, waitUntil } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import type { ReachableNode } from './survey.js';

type AtomicMove = Transfer<ReachableNode>;

export type AtomicResult = { kind: 'moved' } | { kind: 'unavailable' | 'failed'; reason: string };

const NO_PROTOCOL = "both nodes need 'compat valkey-9', or both 'compat redis-8'";
/** Redis retries a failed import until it is cancelled. Right after a node has joined, its secret may not match yet. */
const MAX_RETRIES = 3;
/** Failures before any key was sent. A Valkey source can log in to its target only if it has `masterauth`. */
const REFUSALS = ['Received error during handshake', 'Failed to AUTH'];

const POLL_INTERVAL_MS = 10;
const ENDED = ['success', 'failed', 'cancelled', 'completed', 'canceled'];

/** `unavailable` means that the caller should move the slots key by key. */
export async function moveAtomically(move: AtomicMove): Promise<AtomicResult> {
  const result = await attempt(move);
  if (result.kind !== 'unavailable' || !isDurable(await infoOf(move.from, 'replication'))) return result;
  return { kind: 'failed', reason: `'durability quorum' allows only atomic migration: ${result.reason}` };
}

/**
 * Waits for the migrations that an earlier run has left running on a node, and returns true if its slots have
 * changed since the survey. Redis would retry a failed import until it is cancelled.
 */
export async function awaitRunningMoves(node: ReachableNode): Promise<boolean> {
  const protocol = await protocolOf(node);
  if (protocol === null) return false;
  await waitUntil(node, 'the end of an earlier slot migration', async () => {
    const listing = protocol === 'valkey' ? ['GETSLOTMIGRATIONS'] : ['MIGRATION', 'STATUS', 'ALL'];
    const jobs = recordsIn(await ask(node, 'CLUSTER', ...listing));
    for (const job of jobs.filter((one) => one.get('state') === 'failed' && one.get('operation') === 'import'))
      await ask(node, 'CLUSTER', 'MIGRATION', 'CANCEL', 'ID', job.get('id') ?? '');
    const isRunning = jobs.some((job) => !ENDED.includes(job.get('state') ?? ''));
    return isRunning ? [`${node.member.name} is migrating slots`] : [];
  });
  return formatRanges((await ownLineOf(node)).slots) !== formatRanges(node.line.slots);
}

function unavailable(reason: string): AtomicResult {
  return { kind: 'unavailable', reason };
}

async function attempt(move: AtomicMove): Promise<AtomicResult> {
  const { from, to, slots } = move;
  const [protocol, other] = await Promise.all([protocolOf(from), protocolOf(to)]);
  if (protocol === null || protocol !== other) return unavailable(NO_PROTOCOL);
  // A node refuses to start while any slot is open.
  const lines = await Promise.all([ownLineOf(from), ownLineOf(to)]);
  if (lines.some(({ moves }) => moves.length > 0)) return unavailable('a slot is open');
  const ranges = rangesOf(slots);
  const reply = await (protocol === 'redis'
    ? ask(to, 'CLUSTER', 'MIGRATION', 'IMPORT', ...rangeArguments(ranges))
    : ask(from, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...rangeArguments(ranges), 'NODE', to.id));
  if (reply instanceof ReplyError) return unavailable(withoutArguments(reply));
  return protocol === 'redis' ? awaitImport(to, String(reply)) : awaitExport(move, rangesText(ranges));
}

async function protocolOf(node: ReachableNode): Promise<'valkey' | 'redis' | null> {
  const [valkey, redis] = arrayOf(await ask(node, 'COMMAND', 'INFO', 'cluster|migrateslots', 'cluster|migration'));
  if (Array.isArray(valkey)) return 'valkey';
  return Array.isArray(redis) ? 'redis' : null;
}

async function awaitExport({ from, to }: AtomicMove, slots: string): Promise<AtomicResult> {
  const jobAt = async (node: ReachableNode, operation: string): Promise<Map<string, string> | undefined> =>
    recordsIn(await ask(node, 'CLUSTER', 'GETSLOTMIGRATIONS')).find(
      (job) => job.get('operation') === operation && job.get('slot_ranges') === slots,
    );
  for (;;) {
    // A source that has lost its last slot becomes a replica, and Valkey forgets its jobs when it loads the new data.
    const job = (await jobAt(from, 'EXPORT')) ?? (await jobAt(to, 'IMPORT'));
    const state = job?.get('state') ?? 'failed';
    const reason = job === undefined ? 'neither node lists the migration' : job.get('message') || state;
    if (state === 'success') return { kind: 'moved' };
    if (state === 'failed' || state === 'cancelled') return failure(reason);
    await sleep(from.connection.host, POLL_INTERVAL_MS);
  }
}

async function awaitImport(to: ReachableNode, id: string): Promise<AtomicResult> {
  for (;;) {
    const [task] = recordsIn(await send(to, 'CLUSTER', 'MIGRATION', 'STATUS', 'ID', id));
    const state = task?.get('state');
    const reason = task?.get('last_error') ?? 'the target no longer lists the migration';
    if (state === 'completed') return { kind: 'moved' };
    if (task === undefined || state === 'canceled') return failure(reason);
    if (state === 'failed' && Number(task.get('retries')) >= MAX_RETRIES) {
      await send(to, 'CLUSTER', 'MIGRATION', 'CANCEL', 'ID', id);
      return failure(reason);
    }
    await sleep(to.connection.host, POLL_INTERVAL_MS);
  }
}

function failure(reason: string): AtomicResult {
  return REFUSALS.some((start) => reason.startsWith(start)) ? unavailable(reason) : { kind: 'failed', reason };
}

/** Converts a reply that is a list of maps. */
function recordsIn(reply: Reply): Map<string, string>[] {
  return arrayOf(reply)
    .map(arrayOf)
    .map((fields) => {
      const record = new Map<string, string>();
      for (let i = 0; i + 1 < fields.length; i += 2) record.set(String(fields[i]), String(fields[i + 1]));
      return record;
    });
}

/** Moves slots with Valkey's or Redis' atomic slot migration, where both nodes can do that. */
import type { NodeLine } from '../parsers/cluster-nodes.js';
import { isDurable } from '../parsers/durability.js';
import { fieldOf, parseInfo } from '../parsers/info.js';
import { ReplyError } from '../resp/reply-reader.js';
import { rangeArguments, rangesText } from '../slots/atomic/dialect.js';
import { sleep } from '../client/client-host.js';
import { withoutArguments } from '../client/errors.js';
import { arrayOf } from '../client/reply-decoder.js';
import { formatRanges, rangesOf } from '../slots/role-plan.js';
import { needsReplicasToWrite } from './acceptance.js';
import { Refusal } from './errors.js';
import { ask, missingAfter, ownLineOf, recordsIn, send, waitUntil } from './operations.js';
import { type Need, refusalsOf, requireCommands } from './permissions.js';
import type { Transfer } from './rebalance-plan.js';
import type { ReachableNode } from './survey.js';

export type Protocol = 'valkey' | 'redis';

interface AtomicMove extends Transfer<ReachableNode> {
  readonly protocol: Protocol;
  /** Polled while the job runs. True cancels it. */
  mustCancel(): Promise<boolean>;
}

export type AtomicResult = { kind: 'moved' } | { kind: 'unavailable' | 'failed'; reason: string };

const ONLY_ATOMIC = "'durability quorum' allows only atomic migration";
const NO_PROTOCOL = "both nodes need 'compat valkey-9', or both 'compat redis-8'";
/** Redis retries a failed import until it is cancelled. Right after a node has joined, its secret may not match yet. */
const MAX_RETRIES = 3;
/** Failures before any key was sent. A Valkey source can log in to its target only if it has `masterauth`. */
const REFUSALS = ['Received error during handshake', 'Failed to AUTH'];

const POLL_INTERVAL_MS = 10;
const HANDOFF_MS = 10_000;
/** After the stop signal, a job gets this long to end by itself. */
const STOPPING_MS = 2000;
const ENDED = ['success', 'failed', 'cancelled', 'completed', 'canceled'];

/** Decides how the slots move. Null means key by key. Throws if they cannot move at all. */
export async function chooseProtocol({ from, to }: Transfer<ReachableNode>): Promise<Protocol | null> {
  const [protocol, other] = await Promise.all([protocolOf(from), protocolOf(to)]);
  // While a real Redis 8 has too few replicas, it drops the keys that it imports, and still completes the job.
  const mayDropKeys = protocol === 'redis' && needsReplicasToWrite(to) && fieldOf(to.info, 'sextet_version') === '';
  const isRequired = isDurable(parseInfo(from.info));
  if (protocol === null || protocol !== other || mayDropKeys) {
    if (!isRequired) return null;
    throw new Refusal(
      `Cannot move slots from ${from.member.name} to ${to.member.name}: ${ONLY_ATOMIC}: ${NO_PROTOCOL}`,
    );
  }
  const need: Need = protocol === 'redis' ? [to, ['CLUSTER MIGRATION']] : [from, ['CLUSTER MIGRATESLOTS']];
  if (isRequired) await requireCommands([need]);
  return isRequired || (await refusalsOf(need)).length === 0 ? protocol : null;
}

/** `unavailable` means that the caller should move the slots key by key. */
export async function moveAtomically(move: AtomicMove): Promise<AtomicResult> {
  const result = await attempt(move);
  if (result.kind !== 'unavailable' || !isDurable(parseInfo(move.from.info))) return result;
  return { kind: 'failed', reason: `${ONLY_ATOMIC}: ${result.reason}` };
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
  const { from, to, slots, protocol } = move;
  // A node refuses to start while any slot is open.
  const lines = await Promise.all([ownLineOf(from), ownLineOf(to)]);
  if (lines.some(({ moves }) => moves.length > 0)) return unavailable('a slot is open');
  const ranges = rangesOf(slots);
  const reply = await (protocol === 'redis'
    ? ask(to, 'CLUSTER', 'MIGRATION', 'IMPORT', ...rangeArguments(ranges))
    : ask(from, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...rangeArguments(ranges), 'NODE', to.id));
  if (reply instanceof ReplyError) return unavailable(withoutArguments(reply));
  if (protocol === 'valkey') {
    const cancel = (): Promise<unknown> => ask(from, 'CLUSTER', 'CANCELSLOTMIGRATIONS');
    return awaitEnd(move, () => exportState(move, rangesText(ranges)), cancel);
  }
  const id = String(reply);
  const cancel = (): Promise<unknown> => ask(to, 'CLUSTER', 'MIGRATION', 'CANCEL', 'ID', id);
  return awaitEnd(move, () => importState(to, id), cancel);
}

async function protocolOf(node: ReachableNode): Promise<Protocol | null> {
  const [valkey, redis] = arrayOf(await ask(node, 'COMMAND', 'INFO', 'cluster|migrateslots', 'cluster|migration'));
  if (Array.isArray(valkey)) return 'valkey';
  return Array.isArray(redis) ? 'redis' : null;
}

async function exportState({ from, to }: AtomicMove, slots: string): Promise<AtomicResult | null> {
  const jobAt = async (node: ReachableNode, operation: string): Promise<Map<string, string> | undefined> =>
    recordsIn(await ask(node, 'CLUSTER', 'GETSLOTMIGRATIONS')).find(
      (job) => job.get('operation') === operation && job.get('slot_ranges') === slots,
    );
  // A source that has lost its last slot becomes a replica, and Valkey forgets its jobs when it loads the new data.
  const job = (await jobAt(from, 'EXPORT')) ?? (await jobAt(to, 'IMPORT'));
  const state = job?.get('state') ?? 'failed';
  if (!ENDED.includes(state)) return null;
  if (state === 'success') return { kind: 'moved' };
  return failure(job === undefined ? 'neither node lists the migration' : job.get('message') || state);
}

async function importState(to: ReachableNode, id: string): Promise<AtomicResult | null> {
  const [task] = recordsIn(await send(to, 'CLUSTER', 'MIGRATION', 'STATUS', 'ID', id));
  const state = task?.get('state') ?? 'canceled';
  if (state === 'failed' ? Number(task?.get('retries')) < MAX_RETRIES : !ENDED.includes(state)) return null;
  if (state === 'completed') return { kind: 'moved' };
  if (state === 'failed') await send(to, 'CLUSTER', 'MIGRATION', 'CANCEL', 'ID', id);
  return failure(task ? task.get('last_error') || state : 'the target no longer lists the migration');
}

/**
 * Waits for the end of a job, for which `stateOf` returns null while it runs. The owner of the slots says whether it
 * has succeeded: the list of jobs can lack it, or have an earlier one for the same slots.
 */
async function awaitEnd(
  { from, to, slots, mustCancel }: AtomicMove,
  stateOf: () => Promise<AtomicResult | null>,
  cancel: () => Promise<unknown>,
): Promise<AtomicResult> {
  const { host } = to.connection;
  const [first = 0] = slots;
  for (let stoppingMs = 0; ; await sleep(host, POLL_INTERVAL_MS)) {
    // One node lists the job as running for as long as the other is frozen.
    const [ended] = await Promise.all([stateOf(), ask(from, 'PING'), ask(to, 'PING')]).catch(async (error) => {
      await cancel().catch(() => null); // the first failure is the one to report
      throw error;
    });
    if (ended !== null) {
      // Under `durability quorum`, the target takes the slots some time after the source has reported success.
      const missing = await missingAfter(ended.kind === 'moved' ? HANDOFF_MS : 0, to, async () => {
        const [source, target] = await Promise.all([ownLineOf(from), ownLineOf(to)]);
        const owns = (line: NodeLine): boolean => line.slots.some((range) => range.from <= first && first <= range.to);
        return owns(target) || (ended.kind === 'moved' && source.role === 'primary' && !owns(source))
          ? []
          : ['a claim'];
      });
      if (missing.length === 0) return { kind: 'moved' };
      return ended.kind === 'moved' ? failure('the job has ended, but the target has not taken the slots') : ended;
    }
    const isStopped = to.signal?.aborted && (stoppingMs += POLL_INTERVAL_MS) >= STOPPING_MS;
    if (isStopped || (await mustCancel())) await cancel();
  }
}

function failure(reason: string): AtomicResult {
  return REFUSALS.some((start) => reason.startsWith(start)) ? unavailable(reason) : { kind: 'failed', reason };
}

/** Moves slots between the nodes of an embedded cluster, atomically if their profile can and otherwise key by key. */
import { parseClusterNodes } from '../client/cluster-nodes.js';
import {
  type Migration,
  type MigrationPlan,
  migrateCommand,
  migrateSlots,
  openSlots,
} from '../slots/slot-migration.js';
import { moveAtomically } from './atomic-move.js';
import { SextetError } from './error.js';
import { bytesOf, type CommandRunner, executeAll, listOf } from './connection.js';
import type { TestClusterNode } from './cluster-node.js';

/** The maximum number of keys in one MIGRATE. */
const BATCH_SIZE = 100;
const TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 5;

/** `elapse` waits on the nodes' clock. */
export async function moveSlots(
  slots: readonly number[],
  from: TestClusterNode,
  to: TestClusterNode,
  elapse: (ms: number) => Promise<void>,
): Promise<void> {
  const result = await from.withAdminConnection((source) =>
    to.withAdminConnection((target) =>
      moveAtomically({
        slots,
        targetId: to.id,
        send: (node, args) => (node === 'source' ? source : target).execute(args),
        pause: () => elapse(POLL_INTERVAL_MS),
      }),
    ),
  );
  if (result.kind === 'unavailable') return moveKeyByKey(slots, from, to);
  if (result.kind === 'failed')
    throw new SextetError('UNSUPPORTED', `Cannot move slots from ${from.address} to ${to.address}: ${result.reason}`);
}

export function moveKeyByKey(slots: readonly number[], from: TestClusterNode, to: TestClusterNode): Promise<void> {
  return run(migrateSlots, slots, from, to);
}

/** Marks the slots as migrating and importing, and moves no keys. */
export function startMovingSlots(slots: readonly number[], from: TestClusterNode, to: TestClusterNode): Promise<void> {
  return run(openSlots, slots, from, to);
}

/** Moves the keys of the slots, and leaves the slots open. `moveKeyByKey` completes the migration. */
export function moveKeysOnly(slots: readonly number[], from: TestClusterNode, to: TestClusterNode): Promise<void> {
  return run(migrateSlots, slots, from, to, 'assign');
}

/** Moves one key of an open slot, if the key exists. */
export function moveOneKey(key: Buffer, from: TestClusterNode, to: TestClusterNode): Promise<void> {
  function* steps(plan: MigrationPlan): Migration<Buffer> {
    yield { kind: 'move-keys', node: 'source', keys: [key], commands: [migrateCommand(plan, [key])] };
  }
  return run(steps, [], from, to);
}

/** Returns the ID of the target of each open slot. Both sides are read, because a failover can remove either mark. */
export async function findOpenSlots(primaries: readonly TestClusterNode[]): Promise<Map<number, string>> {
  const targetIds = new Map<number, string>();
  for (const node of primaries) {
    const text = bytesOf(await node.withAdminConnection((runner) => runner.execute(['CLUSTER', 'NODES'])));
    for (const { slot, way, peerId } of parseClusterNodes(text).flatMap((line) => line.moves))
      targetIds.set(slot, way === 'to' ? peerId : node.id);
  }
  return targetIds;
}

function run(
  steps: (plan: MigrationPlan) => Migration<Buffer>,
  slots: readonly number[],
  from: TestClusterNode,
  to: TestClusterNode,
  stopAt?: 'assign',
): Promise<void> {
  return from.withAdminConnection((source) =>
    to.withAdminConnection(async (target) => {
      const auth = await authArguments(target);
      const plan = { slots, sourceId: from.id, targetId: to.id, target: to, auth };
      const migration = steps({ ...plan, batchSize: BATCH_SIZE, timeoutMs: TIMEOUT_MS });
      for (let next = migration.next(); !next.done && next.value.kind !== stopAt; ) {
        const { kind, node, commands } = next.value;
        const [reply] = await executeAll(node === 'source' ? source : target, commands);
        next = migration.next(kind === 'list-keys' ? (listOf(reply) as readonly Buffer[]) : undefined);
      }
    }),
  );
}

/** MIGRATE logs in to the target as its replicas do, or else with its password. */
async function authArguments(target: CommandRunner): Promise<string[]> {
  const replies = await executeAll(
    target,
    ['masteruser', 'masterauth', 'requirepass'].map((name) => ['CONFIG', 'GET', name]),
  );
  const [user, replicaPassword, password] = replies.map((reply) =>
    Buffer.from(bytesOf(listOf(reply)[1]), 'latin1').toString(),
  );
  if (user && replicaPassword) return ['AUTH2', user, replicaPassword];
  const secret = password || replicaPassword;
  return secret ? ['AUTH', secret] : [];
}

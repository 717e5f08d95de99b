/** Promotes a replica: with CLUSTER FAILOVER in a cluster, otherwise with FAILOVER or REPLICAOF. */
import { inSyncNodesOf, isDurable } from '../../client/durability.js';
import { formatAddress, resolveLoopback } from '../../client/address.js';
import { fieldOf, parseInfo, replicasOf as connectedReplicasOf } from '../../client/info.js';
import { slotsIn } from '../plan.js';
import { UserError } from '../user-error.js';
import { until } from '../wait.js';
import { primariesOf, replicasOf, send, setSlots, viewOf, waitForAgreement, waitUntil } from './operations.js';
import { isReachable, type ReachableNode, type Survey, type SurveyedNode } from './survey.js';

/** `force` does not wait for the primary, and `takeover` does not wait for the votes of the other primaries either. */
export type FailoverMode = 'coordinated' | 'force' | 'takeover';

/** The time that a standalone primary pauses writes for its replica to catch up. Redis Cluster uses the same. */
const CATCH_UP_TIMEOUT_MS = 5_000;
const CLUSTER_ATTEMPTS = 3;

/** Returns `node` if it is a replica. For a primary, returns the replica that has received the most data. */
export function replicaToPromote(survey: Survey, node: SurveyedNode): ReachableNode {
  if (isReachable(node) && node.line.role === 'replica') return node;
  const offsetOf = ({ info }: ReachableNode) => Number(fieldOf(info, 'master_repl_offset'));
  const isInSync = ({ info, id }: ReachableNode) => Number(inSyncNodesOf(parseInfo(info)).includes(id));
  const [best] = replicasOf(survey, node).sort((a, b) => isInSync(b) - isInSync(a) || offsetOf(b) - offsetOf(a));
  if (best) return best;
  throw new UserError(node.failure ?? `${node.member.name} has no reachable replica to fail over to`);
}

export async function failOver(survey: Survey, replica: ReachableNode, mode: FailoverMode): Promise<void> {
  const nodes = survey.nodes.filter(isReachable);
  const primary = nodes.find(({ id }) => id === replica.line.primaryId);
  if (mode === 'coordinated' && (!primary || replica.usage?.lagBytes === null)) {
    throw new UserError(
      `${replica.member.name} has no link to its primary. Use --force to promote it anyway, which loses the writes that it has not received`,
    );
  }
  if (!survey.isStandalone) {
    await promoteInCluster(replica, mode);
    return waitForAgreement(nodes);
  }
  if (mode === 'coordinated' && primary) await handOver(primary, replica);
  else await send(replica, 'REPLICAOF', 'NO', 'ONE');
  const shard = nodes.filter((node) => node === primary || node.line.primaryId === replica.line.primaryId);
  await repoint(shard, replica, primary);
}

/**
 * Makes a promoted replica take its primary's place in key-by-key migrations, and returns their slots. Only Valkey
 * replicates CLUSTER SETSLOT, and clients cannot reach the keys that have moved unless the slot is open on both sides.
 * `survey` is from before the failover. The other side is read again, because a migration may have ended since.
 */
export async function reopenSlots(survey: Survey, promoted: ReachableNode): Promise<number[]> {
  const { primaryId } = promoted.line;
  const primaries = primariesOf(survey);
  const former = primaries.find(({ id }) => id === primaryId);
  const lineOf = async (node: ReachableNode) => (await viewOf(node)).lines.get(node.id) ?? node.line;
  const reopened: number[] = [];
  for (const peer of primaries.filter((node) => node !== former && node.line.moves.length > 0)) {
    const owned = new Set(slotsIn((await lineOf(promoted)).slots));
    for (const { slot, way, peerId } of (await lineOf(peer)).moves) {
      if ((peerId !== primaryId && peerId !== promoted.id) || owned.has(slot) !== (way === 'from')) continue;
      // A node also imports a slot of which it has outdated keys. Clients must not be sent there.
      const wasOpen = former?.line.moves.some((move) => move.slot === slot && move.peerId === peer.id) ?? true;
      if (way === 'from' && !wasOpen) continue;
      const [source, target] = way === 'to' ? [peer, promoted] : [promoted, peer];
      await setSlots(target, [slot], 'IMPORTING', source.id);
      await setSlots(source, [slot], 'MIGRATING', target.id);
      reopened.push(slot);
    }
  }
  return reopened.sort((a, b) => a - b);
}

/** A replica silently gives up a manual failover after five seconds, so the command is repeated. */
async function promoteInCluster(replica: ReachableNode, mode: FailoverMode): Promise<void> {
  const isPromoted = async () => (await replicationField(replica, 'role')) === 'master' || null;
  for (let attempt = 0; attempt < CLUSTER_ATTEMPTS; attempt++) {
    await send(replica, 'CLUSTER', 'FAILOVER', ...(mode === 'coordinated' ? [] : [mode.toUpperCase()]));
    if (await until(isPromoted, { everyMs: 25, atMostMs: 2 * CATCH_UP_TIMEOUT_MS })) return;
  }
  throw new UserError(
    `${replica.member.name} is still a replica after ${CLUSTER_ATTEMPTS} attempts. It needs the votes of most ${isDurable(parseInfo(replica.info)) ? 'nodes' : 'primaries'}; see its log for the reason`,
  );
}

async function replicationField(node: ReachableNode, name: string): Promise<string> {
  return fieldOf(String(await send(node, 'INFO', 'replication')), name);
}

/** Returns the address by which the primary knows a replica. FAILOVER TO accepts no other. */
function addressAt(primary: ReachableNode | undefined, replica: ReachableNode) {
  const own = { host: replica.host, port: replica.member.port };
  const candidates = connectedReplicasOf(parseInfo(primary?.info ?? '')).filter(({ port }) => port === own.port);
  const exact = candidates.find(
    (one) => primary && formatAddress(resolveLoopback(one, primary.line)) === formatAddress(own),
  );
  return exact ?? (candidates.length === 1 ? candidates[0] : null) ?? own;
}

async function handOver(primary: ReachableNode, replica: ReachableNode): Promise<void> {
  const { host, port } = addressAt(primary, replica);
  await waitUntil('the replica to finish its synchronization', async () => {
    const replicas = connectedReplicasOf(parseInfo(String(await send(primary, 'INFO', 'replication'))));
    return replicas.some((one) => one.port === port && one.state === 'online')
      ? []
      : [`${replica.member.name} is not online`];
  });
  await send(primary, 'FAILOVER', 'TO', host, port, 'TIMEOUT', CATCH_UP_TIMEOUT_MS);
  await waitUntil('the failover', async () => {
    const state = await replicationField(primary, 'master_failover_state');
    return state === 'no-failover' ? [] : [`${primary.member.name} is in state ${state}`];
  });
  if ((await replicationField(primary, 'role')) === 'master')
    throw new UserError(
      `${primary.member.name} aborted the failover and is still the primary. See its log for the reason`,
    );
}

/** Points the other servers at the promoted replica, and saves the new roles as Sentinel does. */
async function repoint(
  shard: readonly ReachableNode[],
  promoted: ReachableNode,
  primary?: ReachableNode,
): Promise<void> {
  const { host, port } = addressAt(primary, promoted);
  const others = shard.filter((node) => node !== promoted);
  for (const node of others) await send(node, 'REPLICAOF', host, port);
  for (const node of shard) if (fieldOf(node.info, 'config_file') !== '') await send(node, 'CONFIG', 'REWRITE');
  await waitUntil('the replicas to reconnect', async () => {
    const states = await Promise.all(others.map((node) => replicationField(node, 'master_link_status')));
    return others.filter((_, i) => states[i] !== 'up').map(({ member }) => `${member.name} has no link`);
  });
}

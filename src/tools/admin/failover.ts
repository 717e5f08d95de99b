/** Promotes a replica: with CLUSTER FAILOVER in a cluster, otherwise with FAILOVER or REPLICAOF. */
import { inSyncNodesOf, isDurable } from '../../client/durability.js';
import { formatAddress, resolveLoopback } from '../../client/address.js';
import { fieldOf, parseInfo, replicasOf as connectedReplicasOf } from '../../client/info.js';
import { firstFew, UserError } from '../user-error.js';
import {
  isReplica,
  missingAfter,
  NodeDown,
  Refusal,
  replicasOf,
  send,
  viewOf,
  waitForAgreement,
  waitUntil,
} from './operations.js';
import { isReachable, type ReachableNode, type Survey, type SurveyedNode } from './survey.js';

/** `force` does not wait for the primary, and `takeover` does not wait for the votes of the other primaries either. */
export type FailoverMode = 'coordinated' | 'force' | 'takeover';

/** The time that a standalone primary pauses writes for its replica to catch up. Redis Cluster uses the same. */
const CATCH_UP_TIMEOUT_MS = 5_000;
/** A primary votes for a shard only once in two node timeouts, which are 30 seconds by default. */
const CLUSTER_ATTEMPTS = 8;
const ATTEMPT_MS = CATCH_UP_TIMEOUT_MS + 1000;

/** Returns `node` if it is a replica. For a primary, returns the replica that has received the most data. */
export function replicaToPromote(survey: Survey, node: SurveyedNode): ReachableNode {
  if (isReachable(node) && node.line.role === 'replica') return node;
  const offsetOf = ({ info }: ReachableNode) => Number(fieldOf(info, 'master_repl_offset'));
  const isInSync = ({ info, id }: ReachableNode) => Number(inSyncNodesOf(parseInfo(info)).includes(id));
  const [best] = replicasOf(survey, node).sort((a, b) => isInSync(b) - isInSync(a) || offsetOf(b) - offsetOf(a));
  if (best) return best;
  throw new (node.failure === null ? Refusal : NodeDown)(
    node.failure ?? `${node.member.name} has no reachable replica to fail over to`,
  );
}

export async function failOver(survey: Survey, replica: ReachableNode, mode: FailoverMode): Promise<void> {
  const nodes = survey.nodes.filter(isReachable);
  const primary = nodes.find(({ id }) => id === replica.line.primaryId);
  if (mode === 'coordinated' && (!primary || replica.usage?.lagBytes === null)) {
    const down = survey.nodes.find(({ id }) => id === replica.line.primaryId)?.failure;
    throw new NodeDown(
      `${down ? `${down}\n` : ''}${replica.member.name} has no link to its primary. Use --force to promote it anyway, which loses the writes that it has not received`,
    );
  }
  if (!survey.isStandalone) {
    if (mode !== 'takeover') await requireMajority(survey, replica);
    await promoteInCluster(replica, mode);
    return waitForAgreement(nodes);
  }
  if (mode === 'coordinated' && primary) await handOver(primary, replica);
  else await send(replica, 'REPLICAOF', 'NO', 'ONE');
  const shard = nodes.filter((node) => node === primary || node.line.primaryId === replica.line.primaryId);
  await repoint(shard, replica, primary);
}

/** A voter counts as down only if the replica agrees, because this program may be the only one that cannot reach it. */
async function requireMajority(survey: Survey, replica: ReachableNode): Promise<void> {
  const allVote = isDurable(parseInfo(replica.info));
  const voters = [...(await viewOf(replica)).lines.values()].filter(({ slots }) => allVote || slots.length > 0);
  const down = voters
    .filter(({ linked, isPingPending }) => !linked || isPingPending)
    .flatMap((voter) => survey.nodes.find(({ id }) => id === voter.id)?.failure ?? []);
  if (down.length === 0 || 2 * down.length < voters.length) return;
  throw new NodeDown(`${replica.member.name} cannot get a majority of the ${voters.length} votes:\n${firstFew(down)}`);
}

/** A replica silently gives up a manual failover after five seconds, so the command is repeated. */
async function promoteInCluster(replica: ReachableNode, mode: FailoverMode): Promise<void> {
  const pending = async (): Promise<string[]> => ((await isReplica(replica)) ? ['the promotion'] : []);
  for (let attempt = 0; attempt < CLUSTER_ATTEMPTS; attempt++) {
    await send(replica, 'CLUSTER', 'FAILOVER', ...(mode === 'coordinated' ? [] : [mode.toUpperCase()]));
    if ((await missingAfter(ATTEMPT_MS, replica, pending)).length === 0) return;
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
  await waitUntil(primary, 'the replica to finish its synchronization', async () => {
    const replicas = connectedReplicasOf(parseInfo(String(await send(primary, 'INFO', 'replication'))));
    return replicas.some((one) => one.port === port && one.state === 'online')
      ? []
      : [`${replica.member.name} is not online`];
  });
  await send(primary, 'FAILOVER', 'TO', host, port, 'TIMEOUT', CATCH_UP_TIMEOUT_MS);
  await waitUntil(primary, 'the failover', async () => {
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
  await waitUntil(promoted, 'the replicas to reconnect', async () => {
    const states = await Promise.all(others.map((node) => replicationField(node, 'master_link_status')));
    return others.filter((_, i) => states[i] !== 'up').map(({ member }) => `${member.name} has no link`);
  });
}

/** Promotes a replica: with CLUSTER FAILOVER in a cluster, otherwise with FAILOVER or REPLICAOF. */
import type { NodeLine } from '../parsers/cluster-nodes.js';
import { inSyncNodesOf, isDurable } from '../parsers/durability.js';
import { formatAddress, resolveLoopback } from '../parsers/address.js';
import { field, fieldOf, parseInfo, replicasOf as connectedReplicasOf } from '../parsers/info.js';
import { firstFew, UserError } from '../system/user-error.js';
import { type MissingData, missingDataOf } from './decisions.js';
import { checkDefinitions } from './definitions.js';
import { amend, ChangeError, NodeDown, Refusal } from './errors.js';
import { findOpenSlots, reopen } from './open-slots.js';
import {
  findNode,
  infoOf,
  isReplica,
  missingAfter,
  primariesOf,
  replicasOf,
  send,
  viewOf,
  waitForAgreement,
  waitUntil,
} from './operations.js';
import { type Operator, repeat } from './operator.js';
import { type Need, requireCommands } from './permissions.js';
import { isReachable, type ReachableNode, type Survey, type SurveyedNode } from './survey.js';

/** `force` does not wait for the primary, and `takeover` does not wait for the votes of the other primaries either. */
export type FailoverMode = 'coordinated' | 'force' | 'takeover';

/** The time that a standalone primary pauses writes for its replica to catch up. Redis Cluster uses the same. */
const CATCH_UP_TIMEOUT_MS = 5_000;
/** A primary votes for a shard only once in two node timeouts, which are 30 seconds by default. */
const CLUSTER_ATTEMPTS = 8;
const ATTEMPT_MS = CATCH_UP_TIMEOUT_MS + 1000;

export interface Promotion {
  /** From before the failover. Its connections are closed. */
  readonly survey: Survey;
  readonly replica: ReachableNode;
  /** The slots of the key-by-key migrations in which the replica has taken its primary's place. */
  readonly reopened: readonly number[];
}

/** Only Valkey replicates CLUSTER SETSLOT, so the shard's open slots are opened again after the promotion. */
export async function promoteAndReopen(operator: Operator, reference: string, mode: FailoverMode): Promise<Promotion> {
  const { survey, replica } = await operator.withSurvey(async (found) => {
    const chosen = replicaToPromote(found, findNode(found, reference));
    await checkFailover(operator, found, chosen, mode);
    operator.progress.step(`promoting ${chosen.member.name}`);
    await failOver(found, chosen, mode).catch((error) => {
      if (!(error instanceof UserError) || found.isStandalone || operator.advice === '') throw error;
      const again = `If ${chosen.member.name} is still a replica, name it in a second run.`;
      throw amend(error, 'advice', `${again} ${operator.advice}`);
    });
    return { survey: found, replica: chosen };
  });
  // A node also imports a slot of which it has outdated keys. Clients must not be sent there.
  const former = primariesOf(survey).find(({ id }) => id === replica.line.primaryId);
  const isMigration = (node: ReachableNode, { way, peerId }: NodeLine['moves'][number]): boolean =>
    way === 'to'
      ? node === former || [replica.id, replica.line.primaryId].includes(peerId)
      : !former && peerId === replica.line.primaryId;
  const slots = new Set(
    primariesOf(survey).flatMap((node) =>
      node.line.moves.flatMap((move) => (isMigration(node, move) ? move.slot : [])),
    ),
  );
  if (slots.size === 0) return { survey, replica, reopened: [] };
  const reopened = await repeat(operator, async (now) => {
    await waitForAgreement(now.nodes.filter(isReachable));
    const open = (await findOpenSlots(now, [])).filter(({ slot, target }) => slots.has(slot) && target !== undefined);
    await reopen(open);
    return open.map(({ slot }) => slot);
  });
  return { survey, replica, reopened };
}

/** Returns `node` if it is a replica. For a primary, returns the replica that has received the most data. */
function replicaToPromote(survey: Survey, node: SurveyedNode): ReachableNode {
  if (isReachable(node) && node.line.role === 'replica') return node;
  const offsetOf = ({ info }: ReachableNode) => Number(fieldOf(info, 'master_repl_offset'));
  const isInSync = ({ info, id }: ReachableNode) => Number(inSyncNodesOf(parseInfo(info)).includes(id));
  const hasData = (replica: ReachableNode) => Number(dataGapOf(replica, node) === null);
  const [best] = replicasOf(survey, node).sort(
    (a, b) => hasData(b) - hasData(a) || isInSync(b) - isInSync(a) || offsetOf(b) - offsetOf(a),
  );
  if (best) return best;
  throw new (node.failure === null ? Refusal : NodeDown)(
    node.failure ?? `${node.member.name} has no reachable replica to fail over to`,
  );
}

function dataGapOf(replica: ReachableNode, primary: SurveyedNode | undefined): MissingData | null {
  return missingDataOf(parseInfo(replica.info), primary?.line ? parseInfo(primary.info) : null);
}

function shardOf({ nodes }: Survey, { line }: ReachableNode): ReachableNode[] {
  return nodes.filter(isReachable).filter((node) => [node.id, node.line.primaryId].includes(line.primaryId));
}

async function checkFailover(
  operator: Operator,
  survey: Survey,
  replica: ReachableNode,
  mode: FailoverMode,
): Promise<void> {
  const { name } = replica.member;
  const primary = survey.nodes.find(({ id }) => id === replica.line.primaryId);
  const down = primary?.failure ? `${primary.failure}\n` : '';
  const gap = dataGapOf(replica, primary);
  if (gap === 'loading')
    throw new Refusal(`${name} is still loading its data. Try again when it has synchronized with its primary`);
  if (gap !== null) {
    const byHand = survey.isStandalone ? 'REPLICAOF NO ONE' : 'CLUSTER FAILOVER TAKEOVER';
    throw new (primary?.line ? Refusal : NodeDown)(
      `${down}${name} has not synchronized with its primary, so its promotion would delete the shard's keys. ` +
        (primary?.line
          ? 'Repair its link first: check masterauth, and see its log for the cause'
          : `Restart the primary, or promote another replica. To give the keys up, send ${byHand} to ${name}`),
    );
  }
  if (mode === 'coordinated') {
    if (!primary || !isReachable(primary) || replica.usage?.lagBytes === null)
      throw new NodeDown(
        `${down}${name} has no link to its primary`,
        'Use --force to promote it anyway, which loses the writes that it has not received',
      );
    if (survey.isStandalone) await requireCommands([[primary, ['FAILOVER']]]);
  }
  if (!survey.isStandalone && mode !== 'takeover') await requireMajority(survey, replica);
  const sources = mode === 'coordinated' && primary && isReachable(primary) ? [primary] : [];
  const prepare =
    sources.length > 0 && (await checkDefinitions(operator, sources, replica, { isNew: false, isReplica: true }));
  if (survey.isStandalone) await requireRepointable(shardOf(survey, replica));
  if (prepare) await prepare();
}

/** A server whose file keeps its former role would return to that role at its next start. */
async function requireRepointable(shard: readonly ReachableNode[]): Promise<void> {
  await requireCommands(shard.map((node): Need => [node, ['REPLICAOF']]));
  await saveRoles(shard).catch((error) => {
    if (!(error instanceof ChangeError)) throw error;
    const cure = 'Allow the command and make the file writable, or change the roles with REPLICAOF and in the files';
    throw new Refusal(`${error.problem}\nThe new roles could not be saved, so none has changed. ${cure}`);
  });
}

async function saveRoles(shard: readonly ReachableNode[]): Promise<void> {
  for (const node of shard) if (fieldOf(node.info, 'config_file') !== '') await send(node, 'CONFIG', 'REWRITE');
}

async function failOver(survey: Survey, replica: ReachableNode, mode: FailoverMode): Promise<void> {
  const nodes = survey.nodes.filter(isReachable);
  if (!survey.isStandalone) {
    await promoteInCluster(replica, mode);
    return waitForAgreement(nodes);
  }
  const primary = nodes.find(({ id }) => id === replica.line.primaryId);
  if (mode === 'coordinated' && primary) await handOver(primary, replica);
  else await send(replica, 'REPLICAOF', 'NO', 'ONE');
  await repoint(shardOf(survey, replica), replica, primary).catch((error) => {
    if (!(error instanceof UserError)) throw error;
    const done = `${replica.member.name} is now the primary, and a second run would undo that.`;
    throw amend(error, 'problem', `${done} Point the other servers at it with REPLICAOF and CONFIG REWRITE`);
  });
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
  throw new ChangeError(
    'timeout',
    `${replica.member.name} is still a replica after ${CLUSTER_ATTEMPTS} attempts. It needs the votes of most ${isDurable(parseInfo(replica.info)) ? 'nodes' : 'primaries'}; see its log for the reason`,
  );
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
    const replicas = connectedReplicasOf(await infoOf(primary, 'replication'));
    return replicas.some((one) => one.port === port && one.state === 'online')
      ? []
      : [`${replica.member.name} is not online`];
  });
  await send(primary, 'FAILOVER', 'TO', host, port, 'TIMEOUT', CATCH_UP_TIMEOUT_MS);
  await waitUntil(primary, 'the failover', async () => {
    const state = field(await infoOf(primary, 'replication'), 'master_failover_state');
    return state === 'no-failover' ? [] : [`${primary.member.name} is in state ${state}`];
  });
  if (!(await isReplica(primary)))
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
  await saveRoles(shard);
  await waitUntil(promoted, 'the replicas to reconnect', async () => {
    const infos = await Promise.all(others.map((node) => infoOf(node, 'replication')));
    const states = infos.map((info) => field(info, 'master_link_status'));
    return others.filter((_, i) => states[i] !== 'up').map(({ member }) => `${member.name} has no link`);
  });
}

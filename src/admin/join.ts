/** The round of `add-node`. */
import { formatAddress } from '../parsers/address.js';
import { fieldOf } from '../parsers/info.js';
import type { Endpoint } from '../client/access.js';
import { decideJoin, knowsMember } from './decisions.js';
import { awaitIndexes, checkDefinitions } from './definitions.js';
import { NodeDown, Refusal } from './errors.js';
import { hasKeys, introduce, leastReplicatedPrimary, renewId, replicate, requireSameDurability } from './membership.js';
import { configOf, findNode, requireReachable, type Server, shardPrimaryOf, viewOf } from './operations.js';
import type { Operator, Round } from './operator.js';
import { requireCommands } from './permissions.js';
import {
  endpointOf,
  isReachable,
  openServer,
  type ReachableNode,
  reachServer,
  type Survey,
  withKeepAlive,
} from './survey.js';

export interface Role {
  /** Replicates the primary that has the fewest replicas. */
  readonly replica: boolean;
  readonly replicaOf: string | null;
  /** The caller has created the node, and relies on its ID. */
  readonly keepsId?: boolean;
}

/**
 * Returns the primary that a new node will replicate, or null if it will be a primary. A node that has begun to join
 * follows the named shard to its new primary.
 */
export function choosePrimary(survey: Survey, { replica, replicaOf }: Role, hasJoined = false): ReachableNode | null {
  if (replicaOf === null) return replica ? leastReplicatedPrimary(survey) : null;
  const named = findNode(survey, replicaOf);
  const node = requireReachable(hasJoined ? shardPrimaryOf(survey, named) : named);
  if (node.line.role === 'primary') return node;
  throw new Refusal(
    `${node.member.name} is a replica. Name a primary, such as ${shardPrimaryOf(survey, node).member.name}`,
  );
}

const REFUSALS = {
  'other-cluster': 'already belongs to a cluster. Use CLUSTER RESET to remove it',
  'not-empty': 'has keys or slots. Only an empty node can be added',
};

export function joinRound(operator: Operator, endpoint: Endpoint, role: Role): Round<string | null> {
  const member = { name: formatAddress(endpoint.address), port: endpoint.address.port };
  return async (survey) => {
    if (survey.isStandalone)
      throw new Refusal('The server in --cluster is not in cluster mode. Use REPLICAOF to add a replica');
    if (role.replicaOf !== null) findNode(survey, role.replicaOf); // a wrong name is reported first
    const opened = await openServer(endpoint);
    if (typeof opened === 'string') throw new NodeDown(opened);
    try {
      if (fieldOf(opened.info, 'cluster_enabled') !== '1')
        throw new Refusal(`${member.name} is not in cluster mode. Start it with "cluster-enabled yes"`);
      return await withKeepAlive([opened], () => join(operator, survey, { member, ...opened }, role));
    } finally {
      opened.connection.close();
    }
  };
}

async function join(operator: Operator, survey: Survey, opened: Server, role: Role): Promise<string | null> {
  const view = await viewOf(opened);
  const { viewer } = view;
  const node = { ...opened, member: survey.nodes.find(({ id }) => id === viewer)?.member ?? opened.member };
  const others = survey.nodes.filter(isReachable).filter(({ id }) => id !== viewer);
  const memberViews = survey.views.filter((one) => one.viewer !== viewer);
  requireSameDurability(survey.nodes, node);
  const hasJoined = knowsMember(view, memberViews);
  // A failover has promoted the node after an earlier run made it a replica.
  const named = role.replicaOf === null ? null : findNode(survey, role.replicaOf);
  if (hasJoined && named?.line?.primaryId === viewer) return named.member.name;
  const present = others.find(({ id }) => id === view.lines.get(viewer)?.primaryId);
  const primary = present && role.replica && role.replicaOf === null ? present : choosePrimary(survey, role, hasJoined);
  const verdict = decideJoin({
    view,
    hasKeys: await hasKeys(node),
    memberViews,
    primaryId: primary?.id ?? null,
    gossipsBans: others.some(({ info }) => Number.parseFloat(fieldOf(info, 'redis_version')) >= 7.2),
  });
  if (!verdict.joins) throw new Refusal(`${node.member.name} ${REFUSALS[verdict.why]}`);
  await requireCommands([[node, primary ? ['CLUSTER MEET', 'CLUSTER REPLICATE'] : ['CLUSTER MEET']]]);
  if (primary !== null && present !== primary) await requireReplicationLogin(survey, node, primary);
  const owners = others.filter(({ line }) => line.role === 'primary' && line.slots.length > 0);
  const prepare = await checkDefinitions(operator, primary ? [primary] : owners, node, {
    isNew: true,
    isReplica: primary !== null,
  });

  if (verdict.needsNewId && !role.keepsId) await renewId(node, operator.progress);
  await prepare();
  operator.progress.step(`introducing ${node.member.name} to the other nodes`);
  await introduce(node, others);
  if (primary !== null) await replicate(node, primary, [...others, node], operator.progress);
  else if (owners[0]) await awaitIndexes(operator, owners[0], node);
  return primary?.member.name ?? null;
}

/** Logs in to the primary as its new replica would. Over TLS, a certificate may take the place of a password. */
async function requireReplicationLogin(survey: Survey, node: Server, primary: ReachableNode): Promise<void> {
  const { credentials } = survey;
  if (credentials.password === null) return;
  const [user, password] = await Promise.all([configOf(node, 'masteruser'), configOf(node, 'masterauth')]);
  if (password === null || (password === '' && primary.connection.tls !== null)) return;
  const reached = await reachServer(
    endpointOf(primary, { ...credentials, user: user || null, password: password || null }),
  );
  if (reached === null) return;
  if (!('kind' in reached)) reached.connection.close();
  else if (reached.kind === 'refused' && /WRONGPASS|NOAUTH/.test(reached.text))
    throw new Refusal(
      `${node.member.name} could not replicate ${primary.member.name}, which rejects its login. ` +
        `Set masterauth on ${node.member.name}, and masteruser for a user other than default`,
    );
}

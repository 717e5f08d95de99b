/**
 * Connects to all nodes of a deployment and reads their state. A deployment is a cluster, or a standalone primary with
 * its replicas. It is found through a data directory of `sextet up` or through the address of any of its nodes.
 */
import { type Address, formatAddress, resolveClusterPeer } from '../parsers/address.js';
import type { NodeLine } from '../parsers/cluster-nodes.js';
import { fieldOf, hasKeyspaceSection, keyCountsOf, parseInfo, replicasOf } from '../parsers/info.js';
import { type Reply, ReplyError } from '../resp/reply-reader.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../deploy/directory/cluster-directory.js';
import { Connection, type Credentials, needsMark } from '../client/connection.js';
import { describeAccess } from '../client/access-advice.js';
import { type AccessFailure, connect, type Endpoint, REPLY_TIMEOUT_MS, SILENT } from '../client/access.js';
import { discover, replicationPeersOf } from '../client/discovery.js';
import { type Verdict, verdictOf } from '../deploy/up/manager.js';
import { membersThatLeft } from '../deploy/recovery/nodes-conf.js';
import { withoutArguments } from '../client/errors.js';
import { withClusterField } from '../client/server-info.js';
import { LOCALHOST } from '../deploy/ports.js';
import { discoverNodes } from '../deploy/running/discovery.js';
import { sentinelsOf, serversOf } from '../deploy/up/sentinels.js';
import { nameOf, parseView, type View } from '../parsers/topology.js';
import { UserError } from '../system/user-error.js';
import { describeSplit, replicationTopologyOf } from '../parsers/replication-topology.js';

/** How long a node may take for a command. A manual failover holds writes for up to ten seconds. */
export const SILENCE_MS = 30_000;
/** A server closes a connection that has been idle for longer than `timeout`, which is at least one second. */
const KEEPALIVE_MS = 900;

export interface LocalTarget {
  readonly dir: ClusterDirectory;
  readonly description: ClusterDescription;
}

export type Target = LocalTarget | Endpoint;

/** A node before its state is read. Outside a data directory, the name of a node is its address. */
export interface Contact {
  readonly member: Member;
  readonly host: string;
  readonly pid: number | null;
  /** The node ID. For an unreachable node, it comes from its nodes.conf or from the other nodes. */
  readonly id: string | null;
  readonly connection: Connection | null;
  /** The INFO output, or '' if the node is unreachable. */
  readonly info: string;
  /** The reason why the node is unreachable, or null. */
  readonly failure: string | null;
}

export interface SurveyedNode extends Contact {
  /** The node as it describes itself, or null if it is unreachable. */
  readonly line: NodeLine | null;
  readonly usage: Usage | null;
  /** Ends a long wait that polls this node. */
  readonly signal?: AbortSignal;
}

export interface ReachableNode extends SurveyedNode {
  readonly id: string;
  readonly connection: Connection;
  readonly line: NodeLine;
}

export interface Usage {
  /** Null if INFO does not report it. */
  readonly keys: number | null;
  readonly memoryBytes: number | null;
  /** The bytes of the replication stream that a replica has yet to apply. Null without a link to a primary. */
  readonly lagBytes: number | null;
  /** True if this node or its primary reports no offset, so that `lagBytes` says nothing. */
  readonly isLagUnknown: boolean;
}

export interface Survey {
  readonly isStandalone: boolean;
  readonly nodes: readonly SurveyedNode[];
  /** The nodes of the data directory that have left its cluster. They are not among `nodes`. */
  readonly left?: readonly Contact[];
  /** The nodes that the first node has forgotten and another one still lists. They are not among `nodes` either. */
  readonly halfForgotten?: readonly NodeLine[];
  /** The CLUSTER NODES of each reachable node. */
  readonly views: readonly View[];
  /** The slots that have a reachable primary. */
  readonly slotsCovered: number;
  readonly isClusterDown?: boolean;
  /** A description of each problem. Empty if the deployment is healthy. */
  readonly problems: readonly string[];
  /** True if the only problems are replicas without a link, as is normal for a moment after a failover or restart. */
  readonly lacksOnlyLinks?: boolean;
  readonly credentials: Credentials;
  /** How often a source has disconnected this program in earlier rounds. Each time halves the bytes of a MIGRATE. */
  readonly disconnections?: number;
}

export function isReachable(node: SurveyedNode): node is ReachableNode {
  return node.line !== null;
}

export function stateOf({ nodes, problems }: Pick<Survey, 'nodes' | 'problems'>): 'ok' | 'degraded' | 'down' {
  if (!nodes.some(isReachable)) return 'down';
  return problems.length === 0 ? 'ok' : 'degraded';
}

/** Returns the endpoint for another connection to a node. */
export function endpointOf({ connection }: Pick<ReachableNode, 'connection'>, key: Credentials): Endpoint {
  return { address: connection.address, key: { ...key, hasService: connection.isMarked }, host: connection.host };
}

/** Surveys a deployment, runs `work` and closes the connections. */
export async function withSurvey<T>(target: Target, work: (survey: Survey) => Promise<T> | T): Promise<T> {
  const contacts: Contact[] = [];
  const run = (survey: Survey): Promise<T> => withKeepAlive(contacts, () => work(survey));
  try {
    if ('dir' in target) {
      contacts.push(...(await contactMembers(target)));
      const credentials = { user: null, ...target.dir.loginOf(target.description) };
      const hasSentinels = sentinelsOf(target.description).length > 0;
      if (target.description.standalone)
        return await run({ ...(await examine(contacts, true, hasSentinels)), credentials });
      const leftMembers = membersThatLeft(target.dir, target.description);
      const left = contacts.filter(({ member }) => leftMembers.includes(member));
      const entry = contacts.find((one) => one.connection !== null && !left.includes(one));
      if (entry?.connection) {
        const isOutside = ({ id, host, port }: NodeLine) =>
          port > 0 && !contacts.some((one) => one.id === id || (one.host === host && one.member.port === port));
        const address = { host: entry.host, port: entry.member.port };
        contacts.push(...(await contactPeers(entry.connection, { address, key: credentials }, isOutside)));
      }
      const members = contacts.filter((one) => !left.includes(one));
      return await run({ ...(await examine(members, false)), left, credentials });
    }
    contacts.push(...(await contactReplication(target)));
    const entry = contacts[0] as Contact;
    if (entry.connection === null) throw new UserError(entry.failure ?? '');
    const isStandalone = !isClustered(entry);
    if (!isStandalone) contacts.push(...(await contactPeers(entry.connection, target)));
    return await run({ ...(await examine(contacts, isStandalone)), credentials: target.key });
  } finally {
    for (const { connection } of contacts) connection?.close();
  }
}

/** Keeps the servers from closing the connections that are idle during long work. */
export function withKeepAlive<T>(
  servers: readonly Pick<Contact, 'connection'>[],
  work: () => Promise<T> | T,
): Promise<T> {
  const connections = servers.flatMap(({ connection }) => connection ?? []);
  return withInterval(connections[0], KEEPALIVE_MS, work, () => {
    // The next request on a lost connection reports the failure.
    for (const one of connections) if (one.unanswered.commands === 0) one.ask('PING').catch(() => null);
  });
}

/** Calls `tick` at an interval, on the clock of a connection, for as long as `work` runs. */
export async function withInterval<T>(
  connection: Connection | undefined,
  ms: number,
  work: () => Promise<T> | T,
  tick: () => void,
): Promise<T> {
  let timer = connection?.host.after(ms, function repeat() {
    tick();
    timer = connection.host.after(ms, repeat);
  });
  try {
    return await work();
  } finally {
    timer?.cancel();
  }
}

async function contactMembers({ dir, description }: LocalTarget): Promise<Contact[]> {
  const found = await discoverNodes(dir, { ...description, members: serversOf(description) });
  return Promise.all(
    found.map(async ({ member, pid, connection, failure }) => {
      connection?.limitSilence(REPLY_TIMEOUT_MS);
      const info = connection && (await connection.text('INFO').catch(() => null));
      if (info === null) connection?.close();
      else connection?.limitSilence(SILENCE_MS);
      const state =
        info === null
          ? {
              connection: null,
              info: '',
              failure: failure ?? `${member.name} on port ${member.port} is not responding`,
            }
          : { connection, info, failure: null };
      return { member, pid, host: member.host ?? LOCALHOST, id: dir.nodeIdOf(member), ...state };
    }),
  );
}

interface OpenServer {
  readonly connection: Connection;
  readonly info: string;
}

/** Connects to a server. Returns the connection and the INFO output, or a sentence that says what failed. */
export async function openServer(endpoint: Endpoint): Promise<OpenServer | string> {
  const name = formatAddress(endpoint.address);
  const reached = await reachServer(endpoint);
  if (reached === null) return `${name} is not responding`;
  return 'kind' in reached ? `${name} ${describeAccess(reached).join(': ')}` : reached;
}

/** Returns the node with a new connection, or null if it no longer answers at its address. */
export async function reconnect({ credentials }: Survey, node: ReachableNode): Promise<ReachableNode | null> {
  const { connection, info } = await contactNode(node.connection.address, endpointOf(node, credentials), node.id);
  return connection && { ...node, connection, info };
}

/** Like `openServer`, but returns the failure itself, or null if the server is not responding. */
export async function reachServer(endpoint: Endpoint): Promise<OpenServer | AccessFailure | null> {
  let reply: Reply = null;
  const connection = await connect(endpoint, async (opened) => {
    reply = await withClusterField(await opened.ask('INFO'), (...args) => opened.ask(...args));
  });
  if (!(connection instanceof Connection)) return connection === SILENT ? null : connection;
  if (!needsMark(endpoint.key, parseInfo(String(reply)))) return serverOf(connection, reply);
  connection.close();
  return reachServer({ ...endpoint, key: { ...endpoint.key, hasService: true } });
}

function serverOf(connection: Connection, info: Reply): OpenServer | AccessFailure | null {
  connection.limitSilence(SILENCE_MS);
  if (Buffer.isBuffer(info)) return { connection, info: info.toString() };
  connection.close();
  return info instanceof ReplyError ? { kind: 'refused', text: withoutArguments(info) } : null;
}

export async function contactAddress(endpoint: Endpoint, id: string | null): Promise<Contact> {
  const { host, port } = endpoint.address;
  const opened = await openServer(endpoint);
  const state =
    typeof opened === 'string' ? { connection: null, info: '', failure: opened } : { ...opened, failure: null };
  return { member: { name: formatAddress(endpoint.address), port }, host, pid: null, id, ...state };
}

/** Unlike in a discovery, each node that the entry lists gets a contact, also one without a usable address. */
async function contactPeers(
  entry: Connection,
  endpoint: Endpoint,
  isWanted: (line: NodeLine) => boolean = () => true,
): Promise<Contact[]> {
  const { viewer, lines } = parseView(await entry.text('CLUSTER', 'NODES'));
  const peers = [...lines.values()].filter(({ id, flags }) => id !== viewer && !flags.includes('handshake'));
  return Promise.all(peers.filter(isWanted).map((line) => contactPeer(line, endpoint)));
}

/** Contacts the node of a line in the CLUSTER NODES of the server at `address`. */
export async function contactPeer(line: NodeLine, { address, ...login }: Endpoint): Promise<Contact> {
  const { id, host, port, hostname } = line;
  if (port === 0) {
    const failure = `Node ${id} has no known address. Another node may have replaced it there`;
    return { member: { name: nameOf(line), port }, host, pid: null, id, connection: null, info: '', failure };
  }
  // A certificate may be valid only for the announced name, which in turn may resolve only for other clients.
  const named = login.key.tls && hostname ? await contactNode({ host: hostname, port }, login, id) : null;
  return named?.connection ? named : contactNode(resolveClusterPeer({ host, port }, address), login, id);
}

export async function contactNode(address: Address, login: Omit<Endpoint, 'address'>, id: string): Promise<Contact> {
  const contact = await contactAddress({ address, ...login }, id);
  const actualId = contact.connection && (await nodeIdOf(contact.connection).catch(() => ''));
  if (actualId === null || actualId === id) return contact;
  contact.connection?.close();
  return { ...contact, connection: null, info: '', failure: `${contact.member.name} is no longer node ${id}` };
}

export function nodeIdOf(connection: Connection): Promise<string> {
  return connection
    .text('CLUSTER', 'MYID')
    .catch(async () => parseView(await connection.text('CLUSTER', 'NODES')).viewer);
}

export function isClustered({ info }: Contact): boolean {
  return fieldOf(info, 'cluster_enabled') === '1';
}

/** Contacts a server and, unless it is a cluster node, all servers that replication connects it with. */
function contactReplication(entry: Endpoint): Promise<Contact[]> {
  return discover([entry], {
    visit: (endpoint) => contactAddress(endpoint, null),
    idOf: ({ info }) => fieldOf(info, 'run_id'),
    peersOf: (one) =>
      isClustered(one) ? [] : replicationPeersOf(parseInfo(one.info), { host: one.host, port: one.member.port }),
    discard: ({ connection }) => connection?.close(),
  });
}

async function examine(
  contacts: readonly Contact[],
  isStandalone: boolean,
  hasSentinels = false,
): Promise<Omit<Survey, 'credentials'>> {
  const reachable = contacts.flatMap((contact) => {
    const { member, connection } = contact;
    return connection ? [{ ...contact, ...member, connection }] : [];
  });
  const verdict = isStandalone
    ? {
        topology: replicationTopologyOf(reachable),
        open: describeSplit(reachable, hasSentinels),
        views: [],
        isClusterDown: false,
      }
    : await verdictOf(reachable);
  return surveyOf(contacts, verdict, isStandalone);
}

/** The verdict is that on the contacts that have a connection, in their order. */
export function surveyOf(
  contacts: readonly Contact[],
  { topology, open, views, isClusterDown }: Pick<Verdict, 'topology' | 'open' | 'views' | 'isClusterDown'>,
  isStandalone: boolean,
): Omit<Survey, 'credentials'> {
  const reachable = contacts.filter(({ connection }) => connection !== null);
  const lines = [...topology.members.values()];
  const nodes = contacts.map((contact): SurveyedNode => {
    const line = lines[reachable.indexOf(contact)] ?? null;
    const primary = reachable[lines.findIndex(({ id }) => id === line?.primaryId)];
    // The replicas of an unreachable standalone server know it only by its address.
    const knownAs = isStandalone ? formatAddress({ host: contact.host, port: contact.member.port }) : contact.id;
    return { ...contact, id: line?.id ?? knownAs, line, usage: line && usageOf(contact.info, primary?.info) };
  });
  const isAbsent = ({ id, host, port }: NodeLine) =>
    nodes.some((node) => node.line === null && (node.id === id || (node.host === host && node.member.port === port)));
  const halfForgotten = topology.unqueried.filter((line) => !isAbsent(line));
  const unlinked = nodes.filter((node) => (isStandalone ? node.line?.linked === false : hasLostLink(node, nodes)));
  const problems = [
    ...contacts.flatMap(({ failure }) => failure ?? []),
    ...halfForgotten.map(
      ({ id }) => `a listed node was not found; if it has left, send CLUSTER FORGET ${id} to each node`,
    ),
    ...unlinked.map(({ member }) => `${member.name} has no link to its primary`),
    ...open,
  ];
  const { slotsCovered } = topology;
  const lacksOnlyLinks = unlinked.length > 0 && unlinked.length === problems.length;
  return { isStandalone, nodes, halfForgotten, views, slotsCovered, isClusterDown, problems, lacksOnlyLinks };
}

/** A full sync is no fault, and an unreachable primary is reported as a problem of its own. */
function hasLostLink({ member, line, info }: SurveyedNode, nodes: readonly SurveyedNode[]): boolean {
  if (fieldOf(info, 'master_link_status') !== 'down' || fieldOf(info, 'master_sync_in_progress') === '1') return false;
  const primary = nodes.find((node) => isReachable(node) && node.id === line?.primaryId);
  if (primary === undefined) return false;
  // During `repl-diskless-sync-delay`, only the primary shows that a sync has begun.
  const syncing = replicasOf(parseInfo(primary.info)).filter(({ state }) => state !== 'online');
  return !syncing.some(({ port }) => port === member.port || port === line?.port);
}

function usageOf(info: string, primaryInfo: string | undefined): Usage {
  const keys = [...keyCountsOf(parseInfo(info)).values()].reduce((sum, count) => sum + count, 0);
  const offsetOf = (text: string) => Number(fieldOf(text, 'master_repl_offset'));
  const lacksOffset = (text: string | undefined) => text !== undefined && fieldOf(text, 'master_repl_offset') === '';
  const isLagUnknown = fieldOf(info, 'master_link_status') !== 'down' && [info, primaryInfo].some(lacksOffset);
  const isLinked = primaryInfo !== undefined && fieldOf(info, 'master_link_status') === 'up';
  // The replica may have been queried after its primary, so its offset can be the larger one.
  const lagBytes = isLinked ? Math.max(offsetOf(primaryInfo) - offsetOf(info), 0) : null;
  const memory = fieldOf(info, 'used_memory');
  return {
    keys: hasKeyspaceSection(info) ? keys : null,
    memoryBytes: memory === '' ? null : Number(memory),
    lagBytes,
    isLagUnknown,
  };
}

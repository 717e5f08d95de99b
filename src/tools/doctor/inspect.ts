/**
 * Collects the reports for `sextet doctor`. It starts at the given servers and discovers the rest through CLUSTER NODES
 * and INFO replication. It only reads, and every request has a timeout.
 */
import { connect } from 'node:net';
import { type Address, formatAddress, resolveLoopback } from '../../client/address.js';
import { field, type Fields, parseInfo, replicasOf } from '../../client/info.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { Connection, type Credentials } from '../net/connection.js';
import { parseView, type View } from '../topology.js';
import { tlsOf } from '../tls/secure.js';
import { within } from '../wait.js';
import { type Endpoint, logIn, open, REPLY_TIMEOUT_MS, whyLost } from './connect.js';
import { primaryAddressOf } from './finding.js';
import { type Access, selfOf, type ServerReport } from './server-report.js';

/**
 * Inspects all servers discoverable from these endpoints. A discovered server is contacted with the credentials of the
 * server that listed it.
 */
export async function inspectAll(from: readonly Endpoint[]): Promise<ServerReport[]> {
  const servers = new Map<string, ServerReport>();
  const keys = new Map<ServerReport, Credentials>();
  const knownIds = new Set<string>();
  let next = from;
  while (next.length > 0) {
    const visited = await Promise.all(
      next.map(async (endpoint) => ({ server: await inspect(endpoint), key: endpoint.key })),
    );
    for (const { server, key } of visited) {
      const id = server.view?.viewer;
      if (id !== undefined && knownIds.has(id)) continue; // same node, different address
      if (id !== undefined) knownIds.add(id);
      servers.set(formatAddress(server.address), server);
      keys.set(server, key);
    }
    next = discoveredBy(keys, knownIds).filter(({ address }) => !servers.has(formatAddress(address)));
  }
  return [...servers.values()];
}

function discoveredBy(keys: ReadonlyMap<ServerReport, Credentials>, knownIds: ReadonlySet<string>): Endpoint[] {
  const named = new Map<string, Endpoint>();
  for (const [server, key] of keys) {
    for (const address of [...membersOf(server, knownIds), ...replicationPeersOf(server)])
      named.set(formatAddress(address), { address, key });
  }
  return [...named.values()];
}

/** Returns the addresses from this server's CLUSTER NODES output, skipping nodes that have already been inspected. */
function membersOf({ view, address }: ServerReport, knownIds: ReadonlySet<string>): Address[] {
  return [...(view?.lines.values() ?? [])].flatMap(({ id, host, port, flags }) => {
    if (knownIds.has(id) || host === '' || flags.includes('noaddr') || flags.includes('handshake')) return [];
    return [resolveLoopback({ host, port }, address)];
  });
}

/** Returns the addresses of a standalone server's primary and replicas. */
function replicationPeersOf(server: ServerReport): Address[] {
  if (server.view !== null || server.access.kind !== 'open') return [];
  const primary = primaryAddressOf(server);
  const replicas = replicasOf(server.info).map(({ host, port }) => resolveLoopback({ host, port }, server.address));
  return [...(primary ? [primary] : []), ...replicas].filter(({ host, port }) => host !== '' && port > 0);
}

async function inspect({ address, key }: Endpoint): Promise<ServerReport> {
  const opened = await open(address, key.tls);
  if (!(opened instanceof Connection)) return inaccessibleReport(address, opened);
  try {
    return await examine(opened, key);
  } catch (error) {
    return inaccessibleReport(address, await whyLost(error, address, key.tls));
  } finally {
    opened.close();
  }
}

const NO_FIELDS: Fields = new Map();

function inaccessibleReport(address: Address, access: Access): ServerReport {
  const unseen = { view: null, clock: null, certificateLeftMs: null, isBusReachable: null, isUnlocked: false };
  return { address, access, info: NO_FIELDS, settings: NO_FIELDS, cluster: NO_FIELDS, users: [], ...unseen };
}

async function examine(connection: Connection, key: Credentials): Promise<ServerReport> {
  const { address } = connection;
  const ask = async (...args: string[]): Promise<Reply> => {
    const reply = await within(REPLY_TIMEOUT_MS, connection.ask(...args));
    if (reply === null) throw new Error(`no reply to ${args[0]} within ${REPLY_TIMEOUT_MS / 1000} s`);
    return reply;
  };
  const refusal = await logIn(ask, key);
  const isUnlocked = refusal?.includes('without any password') ?? false;
  if (refusal !== null && !isUnlocked) return inaccessibleReport(address, { kind: 'refused', text: refusal });
  const sentAt = Date.now();
  const info = await ask('INFO', 'everything');
  const repliedAt = Date.now();
  if (info instanceof ReplyError) return inaccessibleReport(address, { kind: 'refused', text: info.text });
  const fields = parseInfo(textOf(info));
  const isClustered = field(fields, 'cluster_enabled') === '1';
  const view = isClustered ? viewOf(textOf(await ask('CLUSTER', 'NODES'))) : null;
  const server: ServerReport = {
    address,
    access: { kind: 'open' },
    isUnlocked,
    info: fields,
    settings: settingsOf(await ask('CONFIG', 'GET', '*')),
    cluster: isClustered ? parseInfo(textOf(await ask('CLUSTER', 'INFO'))) : NO_FIELDS,
    users: textsOf(await ask('ACL', 'LIST')),
    view,
    clock: clockOf(fields, sentAt, repliedAt),
    certificateLeftMs: leftUntil(connection.certificateExpiresAt),
    isBusReachable: null,
  };
  const busPort = selfOf(server)?.busPort;
  return busPort ? { ...server, ...(await probeBus(server, { host: address.host, port: busPort })) } : server;
}

/** Returns a bulk string as text, and '' for any other reply, such as a NOPERM error. */
function textOf(reply: Reply): string {
  return Buffer.isBuffer(reply) ? reply.toString() : '';
}

function viewOf(nodes: string): View | null {
  return nodes.includes('myself') ? parseView(nodes) : null;
}

function textsOf(reply: Reply): string[] {
  return Array.isArray(reply) ? reply.map(textOf) : [];
}

function settingsOf(reply: Reply): Fields {
  const args = textsOf(reply);
  return new Map(args.flatMap((name, i) => (i % 2 === 0 ? [[name, args[i + 1] ?? ''] as const] : [])));
}

function clockOf(info: Fields, sentAt: number, repliedAt: number): ServerReport['clock'] {
  const theirs = Number(field(info, 'server_time_usec')) / 1000;
  if (!(theirs > 0)) return null;
  return { aheadMs: Math.round(theirs - (sentAt + repliedAt) / 2), errorMs: (repliedAt - sentAt) / 2 };
}

function leftUntil(expiresAt: number | null): number | null {
  return expiresAt === null ? null : expiresAt - Date.now();
}

/**
 * Checks that the cluster bus port is reachable. Also reads the certificate on that port, because the bus may use TLS
 * even if client connections do not.
 */
async function probeBus(
  { settings, certificateLeftMs }: ServerReport,
  bus: Address,
): Promise<Pick<ServerReport, 'isBusReachable' | 'certificateLeftMs'>> {
  const isBusReachable = await canConnect(bus);
  if (!isBusReachable || certificateLeftMs !== null || field(settings, 'tls-cluster') !== 'yes')
    return { isBusReachable, certificateLeftMs };
  const insecureTls = tlsOf({ cacert: null, cert: null, key: null, insecure: true });
  const opening = Connection.reach(bus, insecureTls).catch(() => null);
  const opened = await within(REPLY_TIMEOUT_MS, opening);
  if (opened === null) void opening.then((late) => late?.close());
  opened?.close();
  return { isBusReachable, certificateLeftMs: leftUntil(opened?.certificateExpiresAt ?? null) };
}

function canConnect(address: Address): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: address.host, port: address.port, timeout: REPLY_TIMEOUT_MS });
    const done = (isReachable: boolean) => {
      socket.destroy();
      resolve(isReachable);
    };
    socket.once('connect', () => done(true));
    socket.once('error', () => done(false));
    socket.once('timeout', () => done(false));
  });
}

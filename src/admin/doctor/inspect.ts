/**
 * Collects the reports for `sextet doctor`. It starts at the given servers and discovers the rest through CLUSTER NODES
 * and INFO replication. It only reads, and every request has a timeout.
 */
import { isShardWaiting } from '../../parsers/durability.js';
import type { Address } from '../../parsers/address.js';
import { field, type Fields, parseInfo } from '../../parsers/info.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { holdersIn } from '../lease.js';
import {
  type Access,
  acceptsConnections,
  type Endpoint,
  logIn,
  open,
  REPLY_TIMEOUT_MS,
  whyLost,
} from '../../client/access.js';
import { clusterPeersOf, discover, replicationPeersOf } from '../../client/discovery.js';
import { Connection, type Credentials, needsMark } from '../../client/connection.js';
import { NoReply } from '../../client/errors.js';
import { withClusterField } from '../../client/server-info.js';
import { parseView, type View } from '../../parsers/topology.js';
import { tlsOf } from '../../client/tls.js';
import { within } from '../../system/wait.js';
import { selfOf, type ServerReport } from './server-report.js';

/** Inspects all servers discoverable from these endpoints. */
export function inspectAll(from: readonly Endpoint[]): Promise<ServerReport[]> {
  return discover(from, {
    visit: inspect,
    idOf: ({ view }) => view?.viewer ?? '',
    peersOf: ({ view, info, address }, knownIds) =>
      view === null
        ? replicationPeersOf(info, address)
        : clusterPeersOf(view.lines.values(), address).flatMap((peer) =>
            knownIds.has(peer.line.id) ? [] : peer.address,
          ),
  });
}

async function inspect({ address, key }: Endpoint): Promise<ServerReport> {
  const opened = await open(address, key.tls);
  if (!(opened instanceof Connection)) return emptyReport(address, opened);
  opened.markAsOwn(key);
  try {
    return await examine(opened, key);
  } catch (error) {
    return emptyReport(address, await whyLost(error, address, key.tls));
  } finally {
    opened.close();
  }
}

const NO_FIELDS: Fields = new Map();

/** Returns the report of a server from which nothing has been read. */
export function emptyReport(address: Address, access: Access): ServerReport {
  const unseen = { view: null, clock: null, certificateLeftMs: null, isBusReachable: null, isUnlocked: false };
  return { address, access, info: NO_FIELDS, settings: NO_FIELDS, cluster: NO_FIELDS, users: [], ...unseen };
}

async function examine(connection: Connection, key: Credentials): Promise<ServerReport> {
  const { address } = connection;
  const ask = async (...args: string[]): Promise<Reply> => {
    const reply = await within(REPLY_TIMEOUT_MS, connection.ask(...args));
    if (reply === null) throw new NoReply(connection.name, REPLY_TIMEOUT_MS);
    return reply;
  };
  const refusal = await logIn(ask, key);
  const isUnlocked = refusal?.includes('without any password') ?? false;
  if (refusal !== null && !isUnlocked) return emptyReport(address, { kind: 'refused', text: refusal });
  const sentAt = Date.now();
  const reply = await ask('INFO', 'everything');
  const repliedAt = Date.now();
  const info = await withClusterField(reply, ask);
  if (info instanceof ReplyError) return emptyReport(address, { kind: 'refused', text: info.text });
  const fields = parseInfo(textOf(info));
  if (needsMark(key, fields)) return inspect({ address, key: { ...key, hasService: true } });
  const isClustered = field(fields, 'cluster_enabled') === '1';
  const view = isClustered ? viewOf(textOf(await ask('CLUSTER', 'NODES'))) : null;
  const libraries = isClustered ? await ask('FUNCTION', 'LIST', 'WITHCODE') : null;
  const server: ServerReport = {
    address,
    access: { kind: 'open' },
    isUnlocked,
    info: fields,
    settings: settingsOf(await ask('CONFIG', 'GET', '*')),
    cluster: isClustered ? parseInfo(textOf(await ask('CLUSTER', 'INFO'))) : NO_FIELDS,
    users: textsOf(await ask('ACL', 'LIST')),
    ...(Array.isArray(libraries) && { libraries: librariesIn(libraries) }),
    holders: isClustered ? holdersIn(textOf(await ask('CLIENT', 'LIST', 'TYPE', 'normal'))) : [],
    ...(isShardWaiting(fields) && { shardExplanation: shardExplanationIn(await ask('CLUSTER', 'EXPLAIN')) }),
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

/** Returns a value of a map reply, or null. */
function entryOf(map: Reply, name: string): Reply {
  return (Array.isArray(map) && map.find((_, i) => i % 2 === 1 && String(map[i - 1]) === name)) || null;
}

export function shardExplanationIn(explained: Reply): string {
  return textOf(entryOf(entryOf(explained, 'durability'), 'words'));
}

export function viewOf(nodes: string): View | null {
  return nodes.includes('myself') ? parseView(nodes) : null;
}

function textsOf(reply: Reply): string[] {
  return Array.isArray(reply) ? reply.map(textOf) : [];
}

function librariesIn(reply: readonly Reply[]): Map<string, Buffer> {
  return new Map(reply.map((one) => [textOf(entryOf(one, 'library_name')), entryOf(one, 'library_code') as Buffer]));
}

export function settingsOf(reply: Reply): Fields {
  const args = textsOf(reply);
  return new Map(args.flatMap((name, i) => (i % 2 === 0 ? [[name, args[i + 1] ?? ''] as const] : [])));
}

export function clockOf(info: Fields, sentAt: number, repliedAt: number): ServerReport['clock'] {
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
  const isBusReachable = await acceptsConnections(bus, null);
  if (!isBusReachable || certificateLeftMs !== null || field(settings, 'tls-cluster') !== 'yes')
    return { isBusReachable, certificateLeftMs };
  const insecureTls = tlsOf({ cacert: null, cert: null, key: null, insecure: true });
  const opened = await Connection.reach(bus, insecureTls, { connectTimeoutMs: REPLY_TIMEOUT_MS }).catch(() => null);
  opened?.close();
  return { isBusReachable, certificateLeftMs: leftUntil(opened?.certificateExpiresAt ?? null) };
}

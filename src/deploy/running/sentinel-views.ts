/** Reads the state of running sentinels, sextet's or Redis', for `status` and `doctor`. */
import { type Address, resolveLoopback } from '../../parsers/address.js';
import { count, field, type Fields, parseInfo } from '../../parsers/info.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { Connection } from '../../client/connection.js';
import { describeAccess } from '../../client/access-advice.js';
import { connect, type Endpoint, REPLY_TIMEOUT_MS, SILENT } from '../../client/access.js';
import { discover } from '../../client/discovery.js';
import { within } from '../../system/wait.js';

/** What one sentinel reports about one primary. */
export interface PrimaryView {
  readonly primary: Fields;
  readonly replicas: readonly Fields[];
  readonly sentinels: readonly Fields[];
}

export interface SentinelReport {
  readonly address: Address;
  /** Why the sentinel could not be queried, or null. */
  readonly failure: string | null;
  readonly info: Fields;
  readonly views: readonly PrimaryView[];
}

export function isSentinel(info: Fields): boolean {
  return field(info, 'redis_mode') === 'sentinel' || field(info, 'server_mode') === 'sentinel';
}

export function hasFlag(instance: Fields, flag: string): boolean {
  return field(instance, 'flags').split(',').includes(flag);
}

/** Returns true for a server that should be a replica but acts as a primary, such as one that has just returned. */
export function isStrayPrimary(instance: Fields): boolean {
  const isPromoted = hasFlag(instance, 'promoted');
  return hasFlag(instance, 'slave') && !isPromoted && field(instance, 'role-reported') === 'master';
}

/** Returns the address under which a sentinel lists an instance. */
export function listedAddressOf(instance: Fields): Address {
  return { host: field(instance, 'ip'), port: count(instance, 'port') };
}

/** Returns the address at which this machine reaches an instance that a sentinel lists. */
export function reachableAddressOf(instance: Fields, { address }: SentinelReport): Address {
  return resolveLoopback(listedAddressOf(instance), address);
}

/** Queries the given sentinels, and the other sentinels that they know and do not flag as down. */
export function inspectSentinels(from: readonly Endpoint[]): Promise<SentinelReport[]> {
  return discover(from, {
    visit: inspect,
    idOf: ({ info }) => field(info, 'run_id'),
    peersOf: (report) =>
      report.views
        .flatMap(({ sentinels }) => sentinels)
        .filter((peer) => !hasFlag(peer, 's_down'))
        .map((peer) => reachableAddressOf(peer, report)),
  });
}

async function inspect(endpoint: Endpoint): Promise<SentinelReport> {
  const { address } = endpoint;
  const failed = (failure: string): SentinelReport => ({ address, failure, info: new Map(), views: [] });
  const connection = await connect(endpoint);
  if (connection === SILENT) return failed('is not responding');
  if (!(connection instanceof Connection)) return failed(describeAccess(connection)[0]);
  try {
    const info = parseInfo(String(await ask(connection, 'INFO')));
    if (!isSentinel(info)) return failed('is not a sentinel');
    return { address, failure: null, info, views: await readViews(connection) };
  } catch (error) {
    return failed(`cannot be queried: ${error instanceof Error ? error.message : error}`);
  } finally {
    connection.close();
  }
}

export async function readViews(connection: Connection): Promise<PrimaryView[]> {
  const list = async (...args: (string | Buffer)[]): Promise<Reply[]> => {
    const reply = await ask(connection, 'SENTINEL', ...args);
    return Array.isArray(reply) ? reply : [];
  };
  const views = (await list('MASTERS')).map(async (entry): Promise<PrimaryView> => {
    const name = (entry as Buffer[])[1] ?? ''; // the bytes, because a name need not be UTF-8
    const [replicas, sentinels] = await Promise.all([list('REPLICAS', name), list('SENTINELS', name)]);
    return { primary: toFields(entry), replicas: replicas.map(toFields), sentinels: sentinels.map(toFields) };
  });
  return Promise.all(views);
}

async function ask(connection: Connection, ...args: (string | Buffer)[]): Promise<Reply> {
  const reply = await within(REPLY_TIMEOUT_MS, connection.ask(...args));
  if (reply === null || reply instanceof ReplyError) throw new Error(reply?.text ?? 'no reply');
  return reply;
}

function toFields(reply: Reply): Fields {
  const texts = Array.isArray(reply) ? reply.map(String) : [];
  return new Map(texts.flatMap((name, i) => (i % 2 === 0 ? [[name, texts[i + 1] ?? ''] as const] : [])));
}

/**
 * `sextet/ioredis`: the user's own ioredis, connected to in-process servers. It replaces ioredis-mock.
 *
 *   new Redis(6379, 'cache') ─▶ Connector ─▶ in-memory stream ─▶ the server for 'cache:6379'
 *
 * The address only selects a server; nothing connects to it. Commands wait in the offline queue of ioredis until the
 * server has started and holds the `data`. By default, the servers follow `Date.now()`, as ioredis-mock does.
 */
import type { EventEmitter } from 'node:events';
import type { Duplex } from 'node:stream';
import type * as ioredis from 'ioredis';
import type { InMemoryTarget } from '../../embed/in-memory.js';
import type { MockOptions as Options, MockServerOptions } from '../../embed/public-ioredis.js';
import type { Data, Value } from '../../embed/public.js';
import bundle = require('./bundle.cjs');

declare const jest: { requireActual(name: string): unknown } | undefined;

type ClusterOptions = ioredis.ClusterOptions & MockServerOptions & Pick<Options, 'data'> & { redisOptions?: Options };

/** The name `ioredis` may be mocked or aliased to this module, so the package is loaded by its main file. */
const MAIN_FILE = 'ioredis/built/index.js';
const actual = (typeof jest === 'undefined' ? require(MAIN_FILE) : jest.requireActual(MAIN_FILE)) as typeof ioredis;
/** The named export `Redis` exists only since ioredis 5.3. */
const ActualRedis = actual.default;

/** The servers have no password and no TLS, whatever the application is configured to use. */
const WITHOUT_LOGIN = { username: undefined, password: undefined, tls: undefined };

/** The default of one second can pass while the test process is busy, because the cluster runs in it too. */
const SLOTS_TIMEOUT_MS = 60_000;

const targets = new Map<string, InMemoryTarget>();
/** Each client with the address of its server or cluster. */
const clients = new Map<{ disconnect(): void }, string>();
let defaults: MockServerOptions = {};

function targetFor(kind: 'server' | 'cluster', name: string, options: MockServerOptions = {}): InMemoryTarget {
  const key = `${kind} ${name}`;
  const target = targets.get(key) ?? bundle.startInMemory(kind, () => Date.now(), { ...defaults, ...options });
  targets.set(key, target);
  if (!target.has(options)) throw alreadyStarted(key);
  return target;
}

function alreadyStarted(key: string): Error {
  const advice = 'Call configure() before the first client is created, such as in a setup file, or closeAll() first.';
  return new bundle.SextetError('INVALID_OPTION', `The ${key} has already started with other options. ${advice}`);
}

function configure(options: MockServerOptions): void {
  bundle.checkInMemoryOptions('configure', options);
  for (const [key, target] of targets) if (!target.has(options)) throw alreadyStarted(key);
  defaults = options;
}

/** Starts a client's server at once if the client has options for it. */
function applyServerOptions(
  kind: 'server' | 'cluster',
  address: string,
  { like, compat, modules, config, clock }: MockServerOptions,
): void {
  const given = Object.entries({ like, compat, modules, config, clock }).filter(([, value]) => value !== undefined);
  if (given.length === 0) return;
  const options = Object.fromEntries(given);
  bundle.checkInMemoryOptions(kind === 'server' ? 'Redis' : 'Cluster', options);
  targetFor(kind, address, options);
}

/** `which` is a client, a port or a URL. Without it, the only server or cluster is meant. */
async function handleOf(kind: 'server' | 'cluster', which: unknown): Promise<unknown> {
  const own = [...clients].filter(([client]) => client instanceof (kind === 'server' ? Redis : Cluster));
  if (typeof which === 'number' || typeof which === 'string' || (which === undefined && own.length === 0))
    return targetFor(kind, parseAddress(which ?? {})).handle();
  // The result of `useClient` is a proxy, so a client is recognized by its options object.
  const matches = own.filter(([client]) => which === undefined || Object(client).options === Object(which).options);
  const addresses = [...new Set(matches.map(([, address]) => address))];
  if (addresses.length === 1) return targetFor(kind, addresses[0]!).handle();
  const choice = addresses.length > 1 ? ` to choose among ${addresses.join(', ')}` : '';
  const message = `${kind}Of() needs a port, a URL or a ${kind} client of 'sextet/ioredis'${choice}`;
  throw new bundle.SextetError('INVALID_ARGUMENT', message);
}

function parseAddress(node: ioredis.ClusterNode): string {
  return addressOf(new ActualRedis(node as number, { lazyConnect: true }).options);
}

function addressOf({ host = 'localhost', port = 6379, path, sentinels, name }: ioredis.RedisOptions): string {
  if (sentinels) return `sentinel ${name}`;
  return path || `${host === '127.0.0.1' ? 'localhost' : host}:${port}`;
}

/** Returns the class with which ioredis opens its connections. */
function connectorTo(target: () => InMemoryTarget): NonNullable<ioredis.RedisOptions['Connector']> {
  class Connector {
    private stream: Promise<Duplex> | null = null;

    constructor(private readonly options: ioredis.RedisOptions) {}

    check(): boolean {
      return true;
    }

    connect(): Promise<Duplex> {
      this.stream = target().connect(this.options.port);
      return this.stream;
    }

    disconnect(): void {
      this.stream?.then(
        (stream) => stream.end(),
        () => {}, // `connect` reports the error
      );
    }
  }
  return Connector as never;
}

/** ioredis 4 starts an interval with each connection, which would keep the process alive. */
function unrefInterval(client: EventEmitter): void {
  const holder = client as { _addedScriptHashesCleanInterval?: { unref?(): void } | null };
  client.on('connect', () => holder._addedScriptHashesCleanInterval?.unref?.());
}

/** The clients whose first connection has neither become ready nor closed. */
const starting = new WeakSet<object>();

function trackStart(client: EventEmitter): void {
  starting.add(client);
  for (const event of ['ready', 'close', 'end']) client.once(event, () => starting.delete(client));
}

/**
 * Queues an early command despite `enableOfflineQueue: false`, because ioredis-mock is ready at once. The option is
 * overridden only during the call, so that it still applies to outages, and `duplicate()` inherits it.
 * Like ioredis-mock, a client with `lazyConnect` still rejects a command before `connect()`.
 */
function sendOrQueue(client: ioredis.Redis | ioredis.Cluster, send: () => unknown): unknown {
  const { options } = client;
  if (options.enableOfflineQueue || !starting.has(client) || client.status === 'wait') return send();
  options.enableOfflineQueue = true;
  try {
    return send();
  } finally {
    options.enableOfflineQueue = false;
  }
}

/** Converts the formats in which ioredis-mock takes sorted sets and streams. */
function convertValue(value: unknown): Value {
  const isMap = Object.prototype.toString.call(value) === '[object Map]';
  const members = isMap ? [...(value as Map<string, { score?: unknown } | null>)] : [];
  if (members.length > 0 && members.every(([, entry]) => entry?.score !== undefined))
    return bundle.sortedSet(new Map(members.map(([member, entry]) => [member, Number(entry?.score)])));
  if (!Array.isArray(value) || !Array.isArray(value[0]?.[1])) return value as Value;
  const fieldsOf = (list: string[]) => new Map(list.flatMap((name, i) => (i % 2 ? [] : [[name, list[i + 1]!]])));
  return bundle.stream(new Map(value.map(([id, list]) => [id, fieldsOf(list)])));
}

/** ioredis-mock keeps the state of a stream entry in a key of its own, which a server does not need. */
function convertData(data: Record<string, unknown>, keyPrefix = ''): Data {
  const entries = Object.entries(data).filter(([, value]) => typeof Object(value).polled !== 'boolean');
  return Object.fromEntries(entries.map(([key, value]) => [keyPrefix + key, convertValue(value)]));
}

class Redis extends ActualRedis {
  constructor(...args: unknown[]) {
    const objects = args.filter((arg): arg is Options => typeof arg === 'object' && arg !== null);
    const { data, lazyConnect = false, ...options }: Options = Object.assign({}, ...objects.toReversed());
    const [first, second] = args.filter((arg) => typeof arg !== 'object');
    let address = '';
    const Connector = connectorTo(() => targetFor('server', address));
    // The connection waits until ioredis has parsed the arguments, which may hold a URL.
    super(first as number, second as string, { ...options, Connector, lazyConnect: true });
    address = addressOf(this.options);
    // A server is ready when its connection opens. The check would also fail if SUBSCRIBE overtakes its INFO, which
    // ioredis 5 allows, and which the timing of a connection in memory makes the rule.
    Object.assign(this.options, { ...WITHOUT_LOGIN, enableReadyCheck: false, lazyConnect });
    applyServerOptions('server', address, options);
    if (data) targetFor('server', address).replaceKeys(convertData(data, this.options.keyPrefix), this.options.db ?? 0);
    clients.set(this, address);
    trackStart(this);
    unrefInterval(this);
    if (!lazyConnect) this.connect().catch(() => {}); // ioredis also emits the error
  }

  static override createClient(...args: unknown[]): Redis {
    return new Redis(...args);
  }

  override duplicate(override: Options = {}): Redis {
    return new Redis({ ...this.options, ...override });
  }

  /** An idle connection lets the process exit, but a command that waits for its reply must not. */
  override sendCommand(...args: Parameters<ioredis.Redis['sendCommand']>): unknown {
    bundle.keepAlive(args[0].promise).catch(() => {});
    return sendOrQueue(this, () => super.sendCommand(...args));
  }
}

class Cluster extends actual.Cluster {
  readonly #seeds: ioredis.ClusterNode[];

  constructor(seeds: ioredis.ClusterNode[] = [], { data, natMap: _, ...options }: ClusterOptions = {}) {
    const address = parseAddress(seeds[0] ?? {});
    applyServerOptions('cluster', address, { ...options.redisOptions, ...options });
    const target = (): InMemoryTarget => targetFor('cluster', address);
    const { data: nodeData, ...nodeOptions } = options.redisOptions ?? {};
    const redisOptions = { ...nodeOptions, ...WITHOUT_LOGIN, Connector: connectorTo(target) } as never;
    super([], { slotsRefreshTimeout: SLOTS_TIMEOUT_MS, ...options, redisOptions, lazyConnect: true });
    this.#seeds = seeds;
    this.options.lazyConnect = options.lazyConnect ?? false;
    // ioredis asks this method for the nodes to connect to. The user's seeds must not reach it, because its
    // subscribers open their own sockets.
    Object.assign(this, { resolveStartupNodeHostnames: () => target().addresses() });
    const keys = data ?? nodeData;
    if (keys) target().replaceKeys(convertData(keys, this.options.keyPrefix), 0);
    clients.set(this, address);
    trackStart(this);
    unrefInterval(this);
    this.on('+node', unrefInterval);
    // The periodic refresh of the slots, a default in ioredis 4, would keep the process alive.
    Object.assign(this, { resetNodesRefreshInterval: () => {} });
    if (!options.lazyConnect) this.connect().catch(() => {});
  }

  override duplicate(seeds: ioredis.ClusterNode[] = [], override: ClusterOptions = {}): Cluster {
    return new Cluster(seeds.length > 0 ? seeds : this.#seeds, { ...this.options, ...override });
  }

  override sendCommand(...args: Parameters<ioredis.Cluster['sendCommand']>): unknown {
    bundle.keepAlive(args[0].promise).catch(() => {});
    return sendOrQueue(this, () => super.sendCommand(...args));
  }
}

async function closeAll(): Promise<void> {
  for (const client of clients.keys()) client.disconnect();
  const closing = [...targets.values()].map((target) => target.close());
  clients.clear();
  targets.clear();
  await Promise.all(closing);
}

const serverOf = (which?: unknown): Promise<unknown> => handleOf('server', which);
const clusterOf = (which?: unknown): Promise<unknown> => handleOf('cluster', which);

// `import` sees only own properties, so those that `Redis` inherits from the module of ioredis are defined again.
const members = { ...actual, default: Redis, Redis, Cluster, closeAll, configure, serverOf, clusterOf };
for (const [name, value] of Object.entries(members))
  Object.defineProperty(Redis, name, { value, enumerable: true, writable: true, configurable: true });

export = Redis;

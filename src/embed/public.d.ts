// The types of `sextet`. The package ships this file unchanged, and docs/reference/API.md is generated from it.

/**
 * Starts a standalone server on 127.0.0.1. Resolves once it accepts connections and holds `options.data`.
 *
 * @example
 * const server = await startServer({ config: { maxmemory: '10mb' } });
 * const client = new Redis(server.port);
 * await client.set('greeting', 'hello');
 */
export function startServer(options?: ServerOptions): Promise<Server>;

/**
 * Starts a cluster on 127.0.0.1, with the slots divided evenly among the primaries. Resolves once the cluster has
 * settled and holds `options.data`.
 *
 * @example
 * const cluster = await startCluster({ primaries: 3, replicas: 1 });
 * const client = new Redis.Cluster(cluster.addresses);
 * await client.set('greeting', 'hello');
 */
export function startCluster(options?: ClusterOptions): Promise<Cluster>;

/**
 * Starts a primary, its replicas and [sentinels](SENTINEL.md) on 127.0.0.1, in the current process. Resolves once they
 * have settled and hold `options.data`.
 *
 * @example
 * const deployment = await startSentinel();
 * const client = new Redis({ name: deployment.name, sentinels: deployment.addresses });
 * await client.set('greeting', 'hello');
 */
export function startSentinel(options?: SentinelOptions): Promise<SentinelDeployment>;

/**
 * Runs `test` twice to count its clients' commands, and then from the same data for each command and each
 * fault. Rejects with a `SextetError` that lists the `failures`. `target.command()` is neither counted
 * nor disturbed, so use it for assertions. Each run ends with a `restore()` of the state before the call.
 * If `test` calls `together`, the cases change the order of its actors instead.
 *
 * @example
 * const client = new Redis(server.url);
 * const summary = await explore(server, async () => {
 *   await client.sadd('paid', 'order:1');
 *   assert.equal(await server.command('SCARD', 'paid'), 1);
 * });
 * assert.equal(summary.cases, 2);
 */
export function explore(
  target: Server | Cluster,
  test: (context: ExploreContext) => unknown,
  options?: ExploreOptions,
): Promise<ExploreSummary>;

/**
 * Races each pair of the actions, and each action with itself. A pair fails on a `state` or an exception that neither
 * serial order gives, and if both callers get what serially only the first gets. Any other unusual result warns,
 * and so does a value in Redis that neither order leaves. The summary adds up the searches of all pairs.
 *
 * @example
 * const client = new Redis(server.url);
 * await explorePairs(server, {
 *   actions: { visit: () => client.incr('visits'), clear: () => client.del('visits') },
 *   state: () => client.get('visits'),
 * });
 */
export function explorePairs<T>(target: Server | Cluster, options: ExplorePairsOptions<T>): Promise<ExploreSummary>;

/** The options of `explorePairs`. */
export interface ExplorePairsOptions<T = unknown> {
  /** Begins each run. The actions and `state` get its value. */
  readonly setup?: () => T | Promise<T>;
  /** The operations, by name. An error counts as a result, but a failed assertion fails its case. */
  readonly actions: Readonly<Record<string, (context: T) => unknown>>;
  /** Returns the data to compare, without generated IDs or times. */
  readonly state: (context: T) => unknown;
  /** Also fails on a value in Redis that no serial order leaves, and on any second winner, whatever its name. */
  readonly strict?: boolean;
  /** Key patterns and fields to leave out of Redis and the results, such as `['stats:*', 'views']`. */
  readonly ignore?: readonly string[];
  /** Runs one case, such as `'visit+clear:race@3B'`. */
  readonly only?: string;
  /** Rules for known failures and warnings, such as `'* (assertion: visit+clear wrong state)'`. */
  readonly accept?: readonly string[];
  /** As in `explore`. */
  readonly depth?: number;
  /** As in `explore`. */
  readonly timeoutMs?: number;
  /** As in `explore`, for each pair. */
  readonly budgetMs?: number;
}

/** The argument of the function of `explore`. */
export interface ExploreContext {
  /**
   * Like `Promise.all`, but `explore` starts the actors and chooses the order of their commands. The value of an actor
   * that crashed is `undefined`.
   */
  together<T extends (() => unknown)[]>(...actors: T): Promise<{ [I in keyof T]: Awaited<ReturnType<T[I]>> }>;
  /** Lets the other actors run. Await it where an actor uses state outside Redis. */
  others(): Promise<void>;
  /** The indexes of the actors that the fault `crash` has stopped. Each call of `together` updates this array. */
  readonly crashed: readonly number[];
}

/** A [fault](FINDING-BUGS.md#choose-the-faults) that `explore` injects at a command. */
export type Fault =
  /** The connection closes before the command runs. */
  | 'lost-request'
  /** The command runs, and the connection closes before its reply and the earlier ones of its pipeline arrive. */
  | 'lost-reply'
  /** The command runs and is replicated. A replica takes over, and the pipeline's replies are lost. Needs replicas. */
  | 'failover'
  /** A write is acknowledged, and a replica that lacks it takes over. Needs a cluster with replicas. */
  | 'lost-write'
  /** The slot of the command's keys moves, which causes ASK and then MOVED. Needs a cluster with two primaries. */
  | 'migration'
  /** The slot stays half migrated for 3 s, which causes ASK and TRYAGAIN. Needs two primaries. Not a default. */
  | 'open-slot'
  /** The server is down for 300 ms, keeps its data and forgets its scripts. Not a default. */
  | 'restart'
  /** The primary crashes and stays down, and a replica takes over seconds later. Needs replicas. Not a default. */
  | 'dead-primary'
  /** The connection stays open and never answers, while new connections work. Not a default. */
  | 'silence'
  /** Another actor runs first. Needs `together`. */
  | 'race'
  /** The command runs, and another actor runs before the reply arrives. Needs `together`. */
  | 'late-reply'
  /** The command's key expires just before it. A default with `together`, for TTLs from before that call. */
  | 'expiry'
  /** An actor stalls beyond the TTL of a key that it has used, such as its lock. Not a default. */
  | 'pause'
  /** An actor crashes before the command. Needs `together` or the option `check`. Not a default. */
  | 'crash';

/** The options of `explore`. */
export interface ExploreOptions {
  /** The [faults](FINDING-BUGS.md#choose-the-faults) to inject. `'all'` selects every fault that applies. */
  readonly faults?: readonly Fault[] | 'all';
  /** Runs one case, such as `'lost-reply@3'` or `'race@1B,race@4A'`. Commands and steps count from 1. */
  readonly only?: string;
  /**
   * With `together`, the most changes to a serial order in one run.
   *
   * @default 2
   */
  readonly depth?: number;
  /**
   * The real time after which one run of the function fails.
   *
   * @default 3000
   */
  readonly timeoutMs?: number;
  /**
   * Lets the function fail under a fault, with any error or with those that a predicate selects. A failed assertion or
   * a hang still fails its case.
   */
  readonly mayFail?: boolean | ((error: Error) => boolean);
  /** Runs without faults after each run, even a failed one, and before the reset. If it throws, the case fails. */
  readonly check?: () => unknown;
  /** Rules for known failures, such as `'lost-reply INCR visits:* (assertion: 2 !== 1)'`. The report offers them. */
  readonly accept?: readonly string[];
  /** The real time after which no further case starts. Writes then get their faults first. */
  readonly budgetMs?: number;
  /**
   * Looks for leaks instead of injecting faults: repeats the function without a reset, 30 times or the given number (at
   * least 5), and fails if something keeps growing. Of the other options, it takes `accept` and `timeoutMs`.
   */
  readonly leaks?: boolean | number;
}

/** The result of `explore` when all cases pass. */
export interface ExploreSummary {
  /** The number of commands in the run without faults. */
  readonly commands: number;
  /** The number of runs in which a fault was injected. */
  readonly cases: number;
  /** False if the search may have missed a bug, for a reason that `text` gives, or has only replayed a case. */
  readonly complete: boolean;
  /** What limited the search, such as commands that differ between runs. */
  readonly notes: string[];
  /** The summary and its notes, for printing. */
  readonly text: string;
}

/** A case of `explore` in which the function failed. */
export interface FailedCase {
  /** The value for the option `only`. */
  readonly case: string;
  /** What the function or the check threw, or a `SextetError` with the code `TIMEOUT`. */
  readonly error: unknown;
}

/** The options that servers and clusters have in common. In a cluster, they apply to every node. */
export interface CommonOptions {
  /**
   * redis.conf directives. Automatic snapshots are off (`save ""`) unless you set `save`. An in-process server works on
   * copies of `aclfile` and of the data files in `dir`.
   */
  readonly config?: Config;
  /**
   * `'none'` runs servers in the current process, with a virtual clock and their files in memory. `'process'` runs each
   * in a [child process](IN-TESTS.md#run-servers-in-child-processes).
   *
   * @default 'none'
   */
  readonly isolation?: 'none' | 'process';
  /** Keys to write at start-up. In a cluster, each key goes to the primary that owns its slot. */
  readonly data?: Data;
  /** The path of an RDB file to load at start-up. The file is only read. A cluster distributes its keys by slot. */
  readonly rdb?: string;
  /**
   * The source of the time. Not supported with `isolation: 'process'`.
   *
   * @default 'real'
   * @example
   * const server = await startServer({ clock: 'manual' });
   * await server.command('SET', 'session', 'alice', 'PX', 1000);
   * await server.advance(400);
   * assert.equal(await server.command('PTTL', 'session'), 600);
   */
  readonly clock?: Clock;
  /**
   * The password of the default user. It is part of `url`, and replicas and slot migrations use it.
   *
   * @example
   * const server = await startServer({ password: 'secret' });
   * assert.equal(await new Redis(server.url).ping(), 'PONG');
   */
  readonly password?: string;
  /**
   * Accepts only TLS connections, also between nodes. `true` generates a certificate for 127.0.0.1 and localhost.
   * With [ElastiCache](ELASTICACHE.md#tls), it names only localhost. Clients need no certificate unless
   * `config` sets `tls-auth-clients`.
   *
   * @default false
   * @example
   * const server = await startServer({ tls: true });
   * assert.equal(await new Redis(server.url, { tls: server.tls }).ping(), 'PONG');
   */
  readonly tls?: boolean | TlsFiles;
  /**
   * Adds the [SEXTET command](IN-TESTS.md#the-sextet-command), through which any client can advance the clock and
   * inject faults. Not supported with `isolation: 'process'`.
   *
   * @default false
   * @example
   * const server = await startServer({ control: true });
   * assert.equal(await new Redis(server.port).call('SEXTET', 'ADVANCE', 60_000), 'OK');
   */
  readonly control?: boolean;
  /**
   * [What you run in production](PROFILES.md#say-what-you-run), such as `'redis:7.4-alpine'`, `'valkey/valkey:9'`,
   * `'upstash'` or [`'elasticache'`](ELASTICACHE.md). It sets the defaults of `compat`, `modules` and `rest`. A
   * service's rules bind your clients, but not `command()`.
   *
   * @example
   * const server = await startServer({ like: 'redis:8' });
   * assert.equal(await server.command('JSON.SET', 'doc', '$', '{}'), 'OK');
   */
  readonly like?: string;
  /**
   * Switches on built-in [modules](MODULES.md): JSON, Search, time series and the probabilistic types.
   * A string is `'all'`, or names with commas, such as `'json,search'`.
   *
   * @default []
   * @example
   * const server = await startServer({ modules: ['bloom'] });
   * assert.equal(await server.command('BF.ADD', 'seen', 'alice'), 1);
   */
  readonly modules?: string | readonly ('json' | 'bloom' | 'search' | 'timeseries' | 'all')[];
  /**
   * The [profile](PROFILES.md): the server whose commands, replies and file formats this one has.
   *
   * @default 'redis-7.0'
   * @example
   * const server = await startServer({ compat: 'valkey-9' });
   * assert.equal(await server.command('DELIFEQ', 'lock', 'mine'), 0);
   */
  readonly compat?: 'redis-7.0' | 'valkey-9' | 'redis-8';
  /**
   * [Runs common commands and scripts](IN-TESTS.md#warm-up) on a temporary server first, so that their first use in a
   * test is not slow. The fixtures and the global setup switch it on. Not supported with `isolation: 'process'`.
   *
   * @default false
   */
  readonly warmUp?: boolean;
  /**
   * Receives each message that a server, sentinel or proxy logs. Not supported with `isolation: 'process'`.
   *
   * @example
   * const messages: string[] = [];
   * const server = await startServer({ onLog: ({ message }) => messages.push(message) });
   * await assert.rejects(server.command('JSON.GET', 'key'), /unknown command/);
   * assert.match(messages.join(), /needs the built-in json module/);
   */
  readonly onLog?: (entry: LogEntry) => void;
}

/** A log message, as `onLog` receives it. */
export interface LogEntry {
  /** The level. Messages below `loglevel` are left out. */
  readonly level: 'debug' | 'verbose' | 'notice' | 'warning';
  /** The text, with control characters escaped. */
  readonly message: string;
  /** The client port of the server that logged the message. */
  readonly port: number;
  /** The role of that server at the time. */
  readonly role: 'primary' | 'replica' | 'sentinel' | 'proxy';
}

/** The options of `startServer`, in addition to `CommonOptions`. */
export interface ServerOptions extends CommonOptions {
  /**
   * The TCP port. 0 picks a free port between 14000 and 19999.
   *
   * @default 0
   */
  readonly port?: number;
  /** Runs once after start-up and `data`, to set up anything else. Fixtures restore the result before each test. */
  readonly seed?: (server: Server) => unknown;
  /**
   * Also serves Upstash's REST protocol, for `@upstash/redis`, `@upstash/ratelimit` and `@vercel/kv`.
   *
   * @default false
   */
  readonly rest?: boolean | RestOptions;
  /**
   * Reports the commands of clients that would fail on a cluster. A fixture fails the test that sent them; otherwise
   * `close()` rejects with the report. `accept` lists known findings, such as `'cross-slot MGET user:*'`, and
   * `acceptFile` names a file with one such rule per line. The server's own methods, including `command()`, are not
   * checked. Not supported with `isolation: 'process'`.
   *
   * @default false
   */
  readonly checkCluster?: boolean | { readonly accept?: readonly string[]; readonly acceptFile?: string };
}

/** The options of `startCluster`, in addition to `CommonOptions`. */
export interface ClusterOptions extends CommonOptions {
  /**
   * The number of primaries.
   *
   * @default 3
   */
  readonly primaries?: number;
  /**
   * The number of replicas per primary.
   *
   * @default 0
   */
  readonly replicas?: number;
  /**
   * Experimental: with 'quorum', a failover loses no acknowledged write. It turns on the AOF with `appendfsync always`.
   * Moving slots then needs `compat: 'valkey-9'` or `'redis-8'`, and `halfMoveSlot()` is not supported.
   *
   * @default 'async'
   */
  readonly durability?: 'async' | 'quorum';
  /**
   * The port of the first node. The other nodes get the following ports. 0 picks free ports.
   *
   * @default 0
   */
  readonly port?: number;
  /** Instead of `port`: one port for each node, first those of the primaries. */
  readonly ports?: readonly number[];
  /** Runs once after start-up and `data`, to set up anything else. Fixtures restore the result before each test. */
  readonly seed?: (cluster: Cluster) => unknown;
  /**
   * Also starts a proxy, through which clients without cluster support can use the cluster. See [PROXY.md](PROXY.md).
   * Its timeouts run in real time, so `advance()` does not shorten them. It takes a free port unless you give one.
   *
   * @default false
   */
  readonly proxy?: boolean | { readonly port?: number };
  /**
   * Also serves Upstash's REST protocol. This implies `proxy`, which routes the commands.
   *
   * @default false
   */
  readonly rest?: boolean | RestOptions;
}

/** The settings of a REST endpoint. */
export interface RestOptions {
  /**
   * The HTTP port.
   *
   * @default a free port
   */
  readonly port?: number;
  /**
   * The bearer token.
   *
   * @default a random token
   */
  readonly token?: string;
  /**
   * The bearer token that allows only reads.
   *
   * @default a random token
   */
  readonly readOnlyToken?: string;
}

/** The address and the tokens of a REST endpoint. They stay the same after a restart. */
export interface RestEndpoint {
  /** The `http://` URL, without a token. */
  readonly url: string;
  /** The HTTP port. */
  readonly port: number;
  /** The bearer token. */
  readonly token: string;
  /** The bearer token that allows only reads. */
  readonly readOnlyToken: string;
  /** The variables `UPSTASH_REDIS_REST_*` and `KV_REST_API_*`. The fixtures add them to `process.env`. */
  readonly env: Readonly<Record<string, string>>;
}

/** The address of a cluster's proxy. It uses the cluster's password and certificates. */
export interface ProxyEndpoint {
  /** The host of the cluster's nodes. */
  readonly host: string;
  /** The TCP port for clients. */
  readonly port: number;
  /** The `redis://` or `rediss://` URL, with the password if there is one. */
  readonly url: string;
}

/** A Redis server on its own TCP port. A server that is not closed does not keep the process alive. */
export interface Server {
  /** `127.0.0.1`, or `localhost` for [ElastiCache with TLS](ELASTICACHE.md#tls). */
  readonly host: string;
  /** The TCP port for clients. It stays the same across restarts, unless `restart()` is given another. */
  readonly port: number;
  /** The connection URL, such as `redis://127.0.0.1:14123`. It reflects the options `password` and `tls`. */
  readonly url: string;
  /** With the `rest` option, the endpoint for `@upstash/redis`. */
  readonly rest: RestEndpoint | undefined;
  /** The `password` option. */
  readonly password: string | undefined;
  /** With the `tls` option, the options of `tls.connect()` that make a client trust the server. */
  readonly tls: { ca: string } | undefined;
  /** `false` after `kill()`, `close()` or SHUTDOWN. A paused server counts as running. */
  readonly isRunning: boolean;
  /** The lines of the server log, across restarts. An in-process server keeps at least the last 10,000. */
  readonly log: readonly string[];
  /**
   * Executes a command over a built-in connection. An error reply rejects with a `SextetError`.
   *
   * @example
   * await server.command('SET', 'count', 1);
   * assert.equal(await server.command('GET', 'count'), '1');
   */
  command(...args: readonly Argument[]): Promise<Reply>;
  /**
   * Like `command()`, but returns strings as Buffers.
   *
   * @example
   * await server.command('SET', 'image', Buffer.from([0xff, 0xd8]));
   * assert.deepEqual(await server.commandBuffer('GET', 'image'), Buffer.from([0xff, 0xd8]));
   */
  commandBuffer(...args: readonly Argument[]): Promise<BufferReply>;
  /** Returns every key with its type, from the database that `command()` has selected. */
  keys(): Promise<Map<string, KeyType>>;
  /**
   * Advances the virtual clock. Keys expire and blocked commands time out; clients stay connected. The nodes of a
   * cluster share one clock. Not supported with `isolation: 'process'`.
   *
   * @example
   * await server.command('SET', 'session', 'alice', 'EX', 60);
   * await server.advance(60_000);
   * assert.equal(await server.command('GET', 'session'), null);
   */
  advance(ms: number): Promise<void>;
  /**
   * Starts recording commands. The returned array grows as the server executes them. Each entry is a MONITOR line
   * without the timestamp, database and client address, such as `"SET" "key" "value"`.
   */
  monitor(): Promise<readonly string[]>;
  /**
   * Makes the next calls of a command fail or reply late. Name a subcommand as `'CONFIG GET'`, and every command with
   * keys as `'*'`. Only the calls of applications and of `command()` are affected, not those of scripts, other nodes
   * or sentinels.
   *
   * @example
   * server.disturb('GET', { error: 'BUSY try again later', times: 2 });
   * await assert.rejects(server.command('GET', 'key'), /BUSY/);
   */
  disturb(command: string, disturbance: Disturbance): void;
  /**
   * Disconnects all clients, and closes each new connection at its first command after the login. The server keeps its
   * data, and `command()` still works.
   *
   * @example
   * const client = new Redis(server.port, { retryStrategy: () => null });
   * server.startOutage();
   * await assert.rejects(client.get('key'), /Connection is closed/);
   * server.endOutage();
   */
  startOutage(): void;
  /** Ends an outage. So do `restore()`, `clear()` and `restart()`. */
  endOutage(): void;
  /** Closes the connections of all applications, as a network failure would, and returns their number. */
  dropConnections(): Promise<number>;
  /**
   * Makes the server's host unreachable until `heal()` or a restart. Open connections go silent, also those to other
   * nodes, and a connection attempt hangs. The server keeps running, and `command()` still works. After `heal()`, what
   * was sent meanwhile arrives. Not supported on Windows and Bun.
   */
  makeUnreachable(): void;
  /**
   * Delays the requests of applications and the replies to them, on the server's clock. It outlasts a restart.
   *
   * @example
   * server.slowClients({ delayMs: 50, jitterMs: 10 }); // a round trip takes 80 to 120 ms
   * server.heal();
   */
  slowClients(latency: Latency): void;
  /** Ends `makeUnreachable()` and `slowClients()`. For a node, it is the `heal()` of its cluster or Sentinel group. */
  heal(scope?: HealScope): void;
  /**
   * Opens a loopback port that leads to another service, such as a database, and returns the URL or object with that
   * address. Inside `together`, `explore` orders the requests and replies on it along with the Redis commands.
   */
  relay<T extends string | { host: string; port: number }>(target: T): Promise<T extends string ? string : T>;
  /**
   * Freezes the server, like SIGSTOP. Connections stay open but get no replies, and the other nodes of a cluster
   * eventually mark the node as failed. Not supported with `isolation: 'process'` on Windows.
   */
  pause(): void;
  /** Resumes a paused server, which then processes what has arrived. */
  resume(): void;
  /**
   * Writes keys with SET, RPUSH, SADD, HSET, ZADD and XADD. Existing keys are not deleted first.
   *
   * @example
   * await server.fill({ 'user:1': 'alice', queue: ['a', 'b'], tags: new Set(['new']), cart: { apples: 3 } });
   */
  fill(data: Data): Promise<void>;
  /**
   * Deletes all keys and function libraries, and cancels pending `disturb()` calls. A blocked `command()` resolves with
   * `null`.
   */
  clear(): Promise<void>;
  /**
   * Saves the keys of all databases with their TTLs, the functions, cached scripts, ACL users, configuration, DEBUG
   * switches and clock. For a cluster node, use `Cluster.snapshot()`.
   *
   * @example
   * await server.fill({ stock: 9 });
   * const seeded = await server.snapshot();
   * await server.command('DECR', 'stock');
   * await server.restore(seeded);
   * assert.equal(await server.command('GET', 'stock'), '9');
   */
  snapshot(): Promise<Snapshot>;
  /**
   * Returns to a snapshot; the default is the latest. Also resumes or restarts the server, cancels `disturb()` calls,
   * ends blocked commands as a timeout would, and resets the statistics and the connection of `command()`. Clients stay
   * connected. With `isolation: 'process'`, the script cache is emptied instead of restored.
   */
  restore(snapshot?: Snapshot): Promise<void>;
  /** Simulates a crash. Writes that are in neither the AOF nor an RDB snapshot are lost. */
  kill(): void;
  /**
   * Restarts the server with its files. A running server executes SAVE first, so it keeps its data. If it cannot start
   * with the new options, it starts with the former ones and the call rejects. `restore()` undoes them.
   *
   * @example
   * await server.restart({ port: 0, like: 'valkey/valkey:9' });
   */
  restart(options?: RestartOptions): Promise<void>;
  /** Stops the server without saving. With `isolation: 'process'`, also removes its temporary directory. */
  close(): Promise<void>;
  /** Calls `close()` at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** A Redis Cluster. Each node has its own client port and cluster bus port. */
export interface Cluster {
  /**
   * All nodes: first the initial primaries, then the first replica of each, then the second, and so on. Added nodes
   * come last.
   */
  readonly nodes: readonly ClusterNode[];
  /** The running nodes that are primaries now. */
  readonly primaries: ClusterNode[];
  /** The seed nodes in the format of ioredis: `new Redis.Cluster(cluster.addresses)`. */
  readonly addresses: { host: string; port: number }[];
  /** The seed nodes in the format of node-redis: `createCluster({ rootNodes: cluster.rootNodes })`. */
  readonly rootNodes: { url: string }[];
  /** With the `proxy` option, the address for clients without cluster support: `new Redis(cluster.proxy.url)`. */
  readonly proxy: ProxyEndpoint | undefined;
  /** With the `rest` option, the endpoint for `@upstash/redis`. */
  readonly rest: RestEndpoint | undefined;
  /** The `password` option. */
  readonly password: string | undefined;
  /** With the `tls` option, the options of `tls.connect()` that make a client trust the nodes. */
  readonly tls: { ca: string } | undefined;
  /**
   * Executes a command on the primary of its keys, and follows MOVED and ASK. A command without keys runs on one
   * primary only; see `commandAll()`. The first FLUSHALL, FLUSHDB, DBSIZE, KEYS or SCAN emits a warning.
   *
   * @example
   * await cluster.command('SET', 'stock', 9);
   * assert.equal(await cluster.command('GET', 'stock'), '9');
   */
  command(...args: readonly Argument[]): Promise<Reply>;
  /** Like `command()`, but returns strings as Buffers. */
  commandBuffer(...args: readonly Argument[]): Promise<BufferReply>;
  /**
   * Executes a command on every primary that is not down, and returns the replies in the order of `primaries`. Rejects
   * without executing it if those primaries do not serve all slots.
   *
   * @example
   * assert.deepEqual(await cluster.commandAll('FLUSHALL'), ['OK', 'OK', 'OK']);
   */
  commandAll(...args: readonly Argument[]): Promise<Reply[]>;
  /** Returns the primary that currently owns the key's slot. Throws if no running node owns it. */
  primaryOf(key: string | Uint8Array): ClusterNode;
  /** Returns the running replicas of a primary. */
  replicasOf(node: ClusterNode): readonly ClusterNode[];
  /**
   * Advances the virtual clock of all nodes. Keys expire, timeouts fire and elections run. Not supported with
   * `isolation: 'process'`.
   */
  advance(ms: number): Promise<void>;
  /**
   * Advances the clock until all running nodes are in state `ok` and agree on the configuration, and all replicas are
   * connected to their primaries. After a crash, this includes the failover. A paused or unreachable node counts as
   * down. After 60 seconds on that clock, rejects with the cause and the state of each node. In a settled cluster,
   * every node lists the running replicas in CLUSTER SLOTS.
   *
   * @example
   * const primary = cluster.primaryOf('key');
   * primary.kill();
   * await cluster.settle();
   * assert.notEqual(cluster.primaryOf('key'), primary);
   */
  settle(): Promise<void>;
  /**
   * Advances the clock until a condition holds. After `withinMs` on that clock (default: 60,000), rejects with the
   * state of each node.
   *
   * @example
   * const primary = cluster.primaryOf('key');
   * cluster.partition([primary]);
   * await cluster.waitFor(() => primary.state === 'fail', { withinMs: 30_000 });
   */
  waitFor(condition: Wanted, options?: { readonly withinMs?: number }): Promise<void>;
  /**
   * Adds an event listener and returns a function that removes it. Events are detected by polling the nodes every 100
   * ms on the cluster's clock, so they include changes that clients cause.
   *
   * @example
   * const promoted: ClusterNode[] = [];
   * cluster.on('failover', ({ to }) => promoted.push(to));
   * cluster.primaryOf('key').kill();
   * await cluster.waitFor(() => promoted.length > 0);
   */
  on<Name extends keyof ClusterEvents>(name: Name, listener: (event: ClusterEvents[Name]) => void): () => void;
  /** Returns every key with its type, from all primaries that are not down. */
  keys(): Promise<Map<string, KeyType>>;
  /**
   * Promotes a replica with CLUSTER FAILOVER and waits for the cluster to settle. The old primary becomes a replica.
   *
   * @example
   * const [replica] = cluster.replicasOf(cluster.primaryOf('key'));
   * await cluster.failover(replica);
   * assert.equal(cluster.primaryOf('key'), replica);
   */
  failover(replica: ClusterNode): Promise<void>;
  /**
   * Migrates the key's slot, with all its keys, to another primary and waits for the cluster to settle. Under the
   * profiles `valkey-9` and `redis-8` the migration is atomic, so clients get no ASK.
   */
  moveSlot(key: string | Uint8Array, to: ClusterNode): Promise<void>;
  /**
   * Starts migrating the key's slot but moves no keys. The current owner still serves existing keys and replies with
   * ASK for all others. `moveSlot()` completes the migration. So does a call that moves the slot elsewhere or removes
   * either node, before its own work.
   *
   * @example
   * const from = cluster.primaryOf('key');
   * const to = cluster.primaries.find((node) => node !== from)!;
   * await cluster.halfMoveSlot('key', to);
   * await assert.rejects(from.command('GET', 'key'), /ASK/);
   */
  halfMoveSlot(key: string | Uint8Array, to: ClusterNode): Promise<void>;
  /**
   * Partitions the network, so that a node reaches only the nodes of its own group. Nodes that are not listed form one
   * more group. Open links between the groups go silent, and clients still reach every node. Replaces earlier
   * partitions and cuts. It outlasts a node's restart.
   *
   * @example
   * cluster.partition([cluster.primaryOf('key')]);
   * await cluster.advance(30_000);
   * cluster.heal();
   * await cluster.settle();
   */
  partition(...groups: readonly (readonly ClusterNode[])[]): void;
  /** Closes the connections that `from` opened to `to`, and blocks new ones. `to` can still connect to `from`. */
  cut(from: ClusterNode, to: ClusterNode): void;
  /**
   * Delays everything between two nodes, on the cluster's clock. A replica then lags while its link stays up.
   *
   * @example
   * const primary = cluster.primaryOf('key');
   * cluster.slowLink(primary, cluster.replicasOf(primary)[0], { delayMs: 500 });
   */
  slowLink(first: ClusterNode, second: ClusterNode, latency: Latency): void;
  /** Calls `Server.slowClients()` on every node. */
  slowClients(latency: Latency): void;
  /** Ends the faults of the network: partitions, cuts, slow links and unreachable hosts. */
  heal(scope?: HealScope): void;
  /** Calls `Server.disturb()` on every running node. Each node counts `times` separately. */
  disturb(command: string, disturbance: Disturbance): void;
  /** Closes the connections of all clients to the nodes that are not down, and returns their number. */
  dropConnections(): Promise<number>;
  /** Lets `explore` order the requests to another service, like `Server.relay()`. */
  relay<T extends string | { host: string; port: number }>(target: T): Promise<T extends string ? string : T>;
  /**
   * Adds a node and waits for the cluster to settle. A new primary has the cluster's functions and indexes, and no
   * slots until `moveSlot()` gives it some.
   *
   * @example
   * const node = await cluster.addNode();
   * await cluster.moveSlot('key', node);
   * assert.equal(cluster.primaryOf('key'), node);
   */
  addNode(options?: AddNodeOptions): Promise<ClusterNode>;
  /**
   * Removes and closes a node. Its slots are first divided among the other primaries, and its replicas get another
   * primary. The cluster must be able to settle. The node may be down, unless it may have the only copy of a key.
   */
  removeNode(node: ClusterNode): Promise<void>;
  /** Saves the state of every node like `Server.snapshot()`, with its role and slots. All nodes must be running. */
  snapshot(): Promise<Snapshot>;
  /**
   * Returns to a snapshot like `Server.restore()`, heals the network and removes all event listeners. If nodes, roles
   * or slots have changed, all nodes restart on their ports, so clients have to reconnect.
   */
  restore(snapshot?: Snapshot): Promise<void>;
  /** Writes keys like `Server.fill()`. Each key goes to the primary that owns its slot. */
  fill(data: Data): Promise<void>;
  /**
   * Deletes all keys and function libraries on the primaries that are not down, cancels pending `disturb()` calls and
   * removes all event listeners.
   */
  clear(): Promise<void>;
  /** Closes all nodes. */
  close(): Promise<void>;
  /** Calls `close()` at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** A node of a cluster. It has all the members of `Server`. */
export interface ClusterNode extends Server {
  /** The 40-character node ID. */
  readonly id: string;
  /** The current role. With `isolation: 'process'`, the role when the node was last polled, as in `settle()`. */
  readonly role: 'primary' | 'replica';
  /** The cluster state as this node sees it. */
  readonly state: NodeState;
}

/**
 * The options of `startSentinel`. `config`, `data` and `rdb` apply to the servers. `clock`, `password` and `tls` apply
 * to the sentinels too.
 */
export interface SentinelOptions extends Omit<CommonOptions, 'isolation'> {
  /**
   * The name under which the sentinels monitor the primary.
   *
   * @default 'mymaster'
   */
  readonly name?: string;
  /**
   * The number of replicas.
   *
   * @default 2
   */
  readonly replicas?: number;
  /**
   * The number of sentinels.
   *
   * @default 3
   */
  readonly sentinels?: number;
  /** One port each for the primary, the replicas and the sentinels, in this order. The default is free ports. */
  readonly ports?: readonly number[];
  /** The number of sentinels that must see the primary down. The default is a majority. */
  readonly quorum?: number;
  /**
   * The value of `down-after-milliseconds`, at least 1000. Set other options with SENTINEL SET.
   *
   * @default 5000
   */
  readonly downAfterMs?: number;
  /** Runs once after start-up and `data`, to set up anything else. */
  readonly seed?: (deployment: SentinelDeployment) => unknown;
}

/** A primary with its replicas and sentinels. They share one virtual clock. */
export interface SentinelDeployment {
  /** The name of the primary, which clients pass to the sentinels. */
  readonly name: string;
  /** The addresses of the sentinels: `sentinels` in ioredis, and `sentinelRootNodes` in node-redis. */
  readonly addresses: { host: string; port: number }[];
  /** The `password` option. */
  readonly password: string | undefined;
  /** With the `tls` option, the options of `tls.connect()` that make a client trust the servers and sentinels. */
  readonly tls: { ca: string } | undefined;
  /** All servers, starting with the initial primary. A restarted server keeps the role that it last had. */
  readonly servers: readonly Server[];
  /** All sentinels. */
  readonly sentinels: readonly SentinelProcess[];
  /** The server that the newest configuration of any running sentinel names. */
  readonly primary: Server;
  /** The other running servers. */
  readonly replicas: readonly Server[];
  /** Writes keys to the primary like `Server.fill()`, and waits for the replicas. */
  fill(data: Data): Promise<void>;
  /** Advances the virtual clock. Keys expire, timeouts fire and elections run. */
  advance(ms: number): Promise<void>;
  /**
   * Advances the clock until the running sentinels name one working primary, and the other running servers replicate
   * from it. After two minutes plus `downAfterMs` on that clock, rejects with each sentinel's SENTINEL EXPLAIN.
   *
   * @example
   * const deployment = await startSentinel();
   * const { primary } = deployment;
   * primary.kill();
   * await deployment.settle();
   * assert.notEqual(deployment.primary, primary);
   */
  settle(): Promise<void>;
  /** Advances the clock until a condition holds. The default timeout is that of `settle()`. */
  waitFor(condition: () => boolean | Promise<boolean>, options?: { readonly withinMs?: number }): Promise<void>;
  /** Runs SENTINEL FAILOVER, which loses no acknowledged write, and waits for the deployment to settle. */
  failover(): Promise<void>;
  /** Partitions the network between servers and sentinels, like `Cluster.partition()`. */
  partition(...groups: readonly (readonly SentinelMember[])[]): void;
  /** Closes the connections that `from` opened to `to`, and blocks new ones. */
  cut(from: SentinelMember, to: SentinelMember): void;
  /** Delays everything between two members, like `Cluster.slowLink()`. */
  slowLink(first: SentinelMember, second: SentinelMember, latency: Latency): void;
  /** Ends the faults of the network, like `Cluster.heal()`. */
  heal(scope?: HealScope): void;
  /** Saves the state of every server like `Server.snapshot()`. All servers must be running. */
  snapshot(): Promise<Snapshot>;
  /**
   * Heals the network, starts or resumes all members, and returns to a snapshot like `Server.restore()`. It undoes
   * neither a failover nor SENTINEL SET: the current primary gets the keys.
   */
  restore(snapshot?: Snapshot): Promise<void>;
  /** Stops all servers and sentinels. */
  close(): Promise<void>;
  /** Calls `close()` at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** One sentinel of a deployment. */
export interface SentinelProcess {
  /** Always `127.0.0.1`. */
  readonly host: string;
  /** The TCP port. It stays the same across restarts. */
  readonly port: number;
  /** `false` after `kill()` or SHUTDOWN. */
  readonly isRunning: boolean;
  /** The lines of the sentinel's log, which include its events. */
  readonly log: readonly string[];
  /** Executes a command like `Server.command()`. */
  command(...args: readonly Argument[]): Promise<Reply>;
  /** Freezes the sentinel, like SIGSTOP. After a pause of more than two seconds it enters TILT mode. */
  pause(): void;
  /** Like `Server.makeUnreachable()`. */
  makeUnreachable(): void;
  /** Resumes a paused sentinel. */
  resume(): void;
  /** Simulates a crash. */
  kill(): void;
  /** Starts the sentinel again from its configuration file. */
  restart(): Promise<void>;
}

/** A server or a sentinel of a deployment. */
export type SentinelMember = Server | SentinelProcess;

/** The options of `Cluster.addNode()`. */
export interface AddNodeOptions {
  /** Makes the new node a replica of this primary. */
  readonly replicaOf?: ClusterNode;
  /**
   * The TCP port. 0 picks a free port.
   *
   * @default 0
   */
  readonly port?: number;
}

/** A saved state. Only the server or cluster that took it can restore it, any number of times. */
export interface Snapshot {
  /** The number of saved keys. */
  readonly keyCount: number;
}

/** The paths of the PEM files for the `tls` option. */
export interface TlsFiles {
  /** The server's certificate. Nodes also present it to each other. */
  readonly cert: string;
  /** The private key of the certificate. */
  readonly key: string;
  /** The certificate of the CA that signed it. */
  readonly ca: string;
}

/**
 * `'real'` runs at normal speed, whatever timers the test runner fakes. `'manual'` stands still. A function returns the
 * Unix time in milliseconds: `() => Date.now()` follows the runner's fake clock. `advance()` adds to each of them, and
 * so do the methods of a cluster that wait for it to settle.
 */
export type Clock = 'real' | 'manual' | (() => number);

/** The events of `Cluster.on()`, and the argument that each passes to its listeners. */
export interface ClusterEvents {
  /** The replica `to` has taken over the slots of the primary `from`. */
  readonly failover: { readonly from: ClusterNode; readonly to: ClusterNode };
  /** A slot has moved to another primary. Emitted once per slot. */
  readonly moved: { readonly slot: number; readonly from: ClusterNode; readonly to: ClusterNode };
  /** The state of a node has changed. */
  readonly state: { readonly node: ClusterNode; readonly state: NodeState };
}

/** The fault that `Server.disturb()` injects. */
export interface Disturbance {
  /**
   * An error reply to send instead of executing the command, such as `BUSY Redis is busy running a script`. Inside
   * MULTI, an error with which servers refuse commands (OOM, READONLY, LOADING, MOVED and the like) replaces QUEUED and
   * makes EXEC abort. Any other error is an element of EXEC's reply. An error of EXEC itself discards the transaction.
   */
  readonly error?: string;
  /**
   * Delays the reply. The command is still executed immediately, and other clients are not affected.
   *
   * @default 0
   */
  readonly delayMs?: number;
  /**
   * The number of calls to affect.
   *
   * @default 1
   */
  readonly times?: number;
  /**
   * The number of matching calls to let pass first. In a cluster, each node counts its own calls.
   *
   * @default 0
   */
  readonly skip?: number;
  /**
   * Closes the connection before the command runs (`'request'`), instead of sending its reply (`'reply'`), or after the
   * first half of it (`'mid-reply'`). Later commands of a pipeline do not run. `'reply'` also loses the pipeline's
   * earlier replies, except at a blocking command. To lose a transaction's reply, disturb EXEC.
   *
   * @example
   * server.disturb('INCR', { drop: 'reply' });
   * assert.equal(await new Redis(server.url).incr('visits'), 2); // ioredis has sent it again
   */
  readonly drop?: 'request' | 'reply' | 'mid-reply';
  /** The connection ends with a reset, so the client gets ECONNRESET. `drop` says when. Its default is `'request'`. */
  readonly reset?: boolean;
  /**
   * The connection stays open and never answers again, while other connections work. The command runs only if
   * `drop` is `'reply'` or `'mid-reply'`. `clear()` and `restore()` close the connection.
   */
  readonly silence?: boolean;
  /**
   * A glob-style pattern, as in KEYS. Only calls with a matching key are affected.
   *
   * @example
   * server.disturb('*', { key: 'cart:*', error: 'ERR unavailable', times: Infinity });
   * await assert.rejects(server.command('HGETALL', 'cart:1'), /unavailable/);
   * assert.equal(await server.command('GET', 'user:1'), null);
   */
  readonly key?: string;
}

/** The delay of a slow link. It applies in each direction, and keeps the order of the bytes. */
export interface Latency {
  /** 0 ends the delay. */
  readonly delayMs: number;
  /**
   * Varies each delay at random, by up to this much to either side. It must not exceed `delayMs`.
   *
   * @default 0
   */
  readonly jitterMs?: number;
}

/** With `'all'`, `heal()` also ends disturbances, outages and pauses. It starts no stopped server. */
export type HealScope = 'all';

/** The options of `Server.restart()`. The servers of a Sentinel group take only `like`. */
export interface RestartOptions {
  /** Another port. 0 picks a free one. A node keeps its ID, and the other nodes learn the address from it. */
  readonly port?: number;
  /** Another loopback address, such as `127.0.0.2`. Linux has it, but macOS has only 127.0.0.1. Not with TLS. */
  readonly host?: string;
  /** Another image, as in a rolling upgrade. Neither the former one nor this one may be a managed service. */
  readonly like?: string;
}

/**
 * redis.conf directives by name. A value is written as it would be in the file. A boolean becomes `yes` or `no`. An
 * array has the items of a list such as `bind`, and otherwise repeats the directive once per element.
 *
 * @example
 * await startServer({ config: { maxmemory: '10mb', appendonly: true, save: ['3600 1', '300 100'] } });
 */
export type Config = Readonly<Record<string, string | number | boolean | readonly string[]>>;

/** An argument of a command, or an element of a value. */
export type Argument = string | number | bigint | Uint8Array;

/** Keys and their values. */
export type Data = Readonly<Record<string, Value>>;

/**
 * A string, number or Buffer is stored as a string, an array as a list, a `Set` as a set, and an object or `Map` as a
 * hash. An empty collection creates no key.
 */
export type Value = Argument | readonly Argument[] | ReadonlySet<Argument> | Fields | TaggedValue;

/** The fields of a hash or of a stream entry. */
export type Fields<T = Argument> = Readonly<Record<string, T>> | ReadonlyMap<Argument, T>;

/** The result of `sortedSet()`, `stream()` or `expiring()`. */
export type TaggedValue = { readonly [Symbol.toStringTag]: 'TaggedValue' };

/**
 * A sorted set for `data`, given as members and their scores.
 *
 * @example
 * await server.fill({ board: sortedSet({ ann: 10, bob: 7 }) });
 * assert.deepEqual(await server.command('ZRANGE', 'board', 0, -1), ['bob', 'ann']);
 */
export function sortedSet(scores: Fields<number>): TaggedValue;

/**
 * A stream for `data`. The entries of an array get generated IDs. The keys of an object or `Map` are the IDs.
 *
 * @example
 * await server.fill({ orders: stream([{ item: 'tea' }]), audit: stream({ '1-0': { user: 'ann' } }) });
 * assert.deepEqual(await server.command('XRANGE', 'audit', '-', '+'), [['1-0', ['user', 'ann']]]);
 */
export function stream(entries: readonly Fields[] | Fields<Fields>): TaggedValue;

/**
 * A value for `data` that expires after `ttlMs` milliseconds.
 *
 * @example
 * await server.fill({ session: expiring({ user: 'ann' }, 60_000) });
 * await server.advance(60_000);
 * assert.equal(await server.command('EXISTS', 'session'), 0);
 */
export function expiring(value: Value, ttlMs: number): TaggedValue;

/**
 * A RESP2 reply. Strings are decoded as UTF-8, and an integer outside the safe range is a `bigint`. An error inside an
 * array, as in the reply to EXEC, is returned as its text.
 */
export type Reply = string | number | bigint | null | readonly Reply[];

/** A reply whose strings are Buffers. */
export type BufferReply = Uint8Array | number | bigint | null | readonly BufferReply[];

/** The type of a key, as returned by TYPE. */
export type KeyType =
  | 'string'
  | 'list'
  | 'set'
  | 'zset'
  | 'hash'
  | 'stream'
  | 'ReJSON-RL'
  | 'trietype0'
  | 'array'
  | 'TSDB-TYPE'
  | 'vectorset'
  | 'MBbloom--'
  | 'MBbloomCF'
  | 'CMSk-TYPE'
  | 'TopK-TYPE'
  | 'TDIS-TYPE';

/**
 * `'ok'`: the node serves requests. `'fail'`: it replies with CLUSTERDOWN. `'down'`: it is stopped, paused or
 * unreachable.
 */
export type NodeState = 'ok' | 'fail' | 'down';

/** A condition for `Cluster.waitFor()`: a predicate, or a state that every node must be in unless it is down. */
export type Wanted = 'ok' | 'fail' | (() => boolean | Promise<boolean>);

/**
 * The class of all errors that this API throws. The stack is that of the failed call.
 *
 * @example
 * const error = await server.command('NOPE').catch((error) => error);
 * assert.ok(error instanceof SextetError && error.code === 'REPLY_ERROR');
 */
export class SextetError extends Error {
  constructor(code: ErrorCode, message: string);
  readonly code: ErrorCode;
  /** With the code `EXPLORE_FAILED`, all failing cases. `cause` is the error of the first. */
  readonly failures?: readonly FailedCase[];
}

/** The `code` of a `SextetError`. */
export type ErrorCode =
  /** An option is unknown or has an invalid value. */
  | 'INVALID_OPTION'
  /** An argument, or a value in `data`, is invalid. */
  | 'INVALID_ARGUMENT'
  /** The server rejected its configuration or files, or could not listen. */
  | 'START_FAILED'
  /** `checkCluster` found errors. The message is the report. */
  | 'CLUSTER_CHECK_FAILED'
  /** The call needs a server that is stopped. */
  | 'NOT_RUNNING'
  /** The server replied with an error. The message is the text of the reply. */
  | 'REPLY_ERROR'
  /** The connection closed before the reply arrived. */
  | 'CONNECTION_CLOSED'
  /** The function of `explore` failed, or no fault could be injected. */
  | 'EXPLORE_FAILED'
  /** The cluster did not reach the expected state in time, or a run of `explore` did not end. */
  | 'TIMEOUT'
  /** The call is not possible with this `isolation` or in this state. */
  | 'UNSUPPORTED';

/**
 * The options of `startServer` and `startCluster`: their rules, and the redis.conf lines that they stand for.
 *
 * To add an option, declare it in public.d.ts and add its row here. If it sets a directive, add that to `configLines`.
 */
import { isIPv4 } from 'node:net';
import { resolve } from 'node:path';
import { conflictIn } from '../faults/actions.js';
import { latencyProblem } from '../faults/network.js';
import { DURABILITY_MODES, QUORUM_DIRECTIVES } from '../parsers/durability.js';
import { expectedLike, findLike, LIKE_NAMES } from '../node/config/like.js';
import { MODULE_NAMES, parseModules } from '../base/modules.js';
import { PROFILE_NAMES } from '../base/profiles.js';
import { HOST_NAME, NAMED_NODES } from '../deploy/host-name.js';
import { DATA } from './data.js';
import { directiveText } from './input-files.js';
import { deploymentOptionsOf, resolveLike, serviceOf } from './like.js';
import { HOST } from './ports.js';
import type {
  AddNodeOptions,
  ClusterOptions,
  CommonOptions,
  Disturbance,
  Latency,
  RestartOptions,
  RestOptions,
  ServerOptions,
  TlsFiles,
} from './public.js';
import {
  arrayOf,
  BOOLEAN,
  checkArgument,
  checkOptions,
  describeValue,
  DURATION,
  either,
  FUNCTION,
} from './validate.js';
import { integer, invalidOption, isPlainObject, OBJECT, oneOf, rule, type Rules, TEXT } from './validate.js';
import { passwordSettings, profileSettings, tlsSettings } from '../deploy/conf.js';
import { DEFAULT_CLUSTER } from '../deploy/defaults.js';
import { inQuotes, linesOf, type Setting } from '../deploy/redis-conf.js';
import {
  type DeploymentSpec,
  expansionOf,
  MAX_NODES,
  NO_OPTIONS,
  resolveSpec,
  SINGLE_SHARD,
  singleShardConflictIn,
} from '../deploy/spec.js';

export const PORT = integer(0, 65_535);
export const PORTS = arrayOf(integer(1, 65_535));
const INFINITY = rule('Infinity', (value) => value === Number.POSITIVE_INFINITY);
const CLOCK_FUNCTION = rule(
  'a function that returns the Unix time in milliseconds',
  (value) => typeof value === 'function' && DURATION.accepts(value()),
);
const TLS_FILES = rule(
  'an object with the paths cert, key and ca',
  (value) =>
    isPlainObject(value) &&
    String(Object.keys(value).sort()) === 'ca,cert,key' &&
    Object.values(value).every(TEXT.accepts),
);
const TOKEN = rule('printable ASCII without spaces', (value) => typeof value === 'string' && /^[!-~]+$/.test(value));
const LIKE = rule(LIKE_NAMES, (value) => typeof value === 'string' && findLike(value) !== null);
const MODULE_LIST = rule(
  "names with commas, such as 'json,search'",
  (value) => typeof value === 'string' && parseModules(value) !== null,
);
const REST_RULES: Rules<RestOptions> = { port: PORT, token: TOKEN, readOnlyToken: TOKEN };
export const REST = either(BOOLEAN, OBJECT);

// biome-ignore format: a table
export const COMMON_RULES: Rules<CommonOptions> = {
  config:    OBJECT,
  isolation: oneOf('none', 'process'),
  data:      DATA,
  rdb:       TEXT,
  clock:     either(oneOf('real', 'manual'), CLOCK_FUNCTION),
  password:  TEXT,
  tls:       either(BOOLEAN, TLS_FILES),
  control:   BOOLEAN,
  warmUp:    BOOLEAN,
  onLog:     FUNCTION,
  like:      LIKE,
  compat:    oneOf(...PROFILE_NAMES),
  modules:   either(MODULE_LIST, arrayOf(oneOf(...MODULE_NAMES, 'all'))),
};

// biome-ignore format: a table
const SERVER_RULES: Rules<ServerOptions> = {
  ...COMMON_RULES,
  port:      PORT,
  seed:      FUNCTION,
  rest:      REST,
  checkCluster: either(BOOLEAN, OBJECT),
};

// biome-ignore format: a table
const CLUSTER_RULES: Rules<ClusterOptions> = {
  ...COMMON_RULES,
  port:      PORT,
  ports:     PORTS,
  seed:      FUNCTION,
  primaries: integer(1, 1000),
  replicas:  integer(0, 100),
  proxy:     either(BOOLEAN, OBJECT),
  durability: oneOf(...DURABILITY_MODES),
  rest:      REST,
};

export const ADD_NODE_RULES: Rules<AddNodeOptions> = {
  port: PORT,
  replicaOf: rule('a node of the cluster', (value) => typeof value === 'object' && value !== null),
};

export const WAIT_RULES: Rules<{ withinMs?: number }> = { withinMs: DURATION };

// biome-ignore format: a table
const DISTURBANCE_RULES: Rules<Disturbance> = {
  error:     rule('one line of text', (value) => typeof value === 'string' && /^[^\r\n]+$/.test(value)),
  delayMs:   DURATION,
  times:     either(integer(1, Number.MAX_SAFE_INTEGER), INFINITY),
  skip:      integer(0, Number.MAX_SAFE_INTEGER),
  drop:      oneOf('request', 'reply', 'mid-reply'),
  reset:     BOOLEAN,
  silence:   BOOLEAN,
  key:       TEXT,
};

export function checkDisturbance(command: string, disturbance: Disturbance): void {
  checkArgument('The command of disturb()', command, TEXT);
  checkOptions('disturb', disturbance, DISTURBANCE_RULES);
  const conflict = conflictIn(disturbance);
  if (conflict !== null) throw invalidOption(`disturb() cannot combine ${conflict}`);
}

export function checkedLatency(method: string, latency: Latency): Required<Latency> {
  checkOptions(method, latency, { delayMs: DURATION, jitterMs: DURATION });
  const { delayMs, jitterMs = 0 } = latency;
  checkArgument(`The option 'delayMs' of ${method}()`, delayMs, DURATION);
  const problem = latencyProblem({ delayMs, jitterMs });
  if (problem !== null) throw invalidOption(problem);
  return { delayMs, jitterMs };
}

export function checkRestartOptions(options: RestartOptions): void {
  const host = rule(
    'a loopback address such as 127.0.0.2',
    (value) => isIPv4(String(value)) && /^127\./.test(String(value)),
  );
  const like = typeof options?.like === 'string' ? { ...LIKE, expected: expectedLike(options.like) } : LIKE;
  checkOptions('restart', options, { port: PORT, host, like });
}

const DIRECTIVE_VALUE = rule('a string, a number or a boolean', (value) =>
  ['string', 'number', 'boolean'].includes(typeof value),
);

export function checkServerOptions(options: ServerOptions): void {
  checkStartOptions('startServer', options, SERVER_RULES);
  const { checkCluster, isolation } = options;
  if (typeof checkCluster === 'object')
    checkOptions('startServer', checkCluster, { accept: arrayOf(TEXT), acceptFile: TEXT });
  if (checkCluster && isolation === 'process')
    throw invalidOption("The option 'checkCluster' is not supported with isolation: 'process'");
}

export function checkClusterOptions(options: ClusterOptions): void {
  checkStartOptions('startCluster', options, CLUSTER_RULES);
  if (options.config?.durability !== undefined)
    throw invalidOption(
      "Use the option 'durability' instead of the directive, because it changes how a cluster starts",
    );
  const { port = 0, primaries = DEFAULT_CLUSTER.primaries, replicas = 0 } = options;
  if (primaries * (1 + replicas) > MAX_NODES) throw invalidOption(`A cluster can have at most ${MAX_NODES} nodes`);
  const count = clusterSpecOf(options).shape.nodes;
  if (!PORT.accepts(port + count - 1))
    throw invalidOption(`The cluster needs ${count} ports from ${port}. Use a lower port.`);
  if (options.ports && port !== 0) throw invalidOption("startCluster() takes 'port' or 'ports', not both");
  checkPortCount(options.ports, count);
  if (typeof options.proxy === 'object') checkOptions('startCluster', options.proxy, { port: PORT });
}

/** Throws if the options do not fit the service that they name. */
export function clusterSpecOf(options: ClusterOptions): DeploymentSpec {
  const service = serviceOf(options);
  const { primaries = null, replicas = null, durability = null } = options;
  const given = { ...NO_OPTIONS, primaries, replicas, durability, proxy: !!options.proxy, rest: !!options.rest };
  if (!service?.isSingleShard)
    return resolveSpec({ ...given, primaries: primaries ?? DEFAULT_CLUSTER.primaries }, 'cluster');
  const name = singleShardConflictIn(given)?.match(/\w+/)?.[0];
  if (name === undefined) return resolveSpec({ ...given, ...SINGLE_SHARD }, 'cluster');
  throw invalidOption(`${service.title} is always one primary and a port for reads. Omit the option '${name}'.`);
}

export function checkPortCount(ports: readonly number[] | undefined, count: number): void {
  if (ports !== undefined && (ports.length !== count || new Set(ports).size !== count))
    throw invalidOption(`The option 'ports' must have ${count} different ports, not ${describeValue(ports)}`);
}

export function checkSetupOptions(options: { readonly server?: unknown; readonly cluster?: unknown }): void {
  checkOptions('createGlobalSetup', options, { server: OBJECT, cluster: OBJECT });
  if (options.server && options.cluster)
    throw invalidOption("createGlobalSetup() takes 'server' or 'cluster', not both");
}

/** Checks the options of any `start…` function. `rules` must include `COMMON_RULES`. */
export function checkStartOptions<O extends CommonOptions>(method: string, options: O, rules: Rules<O>): void {
  const like = options?.like;
  const likeRule = typeof like === 'string' && { like: { ...LIKE, expected: expectedLike(like) } };
  checkOptions(method, options, { ...rules, ...likeRule });
  if ('rest' in options && isPlainObject(options.rest)) checkOptions<RestOptions>(method, options.rest, REST_RULES);
  const { isolation, clock = 'real', control } = options;
  if (isolation === 'process' && (clock !== 'real' || control))
    throw invalidOption(`The option '${control ? 'control' : 'clock'}' is not supported with isolation: 'process'`);
  if (isolation === 'process' && (options.onLog || options.warmUp))
    throw invalidOption(
      `The option '${options.onLog ? 'onLog' : 'warmUp'}' is not supported with isolation: 'process'`,
    );
  for (const [name, value] of Object.entries(options.config ?? {}))
    if (!DIRECTIVE_VALUE.accepts(value) && !arrayOf(DIRECTIVE_VALUE).accepts(value))
      throw invalidOption(
        `The directive '${name}' must be ${DIRECTIVE_VALUE.expected}, or an array of them, not ${describeValue(value)}`,
      );
}

/** Applies the default of the fixtures, the global setup and `sextet exec`. */
export function withWarmUp<O extends CommonOptions>(options: O): O {
  const { warmUp = options.isolation !== 'process' && process.env.SEXTET_WARM_UP !== '0' } = options;
  return { ...options, warmUp };
}

/** The options that a cluster passes on to each of its nodes. */
export function commonOptionsOf(options: CommonOptions & Pick<ClusterOptions, 'rest'>): CommonOptions {
  // With `like`, each node would open a REST endpoint of its own.
  const inherited = Object.entries(options).filter(([name]) => name in COMMON_RULES && name !== 'like');
  const { compat, modules, olderRelease, service } = resolveLike(options);
  const config = {
    ...Object.fromEntries(profileSettings({ olderRelease, service, compat: null, modules: [] })),
    // The proxy has the REST endpoint, but the nodes run its scripts.
    ...(restOptionsOf(options) && { 'lua-key-locking': true }),
    ...options.config,
  };
  return { ...Object.fromEntries(inherited), ...(compat && { compat }), modules, config };
}

/** The options of a cluster's members. A server that only loads the cluster's `rdb` gets `commonOptionsOf`. */
export function nodeOptionsOf(options: ClusterOptions): CommonOptions {
  const common = commonOptionsOf(options);
  // No replica replaces the primary of a single shard, so its own files must keep the data through a kill.
  const storage = serviceOf(options)?.isSingleShard && { appendonly: true };
  const quorum = options.durability === 'quorum' && QUORUM_DIRECTIVES;
  return { ...common, config: { ...storage, ...quorum, ...common.config } };
}

/** Returns the host that clients use. See deploy/host-name.ts for when it is a name. */
export function hostOf(options: CommonOptions): string {
  const isNamed = options.tls === true && serviceOf(options) !== null && !options.config?.['cluster-announce-rules'];
  return isNamed ? HOST_NAME : HOST;
}

/** Returns null if the REST endpoint is off. */
export function restOptionsOf(options: Pick<ServerOptions, 'rest' | 'like'>): RestOptions | null {
  const { like, rest = like !== undefined && findLike(like)?.rest } = options;
  return rest === true ? {} : rest || null;
}

/** The lines that the options stand for. `config` comes last, so it can override the others. */
export function configLines(options: CommonOptions): string[] {
  const given = deploymentOptionsOf(options);
  const password = passwordSettings(given.password);
  // Replicas log in with the password, wherever it is set.
  const primaryAuth = password[0]?.[1] ?? given.settings.findLast(([name]) => name === 'requirepass')?.[1];
  const aclFile = directiveText(options, 'aclfile');
  return linesOf([
    ...profileSettings(expansionOf(given)),
    ...(hostOf(options) === HOST ? [] : NAMED_NODES),
    ...password,
    ...(primaryAuth === undefined ? [] : [['masterauth', primaryAuth] as const]),
    // The path is absolute, because a child process has another working directory.
    ...given.settings.map(
      (one): Setting => (one[0] === 'aclfile' && aclFile ? [one[0], inQuotes(resolve(aclFile))] : one),
    ),
  ]);
}

/** False for a line that changes no reply. A running server without it can still be shared. */
export function affectsReplies(line: string): boolean {
  return !line.startsWith('warn-newer-than ');
}

/** With certificates, the port accepts only TLS, and replication and the cluster bus use TLS too. */
export function listenerLines(port: number, files: TlsFiles | null): string[] {
  if (files === null) return [`port ${port}`];
  const tls = tlsSettings(inQuotes(files.cert), inQuotes(files.key), inQuotes(files.ca));
  return ['port 0', `tls-port ${port}`, ...linesOf(tls)];
}

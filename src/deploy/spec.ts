/**
 * Resolves the description of one deployment. conf.ts turns the result into directives.
 *
 *    flags, sextet.toml, API options ─▶ DeploymentOptions ─▶ resolveSpec() ─▶ DeploymentSpec
 */
import type { LoadableModuleName } from '../base/modules.js';
import type { ProfileName } from '../base/profiles.js';
import { counted, UsageError, UserError } from '../base/user-error.js';
import { describeNoSentinel, type Expansion, expandLike, type Like } from '../node/config/like.js';
import { DEFAULT_CLUSTER, type Kind, KINDS, SENTINEL } from './defaults.js';
import type { ExposureOptions } from './exposure.js';
import { portsFrom } from './ports.js';
import type { Setting } from './redis-conf.js';

/** The cluster bus is a full mesh, so a larger cluster needs too many connections for one machine. */
export const MAX_NODES = 1000;

/** The number of servers, without sentinels. */
export interface Shape {
  readonly nodes: number;
  /** Replicas per primary. */
  readonly replicas: number;
}

/** One primary, and a replica as the port for reads. */
export const SINGLE_SHARD: Shape = { nodes: 2, replicas: 1 };

/** Null, false and an empty list stand for an option that is not given. */
export interface DeploymentOptions extends ExposureOptions, Readonly<Record<Kind, boolean>> {
  readonly primaries: number | null;
  readonly replicas: number | null;
  readonly nodes: number | null;
  readonly port: number | null;
  readonly ports: readonly number[] | null;
  readonly password: string | null;
  readonly like: Like | null;
  readonly compat: ProfileName | null;
  /** An empty list removes the modules of `like`. */
  readonly modules: readonly LoadableModuleName[] | null;
  readonly settings: readonly Setting[];
  readonly durability: 'async' | 'quorum' | null;
  readonly proxy: boolean;
  readonly proxyPort: number | null;
  readonly noProxy: boolean;
  readonly rest: boolean;
  readonly restPort: number | null;
  readonly noRest: boolean;
}

// biome-ignore format: grouped by topic
export const NO_OPTIONS: DeploymentOptions = {
  standalone: false, cluster: false, sentinel: false, primaries: null, replicas: null, nodes: null,
  port: null, ports: null, password: null, bind: null, publicHost: null, announce: [],
  like: null, compat: null, modules: null, settings: [], durability: null,
  proxy: false, proxyPort: null, noProxy: false, rest: false, restPort: null, noRest: false,
};

interface Resolved extends Expansion {
  readonly kind: Kind;
  readonly shape: Shape;
  /** The client ports that the user has chosen, or nothing. */
  readonly namedPorts: readonly number[];
}

/** The options, with all that `like` and the defaults stand for. */
export type DeploymentSpec<Options = DeploymentOptions> = Omit<Options, keyof Resolved> & Resolved;

/** Throws if the options contradict each other. `existing` completes the numbers that they leave open. */
export function resolveSpec<Options extends DeploymentOptions>(
  given: Options,
  kind: Kind,
  existing: Shape | null = null,
): DeploymentSpec<Options> {
  const options = { ...given, rest: given.rest || (!!given.like?.rest && !given.noRest && !given.sentinel) };
  checkOptions(options);
  const shape = shapeOf(options, kind, existing);
  const { port, ports } = options;
  const namedPorts = ports ?? (port ? portsFrom(port, shape.nodes + sentinelCountOf(kind)) : []);
  return { ...options, ...expansionOf(options), kind, shape, namedPorts };
}

export function expansionOf({ like, compat, modules, settings }: DeploymentOptions): Expansion {
  if (like === null) return { compat, modules: [...(modules ?? [])], note: null, olderRelease: null, service: null };
  const valuesOf = (directive: string): string[] =>
    settings.flatMap(([name, value]) => (name === directive ? value : []));
  const hasCompat = compat !== null || valuesOf('compat').length > 0;
  const chosen = expandLike(like, { hasCompat, modules, loadmodule: valuesOf('loadmodule') });
  return { ...chosen, compat: compat ?? chosen.compat };
}

/** Returns null if no option says it. */
export function kindOf(options: Readonly<Record<Kind, boolean>>): Kind | null {
  return KINDS.findLast((kind) => options[kind]) ?? null;
}

export function wantsProxy({ proxy, proxyPort }: Pick<DeploymentOptions, 'proxy' | 'proxyPort'>): boolean {
  return proxy || proxyPort !== null;
}

export function wantsRest({ rest, restPort }: Pick<DeploymentOptions, 'rest' | 'restPort'>): boolean {
  return rest || restPort !== null;
}

export function sentinelCountOf(kind: Kind): number {
  return kind === 'sentinel' ? SENTINEL.sentinels : 0;
}

export function primaryCountOf({ nodes, replicas }: Shape): number {
  const count = Math.floor(nodes / (replicas + 1));
  if (count >= 1) return count;
  throw new UserError(
    `${nodes} nodes are too few for ${replicas} replicas per primary. Use --nodes ${replicas + 1} or more`,
  );
}

function firstSet(options: Readonly<Record<string, boolean>>): string | undefined {
  return Object.keys(options).find((name) => options[name]);
}

/** Returns the first given option that only a cluster has. */
export function clusterOptionIn(options: DeploymentOptions): string | undefined {
  return firstSet({
    '--cluster': options.cluster,
    '--primaries': options.primaries !== null,
    '--nodes': options.nodes !== null,
    '--proxy': options.proxy,
    '--proxy-port': options.proxyPort !== null,
    '--public-host': options.publicHost !== null,
    '--announce': options.announce.length > 0,
    '--durability quorum': options.durability === 'quorum',
  });
}

/** Returns the first given option that a service with a single shard cannot have. */
export function singleShardConflictIn(options: DeploymentOptions): string | undefined {
  const { nodes, replicas } = options.standalone ? groupOf(0) : SINGLE_SHARD;
  return firstSet({
    '--primaries': (options.primaries ?? 1) !== 1,
    '--replicas': (options.replicas ?? replicas) !== replicas,
    '--nodes': (options.nodes ?? nodes) !== nodes,
    '--ports': (options.ports?.length ?? nodes) !== nodes,
    '--durability quorum': options.durability === 'quorum',
    '--proxy': wantsProxy(options),
    '--rest': !options.standalone && wantsRest(options),
  });
}

function checkOptions(options: DeploymentOptions): void {
  const mode = options.sentinel ? '--sentinel' : options.standalone ? '--standalone' : null;
  const stray = clusterOptionIn(options);
  if (mode !== null && stray !== undefined) {
    const advice = ['--nodes', '--primaries'].includes(stray) ? '; use --replicas to add replicas' : '';
    throw new UsageError(`${stray} does not apply to ${mode}${advice}`);
  }
  if (wantsRest(options) && options.sentinel) throw new UsageError('--rest does not apply to --sentinel');
  if (wantsRest(options) && options.noRest) throw new UsageError('use only one of --rest and --no-rest');
  if (wantsProxy(options) && options.noProxy) throw new UsageError('use only one of --proxy and --no-proxy');
  if (options.port !== null && options.ports !== null) throw new UsageError('use only one of --ports and --port');
  const service = options.like?.service;
  if (!service) return;
  if (options.sentinel) throw new UsageError(`--sentinel does not apply: ${describeNoSentinel(service)}`);
  const flag = service.isSingleShard ? singleShardConflictIn(options) : undefined;
  if (flag === undefined) return;
  const shape = options.standalone ? 'one port with --standalone' : 'always one primary and a port for reads';
  throw new UsageError(`${flag} does not fit ${service.title}, which is ${shape}`);
}

function shapeOf(options: DeploymentOptions, kind: Kind, existing: Shape | null): Shape {
  const sentinels = sentinelCountOf(kind);
  const listed = options.ports && Math.max(1, options.ports.length - sentinels);
  const replicas = options.replicas ?? (listed ? listed - 1 : existing?.replicas);
  const shape =
    kind === 'cluster'
      ? clusterShapeOf(options, options.nodes ?? listed, existing)
      : groupOf(replicas ?? (kind === 'sentinel' ? SENTINEL.replicas : 0));
  if (options.ports === null || options.ports.length === shape.nodes + sentinels) return shape;
  const needed = `${counted(shape.nodes, 'server', 'servers')}${sentinels > 0 ? ` and ${sentinels} sentinels` : ''}`;
  throw new UsageError(`--ports has ${counted(options.ports.length, 'port', 'ports')} for ${needed}`);
}

function groupOf(replicas: number): Shape {
  return { nodes: replicas + 1, replicas };
}

function clusterShapeOf(options: DeploymentOptions, total: number | null, existing: Shape | null): Shape {
  if (options.like?.service?.isSingleShard) return SINGLE_SHARD;
  const { primaries } = options;
  const known = options.replicas ?? existing?.replicas;
  const usual = existing?.nodes ?? DEFAULT_CLUSTER.primaries * (1 + DEFAULT_CLUSTER.replicas);
  const nodes = total ?? (primaries ? primaries * (1 + (known ?? 0)) : usual);
  const spare = Math.max(0, Math.floor(nodes / (primaries ?? DEFAULT_CLUSTER.primaries)) - 1);
  const replicas = known ?? (primaries ? spare : Math.min(spare, DEFAULT_CLUSTER.replicas));
  if (nodes > MAX_NODES) throw new UsageError(`--primaries gives ${nodes} nodes, and the maximum is ${MAX_NODES}`);
  if (primaries !== null && Math.floor(nodes / (replicas + 1)) !== primaries) {
    throw new UsageError(
      `--primaries ${primaries} with ${counted(replicas, 'replica', 'replicas')} each makes ` +
        `${primaries * (replicas + 1)} nodes, but ${options.nodes === null ? '--ports has' : '--nodes is'} ${nodes}`,
    );
  }
  if (existing === null) primaryCountOf({ nodes, replicas }); // throws if the nodes are too few
  return { nodes, replicas };
}

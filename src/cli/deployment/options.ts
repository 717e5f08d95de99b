/** The options that describe a deployment. `up`, `exec` and the tables of sextet.toml all take them. */
import { describeNoSentinel } from '../../embed/like.js';
import type { Shape } from '../../tools/plan.js';
import { PRIMARIES_FOR_FAILOVER, primaryCountOf } from '../../tools/plan.js';
import { DEFAULT_REPLICAS, SENTINEL_COUNT } from '../../tools/sentinel/local.js';
import { DEFAULT_SHAPE } from '../../tools/up/cluster.js';
import { DEFAULT_PORT, DEFAULT_STANDALONE_PORT, portsFrom } from '../../deploy/ports.js';
import { counted } from '../../tools/user-error.js';
import { EXPOSURE_OPTIONS } from '../cluster/exposure-options.js';
import { REST_OPTIONS } from '../cluster/local-rest.js';
import {
  COMPAT_OPTION,
  CONFIG_OPTION,
  DURABILITY_OPTION,
  MAX_NODES,
  MODULES_OPTION,
  PORT_RANGE,
} from '../common-options.js';
import { PROXY_OPTIONS } from '../proxy/local.js';
import { flagOption, inGroup, integerOption, type ParsedOptions, stringOption, UsageError } from '../subcommand.js';
import { LIKE_OPTION } from './like.js';

export const DEPLOYMENT_OPTIONS = {
  ...inGroup('Servers', {
    cluster: flagOption('--cluster', 'run a cluster'),
    standalone: flagOption('--standalone', 'run a server without cluster mode'),
    sentinel: flagOption('--sentinel', 'run a primary, its replicas and three sentinels'),
    primaries: integerOption('--primaries <n>', 'primaries in the cluster', { min: 1, max: MAX_NODES }),
    replicas: integerOption('--replicas <n>', 'replicas per primary', {
      min: 0,
      max: MAX_NODES,
      env: 'SEXTET_REPLICAS',
    }),
    nodes: integerOption('--nodes <n>', 'primaries and replicas in the cluster, in total', {
      min: 1,
      max: MAX_NODES,
      env: 'SEXTET_NODES',
      envDisabledBy: ['--standalone', '--sentinel', '--primaries', '--ports'],
    }),
    port: integerOption('--port <port>', 'first of the consecutive client ports; 0 picks free ones', {
      ...PORT_RANGE,
      defaultText: `for up, ${DEFAULT_PORT} in a cluster and otherwise ${DEFAULT_STANDALONE_PORT}`,
      env: 'SEXTET_PORT',
      envDisabledBy: ['--ports'],
    }),
    ports: {
      flags: '--ports <ports>',
      description: 'the port of each node, such as 6379,7001-7005; primaries come first and sentinels last',
      parse: parsePorts,
    },
    password: stringOption('--password <password>', 'require this password', { env: 'SEXTET_PASSWORD' }),
    tls: flagOption('--tls', 'accept only TLS connections, with generated certificates', { env: 'SEXTET_TLS' }),
  }),
  ...inGroup('Version and configuration', {
    like: LIKE_OPTION,
    compat: COMPAT_OPTION,
    modules: MODULES_OPTION,
    conf: stringOption('--conf <file>', 'a redis.conf for all nodes'),
    settings: CONFIG_OPTION,
    durability: DURABILITY_OPTION,
  }),
  ...inGroup('Endpoints and networks', {
    ...PROXY_OPTIONS,
    ...REST_OPTIONS,
    ...EXPOSURE_OPTIONS,
    metricsPort: integerOption(
      '--metrics-port <port>',
      'first of the consecutive HTTP ports for metrics and health checks',
      { ...PORT_RANGE, env: 'SEXTET_METRICS_PORT' },
    ),
  }),
};

export type DeploymentOptions = ParsedOptions<typeof DEPLOYMENT_OPTIONS>;

export const KINDS = ['standalone', 'cluster', 'sentinel'] as const;
export type Kind = (typeof KINDS)[number];

function parsePorts(values: readonly string[]): number[] | null {
  if (values.length === 0) return null;
  const ports = values
    .flatMap((text) => text.split(','))
    .flatMap((text) => {
      const [, first = '', last = first] = /^\s*(\d+)(?:-(\d+))?\s*$/.exec(text) ?? [];
      const [from, to] = [Number(first), Number(last)];
      if (from >= 1 && from <= to && to <= PORT_RANGE.max && to - from < MAX_NODES)
        return portsFrom(from, to - from + 1);
      throw new UsageError(`--ports expects ports or ranges, such as 6379,7001-7005, got "${text}"`);
    });
  const repeated = ports.find((port, i) => ports.indexOf(port) !== i);
  if (repeated !== undefined) throw new UsageError(`--ports has ${repeated} twice`);
  return ports;
}

/** Returns null if no option says it. */
export function kindOf(options: DeploymentOptions): Kind | null {
  return KINDS.findLast((kind) => options[kind]) ?? null;
}

/** Returns the first given option that only a cluster has. */
export function clusterOptionIn(options: DeploymentOptions): string | undefined {
  const isGiven = {
    '--cluster': options.cluster,
    '--primaries': options.primaries !== null,
    '--nodes': options.nodes !== null,
    '--proxy': options.proxy,
    '--proxy-port': options.proxyPort !== null,
    '--public-host': options.publicHost !== null,
    '--announce': options.announce.length > 0,
    '--durability quorum': options.durability === 'quorum',
  };
  return Object.entries(isGiven).find(([, value]) => value)?.[0];
}

/** Refuses options of one deployment that contradict each other. */
export function checkDeployment(options: DeploymentOptions): void {
  const mode = options.sentinel ? '--sentinel' : options.standalone ? '--standalone' : null;
  const stray = clusterOptionIn(options);
  if (mode !== null && stray !== undefined) {
    const advice = ['--nodes', '--primaries'].includes(stray) ? '; use --replicas to add replicas' : '';
    throw new UsageError(`${stray} does not apply to ${mode}${advice}`);
  }
  const wantsRest = options.rest || options.restPort !== null;
  if (wantsRest && options.sentinel) throw new UsageError('--rest does not apply to --sentinel');
  if (wantsRest && options.noRest) throw new UsageError('use only one of --rest and --no-rest');
  if (options.noProxy && (options.proxy || options.proxyPort !== null))
    throw new UsageError('use only one of --proxy and --no-proxy');
  if (options.port !== null && options.ports !== null) throw new UsageError('use only one of --ports and --port');
  checkService(options);
}

/** One primary, and a replica as the port for reads. */
export const SINGLE_SHARD: Shape = { nodes: 2, replicas: 1 };

function checkService(options: DeploymentOptions): void {
  const service = options.like?.service;
  if (!service) return;
  if (options.sentinel) throw new UsageError(`--sentinel does not apply: ${describeNoSentinel(service)}`);
  if (!service.isSingleShard) return;
  const { nodes, replicas } = options.standalone ? groupOf(0) : SINGLE_SHARD;
  const conflicts = {
    '--primaries': (options.primaries ?? 1) !== 1,
    '--replicas': (options.replicas ?? replicas) !== replicas,
    '--nodes': (options.nodes ?? nodes) !== nodes,
    '--ports': (options.ports?.length ?? nodes) !== nodes,
    '--durability quorum': options.durability === 'quorum',
    '--proxy': options.proxy || options.proxyPort !== null,
    '--rest': !options.standalone && (options.rest || options.restPort !== null),
  };
  const flag = Object.entries(conflicts).find(([, isSet]) => isSet)?.[0];
  if (flag === undefined) return;
  const shape = options.standalone ? 'one port with --standalone' : 'always one primary and a port for reads';
  throw new UsageError(`${flag} does not fit ${service.title}, which is ${shape}`);
}

/** Returns the number of servers, without sentinels. `existing` completes what the options leave open. */
export function shapeOf(options: DeploymentOptions, kind: Kind, existing: Shape | null = null): Shape {
  const sentinels = kind === 'sentinel' ? SENTINEL_COUNT : 0;
  const listed = options.ports && Math.max(1, options.ports.length - sentinels);
  const shape =
    kind === 'cluster'
      ? clusterShapeOf(options, options.nodes ?? listed, existing)
      : groupOf(options.replicas ?? (listed ? listed - 1 : existing?.replicas) ?? (sentinels && DEFAULT_REPLICAS));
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
  const nodes = total ?? (primaries ? primaries * (1 + (known ?? 0)) : (existing ?? DEFAULT_SHAPE).nodes);
  const spare = Math.max(0, Math.floor(nodes / (primaries ?? PRIMARIES_FOR_FAILOVER)) - 1);
  const replicas = known ?? (primaries ? spare : Math.min(spare, DEFAULT_SHAPE.replicas));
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

/** Returns the client ports that the user has chosen, or nothing. */
export function namedPortsOf({ port, ports }: DeploymentOptions, kind: Kind, { nodes }: Shape): readonly number[] {
  return ports ?? (port ? portsFrom(port, nodes + (kind === 'sentinel' ? SENTINEL_COUNT : 0)) : []);
}

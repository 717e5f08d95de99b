/** The options that describe a deployment. `up`, `exec` and the tables of sextet.toml all take them. */
import { existsSync } from 'node:fs';
import { DEFAULT_PORTS } from '../../deploy/defaults.js';
import { MAX_NODES } from '../../deploy/spec.js';
import { portsFrom } from '../../deploy/ports.js';
import { EXPOSURE_OPTIONS } from '../up/exposure-options.js';
import { REST_OPTIONS } from '../up/local-rest.js';
import {
  COMPAT_OPTION,
  CONFIG_OPTION,
  DURABILITY_OPTION,
  MODULES_OPTION,
  PORT_RANGE,
} from '../../terminal/common-options.js';
import { PROXY_OPTIONS } from '../proxy/local.js';
import {
  flagOption,
  inGroup,
  integerOption,
  type ParsedOptions,
  stringOption,
  UsageError,
} from '../../terminal/subcommand.js';
import { LIKE_OPTION } from '../../terminal/like-option.js';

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
      defaultText: `for up, ${DEFAULT_PORTS.cluster} in a cluster and otherwise ${DEFAULT_PORTS.standalone}`,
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
    modules: {
      ...MODULES_OPTION,
      parse: (values: readonly string[]) => (values.length > 0 ? MODULES_OPTION.parse(values) : null),
    },
    conf: stringOption('--conf <file>', 'a redis.conf for all nodes'),
    settings: CONFIG_OPTION,
    durability: DURABILITY_OPTION,
    seed: stringOption('--seed <path>', 'fill new servers from a file of commands, an RDB file or a backup'),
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

export function checkSeed({ seed }: Pick<DeploymentOptions, 'seed'>): void {
  if (seed !== null && !existsSync(seed)) throw new UsageError(`--seed names ${seed}, which does not exist`);
}

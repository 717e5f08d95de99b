/** Turns the options of `sextet exec`, or the tables of sextet.toml, into one plan for each deployment. */
import type { Shape } from '../../tools/plan.js';
import { PRIMARIES_FOR_FAILOVER } from '../../tools/plan.js';
import { exposureSettings } from '../../deploy/exposure.js';
import { passwordIn, type Setting, valueIn, withSettings } from '../../deploy/redis-conf.js';
import { type Origins, readUserConf, resolvedSettings, withOptionOrigins } from '../../tools/up/user-settings.js';
import type { TlsFiles } from '../../embed/public.js';
import { applyLike } from '../deployment/like.js';
import {
  checkDeployment,
  clusterOptionIn,
  type Kind,
  kindOf,
  KINDS,
  namedPortsOf,
  shapeOf,
} from '../deployment/options.js';
import { deploymentsOf, located, selectionOf } from '../deployment/selection.js';
import { UsageError } from '../subcommand.js';
import type { Terminal } from '../terminal.js';
import type { ExecOptions } from './options.js';

export interface Plan {
  /** The name in sextet.toml. */
  readonly name: string | null;
  readonly kind: Kind;
  readonly shape: Shape;
  /** Empty for free ports. */
  readonly ports: readonly number[];
  /** `settings` also has the directives of the other options. */
  readonly options: ExecOptions & { readonly tlsFiles?: TlsFiles; readonly origins: Origins };
}

/** Returns the plans in the order of `KINDS`, which is also the precedence of their variables. */
export function plansOf(given: ExecOptions, terminal: Terminal): Plan[] {
  if (selectionOf(given) === undefined) {
    const kinds = kindsOf(given);
    const options = withDirectives(given, String(kinds) !== 'sentinel', terminal);
    return kinds.map((kind) => planOf(null, kind, partFor(kind, kinds, options)));
  }
  const plans = deploymentsOf(given).map((deployment) =>
    located(deployment, () => {
      const { name, options } = deployment;
      return planOf(name, kindOf(options) ?? 'cluster', withDirectives(options, !options.sentinel, terminal));
    }),
  );
  return plans.sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind));
}

function kindsOf(options: ExecOptions): Kind[] {
  const hasProxy = options.proxy || options.proxyPort !== null;
  const kinds = KINDS.filter((kind) => options[kind] || (kind === 'cluster' && hasProxy));
  if (kinds.length > 0) return kinds;
  const needsOneServer = options.checkCluster || options.dir !== null;
  const isClusterImage = options.like?.isCluster && !needsOneServer;
  if (isClusterImage || clusterOptionIn(options) !== undefined) return ['cluster'];
  if (options.replicas !== null || (options.ports?.length ?? 0) > 1)
    throw new UsageError(`--${options.ports ? 'ports' : 'replicas'} needs --cluster, --standalone or --sentinel`);
  return ['standalone'];
}

/** One command line can start several kinds. The ports and the REST endpoint then belong to the first. */
function partFor(kind: Kind, kinds: readonly Kind[], options: Plan['options']): Plan['options'] {
  const isCluster = kind === 'cluster';
  const hasSize = (options.primaries ?? options.nodes ?? (kind === kinds[0] ? options.ports : null)) !== null;
  return {
    ...options,
    standalone: kind === 'standalone',
    sentinel: kind === 'sentinel',
    ...(kind !== kinds[0] && { port: null, ports: null, rest: false, restPort: null, metricsPort: null }),
    ...(kind === 'standalone' && kinds.length > 1 && { replicas: null }),
    ...(isCluster && !hasSize && !options.like?.service?.isSingleShard && { primaries: PRIMARIES_FOR_FAILOVER }),
    ...(!isCluster && kinds.includes('cluster') && NO_CLUSTER),
  };
}

const NO_CLUSTER = {
  ...{ cluster: false, primaries: null, nodes: null, durability: null },
  ...{ proxy: false, proxyPort: null, publicHost: null, announce: [] },
};

function planOf(name: string | null, kind: Kind, options: Plan['options']): Plan {
  checkDeployment(options);
  const shape = shapeOf(options, kind);
  const hasProxy =
    kind === 'cluster' && (options.proxy || options.rest || (options.proxyPort ?? options.restPort) !== null);
  const refuse = (what: string): never => {
    throw new UsageError(`${what} works only with "sextet up"`);
  };
  if (shape.nodes % (shape.replicas + 1) !== 0)
    refuse(`${options.ports ? '--ports' : '--nodes'} with more replicas for some primaries than for others`);
  if (options.metricsPort !== null && (kind !== 'standalone' || shape.nodes > 1))
    refuse('--metrics-port for several servers');
  if (options.bind !== null && (kind === 'sentinel' || hasProxy)) refuse('--bind for sentinels or a proxy');
  if (hasProxy && options.noProxy)
    throw new UsageError('the REST endpoint of a cluster needs the proxy; use --no-proxy with --no-rest');
  if (kind === 'standalone' && shape.replicas > 0 && options.clock === 'manual')
    throw new UsageError('--replicas with --clock manual needs --cluster or --sentinel');
  const metrics: Setting[] = options.metricsPort === null ? [] : [['metrics-port', String(options.metricsPort)]];
  const settings = [...exposureSettings(options), ...metrics, ...options.settings];
  return { name, kind, shape, ports: namedPortsOf(options, kind, shape), options: { ...options, settings } };
}

function withDirectives(given: ExecOptions, allowsRest: boolean, terminal: Terminal): Plan['options'] {
  const { likeSettings = [], ...options } = applyLike(withConf(given, terminal), allowsRest && !given.noRest, terminal);
  return { ...options, settings: [...likeSettings, ...options.settings] };
}

/** Adds the directives of the user's redis.conf that no option replaces. */
function withConf(options: ExecOptions, terminal: Terminal): Plan['options'] {
  const included = options.settings.filter(([name]) => name === 'include').map(([, path]) => path);
  const file = readUserConf([...(options.conf === null ? [] : [options.conf]), ...included]);
  for (const note of file.notes) terminal.printError(`sextet: ${note}`);
  const own = options.settings.filter(([name]) => name !== 'include');
  const isReplaced = ([name, value]: Setting): boolean =>
    (options.password !== null && /^(requirepass|masterauth|user default) /.test(`${name} ${value} `)) ||
    (options.compat !== null && name === 'compat') ||
    (!['loadmodule', 'user'].includes(name) && own.some(([other]) => other === name));
  const kept = file.settings.filter((setting) => !isReplaced(setting));
  // The variables for the command need the password and the CA certificate.
  const text = withSettings('', kept);
  const all = withSettings(text, resolvedSettings(own, 1));
  const [cert, key, ca] = ['cert', 'key', 'ca-cert'].map((part) => valueIn(all, `tls-${part}-file`));
  const isTls = options.tls || valueIn(text, 'tls-cluster') === 'yes';
  return {
    ...options,
    password: options.password ?? (passwordIn(text) || null),
    tls: isTls,
    ...(isTls && cert && key && { tlsFiles: { cert, key, ca: ca ?? cert } }),
    settings: [...kept, ...own],
    origins: withOptionOrigins(file.origins, own),
  };
}

/** Turns the options of `sextet exec`, or the tables of sextet.toml, into one plan for each deployment. */
import { DEFAULT_CLUSTER, type Kind, KINDS } from '../../deploy/defaults.js';
import { clusterOptionIn, type DeploymentSpec, kindOf, resolveSpec, wantsProxy, wantsRest } from '../../deploy/spec.js';
import { exposureSettings } from '../../deploy/exposure.js';
import { linesOf, passwordIn, type Setting, valueIn, withSettings } from '../../deploy/redis-conf.js';
import {
  type Origins,
  pathIn,
  readUserConf,
  resolvedSettings,
  withAclPassword,
  withOptionOrigins,
  withoutNewer,
} from '../../deploy/directory/user-settings.js';
import type { TlsFiles } from '../../embed/public.js';
import { deploymentsOf, located } from '../deployment/selection.js';
import { UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import type { ExecOptions } from './options.js';
import { profileSettings } from '../../deploy/conf.js';
import { checkSeed } from '../deployment/options.js';

type Options = ExecOptions & { readonly tlsFiles?: TlsFiles; readonly origins: Origins };

/** `name` is the one in sextet.toml. `settings` also has the directives of the options that the API lacks. */
export type Plan = DeploymentSpec<Options> & { readonly name: string | null };

/** Returns the plans in the order of `KINDS`, which is also the precedence of their variables. */
export function plansOf(given: ExecOptions, terminal: Terminal): Plan[] {
  const plans = deploymentsOf(given).flatMap((deployment) =>
    located(deployment, () => {
      const { name } = deployment;
      const kinds = name === null ? kindsOf(given) : [kindOf(deployment.options) ?? 'cluster'];
      const options = withConf(deployment.options, terminal);
      const parts = kinds.map((kind) => planOf(name, kind, name === null ? partFor(kind, kinds, options) : options));
      if (parts[0]?.note) terminal.printError(`sextet: ${parts[0].note}`);
      return parts;
    }),
  );
  return plans.sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind));
}

function kindsOf(options: ExecOptions): Kind[] {
  const kinds = KINDS.filter((kind) => options[kind] || (kind === 'cluster' && wantsProxy(options)));
  if (kinds.length > 0) return kinds;
  const needsOneServer = options.checkCluster || options.dir !== null;
  const isClusterImage = options.like?.isCluster && !needsOneServer;
  if (isClusterImage || clusterOptionIn(options) !== undefined) return ['cluster'];
  if (options.replicas !== null || (options.ports?.length ?? 0) > 1)
    throw new UsageError(`--${options.ports ? 'ports' : 'replicas'} needs --cluster, --standalone or --sentinel`);
  return ['standalone'];
}

/** One command line can start several kinds. The ports and the REST endpoint then belong to the first. */
function partFor(kind: Kind, kinds: readonly Kind[], options: Options): Options {
  const isCluster = kind === 'cluster';
  const hasSize = (options.primaries ?? options.nodes ?? (kind === kinds[0] ? options.ports : null)) !== null;
  return {
    ...options,
    standalone: kind === 'standalone',
    sentinel: kind === 'sentinel',
    ...(kind !== kinds[0] && { port: null, ports: null, rest: false, restPort: null, noRest: true, metricsPort: null }),
    ...(kind === 'standalone' && kinds.length > 1 && { replicas: null }),
    ...(isCluster && !hasSize && !options.like?.service?.isSingleShard && { primaries: DEFAULT_CLUSTER.primaries }),
    ...(!isCluster && kinds.includes('cluster') && NO_CLUSTER),
  };
}

const NO_CLUSTER = {
  ...{ cluster: false, primaries: null, nodes: null, durability: null },
  ...{ proxy: false, proxyPort: null, publicHost: null, announce: [] },
};

function planOf(name: string | null, kind: Kind, options: Options): Plan {
  const spec = resolveSpec(options, kind);
  const { shape } = spec;
  checkSeed(spec);
  if (spec.seed !== null && spec.rdb !== null) throw new UsageError('use only one of --seed and --rdb');
  const hasProxy = kind === 'cluster' && (wantsProxy(spec) || wantsRest(spec));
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
  const imitation = profileSettings({ ...spec, compat: null, modules: [] });
  return { ...spec, name, settings: [...exposureSettings(spec), ...metrics, ...imitation, ...spec.settings] };
}

/** Adds the directives of the user's redis.conf that no option replaces. */
function withConf(options: ExecOptions, terminal: Terminal): Options {
  const included = options.settings.filter(([name]) => name === 'include').map(([, path]) => pathIn(path));
  const file = readUserConf([...(options.conf === null ? [] : [options.conf]), ...included]);
  // As under `up`, --password replaces the directive.
  const own = options.settings.filter(([name]) => name !== 'include' && (name !== 'requirepass' || !options.password));
  const setsPassword = options.password !== null || own.some(([name]) => name === 'requirepass');
  const isReplaced = ([name, value]: Setting): boolean =>
    (setsPassword && /^(requirepass|masterauth|user default) /.test(`${name} ${value} `)) ||
    (options.compat !== null && name === 'compat') ||
    (!['loadmodule', 'user'].includes(name) && own.some(([other]) => other === name));
  const kept = file.settings.filter((setting) => !isReplaced(setting));
  const merged = [...kept, ...own];
  const { settings, notes } = withoutNewer(setsPassword ? merged : withAclPassword(merged), options.like);
  for (const note of [...file.notes, ...notes]) terminal.printError(`sextet: ${note}`);
  // The variables for the command need the password and the CA certificate.
  const text = withSettings('', kept);
  const all = withSettings(text, resolvedSettings(own, 1));
  const [cert, key, ca] = ['cert', 'key', 'ca-cert'].map((part) => valueIn(all, `tls-${part}-file`));
  const isTls = options.tls || valueIn(text, 'tls-cluster') === 'yes';
  return {
    ...options,
    password: options.password ?? (passwordIn(linesOf(settings).join('\n')) || null),
    tls: isTls,
    ...(isTls && cert && key && { tlsFiles: { cert, key, ca: ca ?? cert } }),
    // A development server takes its password only as an option.
    settings: settings.filter(([name]) => options.dir === null || name !== 'requirepass'),
    origins: withOptionOrigins(file.origins, own),
  };
}

/** Starts the server, the cluster and the Sentinel group that the options of `sextet exec` ask for. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Deployment } from '../../embed/environment.js';
import { withWarmUp } from '../../embed/options.js';
import type * as api from '../../embed/public.js';
import { inQuotes } from '../../tools/up/redis-conf.js';
import { UserError } from '../../tools/user-error.js';
import { UsageError } from '../subcommand.js';
import type { Terminal } from '../terminal.js';
import { logFileOf, logListener } from './log.js';
import type { ExecOptions } from './options.js';

/** Returns the deployments in the order server, cluster, Sentinel. If one cannot start, closes the others. */
export async function startDeployments(options: ExecOptions, terminal: Terminal, root: string): Promise<Deployment[]> {
  const { proxy, sentinel, rest, port, primaries, replicas, durability } = options;
  const cluster = options.cluster || proxy;
  const standalone = options.standalone || !(cluster || sentinel);
  if (primaries !== null && !cluster) throw new UsageError('--primaries needs --cluster or --proxy');
  if (durability !== null && !cluster) throw new UsageError('--durability needs --cluster or --proxy');
  if (replicas !== null && !cluster && !sentinel)
    throw new UsageError('--replicas needs --cluster, --proxy or --sentinel');
  if (port !== null && !standalone && !cluster)
    throw new UsageError(
      '--port needs a server or a cluster; a Sentinel group always takes free ports. ' +
        "For fixed ports, run redis-server and redis-sentinel from 'sextet shims'.",
    );
  if (rest && !standalone && !cluster) throw new UsageError('--rest needs a server or a cluster');

  // The server has a bundle of its own, with a code cache.
  const sextet: typeof api = createRequire(join(root, 'package.json'))('./lib/sextet.cjs');
  const common = withWarmUp(commonOptions(options, terminal));
  const checkCluster = options.checkCluster && {
    accept: options.checkAccept ?? [],
    ...given({ acceptFile: options.checkAcceptFile }),
  };
  const started: Deployment[] = [];
  try {
    if (standalone) started.push(await sextet.startServer({ ...common, ...given({ port, rest }), checkCluster }));
    const shape = given({
      primaries,
      replicas,
      durability,
      proxy,
      rest: rest && !standalone,
      port: standalone ? null : port,
    });
    if (cluster) started.push(await sextet.startCluster({ ...common, ...shape }));
    if (sentinel) started.push(await sextet.startSentinel({ ...common, ...given({ replicas }) }));
    return started;
  } catch (error) {
    await closeAll(started);
    throw error instanceof sextet.SextetError ? new UserError(error.message) : error;
  }
}

export async function closeAll(deployments: readonly Deployment[]): Promise<void> {
  await Promise.all(deployments.map((deployment) => deployment.close()));
}

function commonOptions(options: ExecOptions, terminal: Terminal): api.CommonOptions {
  const { password, tls, clock, compat, modules, rdb, settings } = options;
  const config = configOf(settings);
  const logFile = logFileOf(settings);
  // CONFIG GET must return the real path, which `sextet logs` opens.
  if (logFile !== null) config.set('logfile', [inQuotes(logFile)]);
  return {
    ...given({ password, tls, clock, compat, modules, rdb }),
    config: Object.fromEntries(config),
    control: true,
    ...(options.noWarmUp && { warmUp: false }),
    onLog: logListener(logFile, terminal, options.explore),
  };
}

/** Groups the values of repeated directives. */
export function configOf(settings: ExecOptions['settings']): Map<string, string[]> {
  const config = new Map<string, string[]>();
  for (const [name, value] of settings) config.set(name, [...(config.get(name) ?? []), value]);
  return config;
}

type Given<Options> = { [Name in keyof Options]?: NonNullable<Options[Name]> };

/** Leaves out the options that the command line does not have. */
export function given<Options extends object>(options: Options): Given<Options> {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== null)) as Given<Options>;
}

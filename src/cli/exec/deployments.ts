/** Starts the deployments of `sextet exec` in this process. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { primaryCountOf } from '../../deploy/spec.js';
import type { Deployment } from '../../embed/environment.js';
import { withWarmUp } from '../../embed/options.js';
import type { TestServer } from '../../embed/server.js';
import { HOST } from '../../embed/ports.js';
import type * as api from '../../embed/public.js';
import { inQuotes, linesOf, type Setting } from '../../deploy/redis-conf.js';
import { withPortOwner } from '../../deploy/up/port-owner.js';
import { withOrigin } from '../../deploy/directory/user-settings.js';
import { UserError } from '../../system/user-error.js';
import { until } from '../../system/wait.js';
import type { Terminal } from '../../terminal/terminal.js';
import { type Listener, logFileOf, logListener } from './log.js';
import type { Plan } from './plans.js';
import { isPortInUse } from '../../deploy/ports.js';
import { isRepeatable } from '../../deploy/directive-values.js';
import { defaultDirectives } from '../../deploy/defaults.js';
import type { EmbeddedServer } from '../../embed/in-process/server.js';
import { loadWithMeter } from '../deployment/seed.js';
import { tlsOf } from '../../client/tls.js';
import { profileSettings } from '../../deploy/conf.js';

/** Returns a deployment for each plan, and then the replicas of standalone servers. If one fails, closes all. */
export async function startDeployments(
  plans: readonly Plan[],
  terminal: Terminal,
  root: string,
): Promise<Deployment[]> {
  // The server has a bundle of its own, with a code cache.
  const sextet: typeof api = createRequire(join(root, 'package.json'))('./lib/sextet.cjs');
  // Servers with one log share its limit, and do not repeat each other's warnings.
  const listeners = new Map<string | null, Listener>();
  const replicas: api.Server[] = [];
  // A server logs why it cannot start, and its error has the same lines. The warnings therefore wait for the outcome.
  let held: string[] | null = [];
  const printError = (text: string): void => void (held === null ? terminal.printError(text) : held.push(text));
  const results = await Promise.allSettled(
    plans.map(async (plan) => {
      const logFile = logFileOf(plan.settings);
      const onLog = listeners.get(logFile) ?? logListener(logFile, { printError }, plan.explore);
      listeners.set(logFile, onLog);
      const seed = plan.seed !== null && { seed: (target: Deployment) => fill(target, plan, terminal, root) };
      return start(sextet, plan, withWarmUp({ ...commonOptions(plan, logFile), ...seed, onLog }), replicas);
    }),
  );
  const failed = results.findIndex(({ status }) => status === 'rejected');
  const error: unknown = (results[failed] as PromiseRejectedResult | undefined)?.reason;
  const isRepeated = (text: string) => error instanceof Error && error.message.includes(text.replace('sextet: ', ''));
  for (const text of held) if (!isRepeated(text)) terminal.printError(text);
  held = null;
  const started = [...results.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])), ...replicas];
  if (failed === -1) return started;
  await closeAll(started);
  throw error instanceof sextet.SextetError ? await startFailure(plans[failed]!, error.message) : error;
}

async function fill(target: Deployment, plan: Plan, terminal: Terminal, root: string): Promise<void> {
  const server = 'nodes' in target ? target.nodes[0]! : 'sentinels' in target ? target.primary : target;
  // The server runs in this process, so there is no other party to verify.
  const { cert = null, key = null } = plan.tlsFiles ?? {};
  const tls = server.tls ? tlsOf({ cacert: null, cert, key, insecure: true }) : null;
  const credentials = { user: null, password: server.password ?? null, tls };
  const location = { addresses: [{ host: server.host, port: server.port }], credentials, sentinel: null };
  await loadWithMeter(
    plan.seed,
    { location, settings: [...profileSettings(plan), ...plan.settings] },
    false,
    terminal,
    root,
  );
  // The check is for the commands of the application.
  (server as EmbeddedServer).findings?.takeReport();
}

async function startFailure({ name, origins }: Plan, message: string): Promise<UserError> {
  const advice = isPortInUse(message) ? ' "exec --port 0" takes free ports.' : '';
  return new UserError(`${name ? `[${name}] ` : ''}${await withPortOwner(withOrigin(message, origins))}${advice}`);
}

async function start(
  sextet: typeof api,
  plan: Plan,
  common: api.CommonOptions & { readonly seed?: (target: Deployment) => Promise<void> },
  replicas: api.Server[],
): Promise<Deployment> {
  const { kind, shape, namedPorts } = plan;
  const ports = namedPorts.length > 0 ? namedPorts : null;
  if (kind === 'sentinel') return sextet.startSentinel({ ...common, ...given({ ports }), replicas: shape.replicas });
  const rest = plan.restPort === null ? plan.rest : { port: plan.restPort };
  if (kind === 'cluster') {
    const proxy = plan.proxyPort === null ? plan.proxy : { port: plan.proxyPort };
    const size = { primaries: primaryCountOf(shape), replicas: shape.replicas };
    return sextet.startCluster({
      ...common,
      ...size,
      ...given({ ports, durability: plan.durability }),
      proxy,
      rest,
    });
  }
  const checkCluster = plan.checkCluster && {
    accept: plan.checkAccept ?? [],
    ...given({ acceptFile: plan.checkAcceptFile }),
  };
  const primary = await sextet.startServer({ ...common, port: ports?.[0] ?? 0, rest, checkCluster });
  const members = [primary as TestServer];
  const { network } = members[0]!;
  network.members = () => members;
  try {
    const { rdb: _, seed: __, ...empty } = common;
    for (let i = 1; i < shape.nodes; i++) {
      const replicaof = `${HOST} ${primary.port}`;
      const replica = await sextet.startServer({
        ...empty,
        config: { ...common.config, replicaof },
        port: ports?.[i] ?? 0,
      });
      replicas.push(replica);
      members.push(Object.assign(replica as TestServer, { name: `node-${i + 1}`, network }));
      // The user may have renamed INFO, or denied it to the default user.
      const info = () =>
        (replica as TestServer).withAdminConnection((runner) => runner.execute(['INFO', 'replication']));
      const isLinked = async () => String(await info()).includes('link_status:up') || null;
      if (!(await until(isLinked, { everyMs: 10, atMostMs: 60_000 })))
        throw new UserError(`The replica on port ${replica.port} cannot connect to its primary`);
    }
  } catch (error) {
    await primary.close();
    throw error;
  }
  return primary;
}

export async function closeAll(deployments: readonly Deployment[]): Promise<void> {
  await Promise.all(deployments.map((deployment) => deployment.close()));
}

function commonOptions(plan: Plan, logFile: string | null): api.CommonOptions {
  const { password, tlsFiles, clock, compat, modules, rdb, settings } = plan;
  const config = configOf(settings);
  // CONFIG GET must return the real path, which `sextet logs` opens.
  if (logFile !== null) config.set('logfile', [inQuotes(logFile)]);
  return {
    ...given({ password, tls: tlsFiles ?? plan.tls, clock, compat, modules, rdb }),
    config: { ...Object.fromEntries(defaultsOf(plan)), ...Object.fromEntries(config) },
    control: true,
    ...(plan.noWarmUp && { warmUp: false }),
  };
}

/** Returns the defaults in which `exec` differs from the API. A search has a shorter node timeout of its own. */
function defaultsOf({ kind, explore }: Plan): Setting[] {
  const ofApi = linesOf(defaultDirectives('api', kind));
  return defaultDirectives('exec', kind).filter(
    ([name, value]) => !ofApi.includes(`${name} ${value}`) && !(explore && name === 'cluster-node-timeout'),
  );
}

/** Groups the values of repeated directives. Of the others the last line counts, and the API would join a list. */
export function configOf(settings: readonly Setting[]): Map<string, string[]> {
  const config = new Map<string, string[]>();
  for (const [name, value] of settings) config.set(name, [...((isRepeatable(name) && config.get(name)) || []), value]);
  return config;
}

type Given<Options> = { [Name in keyof Options]?: NonNullable<Options[Name]> };

/** Leaves out the options that the command line does not have. */
export function given<Options extends object>(options: Options): Given<Options> {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== null)) as Given<Options>;
}

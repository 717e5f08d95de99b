/**
 * The proxy of `sextet up --proxy`: a `sextet proxy` process whose proxy.conf and proxy.log are in the cluster's
 * directory. It stops when its pid file is removed. It therefore also stops with a deleted directory, and no signal is
 * sent to a pid that may have been reused. While proxy.conf exists, every `up` starts the proxy again.
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isMissing, writeFilesSync } from '../../system/durable-files.js';
import { byteString } from '../../base/text.js';
import { defaultSettings } from '../../proxy/settings.js';
import { isPortFree } from '../../server/net/port-probe.js';
import { loadConfigFile, type ProxyConfig } from '../../server/proxy/config-file.js';
import { spawnProxy } from '../../server/proxy/main.js';
import type { ClusterDescription, ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { recordHomePort } from '../../deploy/directory/home-ports.js';
import { isAlive } from '../../deploy/up/launch.js';
import { isOwn, PROXY_FILES, removeOwn, requireFree } from '../../deploy/directory/own-files.js';
import { describeTakenPort } from '../../deploy/up/port-owner.js';
import { candidatesFor, findPort, LOCALHOST, upwardsFrom } from '../../deploy/ports.js';
import { inQuotes, passwordIn, valueIn } from '../../deploy/redis-conf.js';
import { membersThatLeft } from '../../deploy/recovery/nodes-conf.js';
import { restLines } from '../../deploy/rest-endpoint.js';
import { UserError, withFile } from '../../system/user-error.js';
import { until } from '../../system/wait.js';
import { hasRest, localRestOf } from '../up/local-rest.js';
import { PORT_RANGE } from '../../terminal/common-options.js';
import { flagOption, integerOption, type ParsedOptions } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import { DEFAULT_PORTS } from '../../deploy/defaults.js';
import { wantsProxy } from '../../deploy/spec.js';

export const PROXY_OPTIONS = {
  proxy: flagOption('--proxy', 'also run a proxy, for clients without cluster support'),
  proxyPort: integerOption('--proxy-port <port>', 'port of the proxy, which implies --proxy; 0 picks a free one', {
    ...PORT_RANGE,
    defaultText: `for up, ${DEFAULT_PORTS.proxy}`,
  }),
  noProxy: flagOption('--no-proxy', 'run no proxy, despite an earlier --proxy'),
};

export type LocalProxyOptions = Pick<ParsedOptions<typeof PROXY_OPTIONS>, keyof typeof PROXY_OPTIONS> & {
  readonly detach: boolean;
};

/** `status --json` prints this object unchanged. */
export interface LocalProxy {
  readonly host: string;
  readonly port: number;
  readonly pid: number | null;
  readonly running: boolean;
}

const CONFIG_FILE = 'proxy.conf';
const HEADER = '# Written by "sextet up" at each start, until "sextet up --no-proxy".';
const PID_FILE = 'proxy.pid';
const STOP_TIMEOUT_MS = 5000;
const START_ATTEMPTS = 3;

/** Returns the proxy of a cluster directory, or null if it has none. */
export async function localProxyOf(dir: ClusterDirectory): Promise<LocalProxy | null> {
  const path = join(dir.path, CONFIG_FILE);
  if (!isOwn(dir.path, CONFIG_FILE) || isMissing(path)) return null;
  const pid = runningPid(dir);
  const { settings } = readConfig(path);
  const port = settings.port || settings['tls-port'];
  // A killed proxy leaves its pid file, and the pid may have been reused.
  const running = pid !== null && !(await isPortFree(port));
  return { host: LOCALHOST, port, pid: running ? pid : null, running };
}

/** Starts, moves or removes the proxy of a running cluster. A proxy that fits the options keeps its clients. */
export async function applyProxyOptions(
  dir: ClusterDirectory,
  options: LocalProxyOptions,
  terminal: Terminal,
  root: string,
): Promise<void> {
  if (options.noProxy) {
    await stopLocalProxy(dir);
    recordHomePort(dir, 'proxy', undefined);
    recordNamedPort(dir, 0);
    return removeOwn(dir.path, CONFIG_FILE);
  }
  const last = await localProxyOf(dir);
  const own = last === null ? undefined : (dir.describe()?.homePorts?.proxy ?? last.port);
  const previous = last?.running === false ? { ...last, port: own ?? last.port } : last;
  const isWanted = previous !== null || wantsProxy(options);
  if (!isWanted && (!hasRest(dir) || dir.describe()?.standalone)) return;
  requireFree(dir.path, PROXY_FILES);
  // A proxy that only the REST endpoint needs must not fail over a port that nobody asked for.
  const wanted = isWanted ? (options.proxyPort ?? dir.describe()?.namedPorts?.proxy ?? null) : 0;
  const port = await ensureRunning(dir, wanted, previous, options.detach, root).catch((error) => {
    if (previous === null) removeOwn(dir.path, CONFIG_FILE);
    throw error;
  });
  recordHomePort(dir, 'proxy', options.proxyPort === null && port !== own ? own : undefined);
  if (options.proxyPort !== null) recordNamedPort(dir, options.proxyPort);
  const address = terminal.paint('bold', `${dir.clientHost}:${port}`);
  terminal.print(`\n  Clients without cluster support can use the proxy at ${address}.`);
}

function recordNamedPort(dir: ClusterDirectory, port: number): void {
  const description = dir.describe();
  const { proxy = 0, ...others } = description?.namedPorts ?? {};
  if (description && proxy !== port)
    dir.record({ ...description, namedPorts: port === 0 ? others : { ...others, proxy: port } });
}

/** Returns the proxy's port. Another `up` can take a free port before the proxy listens, so that failure is retried. */
async function ensureRunning(
  dir: ClusterDirectory,
  wanted: number | null,
  previous: LocalProxy | null,
  detach: boolean,
  root: string,
): Promise<number> {
  for (let attempt = 1; ; attempt++) {
    const port = await choosePort(wanted, previous, localRestOf(dir)?.port);
    if (previous?.running && port === previous.port) return port;
    await stopLocalProxy(dir);
    const problem = await launch(dir, port, detach, root);
    if (problem === null) return port;
    const isPortTaken = problem.startsWith('Cannot listen');
    if (isPortTaken && attempt < START_ATTEMPTS) continue;
    const advice = isPortTaken ? ' Use --proxy-port to pick another port.' : '';
    throw new UserError(`Cannot start the proxy. ${problem}${advice}`);
  }
}

/** Like a node, the proxy takes the next free port for one run if its own is in use, unless it was named. */
async function choosePort(wanted: number | null, previous: LocalProxy | null, restPort?: number): Promise<number> {
  if (previous?.running && (!wanted || wanted === previous.port)) return previous.port;
  const candidates = candidatesFor(wanted, previous ? upwardsFrom(previous.port) : [DEFAULT_PORTS.proxy]);
  const port = await findPort(candidates, restPort);
  if (port !== null) return port;
  throw new UserError(
    `Cannot start the proxy. ${await describeTakenPort(candidates[0]!)} Use --proxy-port to pick another port.`,
  );
}

/** Returns the reason if the proxy did not start. */
async function launch(dir: ClusterDirectory, port: number, detach: boolean, root: string): Promise<string | null> {
  const description = dir.describe();
  if (!description || description.standalone) throw new UserError('--proxy needs a cluster, not a standalone server');
  const { password, tlsFiles: tls } = dir.accessOf(description);
  const path = join(dir.path, CONFIG_FILE);
  const file = (...names: string[]): string => inQuotes(join(dir.path, ...names));
  const left = membersThatLeft(dir, description);
  const lines = [
    HEADER,
    ...description.members
      .filter((member) => !left.includes(member))
      .map((member) => `entry-point ${member.host ?? LOCALHOST}:${member.port}`),
    `logfile ${file('proxy.log')}`,
    `pidfile ${file(PID_FILE)}`,
    'enable-cross-slot yes',
    `port ${tls === null ? port : 0}`,
    ...exposureLines(dir, description),
    ...restLines(localRestOf(dir) ?? {}),
  ];
  if (password !== null) lines.push(`auth ${inQuotes(password)}`, 'require-client-auth yes');
  if (tls !== null) {
    lines.push(`tls-port ${port}`, 'tls-cluster yes', 'tls-auth-clients no');
    const files = {
      'ca-cert-file': tls.cacert,
      'cert-file': tls.cert,
      'key-file': tls.key,
    };
    for (const [name, path] of Object.entries(files)) if (path) lines.push(`tls-${name} ${inQuotes(path)}`);
  }
  writeFilesSync([{ path, content: `${lines.join('\n')}\n` }]);
  const args = [join(root, 'bin', 'sextet.js'), 'proxy', '-c', path];
  return spawnProxy({ ...readConfig(path), followsParent: !detach, followsPidFile: true }, args);
}

/** The proxy listens where the nodes do. Its metrics port precedes theirs, because added nodes take the next ones. */
function exposureLines(dir: ClusterDirectory, { members: [first] }: ClusterDescription): string[] {
  const config = first ? dir.templateOf(first) : '';
  const [addresses, metricsPort] = [valueIn(config, 'metrics-bind'), Number(valueIn(config, 'metrics-port'))];
  // The proxy has no protected mode, so it must not open a cluster that relies on that.
  const isOpen = valueIn(config, 'protected-mode') === 'no' || passwordIn(config) !== '';
  const bind = isOpen ? (valueIn(config, 'bind')?.split(' ') ?? []) : [];
  const restBind = valueIn(config, 'rest-bind');
  return [
    ...bind.map((address) => `bind ${address}`),
    ...(addresses === null ? [] : [`metrics-bind ${inQuotes(addresses)}`]),
    ...(restBind === null ? [] : [`rest-bind ${inQuotes(restBind)}`]),
    ...(metricsPort > 0 ? [`metrics-port ${metricsPort - 1}`] : []),
  ];
}

function readConfig(path: string): ProxyConfig {
  const config = { settings: defaultSettings(), entryPoints: [], file: byteString(path) };
  const problem = loadConfigFile(config, path);
  if (problem !== null) throw new UserError(problem);
  return config;
}

/** Returns the pid of the directory's proxy, or null if none is running. */
function runningPid(dir: ClusterDirectory): number | null {
  const path = join(dir.path, PID_FILE);
  const pid = isOwn(dir.path, PID_FILE) ? Number(withFile(path, () => readFileSync(path, 'utf8'))) : 0;
  return pid > 0 && !dir.isCopy && isAlive(pid) ? pid : null;
}

/** Stops the proxy of a cluster directory. Returns false if none is running. */
export async function stopLocalProxy(dir: ClusterDirectory): Promise<boolean> {
  const pid = runningPid(dir);
  if (isOwn(dir.path, PID_FILE)) rmSync(join(dir.path, PID_FILE), { force: true });
  if (pid !== null) await until(async () => !isAlive(pid) || null, { everyMs: 10, atMostMs: STOP_TIMEOUT_MS });
  return pid !== null;
}

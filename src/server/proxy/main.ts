/**
 * Runs `sextet proxy` in this process, in the background (`daemonize`) or in several workers (`threads`).
 *
 * A child process runs the same command line, but takes its configuration from an environment variable, because a file
 * that was read from standard input cannot be read again.
 */
import { spawn } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:net';
import { basename, dirname } from 'node:path';
import { decodeText } from '../../base/text.js';
import { SEXTET_VERSION } from '../../base/version.js';
import { describeProxy } from '../../proxy/commands/info.js';
import { LOG_LEVELS } from '../../proxy/commands/proxy-command.js';
import { ClusterProxy } from '../../proxy/proxy.js';
import type { Settings } from '../../proxy/settings.js';
import { SINGLE_WORKER } from '../../proxy/workers.js';
import { asFileError } from '../file-error.js';
import { Log } from '../logger.js';
import { openMetricsPort } from '../metrics/metrics-port.js';
import { fitOpenFiles } from '../net/open-files.js';
import { findSharedPort } from '../net/port-probe.js';
import { proxyBackend } from '../rest/proxy-backend.js';
import { openRestPort } from '../rest/rest-port.js';
import { Tls } from '../tls/tls.js';
import { PROXY_VARIABLE } from '../start/launcher-protocol.js';
import type { ProxyConfig } from './config-file.js';
import { ProxyHost } from './host.js';
import { describeExposure, openProxyPorts, serverConfigOf } from './listeners.js';
import { joinWorkers, type Supervised, sendToParent, superviseWorkers } from './workers.js';

const PID_FILE_POLL_MS = 200;

export interface ProxyLaunch extends ProxyConfig {
  /** The index of this worker, if the process is one. */
  readonly worker?: number;
  /** True to stop when the parent process exits. */
  readonly followsParent?: boolean;
  /** True to stop when the pid file is removed. */
  readonly followsPidFile?: boolean;
}

/** An exit code, or the reason why the proxy could not start. */
export type ProxyExit = number | string;

/** Returns the configuration that the parent process has passed, or null if this is not a child of the proxy. */
export function inheritedLaunch(): ProxyLaunch | null {
  const text = process.env[PROXY_VARIABLE];
  return text === undefined || process.send === undefined ? null : (JSON.parse(text) as ProxyLaunch);
}

export async function runProxy(launch: ProxyLaunch, stopRequest: AbortSignal): Promise<ProxyExit> {
  const { settings, worker } = launch;
  if (settings.daemonize) {
    const args = [...process.execArgv, ...process.argv.slice(1)];
    return (await spawnProxy({ ...launch, settings: { ...settings, daemonize: false } }, args)) ?? 0;
  }
  const ports = [settings.port, settings['tls-port'], settings['rest-port'], settings['metrics-port']];
  // The workers share their ports on purpose.
  const shared = worker === undefined ? await findSharedPort(ports) : null;
  if (shared !== null) {
    const problem = `Cannot listen on port ${shared}: Address already in use`;
    if (inheritedLaunch() !== null) sendToParent({ type: 'started', problem });
    return problem;
  }
  if (stopRequest.aborted) return 0;
  const level = LOG_LEVELS[settings['log-level']];
  const log = new Log({ path: decodeText(settings.logfile), level, format: 'text', role: () => 'P' });
  const isSupervisor = settings.threads > 1 && worker === undefined;
  const running = isSupervisor ? superviseWorkers(workerEnvironments(launch)) : serve(launch, log);
  stopRequest.addEventListener('abort', running.stop);
  const problem = (await running.started) ?? (worker === undefined ? writePidFile(settings) : null);
  const isChild = inheritedLaunch() !== null;
  if (isChild) sendToParent({ type: 'started', problem });
  if (problem !== null && worker === undefined) running.stop();
  if (problem === null && worker === undefined)
    log.log('notice', `sextet proxy ${SEXTET_VERSION} is ready to accept connections on ${describePorts(settings)}`);
  let pidFile = decodeText(settings.pidfile);
  if (problem === null && launch.followsPidFile) pidFile = followPidFile(pidFile, running.stop);
  if (problem === null && launch.followsParent) followParent(running.stop);
  const code = await running.ended;
  // Node's cluster module would otherwise keep a worker alive.
  if (worker !== undefined) process.exit(code);
  if (problem !== null) return stopRequest.aborted ? 0 : problem;
  if (pidFile !== '') rmSync(pidFile, { force: true });
  log.log(code === 0 ? 'notice' : 'warning', code === 0 ? 'The proxy has stopped' : 'A worker has failed. Exiting.');
  return code;
}

function followParent(stop: () => void): void {
  if (!process.connected) stop();
  process.on('disconnect', stop).channel?.unref();
}

/** Enters the file's directory, so that a renamed project does not look like a removed file. Returns the file's name. */
function followPidFile(path: string, stop: () => void): string {
  const name = basename(path);
  process.chdir(dirname(path));
  setInterval(() => existsSync(name) || stop(), PID_FILE_POLL_MS).unref();
  return name;
}

function workerEnvironments(launch: ProxyLaunch): NodeJS.ProcessEnv[] {
  return Array.from({ length: launch.settings.threads }, (_, worker) => {
    // A worker replaces the socket's file when it starts to listen, so only one of them can.
    const settings = worker === 0 ? launch.settings : { ...launch.settings, unixsocket: '' };
    return { [PROXY_VARIABLE]: JSON.stringify({ ...launch, settings, worker }) };
  });
}

function serve({ settings, entryPoints, file, worker }: ProxyLaunch, log: Log): Supervised {
  const host = new ProxyHost(log, file);
  const listeners: Server[] = [];
  let stop = (): void => {};
  const ended = new Promise<number>((done) => {
    stop = () => {
      for (const listener of listeners.splice(0)) listener.close();
      proxy.stop();
      done(0);
    };
  });
  const workers =
    worker === undefined ? SINGLE_WORKER : joinWorkers(worker, settings.threads, (it) => proxy.answer(it));
  const onSettingsChange = (): void => log.setLevel(LOG_LEVELS[settings['log-level']]);
  const proxy: ClusterProxy = new ClusterProxy(host, {
    settings,
    entryPoints,
    workers,
    shutDown: stop,
    onSettingsChange,
  });
  return { started: start(proxy, host, listeners), ended, stop };
}

async function start(proxy: ClusterProxy, host: ProxyHost, listeners: Server[]): Promise<string | null> {
  const { settings } = proxy;
  const config = serverConfigOf(settings);
  if (typeof config === 'string') return config;
  let notes: string[] | null = [];
  const note = (text: string): void => void (notes?.push(decodeText(text)) ?? host.log.log('verbose', text));
  if (!fitOpenFiles(config, (level, text) => host.log.log(level, text))) return 'The limit on open files is too low';
  settings.maxclients = config.maxclients;
  const tls = new Tls(config, note);
  host.tls = tls;
  if (!tls.begin()) return `Cannot use TLS: ${notes[0]}`;
  const isAnonymous = settings['tls-cluster'] && settings['tls-cert-file'] === '';
  const tlsProblem = isAnonymous ? host.trustOnly(settings['tls-ca-cert-file']) : null;
  if (tlsProblem !== null) return tlsProblem;
  const problems = await new Promise<string[] | null>((done) => proxy.start(done));
  if (problems !== null) return `Cannot read the cluster's configuration from ${decodeText(problems.join('; '))}`;
  const opened = (listener: Server): void => void listeners.push(listener);
  if (!(await openProxyPorts(proxy, config, { tls, isEmbedded: false, note, opened })))
    return `Cannot listen on ${decodeText(describePorts(settings))}. ${notes.join(' ')}`;
  const metrics = { metricsPort: settings['metrics-port'], metricsBind: settings['metrics-bind'] };
  if (!(await openMetricsPort(metrics, () => new Promise((done) => describeProxy(proxy, done)), { note, opened })))
    return `Cannot open the metrics port. ${notes.join(' ')}`;
  if (!(await openRestPort(proxyBackend(proxy), { note, opened })))
    return `Cannot open the REST port. ${notes.join(' ')}`;
  notes = null;
  const exposure = proxy.workers.index === 0 && !proxy.requiresAuth ? describeExposure(settings) : null;
  if (exposure !== null) host.log.log('warning', exposure);
  return null;
}

function describePorts({ port, unixsocket, 'tls-port': tlsPort }: Settings): string {
  const places = [port !== 0 && `port ${port}`, tlsPort !== 0 && `TLS port ${tlsPort}`, unixsocket];
  return places.filter(Boolean).join(' and ');
}

function writePidFile({ pidfile }: Settings): string | null {
  try {
    if (pidfile !== '') writeFileSync(decodeText(pidfile), `${process.pid}\n`);
    return null;
  } catch (error) {
    return `Cannot write ${decodeText(pidfile)}: ${asFileError(error).message}`;
  }
}

/**
 * Starts `sextet proxy` in a detached process, and waits until it listens. Resolves to null, or to the reason why it
 * could not start.
 */
export function spawnProxy(launch: ProxyLaunch, args: readonly string[]): Promise<string | null> {
  const child = spawn(process.execPath, args, {
    detached: true,
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    windowsHide: true,
    env: { ...process.env, [PROXY_VARIABLE]: JSON.stringify(launch) },
  });
  return new Promise((done) => {
    child.on('error', (error) => done(`Cannot start the proxy in the background: ${error.message}`));
    child.on('disconnect', () => done('The proxy exited during startup. Run it in the foreground to see why.'));
    child.once('message', ({ problem }: { problem: string | null }) => {
      done(problem);
      child.channel?.unref();
      child.unref();
    });
  });
}

// @ts-check
/**
 * Starts and stops server processes for tests, runners and benchmarks: sextet (`ours`), Redis 7.0.15 (`real`),
 * Valkey 9.1 (`valkey`) and Redis 8.8 (`redis8`).
 *
 * Each server has its own directory and config file and listens on 127.0.0.1. Servers that are still running when this
 * process exits are killed by pid.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve as resolvePath } from 'node:path';
import { Client } from './client.mjs';
import { freePort } from './ports.mjs';
import { serverCommand } from './programs.mjs';
import { until } from './until.mjs';

export { freePort, isPortFree } from './ports.mjs';
export { PROJECT, SEXTET_SERVER, serverCommand } from './programs.mjs';

/** @typedef {Record<string, string | number>} Config Directives, with values as they are written in redis.conf. */

/**
 * @typedef {object} ServerOptions
 * @property {import('./programs.mjs').ServerKind} [kind] Default: 'ours'
 * @property {number} [port] Default: a free port
 * @property {string} [dir] Default: a temporary directory that `stop` removes
 * @property {Config} [config]
 * @property {NodeJS.ProcessEnv} [env] Additional environment variables.
 * @property {readonly string[]} [args] Arguments after the config file. `{dir}` is replaced.
 * @property {readonly string[]} [command] Replaces the program and config file. `{conf}` and `{port}` are replaced.
 * @property {import('./client.mjs').ClientOptions} [client] How to connect, if not by plain TCP to `port`.
 * @property {boolean} [waitForLoad] Whether to wait while the server replies -LOADING. Default: true
 * @property {number} [startTimeoutMs] Default: two minutes
 * @property {boolean} [mayFork] Whether the program may be a script that starts the server as another process. It then
 *   gets its own process group, which `stop` ends.
 */

const DEFAULT_CONFIG = { bind: '127.0.0.1', save: '""', appendonly: 'no', loglevel: 'warning' };
const START_TIMEOUT_MS = 120_000;
const STOP_TIMEOUT_MS = 5_000;
const MAX_LOG_LENGTH = 1 << 20;
/** Kills the process group when descriptor 3 closes, which also happens if this process is killed. */
const GROUP_GUARD = `(trap '' TERM; read -r _ <&3; kill -KILL 0) >/dev/null 2>&1 & exec "$@" 3<&-`;

/** @type {Set<Server>} */
const running = new Set();
/** @type {((port: number) => Config | Promise<Config>)[]} */
const sharedConfigs = [];

process.once('exit', () => {
  for (const server of running) server.process.kill('SIGKILL');
});

export class Server {
  /** The time from spawn to the first reply. */
  startedMs = 0;
  /** @type {string | null} */
  exitReason = null;
  isStopped = false;
  #log = '';
  #options;
  #exited;

  /**
   * Use `startServer`.
   * @param {string[]} command
   * @param {ServerOptions} options
   * @param {{ port: number, peerPort: number, dir: string }} location
   */
  constructor([program, ...args], options, { port, peerPort, dir }) {
    this.#options = options;
    this.kind = options.kind ?? 'ours';
    this.port = port;
    /** The port for replicas and MIGRATE: the TLS port if there is one. */
    this.peerPort = peerPort;
    this.dir = dir;
    const env = { ...process.env, ...options.env };
    this.process = options.mayFork
      ? spawn('/bin/sh', ['-c', GROUP_GUARD, 'sh', program, ...args], {
          stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
          env,
          detached: true,
        })
      : spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], env });
    this.pid = /** @type {number} */ (this.process.pid);
    for (const stream of [this.process.stdout, this.process.stderr]) {
      stream?.setEncoding('utf8').on('data', (text) => {
        this.#log = (this.#log + text).slice(-MAX_LOG_LENGTH);
      });
    }
    this.#exited = new Promise((resolve) => {
      this.process.once('error', (error) => resolve((this.exitReason = error.message)));
      this.process.once('exit', (code, signal) => resolve((this.exitReason = `exit ${code ?? signal}`)));
    });
  }

  hasExited() {
    return this.exitReason !== null;
  }

  /** The output of the process on stdout and stderr. */
  log() {
    return this.#log;
  }

  logTail() {
    return lastLines(this.#log);
  }

  /** @param {import('./client.mjs').ClientOptions} [options] */
  connect(options) {
    return Client.connect({ port: this.port, ...this.#options.client, ...options });
  }

  /**
   * Sends the signal and waits for the exit. Uses SIGKILL if the server does not exit in time.
   * @param {NodeJS.Signals} [signal]
   */
  async stop(signal = 'SIGTERM') {
    this.isStopped = true;
    this.#kill(signal);
    const timer = setTimeout(() => this.#kill('SIGKILL'), STOP_TIMEOUT_MS);
    await this.#exited;
    clearTimeout(timer);
    if (this.#options.mayFork && running.has(this)) await this.#stopDescendants();
    running.delete(this);
    // A forked child can still create a file. Unlike `rmSync`, `rm` lists the directory again when it retries.
    if (this.#options.dir === undefined) await rm(this.dir, { recursive: true, force: true, maxRetries: 10 });
  }

  /** @param {NodeJS.Signals} signal */
  #kill(signal) {
    try {
      if (this.#options.mayFork && running.has(this)) process.kill(-this.pid, signal);
      else if (!this.hasExited()) this.process.kill(signal);
    } catch {
      // The group has already ended.
    }
  }

  /** A daemon or a container has left the process group, so only a command reaches it. */
  async #stopDescendants() {
    this.#kill('SIGKILL');
    for (const stream of this.process.stdio) stream?.destroy();
    const client = new Client({ port: this.port, timeoutMs: STOP_TIMEOUT_MS });
    const password = this.#options.config?.requirepass;
    if (password !== undefined) client.send('AUTH', password);
    client.send('SHUTDOWN', 'NOSAVE');
    await client.readToEnd();
  }
}

/**
 * Starts a server and waits until it replies to PING.
 * @param {ServerOptions} [options]
 */
export async function startServer(options = {}) {
  const template = options.command ?? [...(await serverCommand(options.kind ?? 'ours')), '{conf}'];
  const port = options.port ?? (await freePort());
  const shared = await Promise.all(sharedConfigs.map((configOf) => configOf(port)));
  const dir = options.dir ?? mkdtempSync(join(tmpdir(), 'sextet-test-'));
  const config = Object.assign({ ...DEFAULT_CONFIG, port, dir: JSON.stringify(dir) }, ...shared, options.config);
  const conf = join(dir, 'redis.conf');
  mkdirSync(dir, { recursive: true });
  const lines = Object.entries(config).map(([name, value]) => `${name} ${value}\n`);
  writeFileSync(conf, lines.join(''));
  const command = [...template, ...(options.args ?? [])].map((arg) =>
    arg.replace('{conf}', conf).replace('{port}', String(port)).replace('{dir}', dir),
  );
  const spawnedAt = performance.now();
  const server = new Server(command, options, { port, peerPort: Number(config['tls-port'] ?? port), dir });
  running.add(server);
  const { startTimeoutMs = START_TIMEOUT_MS } = options;
  let timer;
  // A probe can itself wait for a reply, so the deadline does not depend on the polling.
  const deadline = new Promise((_, reject) => {
    const message = `no reply to PING on port ${port} within ${startTimeoutMs / 1000} s`;
    timer = setTimeout(() => reject(new Error(message)), startTimeoutMs);
  });
  try {
    await Promise.race([until(() => isReady(server, options), { timeoutMs: Infinity, intervalMs: 5 }), deadline]);
  } catch (error) {
    const log = server.log() + logFileTail(dir, config.logfile);
    await server.stop('SIGKILL');
    throw new Error(`Cannot start ${command.join(' ')}: ${/** @type {Error} */ (error).message}\n${log}`);
  } finally {
    clearTimeout(timer);
  }
  server.startedMs = performance.now() - spawnedAt;
  return server;
}

/**
 * Starts a server and one client, runs the callback, and stops both.
 * @template T
 * @param {ServerOptions} options
 * @param {(server: Server, client: Client) => Promise<T>} run
 */
export async function withServer(options, run) {
  const server = await startServer(options);
  try {
    return await run(server, await server.connect());
  } finally {
    await server.stop();
  }
}

/** Stops every server that this process has started. */
export async function stopAll() {
  await Promise.all([...running].map((server) => server.stop()));
}

/** Like `stopAll`, but does not wait for a server that hangs. */
export async function killAll() {
  await Promise.all([...running].map((server) => server.stop('SIGKILL')));
}

/**
 * Adds directives to every server that starts from now on.
 * @param {(port: number) => Config | Promise<Config>} configOf
 */
export function addSharedConfig(configOf) {
  sharedConfigs.push(configOf);
}

/**
 * A server with a `logfile` prints nothing, not even the reason why it exits.
 * @param {string} dir
 * @param {string | number | undefined} logfile
 */
function logFileTail(dir, logfile) {
  const path = resolvePath(dir, String(logfile ?? '').replace(/^"(.*)"$/, '$1'));
  return statSync(path, { throwIfNoEntry: false })?.isFile() ? lastLines(readFileSync(path, 'utf8')) : '';
}

/** @param {string} text */
function lastLines(text) {
  return text.trim().split('\n').slice(-12).join('\n');
}

/**
 * @param {Server} server
 * @param {ServerOptions} options
 */
async function isReady(server, { waitForLoad = true, mayFork = false }) {
  const isInBackground = mayFork && server.exitReason === 'exit 0' && !server.isStopped;
  if (server.exitReason !== null && !isInBackground) throw new Error(server.exitReason);
  const client = await server.connect().catch(() => null);
  if (client === null) return false;
  const reply = await client.callRaw('PING').catch(() => null);
  client.socket.end();
  await client.readToEnd(); // the probe must not count as a client afterwards
  return reply !== null && !(waitForLoad && reply.includes('-LOADING'));
}

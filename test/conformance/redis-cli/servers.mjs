/**
 * The servers under test: those that the run starts, or the running one of `--url`.
 *
 * Both kinds lend a server to one check at a time, and clean up after it. Every key of a check starts with `cli:`, or
 * with `lru:` for `--lru-test`. A running server loses only such keys, in case another client writes during the run.
 */
import { Client } from '../../support/client.mjs';
import { killAll, startServer } from '../../support/launcher.mjs';
import { ReplyError } from '../../support/resp.mjs';
import { Diagnosis, Refusal, Stop } from './problems.mjs';

/** A check that waits for a reply and the probe after it must fit into a minute, as must two starts. */
export const LIMIT_MS = 20_000;
const PROBE_LIMIT_MS = 15_000;
/** The database of the checks that select one. */
export const OTHER_DB = 3;
/** Some servers accept any number in SELECT. */
const MAX_PROBED_DBS = 256;
/** Both the refusal of a server and the cleanup use these patterns. `--lru-test` writes keys such as `lru:17`. */
const OWN_KEYS = ['cli:*', 'lru:*'];
const DEL_BATCH = 500;

const reasonOf = (error) => error.message || error.code;
const isTimeout = (error) => /^No reply within/.test(error.message);

/** Opens the runner's own connection, which prepares and inspects the data. */
export async function connect({ host, port, user, password }, timeoutMs = LIMIT_MS) {
  const connection = new Client({ host, port, timeoutMs });
  if (!password) return connection;
  try {
    await connection.call('AUTH', ...(user ? [user] : []), password);
  } catch (error) {
    connection.close();
    // The reply to an unknown command repeats its arguments.
    const message = reasonOf(error).replace(/, with args.*/s, '');
    throw Object.assign(error instanceof ReplyError ? new ReplyError(message) : error, { request: ['AUTH', '…'] });
  }
  return connection;
}

export async function withConnection(address, run, timeoutMs) {
  const connection = await connect(address, timeoutMs);
  try {
    return await run(connection);
  } finally {
    connection.close();
  }
}

async function infoOf(connection) {
  const reply = await connection.tryCall('INFO');
  return typeof reply === 'string' ? reply : '';
}

/** Returns the profile of the server that INFO names, or undefined. */
export async function identify(connection) {
  const info = await infoOf(connection).catch(() => '');
  if (/^(valkey_version:|server_name:valkey)/m.test(info)) return 'valkey-9';
  const major = /^redis_version:(\d+)/m.exec(info)?.[1];
  return major && (Number(major) >= 8 ? 'redis-8' : 'redis-7.0');
}

/**
 * Returns null if the server gives any reply to PING. Otherwise returns a `Stop`, or a `Diagnosis` if the run has
 * started this `server` and it has crashed: another one can replace it at once.
 */
export async function whyGone({ host, port }, server) {
  try {
    await withConnection({ host, port }, (connection) => connection.callRaw('PING'), PROBE_LIMIT_MS);
    return null;
  } catch (error) {
    const log = server === undefined ? '' : `\n${server.logTail()}`;
    if (server === undefined || isTimeout(error))
      return new Stop(`The server on port ${port} has stopped answering. PING: ${reasonOf(error)}${log}`);
    return new Diagnosis(
      'the server crashes',
      `The server has crashed (${server.exitReason ?? reasonOf(error)}).${log}`,
    );
  }
}

export class StartedServers {
  /** The server that INFO names. */
  profile;
  /** A promise, so that a program that cannot start is tried only once for each configuration. */
  #current = null;
  #config;
  #hasStarted = false;

  constructor({ title, kind, command }) {
    this.title = title;
    /** For `startServer` and `startNodes`. */
    this.options = { kind, command, client: { timeoutMs: LIMIT_MS }, startTimeoutMs: LIMIT_MS, mayFork: true };
  }

  async acquire(config) {
    if (config !== this.#config) await this.stopAll();
    this.#config = config;
    this.#current ??=
      config === undefined
        ? this.#startPlain()
        : this.startWith(Object.keys(config)[0], () => startServer({ ...this.options, config }));
    return { host: '127.0.0.1', port: (await this.#current).port, password: config?.requirepass };
  }

  async #startPlain() {
    const server = await startServer(this.options).catch((error) => {
      const advice = 'The program must take a redis.conf as its argument, and listen on the port in that file.';
      throw new Stop(`${error.message.trimEnd()}\n${advice}`);
    });
    if (this.#hasStarted) return server;
    // A script can ignore `dir`, or lead to a server that has the user's data.
    const reason = await withConnection(server, whyNotEmpty).catch((error) =>
      isTimeout(error) ? error.message : null,
    );
    if (reason !== null) throw new Stop(`Cannot use ${this.title}: ${reason}`);
    this.profile = await withConnection(server, identify);
    this.#hasStarted = true;
    return server;
  }

  /** A program that starts without this directive only lacks a feature, so the run continues. */
  async startWith(directive, start) {
    if (!this.#hasStarted) await (await this.#startPlain()).stop('SIGKILL');
    return start().catch((error) => {
      if (isTimeout(error)) throw new Stop(`The server with ${directive} has stopped answering: ${error.message}`);
      if (error instanceof ReplyError) throw error;
      throw new Diagnosis(`the server does not start with ${directive}`, error.message);
    });
  }

  /** A server that has crashed or cannot be cleaned up is replaced. */
  async release(address, undo) {
    const server = await this.#current;
    const gone = await whyGone(address, server);
    const cleanUp = async (connection) => {
      for (const command of [...undo, ['FLUSHALL']]) await connection.call(...command);
    };
    const failure = gone ?? (await withConnection(address, cleanUp, PROBE_LIMIT_MS).catch((error) => error));
    if (failure === undefined) return;
    await this.stopAll();
    if (gone !== null) throw gone;
    if (isTimeout(failure)) throw new Stop(`The server has stopped answering during the cleanup: ${failure.message}`);
  }

  async stopAll() {
    this.#current = null;
    await killAll();
  }
}

export class RunningServer {
  /** The server that INFO names. */
  profile;
  #address;

  constructor(address) {
    this.#address = address;
    this.title = `${address.host}:${address.port}`;
  }

  static async open(text) {
    const server = new RunningServer(parseUrl(text));
    const reason = await withConnection(server.#address, whyUnusable).catch(reasonOf);
    if (reason !== null) throw new Refusal(`--url: cannot use ${server.title}: ${reason}`);
    server.profile = await withConnection(server.#address, identify);
    return server;
  }

  async acquire() {
    return this.#address;
  }

  /** @throws a `Stop` if something is left, because it would falsify the later checks. */
  async release(address, undo) {
    const steps = [
      ...undo.map((command) => [command.join(' '), (connection) => connection.call(...command)]),
      ...[0, OTHER_DB].map((db) => [`DEL of ${OWN_KEYS.join(' and ')} in database ${db}`, (c) => deleteKeys(c, db)]),
    ];
    let gone = await whyGone(address);
    const left = [];
    for (const [what, step] of steps) {
      const failure = gone ?? (await withConnection(address, step, PROBE_LIMIT_MS).catch((error) => error));
      if (!(failure instanceof Error)) continue;
      left.push(failure === gone ? what : `${what}: ${reasonOf(failure)}`);
      if (isTimeout(failure)) gone = new Stop('The server has stopped answering.');
    }
    if (left.length === 0) return;
    this.leftovers = `${gone ? `${gone.message}\n` : ''}Cannot clean up ${this.title}:\n  ${left.join('\n  ')}`;
    throw new Stop(this.leftovers);
  }
}

function parseUrl(text) {
  try {
    const url = new URL(text);
    const [user, password] = [url.username, url.password].map(decodeURIComponent);
    const host = url.hostname.replace(/^\[|\]$/g, '');
    const isPlain = /^(redis|valkey):$/.test(url.protocol) && /^(\/0?)?$/.test(url.pathname) && url.search === '';
    if (isPlain && host !== '' && (password || !user)) return { host, port: Number(url.port || 6379), user, password };
  } catch {
    // The parser's message would repeat the password.
  }
  throw new Refusal('--url: expected redis://[[user]:password@]host[:port], without TLS or a database.');
}

async function whyUnusable(connection) {
  await connection.call('PING');
  const info = await infoOf(connection);
  if (/^cluster_enabled:1/m.test(info)) return 'it is a cluster node. The checks need a standalone server.';
  if (/^role:slave/m.test(info)) return 'it is a replica. The checks need a primary.';
  const reason = await whyNotEmpty(connection);
  if (reason !== null) return reason;
  // Without a way to list and delete keys, the run could neither protect the user's nor delete its own.
  await connection.tryCall('SELECT', 0);
  await keysMatching(connection, OWN_KEYS[0]);
  await connection.call('DEL', 'cli:none');
  return null;
}

/** INFO and DBSIZE may be missing, and Kvrocks and Pika can report 0 while they hold keys. */
async function whyNotEmpty(connection) {
  const hasKeys = (db, key) =>
    `database ${db} has keys${key === undefined ? '' : `, such as ${JSON.stringify(key)}`}. The checks need an empty server.`;
  const info = await infoOf(connection);
  const used = /^db(\d+):keys=[1-9]/m.exec(info);
  if (used !== null) return hasKeys(used[1]);
  for (let db = 0; db < MAX_PROBED_DBS; db++) {
    const selected = db === 0 ? 'OK' : await connection.tryCall('SELECT', db);
    if (selected !== 'OK')
      return /^NOPERM/.test(selected?.message) && !/^# Keyspace/m.test(info) ? selected.message : null;
    if ((await connection.tryCall('DBSIZE')) > 0) return hasKeys(db);
    for (const pattern of [...OWN_KEYS, '*']) {
      const [key] = await keysMatching(connection, pattern).catch((error) => {
        if (error instanceof ReplyError) return [];
        throw error;
      });
      if (key !== undefined) return hasKeys(db, key);
    }
  }
  return null;
}

async function keysMatching(connection, pattern) {
  const keys = await connection.tryCall('KEYS', pattern);
  if (!(keys instanceof ReplyError)) return keys ?? [];
  const found = [];
  for (let cursor = '0', seen = new Set(); !seen.has(cursor); ) {
    seen.add(cursor);
    const reply = await connection.tryCall('SCAN', cursor, 'MATCH', pattern, 'COUNT', 1000);
    if (reply instanceof ReplyError) throw new ReplyError(`the checks need KEYS or SCAN. ${reply.message}`);
    cursor = String(reply[0]);
    found.push(...(reply[1] ?? []));
  }
  return found;
}

async function deleteKeys(connection, db) {
  if (db !== 0 && (await connection.tryCall('SELECT', db)) !== 'OK') return;
  // A server that answers PING but no write would otherwise cost each check its time limit.
  await connection.call('DEL', 'cli:none');
  for (const pattern of OWN_KEYS) {
    // A wrong server may ignore the pattern.
    const keys = (await keysMatching(connection, pattern)).filter((key) => /^cli:|^lru:\d+$/.test(key));
    while (keys.length > 0) await connection.call('DEL', ...keys.splice(0, DEL_BATCH));
  }
}

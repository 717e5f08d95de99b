/**
 * The servers under test: those that the run starts, or the running one of `--url`.
 *
 * Both kinds lend a server to one check at a time, and clean up after it. Every key of a check starts with `cli:`, or
 * with `lru:` for `--lru-test`. A running server loses only such keys, in case another client writes during the run.
 */
import { Client } from '../../support/client.mjs';
import { startServer } from '../../support/launcher.mjs';
import { Refusal } from './programs.mjs';

const REPLY_LIMIT_MS = 20_000;
/** The database of the checks that select one. */
export const OTHER_DB = 3;
/** Some servers accept any number in SELECT. */
const MAX_PROBED_DBS = 256;

/** Opens the runner's own connection, which prepares and inspects the data. */
export async function connect({ host, port, user, password }) {
  const connection = await Client.connect({ host, port, timeoutMs: REPLY_LIMIT_MS });
  try {
    if (password) await connection.call('AUTH', ...(user ? [user] : []), password);
  } catch (error) {
    connection.close();
    throw error;
  }
  return connection;
}

export async function withConnection(address, run) {
  const connection = await connect(address);
  try {
    return await run(connection);
  } finally {
    connection.close();
  }
}

export class StartedServers {
  /** A promise, so that a program that cannot start is tried only once for each configuration. */
  #current = null;
  #config;

  constructor({ title, kind, command }) {
    this.title = title;
    /** For `startServer` and `startNodes`. */
    this.options = { kind, command, client: { timeoutMs: REPLY_LIMIT_MS } };
  }

  async acquire(config) {
    if (config !== this.#config) await this.#stop();
    this.#config = config;
    this.#current ??= startServer({ ...this.options, config });
    return { host: '127.0.0.1', port: (await this.#current).port, password: config?.requirepass };
  }

  /** A server that has crashed or hangs is replaced, so that it fails only one check. */
  async release(address, undo) {
    try {
      await withConnection(address, async (connection) => {
        for (const command of [...undo, ['FLUSHALL']]) await connection.call(...command);
      });
    } catch {
      await this.#stop();
    }
  }

  async #stop() {
    const server = await this.#current?.catch(() => null);
    this.#current = null;
    await server?.stop('SIGKILL');
  }
}

export class RunningServer {
  #address;

  constructor(address) {
    this.#address = address;
    this.title = `${address.host}:${address.port}`;
  }

  static async open(text) {
    const server = new RunningServer(parseUrl(text));
    const reason = await withConnection(server.#address, whyUnusable).catch((error) => error.message || error.code);
    if (reason !== null) throw new Refusal(`--url: cannot use ${server.title}: ${reason}`);
    return server;
  }

  async acquire() {
    return this.#address;
  }

  /** @throws if something is left, after it has tried every step. */
  async release(address, undo) {
    const problems = [];
    const attempt = (what, step) =>
      withConnection(address, step).catch((error) => problems.push(`${what}: ${error.message || error.code}`));
    for (const command of undo) await attempt(command.join(' '), (connection) => connection.call(...command));
    for (const db of [0, OTHER_DB]) await attempt(`DEL in database ${db}`, (connection) => deleteKeys(connection, db));
    if (problems.length === 0) return;
    const message = `Cannot clean up ${this.title}:\n${problems.join('\n')}`;
    // An interrupted run reports no failure, but the user must still learn what is left.
    console.error(message);
    throw new Error('The cleanup failed.');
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
  const hasKeys = (db) => `database ${db} has keys. The checks need an empty server.`;
  if ((await connection.call('DBSIZE')) !== 0) return hasKeys(0);
  const reply = await connection.tryCall('INFO');
  const info = typeof reply === 'string' ? reply : '';
  const used = /^db(\d+):keys=[1-9]/m.exec(info);
  if (used !== null) return hasKeys(used[1]);
  if (/^cluster_enabled:1/m.test(info)) return 'it is a cluster node. The checks need a standalone server.';
  if (/^role:slave/m.test(info)) return 'it is a replica. The checks need a primary.';
  // INFO may be missing or incomplete.
  for (let db = 1; db < MAX_PROBED_DBS; db++) {
    const selected = await connection.tryCall('SELECT', db);
    if (selected !== 'OK')
      return /^NOPERM/.test(selected.message) && !/^# Keyspace/m.test(info) ? selected.message : null;
    if ((await connection.call('DBSIZE')) !== 0) return hasKeys(db);
  }
  return null;
}

async function deleteKeys(connection, db) {
  if (db !== 0 && (await connection.tryCall('SELECT', db)) !== 'OK') return;
  for (const pattern of ['cli:*', 'lru:*']) {
    const keys = await connection.call('KEYS', pattern);
    if (keys.length > 0) await connection.call('DEL', ...keys);
  }
}

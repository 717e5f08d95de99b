/** Non-ASCII settings and messages leave the process as the bytes that were configured or sent. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { byteString } from '../../src/base/text.js';
import { startServer as startEmbedded } from '../../src/package/start.js';
import { startServer, stopAll, withServer } from '../support/launcher.mjs';
import { until } from '../support/until.mjs';

const FILES = {
  dbfilename: 'clé.rdb',
  appendonly: 'yes',
  appenddirname: 'журнал',
  appendfilename: '鍵.aof',
  'cluster-enabled': 'yes',
  'cluster-config-file': 'nœuds.conf',
};

let parent = '';
let dir = '';

beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'sextet-encoding-'));
  dir = join(parent, 'données');
  mkdirSync(dir);
});

afterEach(async () => {
  await stopAll();
  rmSync(parent, { recursive: true, force: true });
});

test('files are created with the configured names, and files named by earlier releases still load', async () => {
  const options = { dir, config: { ...FILES, pidfile: 'é.pid', loglevel: 'notice' } };
  const id = await withServer(options, async (server, client) => {
    await client.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
    await until(async () => (await client.tryCall('SET', 'k', 'v')) === 'OK');
    await client.call('SAVE');
    await client.call('CONFIG', 'REWRITE');
    expect(readdirSync(dir)).toEqual(expect.arrayContaining(['clé.rdb', 'журнал', 'nœuds.conf', 'é.pid']));
    expect(readdirSync(join(dir, 'журнал'))).toContain('鍵.aof.manifest');
    expect(readFileSync(join(dir, 'redis.conf'), 'utf8')).toContain('dbfilename "cl\\xc3\\xa9.rdb"');
    expect(String(await client.callRaw('INFO', 'server'))).toContain(`config_file:${join(dir, 'redis.conf')}`);
    await until(() => server.log().includes('Creating 鍵.aof.1.incr.aof'));
    const myId = await client.call('CLUSTER', 'MYID');
    await client.call('SHUTDOWN').catch(() => {});
    await until(() => server.hasExited());
    return myId;
  });

  for (const directory of [join(dir, 'журнал'), dir])
    for (const name of readdirSync(directory)) renameSync(join(directory, name), join(directory, byteString(name)));
  await withServer(options, async (_, client) => {
    expect([await client.call('DBSIZE'), await client.call('CLUSTER', 'MYID')]).toEqual([1, id]);
  });
});

test.skipIf(process.platform === 'win32')('a Unix socket has the configured name and is removed on exit', async () => {
  const path = join(parent, 'é');
  await withServer({ config: { unixsocket: path } }, async () => expect(existsSync(path)).toBe(true));
  expect(existsSync(path)).toBe(false);
});

test('a replica and MIGRATE authenticate with a non-ASCII user and password', async () => {
  const primary = await startServer({ config: { user: 'zoë on >clé +@all ~*', 'repl-diskless-sync-delay': 0 } });
  const source = await startServer();
  const client = await source.connect();
  const [user, password] = [Buffer.from('zoë'), Buffer.from('clé')];
  const migrate = ['MIGRATE', '127.0.0.1', primary.port, 'k', 0, 60_000, 'AUTH2', user, password];
  await client.call('SET', 'k', 'v');
  expect(await client.call(...migrate)).toBe('OK');
  await client.call('CONFIG', 'SET', 'masteruser', user, 'masterauth', password);
  await client.call('REPLICAOF', '127.0.0.1', primary.port);
  await until(async () => (await client.tryCall('GET', 'k')) === 'v', { describe: () => source.logTail() });
});

test('redis.log() preserves UTF-8 and escapes control characters, so a script cannot forge a log line', async () => {
  await withServer({}, async (server, client) => {
    const message = `${byteString('clé 鍵')}\n1:M forged\x1b[2J\xff`;
    await client.call('EVAL', 'redis.log(redis.LOG_WARNING, ARGV[1])', 0, message);
    await until(() => server.log().includes('forged'));
    expect(server.log()).toMatch(/ # clé 鍵\n\d+:M .* # 1:M forged\\x1b\[2J\\xff\n/);
  });
});

test('an embedded server accepts its own non-ASCII password and decodes its log', async () => {
  const server = await startEmbedded({ config: { requirepass: 'clé' } });
  try {
    await server.command('EVAL', 'redis.log(redis.LOG_WARNING, "clé")', 0);
    expect(server.log).toContain('warning: clé');
  } finally {
    await server.close();
  }
});

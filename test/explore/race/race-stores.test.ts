/** test/integration/relay/race-stores.mjs runs the whole command beside real stores. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { Observer } from '../../../src/explore/race/observer.js';
import { storeAt } from '../../../src/explore/race/peers.js';
import { RedisSettings } from '../../../src/explore/race/redis-settings.js';
import { readEnvFile } from '../../../src/explore/race/settings.js';
import { ShortConnections } from '../../../src/explore/race/short-connections.js';
import { LsofSockets, ProcSockets, parseLsof } from '../../../src/explore/race/sockets.js';
import { StoreGuard } from '../../../src/explore/race/store-guard.js';
import { Relay } from '../../../src/embed/relay/relays.js';
import { hasProc } from '../../../src/system/processes.js';

const OURS = { REDIS_URL: 'redis://ours:1', REDIS_HOST: 'ours', REDIS_PORT: '1' };
const scope = { defer: onTestFinished, stop: () => {} };
const settingsOf = (text) => Object.fromEntries([...text.matchAll(/(\w+)=(\S*)/g)].map((match) => match.slice(1)));

async function listen(onSocket = (socket) => socket.resume()) {
  const server = createServer({ allowHalfOpen: true }, onSocket).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return { host: '127.0.0.1', port: server.address().port };
}

async function connected(address) {
  const socket = connect(address);
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  return socket;
}

// The expected values are those of the dotenv package.
test.each([
  ['A=1\n \n# note\nB=2', { A: '1', B: '2' }],
  ['A="{"a":1}"\nB="2\nC="3"', { A: '{"a":1}', B: '"2', C: '3' }],
  ['set -a\nexport  A\t=\t1 # note\r\nB: 2\rC=\n#D=4', { A: '1', B: '2', C: '' }],
  ["# caf\xe9\nA=\"1\nB=#2\\n\" # note\nC='c:\\'\nD='4'", { A: '1\nB=#2\n', C: 'c:\\', D: '4' }],
])('the .env file %j has the settings %j', (text, expected) => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-race-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, '.env'), text, 'latin1');
  expect(readEnvFile(join(dir, '.env'))).toEqual(expected);
});

test.each([
  ['REDIS_URL=redis://cache/2', 'REDIS_URL=redis://ours:1/2'],
  ['A=rediss://u:p@ss@[::1]:7000?ssl_cert_reqs=none&db=4', 'A=redis://ours:1?db=4'],
  ['A=redis://a/1;valkey://:p@b/2', 'A=redis://ours:1/1;redis://ours:1/2'],
  ['A={"url":"redis://a","to":"a@b"}', 'A={"url":"redis://ours:1","to":"a@b"}'],
  ['A=redis+socket:///run/a.sock?virtual_host=3', 'A=redis://ours:1/3'],
  ['A=cache:7000/1 B=redis://cache:7000', 'A=ours:1/1 B=redis://ours:1'],
  ['REDIS_ADDR=:7000 REDIS_PASSWORD=p', 'REDIS_ADDR=ours:1 REDIS_PASSWORD='],
  ['A=cache:6379,password=p,defaultDatabase=2', 'A=ours:1,defaultDatabase=2'],
  ['REDIS_QUEUE_HOST=cache REDIS_QUEUE_DB=2', 'REDIS_QUEUE_HOST=ours REDIS_QUEUE_PORT=1'],
  ['CACHE_HOST=a CACHE_PORT=6379 CACHE_PASS=p', 'CACHE_HOST=ours CACHE_PORT=1 CACHE_PASS='],
  ['MAIL_HOST=a MAIL_PORT=1025 API=a:8080 REDIS_SUPPORT=yes REDIS_PREFIX=a:2024 DOCKER=unix:///docker.sock', ''],
])('the settings %s change to "%s"', (settings, expected) => {
  expect(new RedisSettings(settingsOf(settings), OURS).variables).toEqual(settingsOf(expected));
});

test.each([
  ['::1', 6379, 'docker-proxy', 'Redis'],
  ['::1', 7000, 'valkey-server', 'Redis'],
  ['::1', 7001, '', 'Postgres'],
  ['/tmp/.s.PGSQL.5432', 0, '', 'Postgres'],
  ['::1', 3000, 'postgrest', null],
  ['/run/mysqld/mysqld.sock', 0, '', null],
])('the peer %s %i of "%s" is %s', (host, port, program, expected) => {
  expect(storeAt({ host, port }, program, new Map([[7001, 'Postgres']]))).toBe(expected);
});

for (const [Source, isAvailable] of [
  [ProcSockets, hasProc()],
  [LsofSockets, !spawnSync('lsof', ['-v']).error],
])
  test.runIf(isAvailable)(`${Source.name} lists listeners and connections`, async () => {
    const peer = await listen();
    const { localPort } = await connected(peer);
    const sockets = await new Source(process.pid).list(false);
    expect(sockets).toContainEqual({ localPort, peer });
    expect(sockets).toContainEqual({ localPort: peer.port, peer: null });
  });

test("a Unix socket gets its path from the server's entry in lsof", () => {
  const output =
    'p1\nf3\nd0xa\nn/tmp/redis.sock\nf4\nd0xc\nn*:80\np2\nf3\nd0xb\nn->0xa\nf4\nd0xd\nn[::1]:9->[::1]:25\n';
  expect(parseLsof(output, [2])).toEqual([
    { localPort: 0, peer: { host: '/tmp/redis.sock', port: 0 } },
    { localPort: 9, peer: { host: '::1', port: 25 } },
  ]);
});

test.runIf(hasProc())('a connection is seen while its request still runs', async () => {
  const [peer, peers] = [await listen(), []];
  await new Observer(process.pid, scope, (each) => peers.push(each)).beforeRequest(true);
  await connected(peer);
  await expect.poll(() => peers, { timeout: 10_000 }).toContainEqual(peer);
});

test('the report says so if the server is not among the processes of the command', async () => {
  const guard = new StoreGuard({ reset: null, database: null }, scope);
  await guard.watch(spawnSync(process.execPath, ['-v']).pid, (await listen()).port);
  expect(guard.notes).toContainEqual(expect.stringContaining('could not be listed'));
});

test.runIf(hasProc())('a closed connection of an unknown program to a Redis port gets a note', async () => {
  const redis = await listen((socket) => socket.pipe(socket));
  const guard = new StoreGuard({ reset: null, database: null }, scope);
  guard.namedPorts.set(redis.port, 'Redis');
  await guard.watch(spawnSync(process.execPath, ['-v']).pid, redis.port);
  const note = expect.stringContaining(`A program connected to your own Redis at 127.0.0.1:${redis.port}`);
  expect(guard.notes).not.toContainEqual(note);
  await buffer((await connected(redis)).end());
  await expect.poll(() => guard.notes, { timeout: 10_000 }).toContainEqual(note);
});

test.runIf(hasProc()).each([
  ['in each send of a request stop the search', [true, true, true], 'never', true],
  ['in only some sends do not', [true, false, true], 'never', false],
  ['that continue before the last send do not', [true, true, true], 'before', false],
  ['that continue after the last send do not', [true, true, true], 'after', false],
])('short connections %s', async (_, sends, continues, isFound) => {
  const [redis, found] = [await listen((socket) => socket.pipe(socket)), []];
  const use = async () => buffer((await connected(redis)).end());
  const short = new ShortConnections(
    ({ port }) => port === redis.port,
    (peer) => found.push(peer),
  );
  for (const connects of sends) {
    let after: Promise<unknown> | undefined;
    const sent = short.follow(async () => {
      if (connects) await use();
      if (continues === 'after') after = setImmediate().then(use);
    });
    await Promise.all([sent, continues === 'before' && use()]);
    await after;
  }
  expect(found).toEqual(isFound ? [redis] : []);
});

const startup = (fields) => `\0\0\0${String.fromCharCode(fields.length + 10)}\0\x03\0\0${fields}\0\0`;
const CANCEL = '\0\0\0\x10\x04\xd2\x16\x2eabcdefgh';

test.each([
  ['a name', startup('database\0shop\0user\0\xe9'), startup('database\0shop-copy\0user\0\xe9')],
  ['no name', startup('user\0ann'), startup('user\0ann\0database\0ann-copy')],
  ['further bytes', `${startup('user\0a')}X\0\0\0\x04`, `${startup('user\0a\0database\0a-copy')}X\0\0\0\x04`],
  ['a request to cancel', CANCEL, CANCEL],
  ['TLS', '\x16\x03\x01', ''],
])('a relay routes a first packet with %s', async (_, sent, expected) => {
  const relay = new Relay(await listen((socket) => socket.on('error', () => {}).pipe(socket)), 'echo');
  onTestFinished(() => void relay.listener.close());
  relay.router = (name) => `${name}-copy`;
  const socket = await connected({ host: '127.0.0.1', port: await relay.port });
  expect((await buffer(socket.end(sent, 'latin1'))).toString('latin1')).toBe(expected);
});

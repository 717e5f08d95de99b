/**
 * Checks MIGRATE inside EXEC against a pair of Redis servers: the replies, the replication stream, the AOF, the
 * location of the keys, and what other clients see. Each mix of source and target is tested.
 *
 * `{move a}` migrates key a to the other server, and `{move a 3}` to its database 3. `{wait here}` migrates to the
 * server itself and `{wait deaf}` to a server that never replies, both with a short timeout.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { Listener, SETTINGS } from '../../golden/propagation/listener.mjs';
import { expectSame } from '../../support/checks.mjs';
import { encode } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { Peer } from './servers.mjs';

const CONFIG = {
  ...Object.fromEntries(SETTINGS.map((line) => line.split(' '))),
  appendonly: 'yes',
  appendfsync: 'always',
  'aof-use-rdb-preamble': 'no',
  'auto-aof-rewrite-percentage': '0',
};
/** A marker that goes to replicas but not to the AOF. It delimits the stream of a case. */
const MARK = ['PUBLISH', 'mark', ''];
const PAIRS = [
  ['ours', 'ours'],
  ['ours', 'real'],
  ['real', 'ours'],
];

// biome-ignore format: a table
const CASES = [
  // name                              setup (source | target)    queued commands
  ['a key written in the same EXEC',  'SET a old',               'SET a new, {move a}, GET a, INCR n'],
  ['the only queued command',                'SET a 1',                 '{move a}'],
  ['a missing key',           '',                        'INCR n, {move a}, INCR n'],
  ['one of two keys is on the target',    'MSET a 1 b 2 | SET b 0',  'INCR n, {move ""} KEYS a b, DBSIZE'],
  ['with REPLACE',                   'SET a 1 | SET a 0',       '{move a} REPLACE, EXISTS a'],
  ['a copy',                           'SET a 1',                 'INCR n, {move a} COPY, EXISTS a'],
  ['a moved key is recreated',        'MSET a 1 b 2',            '{move a}, SET a 9, {move b}, GET a'],
  ['the same key twice',               'SET a 1',                 '{move a}, INCR n, {move a}'],
  ['other databases',                  'SET a 1',                 '{move a 3}, SELECT 2, SET b 2, {move b 4}, SELECT 0'],
  ['the connection is refused',             'SET a 1',                 'INCR n, MIGRATE 127.0.0.1 1 a 0 1000, INCR n'],
  ['the target does not reply',             'SET a 1',                 'INCR n, {wait deaf}, INCR n'],
  ['to itself',                        'SET a 1',                 'INCR n, {wait here}, INCR n'],
  ['an unknown option',           'SET a 1',                 '{move a} NOW, EXISTS a'],
  ['an invalid timeout',         'SET a 1',                 'MIGRATE 127.0.0.1 {there} a 0 x, EXISTS a'],
  ['a key with a TTL',                  'SET a 1 PX 100000',       '{move a}, INCR n'],
  ['keys with blocked clients',             '',                        'RPUSH q 1 2, RPUSH p 3, {move p}, INCR n'],
  ['with pub/sub messages',              'SET a 1',                 'SUBSCRIBE c, {move a}, PUBLISH c x, UNSUBSCRIBE'],
  ['a change of protocol',             'SET a 1',                 'HELLO 3, {move a}, HGETALL none, HELLO 2'],
  ['errors before and after',       'MSET a 1 s x',            'INCR s, {move a}, INCR s'],
  ['followed by FLUSHALL',         'MSET a 1 b 2',            '{move ""} KEYS a b, FLUSHALL, SET c 1'],
];

export async function checkMigrateInExec(checks, _kind, slice) {
  const expected = await runAll('real', 'real');
  for (const [from, to] of sliceOf(PAIRS, slice)) {
    checks.heading(`MIGRATE in EXEC: from ${from} to ${to}`);
    const found = await runAll(from, to);
    for (const [name, told] of expected)
      await checks.check(name, () => expectSame(found.get(name), told, `from ${from} to ${to}`));
  }
}

/** Runs all cases and returns the result of each as a string. */
async function runAll(from, to) {
  const [here, there, deaf] = await Promise.all([
    Peer.start(from, CONFIG),
    Peer.start(to, CONFIG),
    startSilentServer(),
  ]);
  const stage = { here, there, deaf, listener: await Listener.attach(here.port), told: new Map() };
  try {
    for (const [name, before, queued] of CASES) stage.told.set(name, await runCase(stage, before, queued));
    stage.told.set('other clients during the wait', await runOtherClients(stage));
    stage.told.set('the client disconnects during the wait', await runDisconnect(stage));
    stage.told.set('two servers migrate to each other', await runMutualMigration(stage));
    stage.told.set('the AOF reloads to the same data', await runAofReload(stage));
    return stage.told;
  } finally {
    stage.listener.close();
    deaf.server.close();
    for (const socket of deaf.sockets) socket.destroy();
    await Promise.all([here.stop(), there.stop()]);
  }
}

async function startSilentServer() {
  const sockets = [];
  const server = net.createServer((socket) => {
    socket.on('error', () => {}).resume();
    sockets.push(socket);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const bytesRead = () => sockets.reduce((sum, socket) => sum + socket.bytesRead, 0);
  return { server, sockets, bytesRead, port: server.address().port };
}

function argsOf(text, { here, there, deaf }) {
  const ports = { '{here}': here.port, '{there}': there.port, '{deaf}': deaf.port };
  const full = text
    .replace(/\{move (\S+?)( \d+)?\}/, (_, key, db) => `MIGRATE 127.0.0.1 {there} ${key} ${db ?? '0'} 1000`)
    .replace(/\{wait (\S+)\}/, 'MIGRATE 127.0.0.1 {$1} a 0 200');
  return full.split(/ +/).map((word) => (word === '""' ? '' : String(ports[word] ?? word)));
}

function requests(stage, text, separator) {
  const lines = text.split(separator).map((line) => line.trim());
  return lines.filter((line) => line !== '').map((line) => encode(...argsOf(line, stage)));
}

async function empty({ here, there }) {
  for (const peer of [here, there]) await peer.send(Buffer.concat([encode('SELECT', '0'), encode('FLUSHALL')]));
}

async function runCase(stage, before, queued) {
  const { here, there } = stage;
  await empty(stage);
  const [mine = '', other = ''] = before.split('|');
  await here.send(Buffer.concat(requests(stage, mine, ';')));
  await there.send(Buffer.concat(requests(stage, other, ';')));
  const waiters = await blockOn(here, ['p', 'q']);
  await streamOf(stage);
  const parts = [encode('MULTI'), ...requests(stage, queued, ','), encode('EXEC'), encode('ECHO', 'behind')];
  const replies = await here.send(Buffer.concat(parts));
  const stream = await streamOf(stage);
  const waited = await Promise.all(waiters.map((waiter) => unblock(here, waiter)));
  return normalize(stage, [replies, stream, ...waited, await keysOf(here), await keysOf(there)].join(' — '));
}

/** Clients that block on these lists. */
async function blockOn(peer, keys) {
  const waiters = [];
  for (const key of keys) {
    const client = await peer.server.connect();
    waiters.push({ client, id: await client.call('CLIENT', 'ID') });
    client.send('BLPOP', key, 0);
  }
  await until(async () => Number(await peer.field('blocked_clients', 'clients')) === keys.length);
  return waiters;
}

/** The reply to BLPOP: an element, or nil if the client was still blocked. */
async function unblock(peer, { client, id }) {
  await peer.client.call('CLIENT', 'UNBLOCK', id);
  const reply = await client.readFrame();
  client.close();
  return reply.toString('latin1');
}

/** Returns the replication stream since the last call. */
async function streamOf({ here, listener }) {
  const marker = await Peer.join(here);
  await marker.ask(...MARK);
  marker.close();
  return (await listener.take(encode(...MARK))).toString('latin1');
}

async function keysOf(peer) {
  await peer.ask('SELECT', '0');
  const space = await peer.ask('INFO', 'keyspace');
  return `${space.replaceAll(/,avg_ttl=\d+/g, '')} ${await peer.ask('DEBUG', 'DIGEST')}`;
}

/** Masks the ports and client IDs, which vary between runs. */
function normalize({ here, there, deaf }, text) {
  const named = text
    .replaceAll(String(here.port), '{here}')
    .replaceAll(String(there.port), '{there}')
    .replaceAll(String(deaf.port), '{deaf}');
  return named.replaceAll('\r\n', ' ').replaceAll(/\$2 id :\d+/g, '$2 id :n');
}

/** While MIGRATE waits, other clients write, read, and run a transaction that watches a key of the EXEC. */
async function runOtherClients(stage) {
  const { here, deaf } = stage;
  await empty(stage);
  const [writer, reader, watcher] = await Promise.all([Peer.join(here), Peer.join(here), Peer.join(here)]);
  await watcher.ask('SET', 'a', 'old');
  await watcher.ask('WATCH', 'a');
  await streamOf(stage);
  const order = [];
  const move = requests(stage, `MULTI, SET a new, INCR n, MIGRATE 127.0.0.1 ${deaf.port} a 0 300, INCR n, EXEC`, ',');
  const readBefore = deaf.bytesRead();
  const moved = here.send(Buffer.concat(move)).then((text) => order.push('moved') && text);
  await until(() => deaf.bytesRead() > readBefore, { intervalMs: 1 }); // MIGRATE now waits for its reply
  const replies = await Promise.all([
    moved,
    reader.send(Buffer.concat([encode('GET', 'n'), encode('GET', 'a')])).then((text) => order.push('seen') && text),
    writer.send(encode('INCR', 'n')).then((text) => text.length > 0),
    watcher.send(Buffer.concat([encode('MULTI'), encode('INCR', 'n'), encode('EXEC')])),
  ]);
  const stream = await streamOf(stage);
  for (const peer of [writer, reader, watcher]) peer.close();
  const isBehind = /^\$1 [23] \$3 new $/.test(replies[1].replaceAll('\r\n', ' '));
  return normalize(stage, [replies[0], isBehind, replies[2], replies[3], stream, order[0]].join(' — '));
}

/** The client disconnects while MIGRATE waits. The rest of the transaction must still run. */
async function runDisconnect(stage) {
  const { here, deaf } = stage;
  await empty(stage);
  await here.ask('SET', 'a', '1');
  await streamOf(stage);
  const client = await Peer.join(here);
  const queued = `MULTI, INCR n, SUBSCRIBE x, MIGRATE 127.0.0.1 ${deaf.port} a 0 300, INCR n, SUBSCRIBE y, EXEC`;
  const readBefore = deaf.bytesRead();
  await client.client.write(Buffer.concat(requests(stage, queued, ',')));
  await until(() => deaf.bytesRead() > readBefore, { intervalMs: 1 }); // MIGRATE now waits for its reply
  client.close();
  const seen = await here.send(encode('GET', 'n'));
  await until(async () => (await here.field('connected_clients', 'clients')) === '1');
  const left = await here.send(encode('PUBSUB', 'CHANNELS'));
  return normalize(stage, [seen, left, await streamOf(stage)].join(' — '));
}

/** Neither server serves the other while it waits, so the migrations time out. */
async function runMutualMigration(stage) {
  const { here, there } = stage;
  await empty(stage);
  await here.ask('SET', 'a', '1');
  await there.ask('SET', 'b', '2');
  const order = (port, key) =>
    [['MULTI'], ['INCR', 'n'], ['MIGRATE', '127.0.0.1', `${port}`, key, '0', '300'], ['INCR', 'n'], ['EXEC']].map(
      (words) => encode(...words),
    );
  const replies = await Promise.all([
    here.send(Buffer.concat(order(there.port, 'a'))),
    there.send(Buffer.concat(order(here.port, 'b'))),
  ]);
  const alive = await Promise.all([here.ask('GET', 'n'), there.ask('GET', 'n')]);
  await streamOf(stage);
  // If one server starts slightly earlier, its MIGRATE succeeds.
  return normalize(stage, [...replies, ...alive].join(' — ')).replaceAll(/:1 (\+OK|-IOERR [^:]*) :2/g, ':1 end :2');
}

/** The AOF must match the stream: DEBUG LOADAOF leaves the digest unchanged. */
async function runAofReload(stage) {
  const { here } = stage;
  await runCase(stage, 'MSET a 1 b 2', 'INCR n, {move a}, INCR n');
  const name = /file (\S+\.incr\.aof) /.exec(
    readFileSync(join(here.server.dir, 'appendonlydir/appendonly.aof.manifest'), 'latin1'),
  )?.[1];
  const file = readFileSync(join(here.server.dir, 'appendonlydir', name), 'latin1').replaceAll('\r\n', ' ');
  const before = await here.ask('DEBUG', 'DIGEST');
  await here.ask('DEBUG', 'LOADAOF');
  const isSame = before === (await here.ask('DEBUG', 'DIGEST'));
  return [file.slice(file.lastIndexOf('*1 $5 MULTI')), isSame].join(' — ');
}

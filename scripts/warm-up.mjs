/**
 * What the code cache of a server holds: the functions of a start, of a cluster whose slots move, and of the commands
 * that everybody uses.
 *
 * A function that is not in the cache is compiled when it is first called: a fresh server answered its first two
 * hundred SETs in twice the time. So the build starts a server, talks to it for a moment, and lets it write the cache
 * at its end.
 *
 * Between the moment in which a port was free and the start somebody may have taken it: then the server ends at once,
 * and it is tried again. It is talked to when its log says that it listens, so never somebody else at its port.
 */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const LIMIT_MS = 60_000;
const STARTS = 3;
const READY = 'Ready to accept connections';
/** In a line: the port of a server that takes every key. */
const TARGET = '<target>';
/** How often all lines are said. */
const ROUNDS = 3;
const VISITORS = 8;
/** The last answer is looked for in so many characters. */
const TAIL = 64;
const MOVED_SLOTS = 20;
/** Nodes of a stream that is saved node by node. */
const BIG_STREAM = 300;

// biome-ignore format: a table
const LINES = [
  'PING', 'ECHO a', 'HELLO 3', 'HELLO 2', 'CLIENT SETNAME build', 'CLIENT ID', 'COMMAND COUNT', 'INFO',
  'CONFIG GET save', 'SELECT 0', 'DBSIZE', 'CLUSTER SLOTS', 'CLUSTER NODES', 'CLUSTER SHARDS', 'CLUSTER INFO',
  'READONLY', 'READWRITE', 'SET k 1', 'GET k', 'GET none', 'INCR k', 'INCRBY k 2', 'APPEND k x', 'STRLEN k',
  'GETRANGE k 0 -1', 'SETEX e 100 v', 'SET k v EX 100 KEEPTTL', 'SET k v PX 100000', 'TTL k', 'PEXPIRE k 100000',
  'PERSIST k', 'EXISTS k', 'TYPE k', 'MSET {a}1 x {a}2 y', 'MGET {a}1 {a}2', 'SETNX n 1', 'GETSET n 2', 'GETDEL n',
  'DEL k', 'UNLINK e', 'SCAN 0', 'LPUSH l a b c', 'RPUSH l d', 'LRANGE l 0 -1', 'LLEN l', 'LINDEX l 0', 'LPOP l',
  'RPOP l', 'LPUSHX none a', 'DEL l', 'HSET h f v g w', 'HGET h f', 'HMGET h f g', 'HGETALL h', 'HINCRBY h n 1',
  'HDEL h f', 'HLEN h', 'HEXISTS h g', 'DEL h', 'SADD s a b c 1', 'SISMEMBER s a', 'SMEMBERS s', 'SCARD s', 'SPOP s',
  'SREM s a b c 1', 'SADD i 1 2 3', 'SPOP i', 'DEL i', 'ZADD z 1 a 2 b', 'ZRANGE z 0 -1 WITHSCORES', 'ZSCORE z a',
  'ZINCRBY z 1 a', 'ZRANK z a', 'ZPOPMIN z', 'ZCARD z', 'DEL z', 'MULTI', 'SET t 1', 'EXEC', 'WATCH t', 'UNWATCH',
  'XADD x * f v', 'XLEN x', 'XRANGE x - +', 'XREAD COUNT 1 STREAMS x 0', 'XTRIM x MAXLEN 0', 'DEL x',
  'CLUSTER SETSLOT 7 STABLE', 'CLUSTER GETKEYSINSLOT 7 9', 'CLUSTER SAVECONFIG',
  'BLPOP none 0.001', 'WAIT 1 1', 'SET m 1', `MIGRATE 127.0.0.1 ${TARGET} m 0 1000`, 'PUBLISH c m', 'SUBSCRIBE c',
  'UNSUBSCRIBE c', 'NOPE', 'GET',
];

/** Bare words, as inline requests and as arrays: clients send the one, people the other. */
function asRequest(line) {
  const words = line.split(' ');
  return `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`;
}

async function listen(server) {
  await new Promise((ready, failed) => server.once('error', failed).listen(0, '127.0.0.1', ready));
  return server.address().port;
}

async function freePort() {
  const server = createServer();
  const port = await listen(server);
  await new Promise((closed) => server.close(closed));
  return port;
}

/** Says what it has to say, and waits for the last answer. Resolves with all of them. */
function visit(port, requests, last) {
  return new Promise((done, failed) => {
    const socket = connect(port, '127.0.0.1', () => socket.write(`${requests}${asRequest(`ECHO ${last}`)}`));
    let heard = '';
    socket.on('error', failed);
    socket.on('data', (bytes) => {
      heard += bytes.toString('latin1');
      if (heard.slice(-TAIL).includes(last)) socket.end();
    });
    socket.on('close', () => (heard.includes(last) ? done(heard) : failed(new Error('the server hung up'))));
  });
}

/** `listens` resolves with whether it does: its log has said so, and it has not ended. */
async function startServer(program, cachePath, folder) {
  const [port, busPort] = [await freePort(), await freePort()];
  const options =
    `--port ${port} --cluster-port ${busPort} --bind 127.0.0.1 --logfile log ` +
    '--cluster-enabled yes --cluster-allow-replica-migration no'; // a node whose last slot goes stays what it is
  mkdirSync(folder);
  const child = spawn(process.execPath, [...program, ...options.split(' '), '--dir', folder, '--save', ''], {
    env: { ...process.env, SEXTET_WRITE_CODE_CACHE: cachePath },
    stdio: 'ignore',
  });
  const limit = setTimeout(() => child.kill('SIGKILL'), LIMIT_MS);
  const ended = new Promise((end) => {
    child.once('exit', (code, signal) => end(code ?? signal));
    child.once('error', (error) => end(error.code));
  });
  void ended.then(() => clearTimeout(limit));
  const log = join(folder, 'log');
  const said = () => (existsSync(log) ? readFileSync(log, 'utf8') : '');
  const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
  return {
    port,
    busPort,
    said,
    async listens() {
      while (!hasEnded() && !said().includes(READY)) await sleep(10);
      return !hasEnded();
    },
    ended,
    async stop() {
      child.kill('SIGKILL');
      await ended;
    },
  };
}

async function idOf({ port }) {
  return /[0-9a-f]{40}/.exec(await visit(port, asRequest('CLUSTER MYID'), 'said'))[0];
}

async function untilKnown(id, { port, ended }) {
  let hasEnded = false;
  void ended.then(() => (hasEnded = true));
  while (!hasEnded && !(await visit(port, asRequest('CLUSTER NODES'), 'said')).includes(id)) await sleep(10);
}

async function setSlots({ port }, what) {
  const lines = Array.from({ length: MOVED_SLOTS }, (_, slot) => `CLUSTER SETSLOT ${slot} ${what}`);
  await visit(port, lines.map(asRequest).join(''), 'said');
}

/** Two nodes get to know each other, and slots move there and back as with `redis-cli --cluster reshard`. */
async function moveSlots(server, peer) {
  const nodes = [
    { ...server, id: await idOf(server) },
    { ...peer, id: await idOf(peer) },
  ];
  await visit(server.port, asRequest(`CLUSTER MEET 127.0.0.1 ${peer.port} ${peer.busPort}`), 'said');
  for (const [node, other] of [nodes, nodes.toReversed()]) await untilKnown(other.id, node);
  for (const [from, to] of [nodes, nodes.toReversed()]) {
    await setSlots(to, `IMPORTING ${from.id}`);
    await setSlots(from, `MIGRATING ${to.id}`);
    for (const node of [to, from]) await setSlots(node, `NODE ${to.id}`);
  }
}

/** Saves a stream that is too big to be written at once: what runs then for the first time, clients would wait for. */
async function saveStream(port) {
  const entries = Array.from({ length: BIG_STREAM }, (_, i) => `XADD x ${i + 1}-0 f ${i}`);
  const lines = ['CONFIG SET stream-node-max-entries 1', ...entries, 'BGSAVE'];
  await visit(port, lines.map(asRequest).join(''), 'begun');
  while ((await visit(port, asRequest('INFO persistence'), 'said')).includes('rdb_bgsave_in_progress:1'))
    await sleep(10);
  await visit(port, ['XTRIM x MAXLEN 9', 'DEL x'].map(asRequest).join(''), 'freed');
}

async function useServer(server, peer) {
  const { port } = server;
  const target = createServer((socket) => {
    socket.on('data', () => socket.write('+OK\r\n'));
    socket.on('error', () => {}); // Windows resets the connections of a process that exits
  }).unref(); // a failed warm-up must not keep the build running
  const targetPort = await listen(target);
  const lines = LINES.map((line) => line.replace(TARGET, targetPort));
  await visit(port, asRequest('CLUSTER ADDSLOTSRANGE 0 16383'), 'ready');
  for (let round = 0; round < ROUNDS; round++) await visit(port, lines.map(asRequest).join(''), `round${round}`);
  await visit(port, lines.map((line) => `${line}\r\n`).join(''), 'inline');
  target.close();
  await Promise.all(Array.from({ length: VISITORS }, () => visit(port, asRequest('PING'), 'crowd')));
  await saveStream(port);
  await moveSlots(server, peer);
  await visit(port, asRequest('SHUTDOWN NOSAVE'), 'none').catch(() => {});
}

/** Runs `program` (argv of a server) so that its cache is written to `cachePath`; rejects where that fails. */
export async function warmUpServer(program, cachePath) {
  let said = '';
  for (let start = 0; start < STARTS; start++) {
    const folder = mkdtempSync(join(tmpdir(), 'sextet-build-'));
    let server;
    let peer;
    try {
      server = await startServer(program, cachePath, join(folder, 'node'));
      peer = await startServer(program, '', join(folder, 'peer'));
      if ((await server.listens()) && (await peer.listens())) {
        await useServer(server, peer);
        const code = await server.ended;
        if (code === 0) return;
        throw new Error(`the server ended with ${code}:\n${server.said()}`);
      }
      said = server.said() + peer.said();
    } finally {
      await Promise.all([server?.stop(), peer?.stop()]);
      rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    }
  }
  throw new Error(`the server ended at its start, ${STARTS} times:\n${said}`);
}

/**
 * Fills the server's code cache with the functions for start-up, slot migration and common commands.
 *
 * A function that is not in the cache is compiled on its first call, which doubled the latency of a fresh server's
 * first 200 SETs. The build therefore starts a server, sends it a short workload and has it write the cache at exit.
 *
 * Another process may take a free port before the server binds it. The server then exits and the warm-up retries.
 * Commands are sent only after the server logs that it is ready, so they never reach another process.
 */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const TIMEOUT_MS = 60_000;
const MAX_ATTEMPTS = 3;
const READY = 'Ready to accept connections';
/** A placeholder in `LINES` for the port of a fake MIGRATE target that accepts every key. */
const TARGET = '<target>';
/** How many times `LINES` is sent. */
const ROUNDS = 3;
const CONCURRENT_CLIENTS = 8;
/** The end marker is searched for in this many trailing characters. */
const TAIL = 64;
const MOVED_SLOTS = 20;
/** The number of listpack nodes in a stream that is large enough to be saved incrementally. */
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

/** Encodes a space-separated command as a RESP array. */
function encodeCommand(line) {
  const args = line.split(' ');
  return `*${args.length}\r\n${args.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`;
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

/**
 * Sends `requests` followed by `ECHO marker` on a new connection. Resolves with all replies once the marker arrives.
 */
function exchange(port, requests, marker) {
  return new Promise((done, failed) => {
    const socket = connect(port, '127.0.0.1', () => socket.write(`${requests}${encodeCommand(`ECHO ${marker}`)}`));
    let received = '';
    socket.on('error', failed);
    socket.on('data', (bytes) => {
      received += bytes.toString('latin1');
      if (received.slice(-TAIL).includes(marker)) socket.end();
    });
    socket.on('close', () =>
      received.includes(marker) ? done(received) : failed(new Error('the server closed the connection')),
    );
  });
}

/** The result's `listens()` resolves to true once the server logs that it is ready, or to false if it exits first. */
async function startServer(program, cachePath, dir) {
  const [port, busPort] = [await freePort(), await freePort()];
  const options =
    `--port ${port} --cluster-port ${busPort} --bind 127.0.0.1 --logfile log ` +
    '--cluster-enabled yes --cluster-allow-replica-migration no'; // a node that loses its last slot stays a primary
  mkdirSync(dir);
  const child = spawn(process.execPath, [...program, ...options.split(' '), '--dir', dir, '--save', ''], {
    env: { ...process.env, SEXTET_WRITE_CODE_CACHE: cachePath },
    stdio: 'ignore',
  });
  const limit = setTimeout(() => child.kill('SIGKILL'), TIMEOUT_MS);
  const exited = new Promise((end) => {
    child.once('exit', (code, signal) => end(code ?? signal));
    child.once('error', (error) => end(error.code));
  });
  void exited.then(() => clearTimeout(limit));
  const log = join(dir, 'log');
  const readLog = () => (existsSync(log) ? readFileSync(log, 'utf8') : '');
  const hasExited = () => child.exitCode !== null || child.signalCode !== null;
  return {
    port,
    busPort,
    readLog,
    async listens() {
      while (!hasExited() && !readLog().includes(READY)) await sleep(10);
      return !hasExited();
    },
    exited,
    async stop() {
      child.kill('SIGKILL');
      await exited;
    },
  };
}

async function idOf({ port }) {
  return /[0-9a-f]{40}/.exec(await exchange(port, encodeCommand('CLUSTER MYID'), 'done'))[0];
}

async function untilKnown(id, { port, exited }) {
  let hasExited = false;
  void exited.then(() => (hasExited = true));
  while (!hasExited && !(await exchange(port, encodeCommand('CLUSTER NODES'), 'done')).includes(id)) await sleep(10);
}

async function setSlots({ port }, what) {
  const lines = Array.from({ length: MOVED_SLOTS }, (_, slot) => `CLUSTER SETSLOT ${slot} ${what}`);
  await exchange(port, lines.map(encodeCommand).join(''), 'done');
}

/** Joins two nodes and migrates slots there and back, with the SETSLOT commands of `redis-cli --cluster reshard`. */
async function moveSlots(server, peer) {
  const nodes = [
    { ...server, id: await idOf(server) },
    { ...peer, id: await idOf(peer) },
  ];
  await exchange(server.port, encodeCommand(`CLUSTER MEET 127.0.0.1 ${peer.port} ${peer.busPort}`), 'done');
  for (const [node, other] of [nodes, nodes.toReversed()]) await untilKnown(other.id, node);
  for (const [from, to] of [nodes, nodes.toReversed()]) {
    await setSlots(to, `IMPORTING ${from.id}`);
    await setSlots(from, `MIGRATING ${to.id}`);
    for (const node of [to, from]) await setSlots(node, `NODE ${to.id}`);
  }
}

/** Saves a large stream, so that the incremental save path is not first compiled while clients wait. */
async function saveStream(port) {
  const entries = Array.from({ length: BIG_STREAM }, (_, i) => `XADD x ${i + 1}-0 f ${i}`);
  const lines = ['CONFIG SET stream-node-max-entries 1', ...entries, 'BGSAVE'];
  await exchange(port, lines.map(encodeCommand).join(''), 'begun');
  while ((await exchange(port, encodeCommand('INFO persistence'), 'done')).includes('rdb_bgsave_in_progress:1'))
    await sleep(10);
  await exchange(port, ['XTRIM x MAXLEN 9', 'DEL x'].map(encodeCommand).join(''), 'freed');
}

async function runWorkload(server, peer) {
  const { port } = server;
  const target = createServer((socket) => {
    socket.on('data', () => socket.write('+OK\r\n'));
    socket.on('error', () => {}); // Windows resets the connections of a process that exits
  }).unref(); // a failed warm-up must not keep the build running
  const targetPort = await listen(target);
  const lines = LINES.map((line) => line.replace(TARGET, targetPort));
  await exchange(port, encodeCommand('CLUSTER ADDSLOTSRANGE 0 16383'), 'ready');
  for (let round = 0; round < ROUNDS; round++) await exchange(port, lines.map(encodeCommand).join(''), `round${round}`);
  await exchange(port, lines.map((line) => `${line}\r\n`).join(''), 'inline');
  target.close();
  await Promise.all(Array.from({ length: CONCURRENT_CLIENTS }, () => exchange(port, encodeCommand('PING'), 'crowd')));
  await saveStream(port);
  await moveSlots(server, peer);
  await exchange(port, encodeCommand('SHUTDOWN NOSAVE'), 'none').catch(() => {});
}

/** Runs the server `program` (an argv array) and has it write its code cache to `cachePath`. Rejects on failure. */
export async function warmUpServer(program, cachePath) {
  let log = '';
  for (let start = 0; start < MAX_ATTEMPTS; start++) {
    const dir = mkdtempSync(join(tmpdir(), 'sextet-build-'));
    let server;
    let peer;
    try {
      server = await startServer(program, cachePath, join(dir, 'node'));
      peer = await startServer(program, '', join(dir, 'peer'));
      if ((await server.listens()) && (await peer.listens())) {
        await runWorkload(server, peer);
        const code = await server.exited;
        if (code === 0) return;
        throw new Error(`the server exited with ${code}:\n${server.readLog()}`);
      }
      log = server.readLog() + peer.readLog();
    } finally {
      await Promise.all([server?.stop(), peer?.stop()]);
      rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
    }
  }
  throw new Error(`the server failed to start ${MAX_ATTEMPTS} times:\n${log}`);
}

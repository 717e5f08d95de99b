/**
 * Checks that commands allocate nothing on the JavaScript heap, except for the amounts listed here.
 *
 *   node bench/server/allocations.mjs [--until 'SET EX']
 *
 * A node in this process executes each command many times, in pipelines of sixteen, and the heap size is read before
 * and after. The cost of a read, measured with PING, is subtracted. Later rows use the keys and the compiled code of
 * earlier ones, so `--until` stops after a row instead of selecting it. The last line is `N passed, N failed`.
 */
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import v8 from 'node:v8';
import { Checks } from '../../test/support/checks.mjs';

const NODE_FLAGS = [
  '--expose-gc',
  // No garbage collection runs during a measurement.
  '--max-semi-space-size=256',
  '--min-semi-space-size=256',
  // V8 boxes a double that crosses a call it did not inline. With background compilation, what it inlines depends on
  // thread timing, and the results would vary with the load of the machine.
  '--no-concurrent-recompilation',
  '--import=tsx',
];
if (!NODE_FLAGS.every((flag) => process.execArgv.includes(flag)))
  process.exit(
    spawnSync(process.execPath, [...NODE_FLAGS, ...process.argv.slice(1)], { stdio: 'inherit' }).status ?? 1,
  );

const { encodeRequest } = await import('../../src/resp/reply-reader.js');
const { TestNode } = await import('../../test/support/test-node.js');
const { values: options } = parseArgs({ options: { until: { type: 'string' } } });

const COMMANDS = 32_000;
const AT_ONCE = 16;
/** The JIT compiler allocates too, and is at work until about the tenth round. */
const ROUNDS = 16;
/** Smaller than any heap object. */
const NOTHING = 8;
/** From this row on the node has a backlog. */
const FOR_REPLICAS = 'SET for replicas';

const SMALL_HASH = Buffer.from(
  '101f1f0000000600826631038276310382663203827632038266330382763303ff0c00ee6456d62f810fa4',
  'hex',
);

const small = (i) => i % 1000;
const any = (i) => (i * 7919) % 20_011;

// biome-ignore format: a table
const ROWS = [
  // command            expected heap bytes, request i
  ['SET',               0,  (i) => ['SET', `k${any(i)}`, `v${i % 10}`]],
  ['SET EX',            16, (i) => ['SET', `k${any(i)}`, 'v', 'EX', '100']], // the expiry time, boxed once
  ['GET',               0,  (i) => ['GET', `k${any(i)}`]],
  ['INCR',              0,  (i) => ['INCR', `c${any(i)}`]],
  ['APPEND',            0,  (i) => ['APPEND', `a${any(i)}`, 'abc']],
  ['MSET',              0,  (i) => ['MSET', ...Array.from({ length: 20 }, (_, k) => `k${any(i + k)}`)]],
  ['MGET',              0,  (i) => ['MGET', ...Array.from({ length: 10 }, (_, k) => `k${any(i + k)}`)]],
  ['EXPIRE',            0,  (i) => ['EXPIRE', `k${any(i)}`, '100']],
  ['DEL',               0,  (i) => ['DEL', `none${any(i)}`]],
  ['LPUSH',             0,  (i) => ['LPUSH', `l${i % 10}`, `e${i % 100}`]],
  ['LRANGE',            0,  (i) => ['LRANGE', `l${i % 10}`, '0', '99']],
  ['LMOVE',             0,  () => ['LMOVE', 'l1', 'l1', 'LEFT', 'RIGHT']],
  ['RPOP',              0,  (i) => ['RPOP', `l${i % 10}`]],
  ['SADD',              0,  (i) => ['SADD', `s${i % 10}`, `m${any(i)}`]],
  ['SADD of integers',  0,  (i) => ['SADD', `i${small(i)}`, `${any(i)}`]],
  ['SMEMBERS',          0,  (i) => ['SMEMBERS', `i${small(i)}`]],
  ['SPOP',              0,  (i) => ['SPOP', `s${i % 10}`]],
  ['HSET',              0,  (i) => ['HSET', `h${i % 10}`, `f${any(i)}`, 'v']],
  ['HSET of a few',     0,  (i) => ['HSET', `f${small(i)}`, `f${i % 23}`, 'v']],
  ['HGET',              0,  (i) => ['HGET', `h${i % 10}`, `f${any(i)}`]],
  ['HGETALL',           0,  (i) => ['HGETALL', `f${small(i)}`]],
  ['HINCRBY',           0,  (i) => ['HINCRBY', `n${i % 10}`, `f${i % 200}`, '1']],
  ['ZADD',              0,  (i) => ['ZADD', `z${i % 10}`, `${any(i)}`, `m${any(i + 1)}`]],
  ['ZADD of a few',     0,  (i) => ['ZADD', `y${small(i)}`, `${any(i)}`, `m${i % 29}`]],
  ['ZRANGE',            0,  (i) => ['ZRANGE', `z${i % 10}`, '0', '9']],
  ['ZRANGEBYSCORE',     0,  (i) => ['ZRANGEBYSCORE', `z${i % 10}`, '5000', '5010', 'LIMIT', '0', '10']],
  ['ZSCORE',            0,  (i) => ['ZSCORE', `z${i % 10}`, `m${any(i)}`]],
  ['RESTORE',           16, (i) => ['RESTORE', `r${small(i)}`, '0', SMALL_HASH, 'REPLACE']], // as for SET EX
  ['JSON.SET',          0,  (i) => ['JSON.SET', `j${small(i)}`, '$', `{"n":${i},"tags":["a","a long string"]}`]],
  ['JSON.GET',          0,  (i) => ['JSON.GET', `j${small(i)}`, '$.tags[1]']],
  ['JSON.NUMINCRBY',    0,  (i) => ['JSON.NUMINCRBY', `j${small(i)}`, '$.n', '1']],
  // The state of the call, and two closures that protect its setup against an out-of-memory error in Lua.
  ['EVAL of a GET',     464, (i) => ['EVAL', "return redis.call('get', KEYS[1])", '1', `k${any(i)}`]],
  ['ZPOPMIN',           0,  (i) => ['ZPOPMIN', `z${i % 10}`]],
  [FOR_REPLICAS,        0,  (i) => ['SET', `k${any(i)}`, `v${i % 10}`]],
];

const server = new TestNode('save ""', 'loadmodule rejson.so');
const connection = server.connect();
connection.write = () => {}; // discards the replies
const { node, host } = server;

/** Encodes all commands, split into socket reads. */
function readsOf(make) {
  const reads = [];
  for (let i = 0; i < COMMANDS; i += AT_ONCE)
    reads.push(Buffer.concat(Array.from({ length: AT_ONCE }, (_, k) => encodeRequest(make(i + k)))));
  return reads;
}

function play(reads) {
  for (const bytes of reads) {
    bytes.copy(node.requestHandler.readBuffer, 0);
    node.received(connection.client, bytes.length);
    host.finishIteration();
  }
}

/** Returns the bytes per command. The minimum of the rounds excludes the compiler and the creation of keys. */
function bytesOf(make) {
  const reads = readsOf(make);
  const rounds = Array.from({ length: ROUNDS }, () => {
    globalThis.gc();
    const before = v8.getHeapStatistics().used_heap_size;
    play(reads);
    return (v8.getHeapStatistics().used_heap_size - before) / COMMANDS;
  });
  return Math.min(...rounds);
}

const ofARead = bytesOf(() => ['PING']);
const checks = new Checks();
for (const [name, known, make] of ROWS) {
  if (name === FOR_REPLICAS) node.replication.openBacklog();
  const bytes = bytesOf(make) - ofARead;
  const isFine = bytes < known + NOTHING;
  checks.count(isFine);
  console.log(`${isFine ? '     ' : 'FAIL '}${name.padEnd(18)}${bytes.toFixed(1).padStart(7)} bytes`);
  if (name === options.until) break;
}
checks.printSummary();

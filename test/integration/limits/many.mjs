/**
 * Repeats each repeatable part of a request 150,000 times. That exceeds JavaScript's argument limit, and makes
 * quadratic algorithms take minutes.
 *
 *   node test/integration/limits/many.mjs [--only XACK] [--times 150000] [--cases 27] [--seed 1]
 *
 * Each row is a few requests to a new server with AOF enabled. `[…]` is repeated, with a counter in place of `#`. A row
 * passes if no reply is an error. Rows with CLUSTER run on a one-node cluster.
 */
import { parseArgs } from 'node:util';
import { Checks } from '../../support/checks.mjs';
import { Client } from '../../support/client.mjs';
import { formCluster } from '../../support/cluster.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { SLICE_OPTIONS, sliceOf } from '../../support/slice.mjs';

const TIMEOUT_MS = 40_000;
const STREAM = "EVAL for/i=1,table.getn(ARGV)/do/redis.call('XADD','x',i,'f',i)/end 0 [a]; XGROUP CREATE x g 0";
const PENDING = `${STREAM}; XREADGROUP GROUP g c STREAMS x >`;

/** A slash stands for a space inside an argument. */
const ROWS = `
  MSET [k# v]; MGET [k#]; EXISTS [k#]; TOUCH [k#]; DEL [k#]; MSETNX [k# v]; UNLINK [k#]
  SET k v [GET]; GETEX k [PERSIST]; EXPIRE k 100 [NX]; LCS k k [LEN]; COPY k c [REPLACE]; SCAN 0 [COUNT #]
  RPUSH l [e#]; LPOS l e1 [RANK 1]; LMPOP @ [k#] LEFT; LPOP l @; BLPOP [k#] 0.01; BLMPOP 0.01 @ [k] LEFT
  HSET h [f# v]; HMGET h [f#]; HRANDFIELD h @; HDEL h [f#]
  SADD s [m#]; SMISMEMBER s [m#]; SPOP s 100000; SREM s [m#]
  SADD s a; SUNIONSTORE d [s]; SINTER [s]; SDIFF s [k#]; SINTERCARD @ [s]
  ZADD z [# m#]; ZMSCORE z [m#]; ZPOPMIN z 100000; ZREM z [m#]; BZPOPMIN [k#] 0.01
  ZADD z 1 a; ZUNIONSTORE d @ [z] WEIGHTS [#]; ZINTER @ [z]; ZDIFF @ [k#]; ZINTERCARD @ [z]
  BITFIELD b [SET u8 # 1]; BITFIELD_RO b [GET u8 #]; SET s x; BITOP OR d [s]
  PFADD p [e#]; PFCOUNT p [k#]; PFMERGE p [k#]
  GEOADD g [1.# 2.# m#]; GEOPOS g [m#]; GEOHASH g [m#]; GEOSEARCHSTORE d g FROMLONLAT 1 2 BYRADIUS 999 km [ASC]
  RPUSH l [#]; SORT l BY w* GET o* STORE d; SORT l LIMIT 0 1 [GET k#*]
  XADD x MAXLEN ~ 9 * [f# v]; XADD x * [f# v]; XRANGE x - +; XREAD BLOCK 1 STREAMS [k#] [$]
  ${PENDING}; XCLAIM x g d 0 [#]; XAUTOCLAIM x g e 0 0 COUNT @; XINFO STREAM x FULL COUNT 0; XACK x g [#]
  ${PENDING}; XDEL x [#]; XAUTOCLAIM x g e 0 0 COUNT @; XREADGROUP GROUP g c BLOCK 1 STREAMS [x] [>]
  WATCH [k#]; MSET [k# v]; MULTI; EXEC; WATCH [k#]; FLUSHALL; UNWATCH
  SUBSCRIBE [c#]; UNSUBSCRIBE; PSUBSCRIBE [c#*]; PUNSUBSCRIBE [c#*]; PUBSUB NUMSUB [c#]
  HELLO 3; CLIENT TRACKING ON; MGET [k#]; MSET [k# v]; MGET [k#]; FLUSHALL
  HELLO 3; CLIENT TRACKING ON BCAST [PREFIX k#:]; SET k1: v; CLIENT TRACKINGINFO; CLIENT TRACKING OFF
  EVAL return/{KEYS,ARGV} @ [k#] [a#]; SCRIPT EXISTS [s#]
  ACL SETUSER u [~k#]; ACL GETUSER u; ACL SETUSER u [&c#]; ACL LIST; ACL DELUSER [u#]
  ACL SETUSER u [>p#]; ACL SETUSER u [<p#]
  ACL SETUSER u [+select|#]; ACL GETUSER u; ACL LIST
  ACL SETUSER u on nopass +@all ~k*; AUTH u x; MSET [k# v]; XREAD STREAMS [kx#] [0]
  COMMAND INFO [c#]; COMMAND DOCS [c#]; COMMAND GETKEYS DEL [k#]; INFO [s#]; CONFIG GET [c#]
  CLIENT LIST ID [#]; CLIENT KILL [ID 9#]; LATENCY RESET [e#]; LATENCY HISTOGRAM [c#]; HELLO 2 [SETNAME n#]
  HELLO 3; SSUBSCRIBE [{a}#]; CLUSTER DELSLOTS 15495
  MSET [{a}# v]; CLUSTER GETKEYSINSLOT 15495 @; DEL [{a}#]
`
  .trim()
  .split(/\n */);

const { values: options } = parseArgs({
  options: { ...SLICE_OPTIONS, only: { type: 'string', default: '' }, times: { type: 'string', default: '150000' } },
});

/** Encodes a request. An argument `@` is the number of repetitions. */
function bytesOf(line) {
  const repeat = (_, part) => Array.from({ length: options.times }, (_, i) => part.replaceAll('#', i + 1)).join(' ');
  const words = line.replace(/\[(.*?)\]/g, repeat).split(' ');
  const meant = words.map((word) => (word === '@' ? options.times : word.replaceAll('/', ' ')));
  return `*${meant.length}\r\n${meant.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}

/** Resolves to the error message, or null on success. */
async function errorOf(row, port) {
  const client = new Client({ port, timeoutMs: TIMEOUT_MS });
  try {
    const replies = await client.exchange(row.split('; ').map(bytesOf).join(''));
    return /^-[A-Z].*/m.exec(replies.toString('latin1'))?.[0] ?? null;
  } catch (error) {
    return error.message;
  } finally {
    client.close();
  }
}

async function start(isCluster) {
  const config = { appendonly: 'yes', 'notify-keyspace-events': 'KA', 'cluster-enabled': isCluster ? 'yes' : 'no' };
  const server = await startServer({ kind: 'ours', config });
  if (isCluster) await formCluster([[server]]);
  return server;
}

const rows = ROWS.filter((row) => row.includes(options.only));
const checks = new Checks();
try {
  for (const row of sliceOf(rows, options)) {
    const server = await start(row.includes('CLUSTER'));
    const begunAt = performance.now();
    const trouble = await errorOf(row, server.port);
    const seconds = ((performance.now() - begunAt) / 1000).toFixed(1);
    console.log(trouble === null ? `ok     ${seconds.padStart(4)} s  ${row.slice(-100)}` : `failed ${row}: ${trouble}`);
    checks.count(trouble === null);
    await server.stop();
  }
} finally {
  await stopAll();
}
checks.printSummary();

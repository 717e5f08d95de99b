/**
 * Checks that clients cannot exhaust the JavaScript heap of a server that has a small one.
 *
 *   node test/integration/limits/heap.mjs [--only GEO] [--heap 128] [--size 1500000] [--cases 3] [--seed 1]
 *
 * Each case starts a server with `--heap` MiB of heap. Commands over a collection of `--size` elements must succeed.
 * Requests with that many arguments, and state that clients accumulate, may also end in an OOM error or a closed
 * connection. In every case the server must answer PING afterwards. `--heap 32 --size 400000` is a quicker run.
 */
import { parseArgs } from 'node:util';
import { Checks } from '../../support/checks.mjs';
import { SEXTET_SERVER, startServer } from '../../support/launcher.mjs';
import { SLICE_OPTIONS, sliceOf } from '../../support/slice.mjs';

const { values: options } = parseArgs({
  options: {
    ...SLICE_OPTIONS,
    only: { type: 'string', default: '' },
    heap: { type: 'string', default: '128' },
    size: { type: 'string', default: '1500000' },
  },
});
const SIZE = Number(options.size);
const HEAP_BYTES = Number(options.heap) * 2 ** 20;
const BATCH = 1000;
/** Only ends a hang. An RDB file pads each time series to 4 KiB, so reloading them all takes minutes. */
const REPLY_TIMEOUT_MS = 900_000;

// In these tables `[…]` is repeated, `#` is a counter, `@` is the size, and `_` is a space inside an argument.
// `^` is a real at sign, and `\` a real underscore.

/** A command that builds a collection, and commands that must succeed on it. */
const COLLECTIONS = [
  [
    'GEOADD g [1.# 2.# m#]',
    'GEOSEARCH g FROMLONLAT 1 2 BYRADIUS 999 km COUNT 3',
    'GEOSEARCHSTORE d g FROMLONLAT 1 2 BYRADIUS 999 km DESC',
    'ZSCAN g 0 COUNT @',
    `ZRANDMEMBER g ${Math.floor(SIZE * 0.3)}`,
    'ZUNIONSTORE d 2 g d',
    'ZPOPMIN g @',
  ],
  ['RPUSH l [#.5]', 'SORT l LIMIT 0 3', 'SORT l ALPHA STORE d', 'SORT l BY w* GET o*', 'LRANGE l 0 -1', 'LPOP l @'],
  ['SADD s [m#]', 'SSCAN s 0 COUNT @', `SRANDMEMBER s ${Math.floor(SIZE * 0.3)}`, 'SRANDMEMBER s -@', 'SUNION s s'],
  ['HSET h [f# v]', 'HSCAN h 0 COUNT @', 'HRANDFIELD h -@ WITHVALUES', 'HGETALL h', 'COPY h c', 'DUMP h'],
  ['MSET [k# v]', 'SCAN 0 COUNT @', 'KEYS *', 'DEBUG DIGEST', 'DEBUG RELOAD'],
  [
    'XADD x #-1 f v',
    'XGROUP CREATE x g 0',
    'XREADGROUP GROUP g c STREAMS x >',
    'XINFO STREAM x FULL COUNT 0',
    'XTRIM x MAXLEN 0',
    'XAUTOCLAIM x g d 0 0 COUNT @',
  ],
];

/** Single requests with very many arguments. */
const WIDE = [
  'WATCH [k#]; BLPOP [k#] 0.01; XREAD BLOCK 1 STREAMS [k#] [$]; SUBSCRIBE [c#]; PSUBSCRIBE [c#*]',
  'SORT l [GET k#*]; ZUNION @ [z#]; SINTER [s#]; BITFIELD b [GET u8 #]; BITOP OR d [s#]; MIGRATE h 1 k 0 1 [AUTH p]',
  'ACL SETUSER u [~k#]; CONFIG GET [c#]; INFO [s#]; COMMAND DOCS [c#]; CLIENT TRACKING ON BCAST [PREFIX k#:]',
  'MGET [k#]; PFCOUNT [k#]; PFMERGE [k#]; GEOPOS g [m#]; ZMSCORE z [m#]; HELLO 2 [SETNAME n#]; EVAL return_1 0 [a#]',
];

/** A first command, and one that is repeated to accumulate state. */
const REPEATED = [
  ['MULTI', 'SET k# v'],
  ['PING', 'WATCH k#'],
  ['PING', 'PSUBSCRIBE c#*'],
  ['PING', 'ACL SETUSER u#'],
  ['PING', 'SCRIPT LOAD return_#'],
  ['PING', 'EVAL return_# 0'],
  ['PING', 'EVAL return_{err=ARGV[1]} 0 CODE-OF-AN-ERROR-#_text'],
  ['CONFIG SET slowlog-log-slower-than 0 slowlog-max-len 100000000', 'EXISTS a b c k#'],
];

/** Requests of which each of many clients sends one. `%` is a different text, just too short to be refused. */
const CROWDS = ['WATCH %', 'BLPOP % 0', 'SUBSCRIBE %', 'CLIENT SETNAME %'];

/** What a listener asks for, and the command of a writer that causes a message for each key. */
const LISTENERS = [
  ['CLIENT TRACKING ON BCAST', 'MSET [k# v]'],
  ['PSUBSCRIBE *', 'MSET [k# v]'],
  ['MONITOR', "EVAL for_i=1,@_do_redis.call('GET',i)_end 0"],
];

const PADDING = 'x'.repeat(100);
const WITH_MODULES = [
  ...['--compat', 'redis-8', '--loadmodule', 'redisearch.so', '--loadmodule', 'redistimeseries.so'],
  ...['--search-timeout', '0', '--search-max-timeout', '60000', '--search-max-search-results', `${2 * SIZE}`],
];

/** A first command, a repeated one, and commands that may be refused for their size. */
const MODULES = [
  ['FT.CREATE drop SCHEMA n NUMERIC', `HSET k#${PADDING} n 1`, 'FT.DROPINDEX drop DD'],
  ['PING', 'VADD k# VALUES 1 1 a', 'DEBUG RELOAD'],
  [
    'FT.CREATE i SCHEMA t TEXT g TAG n NUMERIC',
    `HSET k#${PADDING} t word# g tag#${PADDING} n #`,
    'FT.TAGVALS i g',
    'FT.SEARCH i * LIMIT 0 @',
    'FT.SEARCH i * NOCONTENT SORTBY g LIMIT 0 @',
    'FT.SEARCH i word2*',
    'FT.SEARCH i ^n:[0_@]',
    'FT.SPELLCHECK i word12x4 DISTANCE 4',
    'FT.AGGREGATE i * GROUPBY 1 ^g',
    'FT.AGGREGATE i * ADDSCORES WITHCURSOR',
  ],
  [
    'FT.CREATE i SCHEMA v VECTOR FLAT 6 TYPE UINT8 DIM 1 DISTANCE\\METRIC L2',
    'HSET k# v a',
    'FT.SEARCH i *=>[KNN_@_^v_$q] PARAMS 2 q a DIALECT 2',
    'FT.SEARCH i ^v:[VECTOR\\RANGE_9_$q] PARAMS 2 q a DIALECT 2',
  ],
  [
    'FT.CREATE i SCHEMA t TEXT p GEO s GEOSHAPE FLAT',
    'HSET k# t same p 1,1.# s POINT(1_1.#)',
    'FT.SEARCH i ^s:[DISJOINT_$q] PARAMS 2 q POINT(5_5) DIALECT 3',
    'FT.SEARCH i ^p:[1_1_999_km] NOCONTENT LIMIT @ 1',
    'FT.SEARCH i same WITHSCORES EXPLAINSCORE NOCONTENT LIMIT 0 @',
    'FT.AGGREGATE i same APPLY matched\\terms() AS m',
  ],
  ['PING', `FT.SUGADD s word#${PADDING} #`, 'FT.SUGGET s w MAX @', 'FT.SUGGET s wo FUZZY MAX @', 'DEBUG RELOAD'],
  [
    'PING',
    `VADD s VALUES 2 # 999 e#${PADDING} M 4 EF 4`,
    'VRANGE s - + -1',
    `VRANDMEMBER s ${SIZE >> 1}`,
    `VSIM s VALUES 2 1 1 COUNT ${Math.min(SIZE, 1e6)} TRUTH`,
    'DEBUG RELOAD',
  ],
  [
    'PING',
    `TS.ADD k#${PADDING} 1 1 LABELS a b id #${PADDING}`,
    'TS.QUERYINDEX a=b',
    'TS.MGET WITHLABELS FILTER a=b',
    'TS.MRANGE - + FILTER a=b',
    'TS.MRANGE - + FILTER a=b GROUPBY id REDUCE sum',
    'DEBUG RELOAD',
  ],
  [
    'TS.CREATE t UNCOMPRESSED CHUNK\\SIZE 48 LABELS a b',
    'TS.MADD [t #000 0.#]',
    'TS.RANGE t - +',
    'TS.RANGE t - + AGGREGATION avg 1 EMPTY',
    'TS.MREVRANGE - + FILTER a=b GROUPBY a REDUCE sum',
    'TS.INFO t DEBUG',
    'TS.ALTER t LABELS [a# b]',
    `TS.QUERYINDEX a=(${'ab,'.repeat(SIZE)}c)`,
    'DEBUG RELOAD',
  ],
  ['PING', `ARMSET a [#0000 v${PADDING}]`, 'ARSCAN a 0 @0000', 'ARGREP a - + MATCH v WITHVALUES', 'ARINFO a FULL'],
];

/** Encodes a request, with `count` repetitions numbered from `first`. */
function encode(line, first = 1, count = SIZE) {
  const repeat = (_, part) => Array.from({ length: count }, (_, i) => part.replaceAll('#', first + i)).join(' ');
  const expanded = line.replaceAll('@', SIZE).replace(/(?<= )\[(.*?)\]/g, repeat);
  const literal = (sign) => ({ _: ' ', '^': '@', '\\': '_' })[sign];
  const words = expanded.replaceAll('#', first).split(' ');
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word.replace(/[_^\\]/g, literal)}\r\n`).join('')}`;
}

/** Sends a request SIZE times, or in SIZE / BATCH parts if it has a repeated part. Returns the first error reply. */
async function sendAll(client, line) {
  const hasPart = line.includes(' [');
  for (let first = 1; first <= SIZE; first += BATCH) {
    const count = hasPart ? 1 : BATCH;
    client.write(Array.from({ length: count }, (_, i) => encode(line, first + i, BATCH)).join(''));
    for (let i = 0; i < count; i++) {
      const reply = (await client.readFrame()).toString();
      if (reply.startsWith('-OOM')) return reply;
    }
  }
  return null;
}

async function useCollection(server, [fill, ...commands]) {
  const client = await server.connect();
  const refusal = await sendAll(client, fill);
  if (refusal !== null) throw new Error(refusal);
  for (const command of commands) {
    const reply = await client.exchange(encode(command)).catch((error) => Buffer.from(`-${error.message}`));
    if (reply.toString('latin1', 0, 1) === '-') throw new Error(`${command}: ${reply}`);
  }
  return 'served';
}

async function useModule(server, [first, fill, ...commands]) {
  const client = await server.connect();
  const send = async (line) => {
    const reply = String(await client.exchange(encode(line)).catch((error) => `-${error.message}`));
    if (!reply.startsWith('-')) return 'served';
    if (/^-OOM|limit|more than/.test(reply)) return 'refused';
    throw new Error(`${line}: ${reply}`);
  };
  const outcomes = [await send(first), (await sendAll(await server.connect(), fill)) === null ? 'served' : 'refused'];
  for (const line of commands) outcomes.push(await send(line));
  return outcomes.join(' ');
}

async function sendWide(server, row) {
  const outcomes = [];
  for (const line of row.split('; ')) {
    const client = await server.connect();
    await client.call('HELLO', '3');
    const outcome = (reply) => (reply.toString('latin1', 0, 4) === '-OOM' ? 'refused' : 'served');
    outcomes.push(await client.exchange(encode(line)).then(outcome, () => 'closed'));
    client.close();
    await ping(server, line);
  }
  return outcomes.join(' ');
}

async function accumulate(server, [first, line]) {
  const client = await server.connect();
  await client.call(...first.split(' '));
  return sendAll(client, line).then(
    (refusal) => (refusal === null ? 'served' : 'refused'),
    () => 'closed',
  );
}

async function gatherCrowd(server, line) {
  const text = 'x'.repeat(60_000);
  for (let i = 0; i < (HEAP_BYTES * 1.2) / text.length; i++) {
    const client = await server.connect();
    client.write(encode(line.replace('%', `${text}${i}`)));
    await ping(server, line);
  }
  const client = await server.connect();
  await client.callRaw('CLIENT', 'LIST');
  return /evicted_clients:\d+/.exec(await client.call('INFO', 'stats'))[0];
}

async function notifyListener(server, [listen, write]) {
  const [listener, writer] = [await server.connect(), await server.connect()];
  await writer.call('CONFIG', 'SET', 'notify-keyspace-events', 'EA');
  await listener.call('HELLO', '3');
  listener.write(encode(listen));
  await listener.readFrame();
  await writer.exchange(encode(write));
  return 'served';
}

async function ping(server, after) {
  try {
    const client = await server.connect();
    await client.call('PING');
    client.close();
  } catch (error) {
    throw new Error(`no reply after ${after}: ${error.message}`);
  }
}

const CASES = [
  ...COLLECTIONS.map((row) => [row.join('; '), (server) => useCollection(server, row)]),
  ...WIDE.map((row) => [row, (server) => sendWide(server, row)]),
  ...REPEATED.map((row) => [`repeated: ${row.join('; ')}`, (server) => accumulate(server, row)]),
  ...LISTENERS.map((row) => [`listener: ${row.join('; ')}`, (server) => notifyListener(server, row)]),
  ...CROWDS.map((line) => [`crowd: ${line}`, (server) => gatherCrowd(server, line)]),
  ...MODULES.map((row) => [`module: ${row.join('; ')}`, (server) => useModule(server, row), WITH_MODULES]),
];

const checks = new Checks();
const chosen = CASES.filter(([title]) => new RegExp(options.only).test(title));
for (const [title, run, flags = []] of sliceOf(chosen, options)) {
  const server = await startServer({
    command: [process.execPath, `--max-old-space-size=${options.heap}`, SEXTET_SERVER, '{conf}', ...flags],
    config: { maxmemory: '1gb', 'enable-debug-command': 'yes' },
    client: { timeoutMs: REPLY_TIMEOUT_MS },
  });
  try {
    const outcome = await run(server);
    await ping(server, 'the case');
    console.log(`ok     ${title.slice(0, 70)}: ${outcome}`);
    checks.count(true);
  } catch (error) {
    console.log(`failed ${title.slice(0, 70)}: ${error.message} (server: ${server.exitReason ?? 'running'})`);
    checks.count(false);
  } finally {
    await server.stop('SIGKILL');
  }
}
checks.printSummary();

/**
 * The command fuzzer: sends the same random commands to redis-server and to sextet, and compares replies and keys.
 *
 *   node test/conformance/differential/run.mjs [--cases 200] [--length 150] [--seed 1] [--only ZRANGE,ZADD] [--cluster]
 *
 * A case is `--length` commands on a new connection to two empty servers, in RESP2 or RESP3, with random limits for
 * compact encodings. Case n uses the seed `--seed` + n. Afterwards every key is compared (type, encoding, expiry time,
 * DUMP, digest), and SCAN, SSCAN, HSCAN and ZSCAN are followed to their end. A difference is reported with the shortest
 * sequence of commands that reproduces it. The last line is `N passed, N failed`, counting cases.
 *
 * `--profile valkey-9` or `--profile redis-8` compares that profile with its server, with the commands that it adds.
 * `--except` leaves out commands, and `--no-shrink` reports a difference without looking for a shorter case.
 *
 * With `--cluster` each server is a one-node cluster, and COMMAND GETKEYSANDFLAGS is compared for every request.
 *
 * commands.mjs has the grammar of the commands, comparator.mjs the rules for comparing replies.
 */
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { Client, callOnce } from '../../support/client.mjs';
import { decodeTagged } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { compareWithRedis, CONFIG, LIMITS } from './server-pair.mjs';
import { FAR, LINES, POOLS } from './commands.mjs';
import { Comparator, probeFor } from './comparator.mjs';
import { makeRequest, parseLine, Random } from './grammar.mjs';
import { PROFILE_LINES } from './profile-commands.mjs';
import { statsIn } from './replies.mjs';

const MAX_REPORTS = 15;
const DATABASES = ['0', '1', '2'];
/** Both servers round their clocks down to whole milliseconds. */
const CLOCK_ROUNDING_MS = 2;
/** No case runs this long, so no TTL of this length ends during a case. */
const LONG_TIME = 100_000;
const NUDGE_MS = 20;
const SCAN_COMMANDS = { set: 'SSCAN', hash: 'HSCAN', zset: 'ZSCAN' };

const { values: options } = parseArgs({
  options: {
    cases: { type: 'string', default: '200' },
    length: { type: 'string', default: '150' },
    seed: { type: 'string', default: '1' },
    cluster: { type: 'boolean', default: false },
    profile: { type: 'string', default: 'redis-7.0' },
    except: { type: 'string', default: '' },
    'no-shrink': { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
  },
});
for (const name of ['cases', 'length', 'seed'])
  if (!/^[1-9]\d*$/.test(options[name])) throw new Error(`--${name} must be a positive integer`);

const only = options.only === '' ? [] : options.only.toUpperCase().split(',');
const isSelected = (line) => only.length === 0 || only.some((name) => line.split(/[^A-Z]+/).includes(name));
const except = options.except === '' ? null : new RegExp(`\\b(${options.except.replaceAll(',', '|')})\\b`, 'i');
// Redis 8 does not reply to a failed authentication in the middle of a pipeline.
const isAnswered = (line) => options.profile !== 'redis-8' || !/\bAUTH\b/.test(line);
const lines = [...LINES, ...PROFILE_LINES[options.profile]].filter(isAnswered);
const trees = lines.filter((line) => isSelected(line) && !except?.test(line)).map(parseLine);
if (trees.length === 0) throw new Error(`commands.mjs has no line with ${options.only}`);

const split = (line) => line.split(' ');
const send = async (client, requests) => (await client.pipeline(requests)).map(decodeTagged);

/** Empties the server, and picks its limits and the protocol. */
function prologue(random) {
  const limits = Object.entries(LIMITS).map(([name, choices]) => `CONFIG SET ${name} ${random.pick(choices)}`);
  const statistics = ['DEBUG SET-ACTIVE-EXPIRE 0', 'CONFIG RESETSTAT', 'INFO everything'];
  return ['FLUSHALL', ...limits, ...statistics, `HELLO ${2 + random.below(2)}`].map(split);
}

/** Reads the statistics and every argument that may have become a key. */
function epilogue(requests) {
  const keys = [...new Set(requests.flat())].filter((text) => text.length < 400 && text.toUpperCase() !== FAR);
  const queries = ['TYPE', 'OBJECT ENCODING', 'PEXPIRETIME', 'DUMP', 'DEBUG DIGEST-VALUE'].map(split);
  const perDatabase = keys.flatMap((key) => queries.map((query) => [...query, key]));
  const databases = options.cluster ? ['0'] : DATABASES;
  return [
    ...['DISCARD', 'HELLO 2', 'INFO everything'].map(split),
    ...databases.flatMap((database) => [['SELECT', database], ['DBSIZE'], ...perDatabase]),
  ];
}

/**
 * Removes races with the clock. A TTL becomes long, and longer than those of earlier requests, so that the result of GT
 * and LT does not depend on whether a millisecond has passed. A short minimum idle time becomes 0.
 */
function withoutClockRaces(args, index) {
  const name = args[0].toUpperCase();
  return args.map((arg, i) => {
    if (!/^[1-9]\d{0,11}$/.test(arg)) return arg;
    const isTtl = (i === 2 && /^P?(EXPIRE|SETEX)$/.test(name)) || /^(EX|PX)$/i.test(args[i - 1]);
    if (isTtl) return String(Math.max(Number(arg), LONG_TIME) + index);
    const isIdleTime = i === 4 && (/^X(AUTO)?CLAIM$/.test(name) || /^IDLE$/i.test(args[3]));
    return isIdleTime && Number(arg) < LONG_TIME ? '0' : arg;
  });
}

/** The request, preceded by whatever its comparison needs. */
function withPreparation(args) {
  // Redis' SORT reads the `errno` that an earlier command left. Parsing a score clears it.
  const preparation = args[0].startsWith('SORT') ? split('ZADD none XX 1.5 x') : probeFor(args);
  return preparation === undefined ? [args] : [preparation, args];
}

/** Describes the value in a DUMP payload, as the server sees it after RESTORE. */
async function restore(client, payload) {
  const [, restored, ...description] = await send(client, [
    split('CONFIG SET sanitize-dump-payload yes'),
    ['RESTORE', 'restored', '0', payload, 'REPLACE'],
    split('DEBUG DIGEST-VALUE restored'),
    split('XINFO STREAM restored FULL COUNT 0'),
    split('CONFIG SET sanitize-dump-payload no'),
  ]);
  return restored === '+OK' ? ['*', ...description] : undefined;
}

/** The distinct entries of a complete iteration in small steps, sorted. */
async function scanToEnd(client, command) {
  const width = command[0] === 'HSCAN' || command[0] === 'ZSCAN' ? 2 : 1;
  const entries = new Set();
  let cursor = '0';
  do {
    const [next, elements] = await client.call(...command, cursor, 'COUNT', '3');
    for (let i = 0; i < elements.length; i += width) entries.add(elements.slice(i, i + width).join(' => '));
    cursor = next;
  } while (cursor !== '0');
  return [...entries].sort();
}

async function compareScans(clients) {
  const compareScan = async (args) => {
    const [theirs, ours] = await Promise.all(clients.map((client) => scanToEnd(client, args)));
    return { args, theirs, ours };
  };
  for (const database of options.cluster ? ['0'] : DATABASES) {
    await Promise.all(clients.map((client) => client.call('SELECT', database)));
    const keyScan = await compareScan(['SCAN']);
    const scans = [keyScan];
    for (const key of keyScan.theirs.filter((name) => name.toUpperCase() !== FAR)) {
      const command = SCAN_COMMANDS[await clients[0].call('TYPE', key)];
      if (command !== undefined) scans.push(await compareScan([command, key]));
    }
    const difference = scans.find(({ theirs, ours }) => !isDeepStrictEqual(theirs, ours));
    if (difference !== undefined) return difference;
  }
  return null;
}

/** Every profile has the HELP texts of Redis 7.0. */
const isNewerHelp = (args) => options.profile !== 'redis-7.0' && args[1]?.toUpperCase() === 'HELP';

/** The first request whose replies differ, with both replies, or null. */
async function findDifference(ports, setup, requests) {
  const all = [...setup, ...requests.flatMap(withPreparation), ...epilogue(requests)];
  const clients = await Promise.all(ports.map((port) => Client.connect(port)));
  // Valkey 9.1 can leave the rest of a long pipeline with blocking commands unprocessed until more input arrives.
  const nudges = options.profile === 'valkey-9' ? setInterval(() => clients[0].socket.write('\r\n'), NUDGE_MS) : null;
  try {
    const startedAt = performance.now();
    const [theirs, ours] = await Promise.all(clients.map((client) => send(client, all)));
    const comparator = new Comparator({
      skewMs: Math.ceil(performance.now() - startedAt) + CLOCK_ROUNDING_MS,
      restore: (payload) => restore(clients[0], payload),
    });
    // The comparator restores payloads, which adds a key, so the scans come first. Their result is reported last.
    const scanDifference = await compareScans(clients).catch((error) => error);
    for (const [i, args] of all.entries())
      if (!(await comparator.accepts(args, theirs[i], ours[i])) && !isNewerHelp(args))
        return { args, theirs: theirs[i], ours: ours[i] };
    if (scanDifference instanceof Error) throw scanDifference;
    return scanDifference;
  } finally {
    clearInterval(nudges);
    for (const client of clients) client.close();
  }
}

/** Removes requests for as long as the same command still differs. */
async function shrink(ports, setup, requests, difference) {
  if (options['no-shrink']) return { requests: [], difference };
  const name = difference.args[0].toUpperCase();
  let smallest = { requests, difference };
  for (let size = Math.ceil(requests.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2))
    for (let at = smallest.requests.length - size; at > -size; at -= size) {
      const fewer = smallest.requests.filter((_, i) => i < at || i >= at + size);
      const found = await findDifference(ports, setup, fewer);
      if (found?.args[0].toUpperCase() === name) smallest = { requests: fewer, difference: found };
    }
  return smallest;
}

function format(args) {
  return args.map((arg) => (arg.length > 80 ? `<${arg.length} bytes>` : JSON.stringify(arg))).join(' ');
}

function report(seed, setup, { requests, difference }) {
  console.log(`\nseed ${seed}, ${format(difference.args)}`);
  for (const args of setup) if (args[0] === 'CONFIG' || args[0] === 'HELLO') console.log(`    ${format(args)}`);
  for (const args of requests) console.log(`  ${format(args)}`);
  const [theirs, ours] = differingParts(difference);
  console.log(`  redis  ${JSON.stringify(theirs).slice(0, 600)}`);
  console.log(`  sextet ${JSON.stringify(ours).slice(0, 600)}`);
}

/** Both replies; for INFO, only the lines that differ. */
function differingParts({ args, theirs, ours }) {
  if (args[0] !== 'INFO') return [theirs, ours];
  const [a, b] = [theirs, ours].map((info) => [/rdb_changes_since_last_save.*/.exec(info)[0], ...statsIn(info)]);
  return [a.filter((line) => !b.includes(line)), b.filter((line) => !a.includes(line))];
}

function makeCase(seed) {
  const random = new Random(seed);
  const setup = prologue(random);
  const requests = Array.from({ length: Number(options.length) }, (_, index) => {
    const args = makeRequest(random.pick(trees), random, POOLS).map((arg) => arg.toString('latin1'));
    return withoutClockRaces(args, index);
  });
  if (options.cluster) requests.push(...requests.map((args) => ['COMMAND', 'GETKEYSANDFLAGS', ...args]));
  return { setup, requests };
}

async function takeAllSlots(port) {
  await callOnce(port, 'CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  await until(async () => (await callOnce(port, 'CLUSTER', 'INFO')).includes('cluster_state:ok'));
}

await compareWithRedis(
  { ...CONFIG, 'cluster-enabled': options.cluster ? 'yes' : 'no' },
  async (servers) => {
    const ports = servers.map(({ port }) => port);
    if (options.cluster) await Promise.all(ports.map(takeAllSlots));
    const counts = { passed: 0, failed: 0 };
    for (let i = 0; i < Number(options.cases); i++) {
      const seed = Number(options.seed) + i;
      const { setup, requests } = makeCase(seed);
      const difference = await findDifference(ports, setup, requests);
      if (difference === null) counts.passed++;
      else if (++counts.failed <= MAX_REPORTS) report(seed, setup, await shrink(ports, setup, requests, difference));
    }
    return counts;
  },
  options.profile,
);

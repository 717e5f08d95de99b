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
 * `--jobs` runs that many pairs of servers at once.
 *
 * With `--cluster` each server is a one-node cluster, and COMMAND GETKEYSANDFLAGS is compared for every request.
 *
 * commands.mjs has the grammar of the commands, comparator.mjs the rules for comparing replies.
 */
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { Client, callOnce } from '../../support/client.mjs';
import { formCluster } from '../../support/cluster.mjs';
import { compareWithRedis, CONFIG, LIMITS, optionsOf } from './server-pair.mjs';
import { FAR, LINES, POOLS } from './commands.mjs';
import { Comparator, probeFor } from './comparator.mjs';
import { withoutKnownDifferences } from './departures.mjs';
import { makeRequest, parseLine, Random } from './grammar.mjs';
import { describeMissingReply, format, MissingReplyError, sendPipeline } from './pipelines.mjs';
import { PROFILE_LINES } from './profile-commands.mjs';
import { statsIn } from './replies.mjs';
import { withSortedResult } from './stored-sets.mjs';

const REPORTS_PER_KIND = 3;
const DATABASES = ['0', '1', '2'];
/** Both servers round their clocks down to whole milliseconds. */
const CLOCK_ROUNDING_MS = 2;
/** No case runs this long, so no TTL of this length ends during a case. */
const LONG_TIME = 100_000;
const NUDGE_MS = 20;
const INFO = 'INFO persistence stats commandstats errorstats';
/** The real servers check the timeouts of blocked commands once per tick. */
const HZ = '100';
const SCAN_COMMANDS = { set: 'SSCAN', hash: 'HSCAN', zset: 'ZSCAN' };

const { values: options } = parseArgs({
  options: {
    cases: { type: 'string', default: '200' },
    length: { type: 'string', default: '150' },
    seed: { type: 'string', default: '1' },
    jobs: { type: 'string', default: '1' },
    cluster: { type: 'boolean', default: false },
    profile: { type: 'string', default: 'redis-7.0' },
    except: { type: 'string', default: '' },
    'no-shrink': { type: 'boolean', default: false },
    only: { type: 'string', default: '' },
  },
});
for (const name of ['cases', 'length', 'seed', 'jobs'])
  if (!/^[1-9]\d*$/.test(options[name])) throw new Error(`--${name} must be a positive integer`);

const only = options.only === '' ? [] : options.only.toUpperCase().split(',');
const isSelected = (line) => only.length === 0 || only.some((name) => line.split(/[^A-Z]+/).includes(name));
const except = options.except === '' ? null : new RegExp(`\\b(${options.except.replaceAll(',', '|')})\\b`, 'i');
// Redis 8 does not reply to a failed authentication in the middle of a pipeline.
const isAnswered = (line) => options.profile !== 'redis-8' || !/\bAUTH\b/.test(line);
const lines = [...LINES, ...PROFILE_LINES[options.profile]].filter(isAnswered);
const trees = lines.filter((line) => isSelected(line) && !except?.test(line)).map(parseLine);
if (trees.length === 0) throw new Error(`commands.mjs has no line with ${options.only}`);

const databases = options.cluster ? ['0'] : DATABASES;
const split = (line) => line.split(' ');

/** Sends the requests to each client as one pipeline, and returns each client's replies. */
function sendToAll(clients, requests) {
  return Promise.all(clients.map((client) => sendPipeline(client, requests)));
}

/** Empties the server, and picks its limits and the protocol. */
function prologue(random) {
  const limits = Object.entries(LIMITS).map(([name, choices]) => `CONFIG SET ${name} ${random.pick(choices)}`);
  const statistics = ['DEBUG SET-ACTIVE-EXPIRE 0', 'CONFIG RESETSTAT', INFO];
  return ['FLUSHALL', ...limits, ...statistics, `HELLO ${2 + random.below(2)}`].map(split);
}

/** Reads the statistics, and lists the keys of each database. */
const EPILOGUE = [
  ...['DISCARD', 'HELLO 2', INFO],
  ...databases.flatMap((database) => [`SELECT ${database}`, 'DBSIZE', 'KEYS *']),
].map(split);

/** The requests that describe each key that the epilogue found. */
function keyQueries(replies) {
  const queries = ['TYPE', 'OBJECT ENCODING', 'PEXPIRETIME', 'DUMP', 'DEBUG DIGEST-VALUE'].map(split);
  return databases.flatMap((database, i) => {
    const listed = replies.at(3 * (i - databases.length) + 2);
    const keys = Array.isArray(listed) ? listed.slice(1).map((key) => key.slice(1)) : [];
    const compared = keys.filter((key) => key.toUpperCase() !== FAR);
    return [['SELECT', database], ...compared.flatMap((key) => queries.map((query) => [...query, key]))];
  });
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

/** A mutated REPLICAOF can be valid. The servers would look up a random host, and stay read-only in later cases. */
function withoutPrimary(args) {
  return /^REPLICAOF$/i.test(args[0]) && /^\d+$/.test(args[2]) ? args.with(2, 'x') : args;
}

/** The request, preceded by whatever its comparison needs. */
function withPreparation(args) {
  // Redis' SORT reads the `errno` that an earlier command left. Parsing a score clears it.
  const preparation = args[0].startsWith('SORT') ? split('ZADD none XX 1.5 x') : probeFor(args);
  return preparation === undefined ? [args] : [preparation, args];
}

/** Describes the value in a DUMP payload, as the server sees it after RESTORE. */
async function restore(client, payload) {
  const [[, restored, ...description]] = await sendToAll(
    [client],
    [
      split('CONFIG SET sanitize-dump-payload yes'),
      ['RESTORE', 'restored', '0', payload, 'REPLACE'],
      split('DEBUG DIGEST-VALUE restored'),
      split('XINFO STREAM restored FULL COUNT 0'),
      split('CONFIG SET sanitize-dump-payload no'),
    ],
  );
  return restored === '+OK' ? ['*', ...description] : undefined;
}

/** The distinct entries of each command's complete iteration, sorted. The steps start small and grow. */
async function scanToEnd(client, commands) {
  const scans = commands.map(({ database, args }) => ({ database, args, cursor: '0', entries: new Set() }));
  for (let open = scans, count = 2; open.length > 0; open = open.filter(({ cursor }) => cursor !== '0'), count *= 3) {
    const requests = open.flatMap(({ database, args, cursor }) => [
      ['SELECT', database],
      [...args, cursor, 'COUNT', String(count)],
    ]);
    const [replies] = await sendToAll([client], requests);
    for (const [i, scan] of open.entries()) {
      const reply = replies[2 * i + 1];
      if (!Array.isArray(reply)) throw new Error(`${format(scan.args)} failed: ${reply}`);
      const [, cursor, [, ...elements]] = reply;
      const width = scan.args[0] === 'HSCAN' || scan.args[0] === 'ZSCAN' ? 2 : 1;
      for (let at = 0; at < elements.length; at += width) scan.entries.add(elements.slice(at, at + width).join(' => '));
      scan.cursor = cursor.slice(1);
    }
  }
  return scans.map(({ entries }) => [...entries].sort());
}

/** Iterates over each database and over each collection that the replies to `keyQueries` show. */
async function compareScans(clients, queries, replies) {
  const commands = [];
  for (const [i, [name, operand]] of queries.entries()) {
    const scan = SCAN_COMMANDS[name === 'TYPE' && replies[i].slice(1)];
    if (name === 'SELECT') commands.push({ database: operand, args: ['SCAN'] });
    else if (scan !== undefined) commands.push({ database: commands.at(-1).database, args: [scan, operand] });
  }
  const [theirs, ours] = await Promise.all(clients.map((client) => scanToEnd(client, commands)));
  const at = commands.findIndex((_, i) => !isDeepStrictEqual(theirs[i], ours[i]));
  return at < 0 ? null : { args: commands[at].args, theirs: theirs[at], ours: ours[at] };
}

/** All requests of a case, up to the queries for its keys. */
function pipelineOf(setup, requests) {
  const maxIntsetEntries = setup.find((args) => args[2] === 'set-max-intset-entries')[3];
  const withFixedOrder = (args) =>
    options.profile === 'redis-7.0' ? [args] : withSortedResult(args, maxIntsetEntries);
  return [...setup, ...requests.flatMap(withPreparation).flatMap(withFixedOrder), ...EPILOGUE];
}

/** The first request whose replies differ, with both replies, or null. */
async function findDifference(ports, setup, requests) {
  const all = pipelineOf(setup, requests);
  const clients = await Promise.all(ports.map((port) => Client.connect(port)));
  // Valkey 9.1 can leave the rest of a long pipeline with blocking commands unprocessed until more input arrives.
  const nudges = options.profile === 'valkey-9' ? setInterval(() => clients[0].socket.write('\r\n'), NUDGE_MS) : null;
  try {
    const startedAt = performance.now();
    const [theirs, ours] = await sendToAll(clients, all);
    const queries = keyQueries(theirs);
    const [theirKeys, ourKeys] = await sendToAll(clients, queries);
    all.push(...queries);
    theirs.push(...theirKeys);
    ours.push(...ourKeys);
    const comparator = new Comparator({
      profile: options.profile,
      skewMs: Math.ceil(performance.now() - startedAt) + CLOCK_ROUNDING_MS,
      restore: (payload) => restore(clients[0], payload),
    });
    // The comparator restores payloads, which adds a key, so the scans come first. Their result is reported last.
    const scanDifference = await compareScans(clients, queries, theirKeys).catch((error) => error);
    for (const [i, args] of all.entries())
      if (!(await comparator.accepts(args, theirs[i], ours[i]))) return { args, theirs: theirs[i], ours: ours[i] };
    if (scanDifference instanceof Error) throw scanDifference;
    return scanDifference;
  } finally {
    clearInterval(nudges);
    for (const client of clients) client.close();
  }
}

/** The command that differs; for INFO, the first field that differs. */
function kindOf(difference) {
  const name = difference.args[0].toUpperCase();
  return name === 'INFO' ? `INFO ${(differingParts(difference).flat()[0] ?? '').split(':')[0]}` : name;
}

/** Removes requests for as long as the same kind of difference remains. */
async function shrink(ports, setup, requests, difference) {
  if (options['no-shrink']) return { requests: [], difference };
  const kind = kindOf(difference);
  let smallest = { requests, difference };
  for (let size = Math.ceil(requests.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2))
    for (let at = smallest.requests.length - size; at > -size; at -= size) {
      const fewer = smallest.requests.filter((_, i) => i < at || i >= at + size);
      const found = await findDifference(ports, setup, fewer);
      if (found !== null && kindOf(found) === kind) smallest = { requests: fewer, difference: found };
    }
  return smallest;
}

function report(seed, setup, { requests, difference }) {
  console.log(`\nseed ${seed}, ${format(difference.args)}`);
  const limits = setup.filter(([, action]) => action === 'SET').map((args) => args.slice(2).join(' '));
  const changed = limits.filter(
    (limit) => !Object.entries(LIMITS).some(([name, [first]]) => limit === `${name} ${first}`),
  );
  console.log(`    ${[...changed, setup.at(-1).join(' ')].join(', ')}`);
  for (const args of requests) console.log(`  ${format(args)}`);
  const [theirs, ours] = differingParts(difference);
  console.log(`  redis  ${JSON.stringify(theirs).slice(0, 600)}`);
  console.log(`  sextet ${JSON.stringify(ours).slice(0, 600)}`);
}

/** Both replies; for INFO, only the lines that differ. */
function differingParts({ args, theirs, ours }) {
  if (args[0] !== 'INFO') return [theirs, ours];
  const [a, b] = [theirs, ours].map((info) => [...statsIn(info), /rdb_changes_since_last_save.*/.exec(info)[0]]);
  return [a.filter((line) => !b.includes(line)), b.filter((line) => !a.includes(line))];
}

/** Creates enough hashes with the same fields for sextet to share their names. */
function similarHashes(random) {
  const draw = (pool) => POOLS[pool](random).toString('latin1');
  const names = new Set([draw('element'), draw('element'), 'a-longer-name', draw('element')]);
  return Array.from({ length: 12 }, () => draw('hash')).flatMap((key) => [
    ['DEL', key],
    ['HSET', key, ...[...names].flatMap((name) => [name, draw('element')])],
  ]);
}

function makeCase(seed) {
  const random = new Random(seed);
  const setup = prologue(random);
  const requests = Array.from({ length: Number(options.length) }, (_, index) => {
    const args = makeRequest(random.pick(trees), random, POOLS).map((arg) => arg.toString('latin1'));
    return withoutClockRaces(withoutKnownDifferences(options.profile, withoutPrimary(args)), index);
  });
  if (seed % 2 === 0) requests.unshift(...similarHashes(random));
  if (options.cluster) requests.push(...requests.map((args) => ['COMMAND', 'GETKEYSANDFLAGS', ...args]));
  return { setup, requests };
}

async function prepare(server) {
  if (options.cluster) await formCluster([[server]]);
  if (server.kind !== 'ours') await callOnce(server.port, 'CONFIG', 'SET', 'hz', HZ);
}

async function runCases(servers) {
  const ports = servers.map(({ port }) => port);
  await Promise.all(servers.map(prepare));
  const counts = { passed: 0, failed: 0 };
  const seedsByKind = new Map();
  let started = 0;
  const work = async (pair) => {
    while (started < Number(options.cases)) {
      const seed = Number(options.seed) + started++;
      const { setup, requests } = makeCase(seed);
      const difference = await findDifference(pair, setup, requests).catch(async (cause) => {
        const message = `The case with the seed ${seed} could not be completed`;
        if (!(cause instanceof MissingReplyError)) throw new Error(message, { cause });
        const server = optionsOf(servers.find(({ port }) => port === cause.port).kind, config, options.profile);
        const reason = await describeMissingReply(cause, pipelineOf(setup, requests), server, prepare);
        throw new Error(`${message}: ${reason}`, { cause: cause.cause });
      });
      counts[difference === null ? 'passed' : 'failed']++;
      if (difference === null) continue;
      const seeds = seedsByKind.get(kindOf(difference)) ?? [];
      seedsByKind.set(kindOf(difference), [...seeds, seed]);
      if (seeds.length < REPORTS_PER_KIND) report(seed, setup, await shrink(pair, setup, requests, difference));
    }
  };
  await Promise.all(Array.from({ length: ports.length / 2 }, (_, i) => work(ports.slice(2 * i, 2 * i + 2))));
  for (const [kind, seeds] of seedsByKind) console.log(`${kind} differs with the seeds ${seeds.join(' ')}`);
  return counts;
}

const config = { ...CONFIG, 'cluster-enabled': options.cluster ? 'yes' : 'no' };
await compareWithRedis(config, runCases, options.profile, Number(options.jobs));

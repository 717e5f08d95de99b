/**
 * Sends the same random definitions, writes and queries to a cluster and to one sextet server, and compares the bytes
 * of the replies. Search commands go to each node and the proxy in turn. In every second round, slots move meanwhile.
 *
 *   node test/conformance/search/cluster.mjs [--rounds 60] [--seed 1] [--compat valkey-9]
 *
 * The last check queries during `redis-cli --cluster reshard` of `--reshard` slots.
 */
import { execFile } from 'node:child_process';
import { parseArgs, promisify } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { moveSlot, startCluster, untilAgreed } from '../../support/cluster.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { startProxy } from '../../support/proxy.mjs';
import { until } from '../../support/until.mjs';
import { finish } from '../../support/harness.mjs';
import { GENERATORS, setUpCommands } from '../modules/search-language-cases.mjs';
import { SearchGenerator } from './generator.mjs';

const text = (initial) => ({ type: 'string', default: initial });
const { values: options } = parseArgs({
  options: { rounds: text('60'), seed: text('1'), compat: text('valkey-9'), reshard: text('2000') },
});

const SHOWN_FAILURES = 6;
const SETTINGS = ['--search-tie-order', 'key', '--search-timeout', '0', '--compat', options.compat];
/** The fields of a hash table have another order in each process. */
const LISTPACKS = ['--hash-max-listpack-value', '10000'];
const ARGS = ['--loadmodule', 'redisearch.so', '--loadmodule', 'rejson.so', ...SETTINGS, ...LISTPACKS];
const VECTORS =
  'FT.CREATE vectors PREFIX 1 v: SCHEMA t TEXT n NUMERIC v VECTOR FLAT 6 TYPE UINT8 DIM 2 DISTANCE_METRIC L2';
const counts = { results: 0, errors: 0, different: 0, 'key-by-key moves': 0, 'atomic moves': 0 };

const vectorOf = (g) => g.pick('abcde') + g.pick('abcde');
const vectorWrite = (g, i) => ['HSET', `v:${i}`, 't', g.scalar('extra'), 'n', i % 7, 'v', vectorOf(g)];

function vectorQuery(g) {
  const knn = `${g.pick(['*', '(aa|zz)', '(@n:[2 4])'])}=>[KNN ${g.pick([0, 1, 5, 50])} @v $q AS d]`;
  const query = g.maybe(0.7) ? knn : `@v:[VECTOR_RANGE ${g.pick([0, 4])} $q]=>{$YIELD_DISTANCE_AS: d}`;
  const [command, ...rest] = g
    .pick([
      'FT.SEARCH WITHSCORES',
      'FT.SEARCH SORTBY d LIMIT 1 3',
      'FT.SEARCH SORTBY n DESC LIMIT 0 2',
      'FT.SEARCH LIMIT 0 0',
      'FT.AGGREGATE ADDSCORES LOAD 1 @__key',
      'FT.AGGREGATE GROUPBY 1 @n REDUCE AVG 1 @d',
    ])
    .split(' ');
  return [command, 'vectors', query, ...rest, 'PARAMS', 2, 'q', vectorOf(g), 'DIALECT', 2];
}

function queryOf(g) {
  if (g.maybe(0.5)) return g.search('idx').args;
  if (g.maybe(0.3)) return vectorQuery(g);
  if (g.maybe(0.7)) return GENERATORS[g.pick(['aggregate', 'aggregate', 'highlight'])](g.random);
  return g.pick([
    ['FT.TAGVALS', 'idx', 'g'],
    ['FT.SPELLCHECK', 'idx', g.pick(['wate runs', '@t:smath', '@u:walker']), 'DISTANCE', 2],
    ['FT.AGGREGATE', 'idx', g.query(new Set(), 1), 'ADDSCORES', 'APPLY', 'matched_terms()', 'AS', 'm', 'DIALECT', 2],
  ]);
}

/** A client for each protocol version. */
async function connect(server) {
  const clients = [await server.connect(), await server.connect()];
  await clients[1].call('HELLO', 3);
  return clients;
}

async function compare(single, member, args) {
  const replies = await Promise.all([single, member].map((client) => client.callRaw(...args)));
  const hideCursor = (reply) => (args.includes('WITHCURSOR') ? reply.replace(/:[1-9]\d*\r\n$/, ':id') : reply);
  const [expected, found] = replies.map((reply) => hideCursor(reply.toString('latin1')));
  if (expected === found) counts[found[0] === '-' ? 'errors' : 'results']++;
  else if (counts.different++ < SHOWN_FAILURES) {
    const from = Math.max(0, [...expected].findIndex((character, i) => character !== found[i]) - 100);
    const excerpt = (reply) => reply.slice(from, from + 300).replaceAll('\r\n', ' ');
    console.log(`FAILED ${args.join(' ')}\n  server  ${excerpt(expected)}\n  cluster ${excerpt(found)}`);
  }
}

async function moveSome(g, primaries) {
  const slot = await primaries[0].call('CLUSTER', 'KEYSLOT', `${g.pick(['doc', 'hash', 'v'])}:${g.pick('0123456789')}`);
  const ownerPort = async (node) =>
    (await node.call('CLUSTER', 'SLOTS')).find(([from, to]) => from <= slot && slot <= to)?.[2][1];
  const port = await ownerPort(primaries[0]);
  const source = primaries.find((node) => node.port === port);
  const target = g.pick(primaries.filter((node) => node !== source));
  const isAtomic = options.compat !== 'redis-7.0' && counts['atomic moves'] < counts['key-by-key moves'] / 3;
  if (!isAtomic) await moveSlot(slot, source, target);
  else if (options.compat === 'redis-8') await target.call('CLUSTER', 'MIGRATION', 'IMPORT', slot, slot);
  else await source.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', target.id);
  for (const node of primaries) await until(async () => (await ownerPort(node)) === target.port);
  counts[isAtomic ? 'atomic moves' : 'key-by-key moves']++;
}

/** Repeats `step` until `work` has ended. */
async function during(work, step) {
  let isOver = false;
  const repeat = async () => {
    while (!isOver) await step();
  };
  await Promise.all([work.finally(() => (isOver = true)), repeat()]);
}

async function main() {
  const { nodes } = await startCluster({ layout: [[{}, {}], [{}], [{}]], args: ARGS });
  const primaries = nodes.slice(0, 3);
  const single = await connect(await startServer({ args: ARGS }));
  const members = await Promise.all([await startProxy(nodes[0].port), ...nodes].map(connect));
  let turn = 0;
  const send = (args) => {
    const member = args[0].startsWith('FT.') ? members[++turn % members.length] : members[0];
    return compare(single[turn % 2], member[turn % 2], args);
  };
  let g;
  for (let round = 0; round < Number(options.rounds); round++) {
    g = new SearchGenerator(Number(options.seed) + round);
    const vectors = g.several(30, 30, (_, i) => vectorWrite(g, i));
    const shared = [['FLUSHALL'], VECTORS.split(' '), ...setUpCommands(), ...vectors];
    const reset = round % 4 === 0 ? shared : [['FT.DROPINDEX', 'idx', ...g.optional(round % 4 === 3 ? 1 : 0, 'DD')]];
    const writes = [...g.keys.map((key) => g.insert(key)), ...g.several(9, 9, () => g.write())];
    for (const args of [...reset, ...g.define('idx'), ...writes]) if (args[0] !== 'COPY') await send(args);
    const queries = g.several(100, 100, () => queryOf(g));
    const work = Promise.all(queries.map(send));
    await (round % 2 === 0 ? work : during(work, () => moveSome(g, primaries)));
  }
  await Promise.all(g.several(1000, 1000, (_, i) => send(vectorWrite(g, i))));
  await untilAgreed(nodes);
  const flags = `--cluster-from ${nodes[1].id} --cluster-to ${nodes[0].id} --cluster-slots ${options.reshard}`;
  const command = `--cluster reshard 127.0.0.1:${nodes[0].port} ${flags} --cluster-yes`;
  const before = turn;
  await during(promisify(execFile)('redis-cli', command.split(' '), { timeout: 300_000 }), () =>
    Promise.all([vectorQuery(g), ['FT.SEARCH', 'vectors', '*', 'LIMIT', g.pick([0, 0, 200]), 3]].map(send)),
  );
  console.log({ ...counts, 'queries during reshard': turn - before });
  printSummary(counts.results + counts.errors, counts.different);
}

await finish(main, stopAll);

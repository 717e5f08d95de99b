/** An index that has followed any history answers like one that is built from the keys afterwards. */
import { expect, test } from 'vitest';
import { startTestServer } from '../../embed/scenarios/helpers.js';
import { seeded } from '../../golden/seeded.mjs';
import { pair } from '../../support/replication.js';
import { decode } from '../../support/resp.mjs';
import { TestNetwork } from '../../support/test-network.js';
import { seeds, tries } from '../../support/tries.js';

const ON = ['loadmodule redisearch.so', 'loadmodule rejson.so', 'enable-debug-command yes', 'search-tie-order key'];
const VECTOR = 'TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2';
const SCHEMAS = {
  hashes: `PREFIX 1 d SCHEMA t TEXT g TAG INDEXMISSING n NUMERIC SORTABLE x NUMERIC p GEO v VECTOR HNSW 6 ${VECTOR}`,
  filtered: `FILTER @n>2 SCHEMA t TEXT WITHSUFFIXTRIE g TAG INDEXMISSING n NUMERIC x NUMERIC p GEO v VECTOR FLAT 6 ${VECTOR}`,
  documents: `ON JSON SCHEMA $.t AS t TEXT $.g[*] AS g TAG INDEXMISSING $.n AS n NUMERIC $.p AS p GEO $.v AS v VECTOR FLAT 6 ${VECTOR}`,
};
const QUERIES = [
  '*',
  'run|cat|dog',
  '*nin*',
  '@g:{cat|dog}',
  'ismissing(@g)',
  '@n:[2 6]',
  '@p:[1 1 500 km]',
  '*=>[KNN 3 @v $q]',
];
const OPTIONS = 'WITHSCORES SCORER BM25STD LIMIT 0 99 PARAMS 2 q AAAA DIALECT 2'.split(' ');

/**
 * %k is a key, %w a word, %f a field, %s a field for words and %n a digit. A word in x makes a hash invalid. That field
 * gets no TTL, because an invalid field keeps its key out of an index until it is deleted, not just expired.
 */
const WRITES = `HSET %k t %w,%w g %w n %n p %n,1 v A%nAA | HSET %k t %w n %n | HSET %k t %w g %w,%w n 5 | HSET %k %s %w
  HSET %k x %w | HDEL %k x
  HSETNX %k g %w | HINCRBY %k n 1 | HDEL %k %f %f | HGETDEL %k FIELDS 1 %f | HPEXPIRE %k %n0 FIELDS 2 %f %f
  HSETEX %k PX %n0 FIELDS 1 %s %w | HPERSIST %k FIELDS 1 %f | PEXPIRE %k %n0 | PERSIST %k | UNLINK %k | DEL %k
  JSON.SET %k $ {"t":"%w","g":["%w"],"n":%n,"p":"%n,1","v":[%n]} | JSON.MSET %k $ {"t":"%w"} %k $ {"n":%n,"g":[]}
  JSON.ARRAPPEND %k $.g "%w" | JSON.NUMINCRBY %k $.n 1 | JSON.DEL %k $.%f | JSON.MERGE %k $ {"%f":"%w"}
  SET %k x PX 50 | RENAME %k %k | COPY %k %k REPLACE | MOVE %k 1 | SUNIONSTORE %k none`.split(/ \| |\n +/);

function workload(seed) {
  const random = seeded(seed);
  const pick = (items) => items[Math.floor(random() * items.length)];
  const choices = { w: ['cat', 'dog', 'running', 'run'], f: 'tgnpv', s: 'tg', n: '123456789' };
  const fill = (_, kind) => (kind === 'k' ? `${pick('ddde')}{${pick('bc')}}${pick('1234')}` : pick(choices[kind]));
  return { argsOf: (template = pick(WRITES)) => template.replace(/%(.)/g, fill).split(' ') };
}

function createIndexes(node) {
  for (const [name, schema] of Object.entries(SCHEMAS))
    expect(node.run('FT._CREATEIFNX', name, ...schema.split(' '))).toBe('+OK\r\n');
}

/** The second index is made without a command, so that a replica builds it from its own keys. Returns the matches. */
function expectRebuilt(peer, label) {
  const search = peer.node.engine.moduleInstance('search');
  const answers = (index) => QUERIES.map((query) => peer.run('FT.SEARCH', index, query, ...OPTIONS));
  let matches = 0;
  for (const name of Object.keys(SCHEMAS)) {
    const kept = answers(name);
    search.catalog.apply({ kind: 'create', definition: { ...search.catalog.resolve(name).definition, name: 'fresh' } });
    expect(kept, `${label}, ${name}`).toEqual(answers('fresh'));
    search.catalog.apply({ kind: 'drop', index: 'fresh' });
    for (const reply of kept) matches += decode(Buffer.from(reply, 'latin1'))[0];
  }
  return matches;
}

const EVENTS = {
  expiry: ({ all }) => all.advance(150),
  'expiry without deletion'({ all, primary }) {
    primary.run('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
    all.advance(50);
    primary.run('DEBUG', 'SET-ACTIVE-EXPIRE', '1');
  },
  eviction({ primary: { node } }) {
    for (let i = 0; i < 3; i++) node.memory.eviction.evictOne(i === 0);
    node.engine.changes.endDeletions();
  },
  reload: ({ primary }) => expect(primary.run('DEBUG', 'RELOAD')).toBe('+OK\r\n'),
  swap: ({ primary }) => primary.run('SWAPDB', '0', '1'),
  transaction({ primary }, argsOf) {
    for (const args of [['MULTI'], argsOf(), argsOf(), argsOf(), ['EXEC']]) primary.run(...args);
  },
  restore({ primary }, argsOf) {
    const payload = Buffer.from(primary.text(...argsOf('DUMP %k')), 'latin1');
    primary.run(...argsOf('RESTORE %k 0'), payload, 'REPLACE');
  },
  'full sync'({ all, primary }) {
    primary.run('DEBUG', 'CHANGE-REPL-ID');
    all.breakLinks();
    all.advance(2500);
  },
  'writes during the first scan'({ primary }, argsOf) {
    primary.run('MULTI');
    primary.run('FT.DROPINDEX', 'hashes');
    primary.run('FT.CREATE', 'hashes', ...SCHEMAS.hashes.split(' '));
    for (const args of [argsOf(), argsOf(), argsOf(), ['EXEC']]) primary.run(...args);
  },
};

test.each(seeds(12, 2))('on a primary and its replica, seed %i', (seed) => {
  const conf = seed % 2 === 0 ? ['compat redis-8', 'repl-diskless-load swapdb'] : ['compat valkey-9'];
  const nodes = pair(...ON, ...conf, 'maxmemory-policy allkeys-random');
  const { argsOf } = workload(seed);
  let matches = 0;
  createIndexes(nodes.primary);
  for (let round = 0; round < tries(6, 1); round++)
    for (const [name, event] of Object.entries(EVENTS)) {
      for (let i = 0; i < 40; i++) nodes.primary.run(...argsOf());
      event(nodes, argsOf);
      nodes.all.advance(10);
      matches += expectRebuilt(nodes.replica, `replica after ${name}`) + expectRebuilt(nodes.primary, `after ${name}`);
    }
  expect(matches).toBeGreaterThan(100);
});

test.each(['n', 'p', 'v'])('a hash is indexed once its invalid field %s has expired and been deleted', (field) => {
  const { all, primary, replica } = pair(...ON, 'compat redis-8');
  const found = () => [primary, replica].map((peer) => peer.run('FT.SEARCH', 'hashes', 'cat').includes('d1'));
  createIndexes(primary);
  primary.run('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
  primary.run('HSET', 'd1', 't', 'cat', field, 'invalid');
  primary.run('HPEXPIRE', 'd1', '10', 'FIELDS', '1', field);
  all.advance(50);
  expect(found()).toEqual([false, false]);
  primary.run('DEBUG', 'SET-ACTIVE-EXPIRE', '1');
  all.advance(500);
  expect(found()).toEqual([true, true]);
});

test.each(seeds(12, 1))('after restore() of an embedded server, seed %i', async (seed) => {
  const config = { 'search-tie-order': 'key' };
  const server = await startTestServer({ modules: 'all', compat: 'redis-8', clock: 'manual', config });
  const { argsOf } = workload(seed);
  // Some writes meet a key of the wrong type, and fail.
  const write = () => Promise.allSettled(Array.from({ length: 60 }, () => server.command(...argsOf())));
  const answers = (index) => Promise.all(QUERIES.map((query) => server.command('FT.SEARCH', index, query, ...OPTIONS)));
  let matches = 0;
  for (const [name, schema] of Object.entries(SCHEMAS)) {
    await server.command('FT.CREATE', name, ...schema.split(' '));
    await write();
    const saved = await answers(name);
    await server.snapshot();
    await write();
    await server.advance(50);
    await server.restore();
    expect(await answers(name)).toEqual(saved);
    await write();
    await server.advance(50);
    await server.command('FT.CREATE', `fresh-${name}`, ...schema.split(' '));
    expect(await answers(name)).toEqual(await answers(`fresh-${name}`));
    for (const [count] of saved) matches += count;
  }
  expect(matches).toBeGreaterThan(0);
});

test.each(['redis-8', 'valkey-9'])('the indexes of both shards follow an atomic slot move in %s', (profile) => {
  const all = new TestNetwork(2, 1, ...ON, `compat ${profile}`);
  const [source, target] = all.nodes;
  const { argsOf } = workload(1);
  source.run('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  source.run('CLUSTER', 'MEET', '127.0.0.1', String(target.port));
  all.advance(5000);
  createIndexes(source); // the target fetches them
  for (let i = 0; i < 40; i++) source.run(...argsOf('HSET %k t %w'));
  const slot = ['3300', '3300']; // of {b}
  if (profile === 'redis-8') target.run('CLUSTER', 'MIGRATION', 'IMPORT', ...slot);
  else source.run('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...slot, 'NODE', target.text('CLUSTER', 'MYID'));
  all.advance(3000);
  for (const peer of all.nodes) {
    const { documents } = peer.node.engine.moduleInstance('search').indexes.get('hashes');
    const indexed = [];
    documents.each((doc) => indexed.push(documents.key(doc)));
    expect(indexed).toHaveLength(4);
    expect(indexed.sort()).toEqual(decode(Buffer.from(peer.run('KEYS', 'd*'))).sort());
  }
});

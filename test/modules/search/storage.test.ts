import { expect, test } from 'vitest';
import { AUX_FORMAT } from '../../../src/modules/search/storage/records.js';
import { decodeAuxRecords } from '../../../src/persistence/module-aux.js';
import { RdbLoader } from '../../../src/persistence/rdb-reader.js';
import { INDEXES, QUERIES, SETUP } from '../../golden/rdb/search-commands.mjs';
import { serverWithAof } from '../../node/persistence/aof/aof-server.js';
import { feedAll, goldenFile } from '../../persistence/files.js';
import { follow, standaloneNodes } from '../../support/replication.js';
import { PeerNode } from '../../support/test-network.js';
import { TestNode } from '../../support/test-node.js';

const ON = ['loadmodule redisearch.so', 'loadmodule rejson.so', 'enable-debug-command yes'];
const EPSILON = 'FT.CREATE e SCHEMA n NUMERIC v VECTOR HNSW 8 TYPE INT8 DIM 8 DISTANCE_METRIC L2 EPSILON 0.25';

const answersOf = (client) => QUERIES.map((args) => client.run(...args));
const catalogOf = ({ node }) => node.engine.moduleInstance('search').catalog;

function setUp(client) {
  for (const args of SETUP) expect(client.run(...args)).not.toMatch(/^-/);
  expect(answersOf(client).filter((reply) => reply.startsWith('-'))).toEqual([]);
  return client;
}

function recordsOf(client) {
  const reply = client.runBytes(['FT._DUMP']);
  return decodeAuxRecords(reply.subarray(reply.indexOf('\n') + 1, -2));
}

test.each([1, 1000])('a file of RediSearch loads in chunks of %i bytes, and is saved with the same fields', (size) => {
  const [loaded, created] = [new TestNode(...ON), new TestNode(...ON)];
  const stored = [];
  const take = (record) => {
    if (record.fields.length > 1) stored.push(record.fields);
    loaded.node.runningModules.loadAux(record);
  };
  const loader = new RdbLoader(loaded.node.engine, { checksum: true, now: 0, moduleAux: { knows: () => true, take } });
  expect(feedAll(loader, goldenFile('search.rdb').bytes, size).kind).toBe('done');
  expect(answersOf(loaded.connect())).toEqual(answersOf(setUp(created.connect())));
  for (const name of INDEXES) expect(catalogOf(loaded).resolve(name)).toEqual(catalogOf(created).resolve(name));
  expect(recordsOf(loaded.connect()).map(({ fields }) => fields)).toEqual(stored);
});

test.each(['yes', 'no'])('definitions survive an AOF rewrite with preamble %s, and changes during it', (preamble) => {
  const server = serverWithAof([...ON, `aof-use-rdb-preamble ${preamble}`]);
  const client = setUp(server.connect());
  for (const line of [EPSILON, 'BGREWRITEAOF', 'FT.DICTADD words late', 'FT.ALTER e SCHEMA ADD t TEXT'])
    server.cmd(line);
  server.pass(200);
  expect(server.field('aof_rewrites')).toBe('1');
  const restarted = serverWithAof(ON, server.disk);
  expect(answersOf(restarted.connect())).toEqual(answersOf(client));
  expect(catalogOf(restarted).resolve('e')).toEqual(catalogOf(server).resolve('e'));
});

test.each(['disabled', 'swapdb'])(
  'a full sync (%s) through a node without the module replaces the definitions',
  (mode) => {
    const all = standaloneNodes(2, ...ON, `repl-diskless-load ${mode}`);
    const [primary, last] = all.nodes;
    const middle = new PeerNode(all, 2, ['cluster-enabled no', 'repl-diskless-sync-delay 0']);
    all.nodes.push(middle);
    setUp(primary);
    last.run(...EPSILON.split(' '));
    follow(middle, primary);
    all.advance(500);
    primary.run('FT.DICTADD', 'words', 'late');
    all.advance(100);
    follow(last, middle);
    all.advance(500);
    last.run('REPLICAOF', 'NO', 'ONE');
    expect([answersOf(last), last.run('FT._DUMP')]).toEqual([answersOf(primary), primary.run('FT._DUMP')]);
    expect(middle.log.join('\n')).toContain('Using the data of type ft_index0 needs the built-in search module');
  },
);

test('a server without definitions writes no record, so that Redis without the module opens its files', () => {
  const client = setUp(new TestNode(...ON).connect());
  client.cmd('FLUSHALL');
  expect(recordsOf(client)).toEqual([]);
});

test('a damaged record gives all its indexes or a warning, and never throws', () => {
  const [record] = recordsOf(setUp(new TestNode(...ON).connect()));
  for (const [i, field] of record.fields.entries()) {
    const others = { string: ['', '$[(\0'], number: [Number.NaN], bigint: [-1n, 2n ** 60n] }[typeof field];
    for (const other of others) {
      const warnings = [];
      const found = AUX_FORMAT.definitions({ ...record, fields: record.fields.with(i, other) }, (text) =>
        warnings.push(text),
      );
      expect(found.length < INDEXES.length, `field ${i}`).toBe(warnings.length > 0);
    }
  }
});

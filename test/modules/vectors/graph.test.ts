/** The vector index against a list of plain arrays, and the invariants of its graph and memory. */
import { expect, test } from 'vitest';
import { Arena } from '../../../src/keyspace/arena.js';
import { OutOfMemoryError } from '../../../src/keyspace/memory/segment-pool.js';
import { METRICS, VECTOR_TYPES } from '../../../src/modules/search/vector/options.js';
import { UNDEFINED_DISTANCE } from '../../../src/modules/vectors/vector-store.js';
import { VectorIndex } from '../../../src/modules/search/vector/vector-index.js';
import { Records, VectorMemory } from '../../../src/modules/vectors/memory.js';
import { drawFrom, times } from '../../conformance/vectors/draw.mjs';
import { ENCODE } from '../../conformance/vectors/field-cases.mjs';
import { dataOf } from '../../conformance/vectors/recall-cases.mjs';
import { tries } from '../../support/tries.js';
import { faultsOf } from './invariants.js';

const dot = (a, b) => a.reduce((sum, x, i) => sum + x * b[i], 0);
const DISTANCE = {
  L2: (a, b) => a.reduce((sum, x, i) => sum + (x - b[i]) ** 2, 0),
  IP: (a, b) => 1 - dot(a, b),
  COSINE: (a, b) => 1 - dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b)),
};

function setUp(changes) {
  const options = {
    algorithm: 'HNSW',
    type: 'FLOAT32',
    metric: 'L2',
    m: 8,
    efConstruction: 30,
    efRuntime: 30,
    epsilon: 0.01,
    ...changes,
  };
  const arena = new Arena();
  const index = new VectorIndex(arena, options, drawFrom(1).random);
  const encode = ENCODE[options.type];
  const query = (values, more = {}) => ({
    vector: encode(values),
    attributes: [],
    candidates: null,
    accepts: null,
    checkTime() {},
    claimHits() {},
    ...more,
  });
  return { arena, index, encode, query };
}

test.each(VECTOR_TYPES.flatMap((type) => METRICS.map((metric) => [type, metric])))(
  '%s vectors have the %s distances of the model',
  (type, metric) => {
    const { below } = drawFrom(2);
    for (const dimension of [3, 75]) {
      const { arena, index, encode, query } = setUp({ type, metric, dimension });
      const values = () => times(dimension, () => below(256) - (type === 'UINT8' ? 0 : 128));
      const model = new Map();
      for (let step = 0; step < tries(3000, 60); step++) {
        const doc = below(30);
        index.remove(doc);
        model.set(doc, times(below(4), values));
        index.add(doc, model.get(doc).map(encode));
      }
      const target = values();
      const expected = [...model]
        .map(([doc, vectors]) => [doc, Math.min(...vectors.map((vector) => DISTANCE[metric](vector, target)))])
        .sort((a, b) => a[1] - b[1])
        .slice(0, 5);
      const hits = { docs: expected.map(([doc]) => doc), distances: expected.map(([, d]) => expect.closeTo(d, 5)) };
      expect(index.nearest(query(target), 5)).toEqual(hits);
      if (metric !== 'IP') expect(index.within(query(target), expected[4][1] + 1e-5)).toEqual(hits);
      expect(arena.used).toBe(index.bytes);
      for (const doc of model.keys()) index.remove(doc);
      expect([arena.used, arena.reserved]).toEqual([0, 0]);
    }
  },
);

test.each(METRICS)('quantization does not change the results of a scan by %s', (metric) => {
  const { random } = drawFrom(3);
  const { index, encode, query } = setUp({ algorithm: 'FLAT', metric, dimension: 64 });
  // One large element leaves few bits for the others.
  const values = () => times(64, (i) => (i === 0 ? 8 : random() - 0.5));
  for (let doc = 0; doc < 300; doc++) index.add(doc, [encode(values())]);
  for (const target of times(30, values))
    expect(index.nearest(query(target), 40).docs).toEqual(index.nearest(query(target), 300).docs.slice(0, 40));
});

const DATA = {
  'uniform vectors': ({ random }) => times(8, random),
  'distant clusters': ({ random, below }) => times(8, (i) => random() + (i < 3 ? below(3) * 100 : 0)),
  'many duplicates': ({ random, below }) => times(8, random() < 0.7 ? drawFrom(below(20)).random : random),
  'vectors that 8 bits cannot tell apart': ({ random }) => times(64, (i) => 1000 + (i < 6 ? random() : 0)),
};

test.each(Object.entries(DATA))('a graph of %s keeps its recall while most of them are deleted', (_, make) => {
  const draw = drawFrom(4);
  const count = tries(30_000, 3300);
  const { arena, index, encode, query } = setUp({ dimension: make(draw).length });
  const check = () => {
    expect(faultsOf(index.graph)).toEqual([]);
    const found = times(40, () => make(draw)).flatMap((target) => {
      const tenth = index.nearest(query(target, { attributes: [['EF_RUNTIME', '1000000']] }), 10).distances[9];
      return index
        .nearest(query(target), 10)
        .distances.slice(0, 10)
        .filter((distance) => distance <= tenth);
    });
    expect(found.length / 400).toBeGreaterThan(0.95);
  };
  for (let doc = 0; doc < count; doc++) index.add(doc, [encode(make(draw))]);
  while (index.waiting > 200) index.work();
  check();
  for (let doc = 0; doc < count; doc++) if (doc % Math.floor(count / 1100) !== 0) index.remove(doc);
  check();
  index.free();
  expect(arena.used).toBe(0);
});

test('duplicates do not keep a search from the vectors around them', () => {
  const { random } = drawFrom(6);
  const { index, encode, query } = setUp({ dimension: 8, efRuntime: 10 });
  const vectors = times(2000, (doc) => times(8, doc % 10 === 9 ? random : drawFrom(doc % 10).random));
  for (const [doc, vector] of vectors.entries()) index.add(doc, [encode(vector)]);
  while (index.work());
  expect(vectors.filter((vector) => index.nearest(query(vector), 1).distances[0] > 0).length).toBe(0);
});

test('a graph answers filters, ranges and documents with many vectors as a scan does', () => {
  const { random } = drawFrom(5);
  const [graph, flat] = ['HNSW', 'FLAT'].map((algorithm) => setUp({ algorithm, dimension: 2, efRuntime: 12 }));
  for (let doc = 0; doc < 2000; doc++) {
    const vectors = doc === 1 ? times(40, () => [random() / 1e3, 0]) : [doc % 99 === 0 ? [NaN, 0] : times(2, random)];
    for (const { index, encode } of [graph, flat]) index.add(doc, vectors.map(encode));
  }
  while (graph.index.work());
  const filters = [
    {},
    { candidates: times(1500, (i) => i) },
    { candidates: [7, 99] },
    { accepts: (doc) => doc % 700 === 0 },
  ];
  for (const query of filters.map((filter) => flat.query([0, 0], filter))) {
    expect(graph.index.nearest(query, 5)).toEqual(flat.index.nearest(query, 5));
    for (const radius of [0.001, 0.5])
      expect(graph.index.within(query, radius)).toEqual(flat.index.within(query, radius));
  }
  expect(graph.index.nearest(flat.query([0, 0], filters[2]), 2).distances[1]).toBe(UNDEFINED_DISTANCE);
});

test('arrays share segments, keep their records when they move, and leave sparse segments', () => {
  const memory = VectorMemory.of(new Arena());
  const arrays = times(200, () => new Records(memory, 1 << 16));
  for (let round = 0; round < 3; round++)
    for (const [i, array] of arrays.entries()) array.setWord(array.append(), 0, i + round);
  while (arrays[0].count < 100) arrays[0].append();
  const segmentsOf = (list) => new Set(list.map((array) => array.segment)).size;
  expect(segmentsOf(arrays)).toBeLessThan(12);
  for (const [i, array] of arrays.entries()) array.truncate(i % 20 === 0 ? 3 : 0);
  const kept = arrays.filter((array) => array.count > 0);
  expect(kept.map((array) => times(3, (id) => array.word(id, 0)))).toEqual(
    times(10, (i) => times(3, (round) => i * 20 + round)),
  );
  expect(segmentsOf(kept)).toBeLessThan(3);
});

test('one of the first large arrays grows without moving or detaching its buffer', () => {
  const memory = VectorMemory.of(new Arena());
  for (let round = 0; round < 10; round++) {
    const array = new Records(memory, 1 << 18);
    array.append();
    const { u8 } = array.segment;
    array.reserve(100);
    expect(array.segment.u8 === u8).toBe(true);
    array.setWord(0, 0, 7);
    if (round === 0) array.reserve(300);
    expect([array.word(0, 0), array.segment.u8.length >= array.base + array.room]).toEqual([7, true]);
    array.truncate(0);
  }
});

test('a lack of memory leaves an index as it was', () => {
  const { arena, index, encode, query } = setUp({ dimension: 1 });
  index.add(0, [encode([5])]);
  arena.pool.canAllocate = () => false;
  expect(() => index.add(1, [encode([1])])).toThrow(OutOfMemoryError);
  expect(index.nearest(query([1]), 9)).toEqual({ docs: [0], distances: [16] });
});

test('vectors without clusters, whose graph has few triangles, find themselves', () => {
  const { random } = drawFrom(6);
  const { index, encode, query } = setUp({ metric: 'COSINE', dimension: 64, efConstruction: 60 });
  const vectors = times(3000, () => times(64, () => random() - 0.5));
  for (const [doc, vector] of vectors.entries()) index.add(doc, [encode(vector)]);
  while (index.waiting > 0) index.work();
  expect(faultsOf(index.graph)).toEqual([]);
  const missed = vectors.filter((vector, doc) => index.nearest(query(vector), 1).docs[0] !== doc);
  expect(missed.length).toBeLessThan(10);
});

test.each([32, 64])('IP finds the best of vectors with %i dimensions and unequal lengths, including 0', (dimension) => {
  const { random } = drawFrom(7);
  const { index, encode, query } = setUp({ metric: 'IP', dimension });
  const make = (length) => times(dimension, () => length * (random() - 0.5));
  for (let doc = 0; doc < 2500; doc++) index.add(doc, [encode(make(doc % 50 === 0 ? 0 : random() ** -0.5))]);
  while (index.waiting > 0) index.work();
  expect(faultsOf(index.graph)).toEqual([]);
  const found = times(40, () => make(1)).flatMap((target) => {
    const best = index.nearest(query(target, { attributes: [['EF_RUNTIME', '1000000']] }), 10).docs;
    return index.nearest(query(target), 10).docs.filter((doc) => best.includes(doc));
  });
  expect(found.length / 400).toBeGreaterThan(0.9);
});

test.each([
  ['2 % 2 to 20 times longer', 'IP', 16, 'random', 0.95],
  ['1 % 10 times longer', 'IP', 16, 'short first', 0.9],
  ['one tight cluster, far from the queries', 'L2', 16, 'random', 0.6],
  ['normalized', 'COSINE', 2, 'random', 0.5],
])('%s, by %s with M %i, %s: recall is above %f, also after deletions', (distribution, metric, m, order, least) => {
  const { index, encode, query } = setUp({ metric, m, dimension: 64, efRuntime: 10 });
  const { vectors, queries, recallOf } = dataOf({ distribution, metric, order, dimension: 64 }, 1500);
  const recall = () => recallOf(queries.map((target) => index.nearest(query(target), 10).docs));
  const link = (docs) => {
    for (const doc of docs) index.add(doc, [encode(vectors[doc])]);
    while (index.work());
  };
  link(vectors.keys());
  expect(recall()).toBeGreaterThan(least);
  const replaced = [...vectors.keys()].filter((doc) => doc % 3 === 0);
  for (const doc of replaced) index.remove(doc);
  link(replaced);
  expect(faultsOf(index.graph)).toEqual([]);
  expect(recall()).toBeGreaterThan(least);
});

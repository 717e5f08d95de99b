/** Seeded random commands for the VECTOR and GEOSHAPE fields of Search. */
import { blobOf, drawFrom, times } from './draw.mjs';

const bitsOf = (values) => new Uint32Array(new Float32Array(values).buffer);
const toFloat16 = (bits) =>
  bits << 1 === 0 ? 0 : ((bits >>> 16) & 0x8000) | (((bits & 0x7fffffff) >>> 13) - (112 << 10));
/** The values must be exact in the type. */
export const ENCODE = {
  FLOAT32: (values) => blobOf(new Float32Array(values)),
  FLOAT64: (values) => blobOf(new Float64Array(values)),
  FLOAT16: (values) => blobOf(Uint16Array.from(bitsOf(values), toFloat16)),
  BFLOAT16: (values) => blobOf(Uint16Array.from(bitsOf(values), (bits) => bits >>> 16)),
  INT8: (values) => blobOf(new Int8Array(values)),
  UINT8: (values) => blobOf(new Uint8Array(values)),
};
const ATTRIBUTES = [
  'EF_RUNTIME 99',
  'EF_RUNTIME 0',
  'EPSILON 9',
  'BATCH_SIZE 99',
  'HYBRID_POLICY ADHOC_BF',
  'HYBRID_POLICY x',
  'X 1',
];
const OPTIONS = 'M EF_RUNTIME EF_CONSTRUCTION EPSILON INITIAL_CAP BLOCK_SIZE TYPE DIM x'.split(' ');

export function vectorCommands(seed, length) {
  const { random, below, pick, maybe } = drawFrom(seed);
  const type = pick('FLOAT32', 'FLOAT32', 'FLOAT64', 'FLOAT16', 'BFLOAT16');
  // The oracle rounds a 16-bit vector again after normalizing it.
  const metric = type.endsWith('16') ? pick('L2', 'IP') : pick('L2', 'IP', 'COSINE');
  const dimension = pick(2, 5, 17, 70);
  const path = pick(null, '$.v', '$.v[*]');
  const common = ['TYPE', type, 'DIM', dimension, 'DISTANCE_METRIC', metric];
  const field = pick(['FLAT', 6, ...common], ['HNSW', 10, ...common, 'EF_RUNTIME', 200, 'EPSILON', 1e9]);
  const values = (unit = 64) => times(dimension + (random() < 0.03), () => (below(255) - 127.5) / unit);
  const write = () => {
    const [key, t] = [`d${below(14)}`, pick('x', 'y')];
    if (random() < 0.15) return ['DEL', key];
    if (path === null) return ['HSET', key, 't', t, ...maybe(0.9, 'v', ENCODE[type](values()))];
    const v = path === '$.v' ? values(100) : times(1 + below(3), () => values(100));
    return ['JSON.SET', key, '$', JSON.stringify({ t, v: random() < 0.9 ? v : pick(null, [], 'x', undefined) })];
  };
  const search = () => {
    const attributes = [...maybe(0.2, pick(...ATTRIBUTES)), ...maybe(0.1, pick(...ATTRIBUTES))];
    const named = [...attributes, 'YIELD_DISTANCE_AS d'].map((text) => `$${text.replace(' ', ':')}`).join(';');
    const radius = random() * (metric === 'L2' ? 4 * dimension : 2);
    const knn = `${pick('*', '@t:{x}', '(-@t:{x})')}=>[KNN ${below(9)} @v $q`;
    const queries = [`${knn} ${attributes.join(' ')} AS d]`, `${knn}]=>{${named}}`];
    // The oracle's graph loses vectors in a range query if distances are negative.
    if (metric !== 'IP' || field[0] === 'FLAT')
      queries.push(`${pick('', '@t:{y} ')}@v:[VECTOR_RANGE ${radius} $q]=>{${named}}`);
    return [
      'FT.SEARCH',
      'i',
      pick(...queries),
      ...'SORTBY d RETURN 1 d DIALECT 2 PARAMS 2 q'.split(' '),
      ENCODE[type](values()),
    ];
  };
  const odd = (i) => [
    'FT.CREATE',
    `odd${i}`,
    ...'PREFIX 1 none SCHEMA v VECTOR'.split(' '),
    pick('FLAT', 'hnsw', 'hnsw', 'x'),
    pick(8, 8, 8, 2, 7, 10),
    ...common,
    pick(...OPTIONS),
    pick(0, 4, -1, 'x'),
  ];
  const schema = path === null ? 'SCHEMA t TAG v' : `ON JSON SCHEMA $.t AS t TAG ${path} AS v`;
  const create = ['FT.CREATE', 'i', ...schema.split(' '), 'VECTOR', ...field];
  return [create, ...times(3, odd), ...times(12, write), ...times(length, () => pick(write, search)())];
}

/** Flat shapes are on a small grid, so that they often touch. Spherical ones are in general position. */
export function shapeCommands(seed, length) {
  const { random, below, pick } = drawFrom(seed);
  const isFlat = seed % 3 > 0;
  const [east, north] = [pick(-70, 0, 179.97), pick(-50, 0, 70)];
  const degrees = (origin, n) => (((origin + (n + random() / 2) / 100 + 180) % 360) - 180).toFixed(6);
  const point = ([x, y]) => (isFlat ? `${x} ${y}` : `${degrees(east, x)} ${degrees(north, y)}`);
  const ring = (corners) => {
    const points = corners.map(point);
    return `(${[...points, points[0]].join(', ')})`;
  };
  const box = (x, y, w, h) => ring(times(4, (i) => [x + (i % 3 > 0 ? w : 0), y + (i > 1 ? h : 0)]));
  const shape = () =>
    pick(
      `POINT(${point([below(8), below(8)])})`,
      `POLYGON(${ring(times(3 + below(3), () => [below(8), below(8)]))})`,
      `POLYGON (${box(below(4), below(4), 1 + below(4), 1 + below(4))})`,
      `POLYGON(${box(0, 0, 7, 7)}, ${box(1 + below(3), 1 + below(3), 1 + below(4), 1 + below(3))})`,
    );
  const write = () => (random() < 0.1 ? ['DEL', `d${below(20)}`] : ['HSET', `d${below(20)}`, 'g', shape()]);
  const search = () => {
    const query = `@g:[${pick('WITHIN', 'CONTAINS', 'INTERSECTS', 'DISJOINT')} $s]`;
    return ['FT.SEARCH', 'i', query, ...'RETURN 1 g LIMIT 0 99 DIALECT 3 PARAMS 2 s'.split(' '), shape()];
  };
  const create = ['FT.CREATE', 'i', 'SCHEMA', 'g', 'GEOSHAPE', isFlat ? 'FLAT' : 'SPHERICAL'];
  return [create, ...times(15, write), ...times(length, () => pick(write, search, search)())];
}

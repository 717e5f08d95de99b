/** The data on which the recall of HNSW is measured: distributions, metrics, values of M and insertion orders. */
import { drawFrom, times } from './draw.mjs';

export const K = 10;
export const EF_CONSTRUCTION = 100;
const QUERIES = 200;
const CLUSTERS = 30;
/** Embeddings vary in far fewer directions than they have dimensions. */
const RANK = 16;

function dot(a, b) {
  let sum = 0;
  for (let i = 0; i < a.length; i++) sum += a[i] * b[i];
  return sum;
}

const scaled = (vector, factor) => vector.map((x) => x * factor);
const unit = (vector) => scaled(vector, 1 / Math.sqrt(dot(vector, vector)));

function shapesOf(dimension, random) {
  const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const noise = (length = dimension) => Float32Array.from({ length }, normal);
  const basis = times(dimension, () => noise(RANK));
  const centers = times(CLUSTERS, () => noise());
  const embedding = () => {
    const latent = noise(RANK);
    return unit(noise().map((x, i) => x + dot(basis[i], latent)));
  };
  const near = (cluster, spread) => noise().map((x, i) => centers[cluster][i] + spread * x);
  return { random, normal, noise, embedding, near };
}

/** Each makes a vector. `cluster` is a random index. A query is such a vector, scaled to length 1. */
const DISTRIBUTIONS = {
  normalized: ({ embedding }) => embedding(),
  '2 % 1.3 times longer': ({ embedding, random }) => scaled(embedding(), random() < 0.02 ? 1.3 : 1),
  '2 % 2 to 20 times longer': ({ embedding, random }) => scaled(embedding(), random() < 0.02 ? 2 + 18 * random() : 1),
  '1 % 10 times longer': ({ embedding, random }) => scaled(embedding(), random() < 0.01 ? 10 : 1),
  'varying lengths': ({ embedding, normal }) => scaled(embedding(), Math.exp(normal())),
  positive: ({ noise, random }) => scaled(unit(noise().map(Math.abs)), 0.1 + random()),
  'one tight cluster': ({ near }) => scaled(near(0, 0.01), 1 / 8),
  'one tight cluster, far from the queries': ({ near }) => scaled(near(0, 0.01), 1 / 4),
  clusters: ({ near }, cluster) => scaled(near(cluster, 0.5), 1 / 8),
  'clusters, 2 % longer': ({ near, random }, cluster) => scaled(unit(near(cluster, 0.5)), random() < 0.02 ? 3 : 1),
};

const ORDERS = {
  random: () => 0,
  'short first': (a, b) => a.length - b.length,
  'long first': (a, b) => b.length - a.length,
  'by cluster': (a, b) => a.cluster - b.cluster,
};

const DISTANCES = {
  L2: (query, { vector, length }) => length * length - 2 * dot(query, vector),
  IP: (query, { vector }) => -dot(query, vector),
  COSINE: (query, { vector, length }) => -dot(query, vector) / length,
};

/** Leaves out the cases that repeat another, such as an order by length where lengths do not count. */
function isDistinct({ distribution, metric, m, order }) {
  const isClustered = distribution.startsWith('clusters');
  if (order === 'by cluster' && !isClustered) return false;
  if (order.endsWith('first') && (metric === 'COSINE' || distribution === 'normalized' || m < 16)) return false;
  return metric !== 'COSINE' || !/longer|lengths|far/.test(distribution);
}

/** From 64 dimensions on, the graph is built from an 8-bit copy. The cases alternate between fewer and more. */
export const CASES = Object.keys(DISTRIBUTIONS)
  .flatMap((distribution) => Object.keys(DISTANCES).map((metric) => ({ distribution, metric })))
  .flatMap((row) => [16, 4, 2].flatMap((m) => Object.keys(ORDERS).map((order) => ({ ...row, m, order }))))
  .filter(isDistinct)
  .map((row, i) => ({ ...row, dimension: i % 2 === 0 ? 64 : 48 }));

export const titleOf = ({ distribution, metric, m, order }) => `${distribution}, ${metric}, M ${m}, ${order}`;

/** The vectors in the order of insertion, the queries, and the recall of the indexes found for them. */
export function dataOf({ distribution, metric, order, dimension }, count, seed = 1) {
  const { random, below } = drawFrom(seed);
  const shapes = shapesOf(dimension, random);
  const make = () => {
    const cluster = below(CLUSTERS);
    const vector = DISTRIBUTIONS[distribution](shapes, cluster);
    return { vector, cluster, length: Math.sqrt(dot(vector, vector)) };
  };
  const items = times(count, make).sort(ORDERS[order]);
  const queries = times(QUERIES, () => (distribution.includes('far') ? shapes.embedding() : unit(make().vector)));
  const distance = DISTANCES[metric];
  const bounds = queries.map((query) => new Float64Array(items.map((item) => distance(query, item))).sort()[K - 1]);
  const hitsOf = (found, i) => found.slice(0, K).filter((at) => distance(queries[i], items[at]) <= bounds[i]);
  return {
    vectors: items.map(({ vector }) => vector),
    queries,
    recallOf: (results) => results.flatMap(hitsOf).length / (K * QUERIES),
  };
}

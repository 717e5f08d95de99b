/**
 * `--parts vector-size`: many small indexes, building a FLAT index, and narrow HNSW queries.
 * The vectors are generated, so these rows need no embedding model. `--parts vectors` uses real embeddings.
 */
import { blobOf, times } from '../../test/conformance/vectors/draw.mjs';
import { dataOf } from '../../test/conformance/vectors/recall-cases.mjs';
import { until } from '../../test/support/until.mjs';
import { DIMENSION } from './data.mjs';
import { Comparison } from './vectors.mjs';

const INDEXES = 2000;
const VECTORS_PER_INDEX = 10;
const VECTORS = INDEXES * VECTORS_PER_INDEX;

const OPTIONS = `6 TYPE FLOAT32 DIM ${DIMENSION} DISTANCE_METRIC COSINE`;

const create = (name, algorithm) =>
  `FT.CREATE ${name} PREFIX 1 ${name}: SCHEMA v VECTOR ${algorithm} ${OPTIONS}`.split(' ');

export async function measureVectorSize({ rounds, scale }, verdicts) {
  const count = Math.ceil(VECTORS * scale);
  const indexes = Math.ceil(count / VECTORS_PER_INDEX);
  const data = dataOf({ distribution: 'normalized', metric: 'COSINE', order: 'random', dimension: DIMENSION }, count);
  const writes = (prefixOf) => data.vectors.map((vector, i) => ['HSET', `${prefixOf(i)}:${i}`, 'v', blobOf(vector)]);
  const rest = 'NOCONTENT TIMEOUT 0 DIALECT 2 PARAMS 2 q'.split(' ');
  const knn = (option) =>
    data.queries.map((q) => ['FT.SEARCH', 'i', `*=>[KNN 10 @v $q ${option}]`, ...rest, blobOf(q)]);
  const table = new Comparison(`${count} generated vectors`, rounds, verdicts);
  const restart = async () => {
    await table.each((each) => each.stop());
    await table.start(['search']);
  };

  await table.start(['search']);
  const many = [...times(indexes, (i) => create(`t${i}`, 'HNSW')), ...writes((i) => `t${i % indexes}`)];
  const ms = await table.each(async (each) => ((await each.cost(many)) * many.length) / 1000);
  table.row(`${indexes} indexes of ${VECTORS_PER_INDEX} vectors, ms`, 'vector command', ms);
  const mib = await table.each(async (each) => (await each.memory())[1] / 2 ** 20);
  table.row('the same, resident MiB', 'memory of a type', mib, mib[0] / mib[1]);

  await restart();
  await table.each((each) => each.send([create('i', 'FLAT')]));
  await table.writes(
    'FLAT build',
    writes(() => 'i'),
  );
  const truth = await table.pair[1].names(knn(''));

  await restart();
  await table.each((each) => each.send([create('i', 'HNSW'), ...writes(() => 'i')]));
  const isLinked = async () => (await table.pair[0].info('search', 'search_vectors_waiting')) === 0;
  await until(isLinked, { intervalMs: 250, timeoutMs: 3_600_000 });
  await table.search('HNSW', (ef) => knn(`EF_RUNTIME ${ef}`), truth, [10]);
  await table.each((each) => each.stop());
  return Object.entries(table.figures).map(([name, figure]) => ({ name, ...figure }));
}

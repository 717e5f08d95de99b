/**
 * Measures the recall of HNSW in sextet and in the real Search module, for each case of recall-cases.mjs. sextet must
 * not be more than 0.03 below the real module, at a narrow and at a wide search.
 *
 *   --only PATTERN   the cases whose title matches
 *   --shard I/N      every N-th case
 *   --count N        the vectors of a case. Default: 4000
 *   --seed N         Default: 1
 */
import { parseArgs } from 'node:util';
import { Checks, expect } from '../../support/checks.mjs';
import { Client } from '../../support/client.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { decode } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { finish } from '../../support/harness.mjs';
import { startWithModules } from '../modules/real-modules.mjs';
import { blobOf } from './draw.mjs';
import { CASES, dataOf, EF_CONSTRUCTION, K, titleOf } from './recall-cases.mjs';

const TOLERANCE = 0.03;
const WIDTHS = [10, 50];

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    shard: { type: 'string', default: '1/1' },
    count: { type: 'string', default: '4000' },
    seed: { type: 'string', default: '1' },
  },
});

async function recalls(client, { dimension, metric, m }, { vectors, queries, recallOf }) {
  const field = `HNSW 10 TYPE FLOAT32 DIM ${dimension} DISTANCE_METRIC ${metric} M ${m}`;
  await client.call('FLUSHALL');
  await client.call(...`FT.CREATE i SCHEMA v VECTOR ${field} EF_CONSTRUCTION ${EF_CONSTRUCTION}`.split(' '));
  await client.pipeline(vectors.map((vector, i) => ['HSET', i, 'v', blobOf(vector)]));
  // Vectors that are not linked yet would be found by a scan.
  const isLinked = async () => !/search_vectors_waiting:[1-9]/.test(await client.call('INFO', 'search'));
  await until(isLinked, { intervalMs: 50, timeoutMs: 600_000 });
  const results = [];
  for (const width of WIDTHS) {
    const search = ['FT.SEARCH', 'i', `*=>[KNN ${K} @v $q EF_RUNTIME ${width}]`, 'NOCONTENT', 'TIMEOUT', 0];
    const commands = queries.map((query) => [...search, 'DIALECT', 2, 'PARAMS', 2, 'q', blobOf(query)]);
    results.push(recallOf((await client.pipeline(commands)).map((reply) => decode(reply).slice(1).map(Number))));
  }
  return results;
}

await finish(async () => {
  const checks = new Checks();
  const servers = await Promise.all(['ours', 'redis8'].map((kind) => startWithModules(['search'], { kind })));
  const clients = await Promise.all(servers.map(({ port }) => Client.connect(port)));
  const [shard, shards] = options.shard.split('/').map(Number);
  const rows = CASES.filter((row, i) => i % shards === shard - 1 && new RegExp(options.only).test(titleOf(row)));
  for (const row of rows) {
    await checks.check(titleOf(row), async () => {
      const data = dataOf(row, Number(options.count), Number(options.seed));
      const [ours, real] = await Promise.all(clients.map((client) => recalls(client, row, data)));
      const figures = WIDTHS.map((width, i) => `EF ${width} ${ours[i].toFixed(3)} / ${real[i].toFixed(3)}`).join(', ');
      expect(
        ours.every((recall, i) => recall >= real[i] - TOLERANCE),
        `sextet / real: ${figures}`,
      );
      return figures;
    });
  }
  for (const client of clients) client.close();
  checks.printSummary();
}, stopAll);

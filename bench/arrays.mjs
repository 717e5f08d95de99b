/** `--parts arrays`: CPU time at depth 16, and the memory and stalls of a million elements, beside Redis 8.8. */
import { drawFrom, times } from '../test/conformance/vectors/draw.mjs';
import { runBenchmark } from './throughput.mjs';
import { Comparison } from './wordnet/vectors.mjs';

const REQUESTS = 200_000;
const PIPELINED = ['ARGET big __rand_int__', 'ARSET big __rand_int__ 7', 'ARINSERT log abc', 'ARRING ring 1000 abc'];
const STALLS = [
  'AROP big 0 999999 SUM',
  'ARGREP big - + MATCH x',
  'COPY big b REPLACE',
  'ARRING b 999999 x',
  'DUMP big',
];

export async function measureArrays(verdicts) {
  const table = new Comparison('Arrays', 1, verdicts);
  await table.start([]);
  const fill = times(1000, (i) => ['ARSET', 'big', i * 1000, ...times(1000, (k) => i + k)]);
  const bytes = await table.each(async (each) => (await each.load(fill)).used / 1000);
  table.row('used bytes per element', 'memory of a type', bytes, bytes[0] / bytes[1]);
  for (const line of PIPELINED) {
    const run = async ({ server }) =>
      (await runBenchmark(server, REQUESTS, ['-P', 16, ...line.split(' ')])).cpuUs / REQUESTS;
    await run(table.pair[0]); // warms up the JIT compiler
    table.row(`${line}, µs`, 'array command', await table.each(run));
  }
  // The first run includes V8's compilation.
  for (const run of ['first', 'second']) {
    const stall = async (name, commandOf) => {
      const costs = await table.each(async (each) => (await each.cost([await commandOf(each)])) / 1000);
      table.row(`${name}, ${run} run, ms`, 'array command', costs);
    };
    for (const line of STALLS) await stall(line, () => line.split(' '));
    await stall('RESTORE', async (each) => {
      const [dump] = await each.send([['DUMP', 'big']]);
      return ['RESTORE', run, 0, dump.subarray(dump.indexOf('\n') + 1, -2)];
    });
  }
  const { below } = drawFrom(1);
  const scattered = times(500, () => ['ARMSET', 'scattered', ...times(1000, () => [below(2 ** 33), 1]).flat()]);
  table.row('ARMSET of 1,000 scattered indexes, µs', 'array command', await table.each((each) => each.cost(scattered)));
  await table.each((each) => each.stop());
  return table.figures;
}

/** `--parts arrays`: CPU time at depth 16, and the memory and stalls of a million elements, beside Redis 8.8. */
import { times } from '../test/conformance/vectors/draw.mjs';
import { runBenchmark } from './throughput.mjs';
import { Comparison } from './wordnet/vectors.mjs';

const REQUESTS = 200_000;
const PIPELINED = ['ARGET big __rand_int__', 'ARSET big __rand_int__ 7', 'ARINSERT log abc', 'ARRING ring 1000 abc'];
const STALLS = ['AROP big 0 999999 SUM', 'ARGREP big - + MATCH x', 'COPY big b', 'ARRING b 999999 x', 'DUMP big'];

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
  for (const line of STALLS)
    table.row(
      `${line}, ms`,
      'array command',
      await table.each(async (each) => (await each.cost([line.split(' ')])) / 1000),
    );
  await table.each((each) => each.stop());
  return table.figures;
}

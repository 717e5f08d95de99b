/** `--parts timeseries`: CPU time at depth 16, memory, and the stalls of a million samples, beside RedisTimeSeries. */
import { drawFrom, times } from '../test/conformance/vectors/draw.mjs';
import { median } from './numbers.mjs';
import { runBenchmark } from './throughput.mjs';
import { Comparison } from './wordnet/vectors.mjs';

const START = 1_700_000_000_000;
const BAR = 'time series command';
/** With the number of requests. There are 10,000 small series in groups of 20, with 100 samples each. */
const PIPELINED = [
  ['TS.ADD now * 21.5 ON_DUPLICATE LAST', 100_000],
  ['TS.INCRBY counter 1', 100_000],
  ['TS.GET big', 200_000],
  ['TS.RANGE s1 - +', 10_000],
  ['TS.RANGE s1 - + AGGREGATION avg 10000', 30_000],
  ['TS.REVRANGE big - + COUNT 10', 20_000],
  ['TS.QUERYINDEX group=1', 20_000],
  ['TS.MGET FILTER group=1', 10_000],
  ['TS.MRANGE - + AGGREGATION max 50000 FILTER group=1', 4000],
];
const STALLS = ['TS.RANGE big - +', 'TS.RANGE big - + AGGREGATION avg 3600000', 'COPY big b REPLACE', 'DUMP big'];

const { below } = drawFrom(1);
const sample = (key, i) => [key, START + 1000 * i, (200 + below(20)) / 10];
const batch = (key, first) => ['TS.MADD', ...times(100, (i) => sample(key, first + i)).flat()];

async function measureWrites(table) {
  const load = (commands) => table.each((each) => each.load(commands));
  const memory = (name, [ours, real], scale) =>
    table.row(name, 'memory of a type', [ours.used * scale, real.used * scale], ours.used / real.used);
  const speed = (name, [ours, real]) => table.row(`${name}, µs`, BAR, [ours.cost, real.cost]);
  const small = (i) => [['TS.CREATE', `s${i}`, 'LABELS', 'id', i, 'group', i % 500], batch(`s${i}`, 0)];
  memory('used bytes per series of 100 samples', await load(times(10_000, small).flat()), 2);
  await load(['big', 'raw', 'minutes'].map((key) => ['TS.CREATE', key]));
  const big = await load(times(10_000, (i) => batch('big', 100 * i)));
  memory('used bytes per sample of a large series', big, 1 / 100);
  speed('TS.MADD of 100 samples', big);
  await load([['TS.CREATERULE', 'raw', 'minutes', 'AGGREGATION', 'avg', 60_000]]);
  for (const [name, key] of Object.entries({ 'TS.ADD of a new sample': 'plain', 'TS.ADD with a rule': 'raw' })) {
    const add = (first) => load(times(100_000, (i) => ['TS.ADD', ...sample(key, first + i)]));
    await add(0); // warms up the JIT compiler
    speed(name, await add(100_000));
  }
}

export async function measureTimeSeries(verdicts) {
  const table = new Comparison('Time series', 1, verdicts);
  await table.start(['timeseries']);
  await measureWrites(table);
  for (const [line, requests] of PIPELINED) {
    const run = async ({ server }) =>
      (await runBenchmark(server, requests, ['-P', 16, ...line.split(' ')])).cpuUs / requests;
    await run(table.pair[0]);
    table.row(`${line}, µs`, BAR, await table.each(run));
  }
  for (const line of STALLS) {
    const run = async (each) => (await each.cost([line.split(' ')])) / 1000;
    const typical = async (each) => median([await run(each), await run(each), await run(each)]);
    table.row(`${line}, ms`, BAR, await table.each(typical));
  }
  await table.each((each) => each.stop());
  return table.figures;
}

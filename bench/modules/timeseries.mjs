/** `--parts timeseries`: CPU time at depth 16, memory, and the stalls of a million samples, beside RedisTimeSeries. */
import { drawFrom, times } from '../../test/conformance/vectors/draw.mjs';
import { TypeComparison } from './value-type.mjs';

const START = 1_700_000_000_000;
/** With the number of requests. There are 10,000 small series in groups of 20, with 100 samples each. */
const PIPELINED = [
  ['TS.ADD now * 21.5 ON_DUPLICATE LAST', 100_000],
  ['TS.INCRBY counter 1', 100_000],
  ['TS.GET big', 200_000],
  ['TS.RANGE s1 - +', 4000],
  ['TS.RANGE s1 - + AGGREGATION avg 10000', 16_000],
  ['TS.REVRANGE big - + COUNT 10', 8000],
  ['TS.QUERYINDEX group=1', 8000],
  ['TS.MGET FILTER group=1', 4000],
  ['TS.MRANGE - + AGGREGATION max 50000 FILTER group=1', 1600],
];
const STALLS = ['TS.RANGE big - +', 'TS.RANGE big - + AGGREGATION avg 3600000'];

const { below } = drawFrom(1);
const sample = (key, i) => [key, START + 1000 * i, (200 + below(20)) / 10];
const batch = (key, first) => ['TS.MADD', ...times(100, (i) => sample(key, first + i)).flat()];

async function measureWrites(table) {
  const load = (commands) => table.each((each) => each.load(commands));
  const memory = (name, [ours, real], scale) =>
    table.row(name, 'memory of a type', [ours.used * scale, real.used * scale], ours.used / real.used);
  const small = (i) => [['TS.CREATE', `s${i}`, 'LABELS', 'id', i, 'group', i % 500], batch(`s${i}`, 0)];
  memory('used bytes per series of 100 samples', await load(times(10_000, small).flat()), 2);
  await load(['big', 'batches', 'raw', 'minutes'].map((key) => ['TS.CREATE', key]));
  const big = await load(times(10_000, (i) => batch('big', 100 * i)));
  memory('used bytes per sample of a large series', big, 1 / 100);
  const appends = (name, count, commandOf) =>
    table.repeated(`${name}, µs`, (each, run) => each.cost(times(count, (i) => commandOf(run * count + i))));
  await appends('TS.MADD of 100 samples', table.scaled(1500), (i) => batch('batches', 100 * i));
  await load([['TS.CREATERULE', 'raw', 'minutes', 'AGGREGATION', 'avg', 60_000]]);
  for (const [name, key] of Object.entries({ 'TS.ADD of a new sample': 'plain', 'TS.ADD with a rule': 'raw' }))
    await appends(name, table.scaled(40_000), (i) => ['TS.ADD', ...sample(key, i)]);
}

export async function measureTimeSeries(size, verdicts) {
  const table = new TypeComparison('Time series', 'time series command', size, verdicts);
  await table.start(['timeseries']);
  await measureWrites(table);
  for (const [line, requests] of PIPELINED) await table.pipelined(line, requests);
  for (const line of STALLS) await table.stall(line);
  await table.copies();
  await table.each((each) => each.stop());
  return table.figures;
}

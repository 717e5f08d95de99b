/** `--parts arrays`: CPU time at depth 16, and the memory and stalls of a million elements, beside Redis 8.8. */
import { drawFrom, times } from '../../test/conformance/vectors/draw.mjs';
import { TypeComparison } from './value-type.mjs';

const REQUESTS = 200_000;
const PIPELINED = ['ARGET big __rand_int__', 'ARSET big __rand_int__ 7', 'ARINSERT log abc', 'ARRING ring 1000 abc'];

export async function measureArrays(size, verdicts) {
  const table = new TypeComparison('Arrays', 'array command', size, verdicts);
  await table.start([]);
  const fill = times(1000, (i) => ['ARSET', 'big', i * 1000, ...times(1000, (k) => i + k)]);
  const bytes = await table.each(async (each) => (await each.load(fill)).used / 1000);
  table.row('used bytes per element', 'memory of a type', bytes, bytes[0] / bytes[1]);
  for (const line of PIPELINED) await table.pipelined(line, REQUESTS);
  for (const line of ['AROP big 0 999999 SUM', 'ARGREP big - + MATCH x', 'ARGREP big - + MATCH 7777'])
    await table.stall(line);
  await table.copies();
  await table.stall('ARRING that shrinks a ring', async (each) => {
    await each.client.call('COPY', 'big', 'b', 'REPLACE');
    return ['ARRING', 'b', 999_999, 'x'];
  });
  const { below } = drawFrom(1);
  const scattered = times(table.scaled(500), () => [
    'ARMSET',
    'scattered',
    ...times(1000, () => [below(2 ** 33), 1]).flat(),
  ]);
  await table.repeated('ARMSET of 1,000 scattered indexes, µs', async (each) => {
    await each.client.call('FLUSHALL');
    return each.cost(scattered);
  });
  await table.each((each) => each.stop());
  return table.figures;
}

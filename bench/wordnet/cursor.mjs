/** Exports the index `nouns` through a cursor. `--scale 2.5` makes that about 200,000 hashes. */
import { median } from '../numbers.mjs';

/** Returns the CPU microseconds of the first page, and of each row of the whole export. */
export async function measureCursor(client, count, rounds, cpuMicros) {
  const firsts = [];
  const totals = [];
  // The first round warms up.
  for (let round = 0; round <= rounds; round++) {
    const before = await cpuMicros();
    // The TIMEOUT is the default one, which every page must meet.
    let [page, id] = await client.call('FT.AGGREGATE', 'nouns', '*', 'LOAD', '*', 'WITHCURSOR', 'TIMEOUT', 500);
    firsts.push((await cpuMicros()) - before);
    let rows = page.length - 1;
    for (; id !== 0; rows += page.length - 1) [page, id] = await client.call('FT.CURSOR', 'READ', 'nouns', id);
    totals.push((await cpuMicros()) - before);
    if (rows !== count) throw new Error(`The cursor returned ${rows} of ${count} documents`);
  }
  return { first: median(firsts.slice(1)), each: median(totals.slice(1)) / count };
}

/** Snapshots of scenario traces, so that a change in behaviour appears as a diff. Update them with `-u`. */
import { expect, test } from 'vitest';
import { SCENARIOS, traceScenario } from '../../src/sim/scenarios/table.js';

test.each(SCENARIOS.map((scenario) => [scenario.name, scenario] as const))(
  'the trace of scenario %s matches its snapshot',
  async (name, scenario) => {
    const { lines } = traceScenario(scenario);
    expect(lines.filter((line) => line.startsWith('INVARIANT VIOLATED'))).toEqual([]);
    await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(`traces/${name}.txt`);
  },
);

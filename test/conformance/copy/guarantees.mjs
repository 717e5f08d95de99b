/**
 * The six guarantees of docs/operate/COPY.md, checked with the CLI against real servers, sentinels and "managed"
 * servers.
 *
 *   --server KIND   real, valkey, redis8 or ours. Default: real
 *   --only A,B      the cases whose names contain one of these texts
 *   --verbose       print the output of every command
 */
import { parseArgs } from 'node:util';
import { Checks } from '../../support/checks.mjs';
import { CUTOVER } from './guarantees/cutover.mjs';
import { FOLLOWING } from './guarantees/following.mjs';
import { PLANNING } from './guarantees/planning.mjs';
import { Scene } from './guarantees/scene.mjs';
import { SILENT_WRITES } from './guarantees/silent-writes.mjs';
import { SOURCE } from './guarantees/source.mjs';
import { WRITING } from './guarantees/writing.mjs';

const { values: options } = parseArgs({
  options: {
    server: { type: 'string', default: 'real' },
    only: { type: 'string', default: '' },
    verbose: { type: 'boolean', default: false },
  },
});

const all = Object.entries({ ...PLANNING, ...WRITING, ...CUTOVER, ...FOLLOWING, ...SILENT_WRITES, ...SOURCE });
const wanted = options.only.split(',');
const unknown = wanted.find((text) => !all.some(([name]) => name.includes(text)));
if (unknown !== undefined) throw new Error(`No case matches "${unknown}". Cases: ${all.map(([name]) => name)}`);

const checks = new Checks();
for (const [name, run] of all.filter(([name]) => wanted.some((text) => name.includes(text)))) {
  const scene = new Scene(options.server);
  const isPassed = await checks.check(name, () => run(scene));
  await scene.close();
  if (!isPassed || options.verbose) console.log(scene.transcript());
}
checks.printSummary();

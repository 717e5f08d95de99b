/**
 * Runs the parts listed in `test/parts.mjs`, and ends with the line `N passed, N failed`.
 *
 *   npm run test:long                   every part at full length, one at a time
 *   npm run test:long -- rdb vitest     the parts with these names; `rdb` also selects `rdb-fuzz` and the like
 *   npm run test:long -- --list         prints the parts and their commands
 *   npm run test:long -- --ci [names]   the slices of `.ci/run`, in parallel lanes; named parts run even out of turn
 *   npm run test:long -- --ci --rotation N   the slices of the run that printed this number
 *
 * A failing part does not stop the others. The output of each part is kept in `build/parts/<name>.txt`.
 */
import { join } from 'node:path';
import { getSuite } from '../test/conformance/suite.mjs';
import { PARTS } from '../test/parts.mjs';
import { printSummary } from '../test/support/checks.mjs';
import { exitWithUsageError, parseCommandLine } from './command-line.mjs';
import { runParts, selectParts, stopParts } from './part-runner.mjs';
import { hasTurn, rotate, rotationOf } from './rotation.mjs';

const ROOT = join(import.meta.dirname, '..');

function printList(parts, ci) {
  for (const part of parts) {
    console.log(`${part.name.padEnd(25)} ${part.about}`);
    if (ci && !part.ci) console.log(`${' '.repeat(27)} No slice: ${part.noSlice}`);
    for (const command of ci ? (part.ci?.commands ?? []) : part.long)
      console.log(`${' '.repeat(27)} ${command.replace(/^(\w+=\S* )*/, '$&node ')}`);
  }
}

function readOptions() {
  try {
    const options = {
      ci: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      rotation: { type: 'string' },
    };
    const { values, positionals } = parseCommandLine(import.meta.filename, { options, allowPositionals: true });
    if (values.rotation !== undefined && !(values.ci && /^\d{1,15}$/.test(values.rotation)))
      throw new Error('--rotation needs --ci and a whole number.');
    return { ...values, selected: selectParts(PARTS, positionals), isNamed: positionals.length > 0 };
  } catch (error) {
    exitWithUsageError(error.message);
  }
}

const { ci, list, selected, isNamed, rotation = rotationOf(ROOT) } = readOptions();
const waiting = ci && !isNamed ? selected.filter((part) => !hasTurn(part, Number(rotation))) : [];
const parts = selected.filter((part) => !waiting.includes(part)).map((part) => rotate(part, Number(rotation)));
const repeatHint = `Rotation ${rotation}. To repeat a part: npm run test:long -- --ci --rotation ${rotation} NAME`;
if (ci) console.log(repeatHint);
if (waiting.length > 0) console.log(`Left to other commits: ${waiting.map(({ name }) => name).join(', ')}`);
if (list) printList(parts, ci);
else {
  if (ci)
    printList(
      parts.filter((part) => !part.ci || part.ci.rotates),
      ci,
    );
  // The lanes share the official suite, so it is downloaded before they start.
  if (ci && parts.some(({ name }) => name.startsWith('official-'))) getSuite();
  // One lane must not rebuild dist/ while the other copies it.
  if (ci) process.env.SEXTET_SKIP_BUILD = '1';
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, stopParts);
  const options = { ci, cwd: ROOT, logDirectory: join(ROOT, 'build', 'parts'), print: console.log };
  const { passed, failed } = await runParts(
    parts.filter((part) => !ci || part.ci),
    options,
  );
  console.log(ci && failed > 0 ? `\n${repeatHint}\n` : '');
  printSummary(passed, failed);
}

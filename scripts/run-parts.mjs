/**
 * Runs the parts listed in `test/parts.mjs`, and ends with the line `N passed, N failed`.
 *
 *   npm run test:long                   every part at full length, one at a time
 *   npm run test:long -- rdb vitest     the parts with these names; `rdb` also selects `rdb-fuzz` and the like
 *   npm run test:long -- --list         prints the parts and their commands
 *   npm run test:long -- --ci [names]   the slices of `.ci/run`, in parallel lanes
 *
 * A failing part does not stop the others. The output of each part is kept in `build/parts/<name>.txt`.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { getSuite } from '../test/conformance/suite.mjs';
import { PARTS } from '../test/parts.mjs';
import { runParts, selectParts, stopParts } from './part-runner.mjs';

const ROOT = join(import.meta.dirname, '..');

function printList(parts, ci) {
  for (const part of parts) {
    console.log(`${part.name.padEnd(25)} ${part.about}`);
    for (const command of ci ? part.ci.commands : part.long)
      console.log(`${' '.repeat(27)} ${command.replace(/^(\w+=\S* )*/, '$&node ')}`);
  }
}

function parseCommandLine() {
  try {
    const options = { ci: { type: 'boolean', default: false }, list: { type: 'boolean', default: false } };
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    return { ...values, parts: selectParts(values.ci ? PARTS.filter((part) => part.ci) : PARTS, positionals) };
  } catch (error) {
    console.error(`${error.message}\nUsage: npm run test:long -- [--list] [--ci] [name ...]`);
    process.exit(2);
  }
}

const { ci, list, parts } = parseCommandLine();
if (list) printList(parts, ci);
else {
  // The lanes share the official suite, so it is downloaded before they start.
  if (ci && parts.some(({ name }) => name.startsWith('official-'))) getSuite();
  // One lane must not rebuild dist/ while the other copies it.
  if (ci) process.env.SEXTET_SKIP_BUILD = '1';
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, stopParts);
  const options = { ci, cwd: ROOT, logDirectory: join(ROOT, 'build', 'parts'), print: console.log };
  const { passed, failed } = await runParts(parts, options);
  console.log(`\n${passed} passed, ${failed} failed`);
  process.exitCode = failed === 0 ? 0 : 1;
}

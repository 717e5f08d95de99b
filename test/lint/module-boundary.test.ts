/** Code outside `src/modules` and `src/sim` imports only the file `external.ts` of a module. */
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { importsOf, readDirectory, readSource, type SourceFile } from './source.js';

/** `shards` is no module, but what the modules use to reach other nodes. */
const INSIDE_A_MODULE = /^src\/modules\/(?!shards\/)[^/]+\/(?!external\.js$)/;

function forbiddenImports(files: readonly SourceFile[]): string[] {
  return files
    .filter(({ path, text }) => !/^src\/(modules|sim)\//.test(path) && text.includes('modules/'))
    .flatMap((file) =>
      importsOf(file)
        .map(({ from }) => posix.join(posix.dirname(file.path), from))
        .filter((target) => INSIDE_A_MODULE.test(target))
        .map((target) => `${file.path} imports ${target}`),
    );
}

test.each([
  ['src/copy/a.ts', "import type { A } from '../modules/timeseries/storage/rules.js';", 1],
  ['src/node/a.ts', "export { a } from '../modules/search/module.js';", 1],
  ['src/copy/a.ts', "import { a } from '../modules/timeseries/external.js';", 0],
  ['src/copy/a.ts', "import { a } from '../modules/builtin.js';", 0],
  ['src/sim/a.ts', "import { a } from '../modules/search/search.js';", 0],
])('in %s, %s has %i findings', (path, text, count) => {
  expect(forbiddenImports([readSource(path, text)])).toHaveLength(count);
});

test("no other code imports a module's files", () => {
  expect(forbiddenImports(readDirectory('src', '.ts', '.tsx'))).toEqual([]);
});

test('no module compares the name of a profile', () => {
  const comparing = readDirectory('src/modules', '.ts').filter(({ text }) => /profile\.name\b/.test(text));
  expect(comparing.map(({ path }) => path)).toEqual([]);
});

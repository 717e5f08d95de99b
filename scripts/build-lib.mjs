/**
 * Compiles the package's entry points from `src/embed/lib/` to the files of `lib/`.
 *
 * The files are not bundled. Jest loads them in the realm of each test file, and users may import any of them by path.
 * The `.cts` sources use `export =`, which compiles to a plain `module.exports` object that tests can mock.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const SOURCES = 'src/embed/lib';

const DECLARATIONS = { 'jest.d.cts': 'src/embed/public-hooks.d.ts', 'vitest.d.cts': 'src/embed/public-vitest.d.ts' };

const REEXPORTS = {
  'node-test.d.cts': "export { useServer, useCluster, useClient } from './jest.cjs';\n",
  'vitest.d.mts': "export * from './vitest.cjs';\n",
  // For test files that TypeScript treats as CommonJS. Vitest itself loads such files as ES modules.
  'vitest.cjs': "module.exports = require('./vitest.mjs');\n",
};

/** @returns {Promise<Record<string, string>>} the contents of `lib/` by file name */
export async function compileLib(esbuild, root) {
  const read = (path) => readFileSync(join(root, path), 'utf8');
  const files = { ...REEXPORTS };
  for (const name of readdirSync(join(root, SOURCES)).filter((file) => /\.[cm]ts$/.test(file))) {
    const sourcefile = `${SOURCES}/${name}`;
    const options = { loader: 'ts', target: 'node20.19', sourcefile, banner: `// Generated from ${sourcefile}.` };
    files[name.replace(/ts$/, 'js')] = (await esbuild.transform(read(sourcefile), options)).code;
  }
  for (const [name, source] of Object.entries(DECLARATIONS))
    files[name] = read(source).replace("'./public.js'", "'../dist/index.cjs'");
  return files;
}

/**
 * `npm run build:lab` builds the lab page and its worker as static files in `dist/lab/`. They use relative paths and
 * load nothing external, so any web server can host them, even in a subdirectory.
 *
 * Without the build tools (`npm ci --omit=dev`), `dist/lab/` is left unchanged.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { licencesOf } from './licences.mjs';

const ROOT = join(import.meta.dirname, '..');
const OUT = join(ROOT, 'dist', 'lab');
const PACKAGES = join(ROOT, 'node_modules');

/** Browser replacements for the Node.js modules that the server code imports. */
const NODE_SHIMS = join(import.meta.dirname, 'node-shims.cjs');
const BUFFER = join(PACKAGES, 'buffer', 'index.js');
const BROWSER_ALIASES = {
  'node:buffer': BUFFER,
  buffer: BUFFER,
  assert: NODE_SHIMS,
  string_decoder: NODE_SHIMS,
  'lua51.wasm': join(PACKAGES, 'wasmoon-lua5.1', 'dist', 'liblua5.1.wasm'),
  // The package's main file reads the Node.js version.
  'redis-errors': join(PACKAGES, 'redis-errors', 'lib', 'modern.js'),
};

/** A scenario cannot set `loadmodule`, so the lab leaves out the commands and value types of the built-in modules. */
const WITHOUT_MODULES = {
  'src/commands/json/rows.ts': 'export const JSON_ROWS = [];',
  'src/commands/json/docs.ts': 'export const jsonDocs = () => [];',
  'src/commands/probabilistic/rows.ts': 'export const PROBABILISTIC_ROWS = [];',
  'src/commands/probabilistic/docs.ts': 'export const probabilisticDocs = () => [];',
  'src/keyspace/types/modules/constructors.ts': 'export const CONSTRUCTORS = {};',
};
const omitModules = {
  name: 'omit-modules',
  load: (id) => Object.entries(WITHOUT_MODULES).find(([path]) => id.endsWith(`/${path}`))?.[1],
};

async function buildLab() {
  const { build } = await import('vite');
  const { readDeciders } = await import('./rule-code.mjs');
  const inputs = new Set();
  const recordInputs = {
    name: 'inputs',
    moduleParsed: ({ id }) => {
      inputs.add(id.slice(Math.max(0, id.lastIndexOf('node_modules/'))));
    },
  };
  await build({
    configFile: false,
    root: join(ROOT, 'src', 'lab', 'page'),
    base: './',
    logLevel: 'error',
    plugins: [recordInputs],
    resolve: { alias: BROWSER_ALIASES },
    // Set explicitly. Otherwise a build started from a test would use development mode and embed local paths.
    oxc: { jsx: { runtime: 'automatic', importSource: 'preact', development: false } },
    define: { RULE_CODE: JSON.stringify(await readDeciders()) },
    build: { outDir: OUT, emptyOutDir: true, target: 'es2022', modulePreload: { polyfill: false } },
    worker: {
      format: 'es',
      plugins: () => [omitModules, recordInputs],
      rolldownOptions: { transform: { inject: { Buffer: ['buffer', 'Buffer'] } } },
    },
  });
  writeFileSync(join(OUT, 'LICENSES.txt'), licencesOf([...inputs], ROOT));
}

/** Returns the gzipped size in KB of the assets whose names match. */
function gzippedSize(pattern) {
  const names = readdirSync(join(OUT, 'assets')).filter((name) => pattern.test(name));
  const sizes = names.map((name) => gzipSync(readFileSync(join(OUT, 'assets', name))).length);
  return Math.round(sizes.reduce((sum, size) => sum + size, 0) / 1024);
}

if (existsSync(join(PACKAGES, 'vite'))) {
  const startedAt = performance.now();
  await buildLab();
  const [size, lua, ms] = [
    gzippedSize(/(?<!\.wasm)$/),
    gzippedSize(/\.wasm$/),
    Math.round(performance.now() - startedAt),
  ];
  console.log(`build: dist/lab ${size} KB gzipped, plus ${lua} KB of Lua at the first script, ${ms} ms`);
}

/**
 * `npm run build:lab` builds the lab page and its workers as static files in `dist/lab/`. They use relative paths and
 * load nothing external, so any web server can host them, even in a subdirectory.
 *
 * Without the build tools (`npm ci --omit=dev`), `dist/lab/` is left unchanged.
 */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { luaOnDemand } from './lab-lua.mjs';
import { labSizes } from './lab-sizes.mjs';
import { licencesOf } from './licences.mjs';
import { sbomOf } from './sbom.mjs';

const ROOT = join(import.meta.dirname, '..');
const OUT = join(ROOT, 'dist', 'lab');
const PACKAGES = join(ROOT, 'node_modules');
const COMMAND_DOCS = join(ROOT, 'build', 'lab', 'command-docs.json');

/** Browser replacements for the Node.js modules that the server code imports. */
const NODE_SHIMS = join(import.meta.dirname, 'node-shims.cjs');
const BUFFER = join(PACKAGES, 'buffer', 'index.js');
const BROWSER_ALIASES = {
  'node:buffer': BUFFER,
  buffer: BUFFER,
  assert: NODE_SHIMS,
  string_decoder: NODE_SHIMS,
  'lua51.wasm': join(PACKAGES, 'wasmoon-lua5.1', 'dist', 'liblua5.1.wasm'),
  'command-docs.json': COMMAND_DOCS,
  // The package's main file reads the Node.js version.
  'redis-errors': join(PACKAGES, 'redis-errors', 'lib', 'modern.js'),
};

const BROWSER_GLOBALS = { inject: { Buffer: ['buffer', 'Buffer'] } };

/** A scenario cannot set `managed-service` (learn/playback/bounds.ts), so the lab never calls these two files. */
const WITHOUT_SERVICES = {
  'src/base/services/table.ts': 'export const findService = null, settingsOf = null;',
  'src/node/service/service-rules.ts': 'export const ServiceRules = null;',
};

/** Returns a plugin that replaces source files. `sources` maps paths to their replacements. */
function replacing(sources) {
  const entries = Object.entries(sources);
  return { name: 'replace-sources', load: (id) => entries.find(([path]) => id.endsWith(`/${path}`))?.[1] };
}

/** Writes the data of COMMAND DOCS to one file, and returns replacements for the docs.ts files that download it. */
async function extractCommandDocs() {
  const { build } = await import('esbuild');
  const paths = readdirSync(join(ROOT, 'src', 'commands'))
    .map((group) => `src/commands/${group}/docs.ts`)
    .filter((path) => existsSync(join(ROOT, path)));
  const contents = paths.map((path) => `export * as '${path}' from './${path}';`).join('\n');
  const bundle = await build({ stdin: { contents, resolveDir: ROOT }, bundle: true, format: 'esm', write: false });
  const modules = await import(`data:text/javascript,${encodeURIComponent(bundle.outputFiles[0].text)}`);
  const [docs, sources] = [{}, {}];
  for (const [path, exports] of Object.entries(modules)) {
    const lines = ["import { downloadedDocs } from '../../learn/lab/command-docs.js';"];
    for (const [name, value] of Object.entries(exports)) {
      if (typeof value === 'function') docs[name] = value();
      lines.push(`export const ${name} = ${name in docs ? `() => downloadedDocs('${name}')` : JSON.stringify(value)};`);
    }
    sources[path] = lines.join('\n');
  }
  mkdirSync(dirname(COMMAND_DOCS), { recursive: true });
  writeFileSync(COMMAND_DOCS, JSON.stringify(docs));
  return sources;
}

/** Bundles the grader's worker as one file, because its Content-Security-Policy allows no imports. */
async function bundleGrader(plugins) {
  const { build } = await import('vite');
  const { output } = await build({
    configFile: false,
    root: ROOT,
    logLevel: 'error',
    plugins,
    resolve: { alias: BROWSER_ALIASES },
    build: {
      write: false,
      target: 'es2022',
      modulePreload: false,
      rolldownOptions: {
        input: join(ROOT, 'src', 'learn', 'lab', 'grader-worker.ts'),
        transform: BROWSER_GLOBALS,
        output: { codeSplitting: false, entryFileNames: 'grader-[hash].js' },
      },
    },
  });
  return output.find(({ isEntry }) => isEntry);
}

async function buildLab() {
  const { build } = await import('vite');
  const { readDeciders } = await import('./rule-code.mjs');
  const { withoutJudgments, withoutProse } = await import('./lab-prose.mjs');
  const replacements = replacing({ ...(await extractCommandDocs()), ...WITHOUT_SERVICES });
  const inputs = new Set();
  const recordInputs = {
    name: 'inputs',
    moduleParsed: ({ id }) => {
      inputs.add(id.slice(Math.max(0, id.lastIndexOf('node_modules/'))));
    },
  };
  const workerPlugins = [replacements, luaOnDemand, withoutProse, recordInputs];
  const grader = await bundleGrader(workerPlugins);
  await build({
    configFile: false,
    root: join(ROOT, 'src', 'learn', 'lab', 'page'),
    base: './',
    logLevel: 'error',
    plugins: [replacing(WITHOUT_SERVICES), withoutJudgments, recordInputs],
    resolve: { alias: BROWSER_ALIASES },
    // Set explicitly. Otherwise a build started from a test would use development mode and embed local paths.
    oxc: { jsx: { runtime: 'automatic', importSource: 'preact', development: false } },
    define: { RULE_CODE: JSON.stringify(await readDeciders()), GRADER_FILE: JSON.stringify(grader.fileName) },
    build: { outDir: OUT, emptyOutDir: true, target: 'es2022', modulePreload: { polyfill: false } },
    worker: {
      format: 'es',
      plugins: () => workerPlugins,
      rolldownOptions: {
        transform: BROWSER_GLOBALS,
        // Keeps shared code out of the worker's entry file. A chunk that imports that file could evaluate it again.
        output: {
          codeSplitting: { groups: [{ name: 'simulator', tags: ['$initial'], test: /^(?!.*lab\/worker\.ts$)/ }] },
        },
      },
    },
  });
  writeFileSync(join(OUT, 'assets', grader.fileName), grader.code);
  writeFileSync(join(OUT, 'LICENSES.txt'), licencesOf([...inputs], ROOT));
  writeFileSync(join(OUT, 'sbom.cdx.json'), sbomOf([...inputs], ROOT));
}

if (existsSync(join(PACKAGES, 'vite'))) {
  const startedAt = performance.now();
  await buildLab();
  const { initial, onDemand } = labSizes();
  const kb = (bytes) => `${Math.round(bytes / 1024)} KB`;
  const parts = Object.entries(onDemand).map(([name, bytes]) => `${name} ${kb(bytes)}`);
  const ms = Math.round(performance.now() - startedAt);
  console.log(`build: dist/lab ${kb(initial)} gzipped (on demand: ${parts.join(', ')}), ${ms} ms`);
}

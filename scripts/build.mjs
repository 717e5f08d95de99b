/**
 * `npm run build` bundles each program into one file in `dist/`.
 *
 *   src/package/start.ts  ─▶ dist/server.cjs                  ─▶ bin/sextet-server.js, lib/sextet.cjs
 *   src/cli/main.ts       ─▶ dist/cli.cjs                     ─▶ bin/sextet.js
 *   src/redis-cli/        ─▶ dist/client.cjs                  ─▶ bin/sextet.js, as the redis-cli shim
 *   src/server/bundle/    ─▶ dist/loader.cjs                  ─▶ loads these three, with V8's code cache
 *   src/embed/public.d.ts ─▶ dist/index.d.cts                 ─▶ the types of `import 'sextet'`
 *   src/package/lib/      ─▶ lib/                             ─▶ the package's entry points (build-lib.mjs)
 *   src/modules/NAME/     ─▶ dist/modules/NAME.cjs            ─▶ loaded when the module is needed (build-modules.mjs)
 *   project/starter/      ─▶ dist/starters.json               ─▶ `sextet project start`
 *   wasmoon-lua5.1        ─▶ dist/lua51.wasm                  ─▶ loaded when the first script runs
 *   re2js                 ─▶ dist/re2js.cjs                   ─▶ loaded for the first user-supplied pattern
 *   the bundled packages  ─▶ dist/LICENSES.txt, dist/sbom.cdx.json
 *
 * Bundling avoids loading hundreds of modules, which costs at least 50 ms per start. The bundles are CommonJS because
 * `vm.Script`, which takes the code cache, cannot run ES modules. src/server/bundle/loader.ts describes their layout.
 *
 * `npm ci --omit=dev` also runs this script, without esbuild. It then leaves `dist/` unchanged and succeeds.
 * `npm pack` fails in that case if nothing is built, because its tarball would install and then not run.
 *
 * Files are written under a temporary name and then renamed, so concurrent builds never see a partial file.
 */
import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { howToBuild } from '../bin/run-bundle.js';
import { requireAscii } from './build-ascii.mjs';
import { compileLib } from './build-lib.mjs';
import { buildModules } from './build-modules.mjs';
import { licencesOf } from './licences.mjs';
import { sbomOf } from './sbom.mjs';

const ROOT = join(dirname(fileURLToPath(import.meta.url)), '..');
const DIST = join(ROOT, 'dist');
const LIB = join(ROOT, 'lib');
/** Packages of one file, which src/server/libraries.ts loads on first use. */
const LIBRARIES = {
  're2js.cjs': 'node_modules/re2js/build/index.cjs',
  'snowball.wasm': 'node_modules/multilingual-stemmer/dist/browser/index_bg.wasm',
};

const PROGRAMS = { server: 'src/package/start.ts', cli: 'src/cli/main.ts', client: 'src/redis-cli/main.ts' };

/** Drops each file whose exports are unused, even if it builds a table when it loads. */
const ONLY_USED_FILES = {
  name: 'only-used-files',
  setup(build) {
    build.onResolve({ filter: /^\..*\.js$/ }, ({ importer, resolveDir, path }) =>
      importer.endsWith('.ts') ? { path: join(resolveDir, path.replace(/js$/, 'ts')), sideEffects: false } : undefined,
    );
  },
};

/** The loader passes these to each part. The last one is for src/server/callers-global.ts. */
const PARAMETERS = 'require, module, bundleLoader, callersGlobal';

const OPTIONS = {
  absWorkingDir: ROOT,
  bundle: true,
  write: false,
  metafile: true,
  platform: 'node',
  target: 'node20.19',
  format: 'cjs',
  sourcemap: false,
  // V8 cannot treat a field as constant or infer its shape if it is first defined as undefined and then assigned.
  tsconfigRaw: { compilerOptions: { useDefineForClassFields: false } },
  // Inlines constants across modules. Names and line breaks stay, because readable stack traces are worth 6 ms.
  minifySyntax: true,
  legalComments: 'none',
  // The bundle is ASCII and already wrapped in a function, so the loader needs no second copy of it (4 MB of RSS).
  charset: 'ascii',
  define: { 'import.meta.url': 'bundleLoader.url' },
  logLevel: 'warning',
};

async function buildLoader(esbuild) {
  const { outputFiles } = await esbuild.build({ ...OPTIONS, entryPoints: ['src/server/bundle/loader.ts'] });
  const text = `(function (require) { 'use strict'; const module = {};\n${outputFiles[0].text}return module.exports;\n});\n`;
  writeAtomically(join(DIST, 'loader.cjs'), (tempPath) => writeFileSync(tempPath, text));
}

/** Returns the text of a bundle file. Each part gets its line number, so that stack traces point into the file. */
function joinParts(parts) {
  let text = '';
  let line = 1;
  for (const [name, statements] of parts) {
    const code = `(function (${PARAMETERS}) { 'use strict';\n${statements}\n});\n`;
    const hash = createHash('sha256').update(`${line} ${code}`).digest('hex').slice(0, 16);
    if (code.includes('@part ')) throw new Error(`the part ${name} contains the marker that separates parts`);
    text += `//@part ${name} ${line} ${hash}\n${code}`;
    line += code.split('\n').length;
  }
  return text;
}

/** The temporary name of a file. A program that starts during the build sees either the old or the new file. */
function tempPathOf(path) {
  return `${path}.${process.pid}.new`;
}

/** Returns the paths of the bundled source files. */
async function buildProgram(esbuild, plugins, name) {
  const startedAt = performance.now();
  const { CLI_PARTS, splitIntoParts } = await import('./build-parts.mjs'); // needs the build tools
  const options = { ...OPTIONS, plugins, entryPoints: [PROGRAMS[name]] };
  if (name === 'client') options.plugins = [...plugins, ONLY_USED_FILES];
  const { outputFiles, metafile } = await esbuild.build(options);
  const parts = splitIntoParts(outputFiles[0].text, { cli: CLI_PARTS, client: {} }[name]);
  const text = requireAscii(name, joinParts(parts));
  writeAtomically(join(DIST, `${name}.cjs`), (tempPath) => writeFileSync(tempPath, text));
  const [size, ms] = [Math.round(text.length / 1024), Math.round(performance.now() - startedAt)];
  console.log(`build: dist/${name}.cjs ${size} KB, ${ms} ms`);
  return Object.keys(metafile.inputs);
}

/** Calls `write` with a temporary path, then renames that file to `path`. */
function writeAtomically(path, write) {
  write(tempPathOf(path));
  renameSync(tempPathOf(path), path);
}

/** Patches the Lua binary and adds the sandbox. Patching at run time would add 40 ms to the first script. */
async function buildLua(esbuild) {
  const entryPoints = [join(ROOT, 'src/scripting/wasm/precompile.ts')];
  const { outputFiles } = await esbuild.build({ entryPoints, bundle: true, write: false, format: 'esm' });
  const { buildLuaBinary } = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);
  const wasm = fileURLToPath(import.meta.resolve('wasmoon-lua5.1/dist/liblua5.1.wasm'));
  const binary = buildLuaBinary(readFileSync(wasm));
  writeAtomically(join(DIST, 'lua51.wasm'), (tempPath) => writeFileSync(tempPath, binary));
}

/**
 * The starters are one JSON file, so that pip and a user's globs do not take them for code. The student's pages go with
 * them, because the wheel has no docs/.
 */
function buildStarters() {
  const read = (dir, pattern) => {
    const names = readdirSync(join(ROOT, dir)).filter((name) => pattern.test(name));
    return Object.fromEntries(names.map((name) => [name, readFileSync(join(ROOT, dir, name), 'utf8')]));
  };
  const starters = {
    js: read('project/starter/js', /\.mjs$/),
    python: read('project/starter/python', /\.py$/),
    pages: read('docs/learn', /^PROJECT.*\.md$/),
  };
  writeAtomically(join(DIST, 'starters.json'), (tempPath) => writeFileSync(tempPath, JSON.stringify(starters)));
}

async function buildAll(esbuild) {
  for (const dir of [join(DIST, 'modules'), LIB]) mkdirSync(dir, { recursive: true });
  for (const [name, text] of Object.entries(await compileLib(esbuild, ROOT)))
    writeAtomically(join(LIB, name), (tempPath) => writeFileSync(tempPath, text));
  await buildLoader(esbuild);
  await buildLua(esbuild);
  buildStarters();
  for (const [name, path] of Object.entries(LIBRARIES))
    writeAtomically(join(DIST, name), (tempPath) => copyFileSync(join(ROOT, path), tempPath));
  const modules = await buildModules(esbuild, OPTIONS);
  for (const [name, text] of modules.files)
    writeAtomically(join(DIST, 'modules', `${name}.cjs`), (path) => writeFileSync(path, requireAscii(name, text)));
  const inputs = [...Object.values(LIBRARIES), ...modules.inputs];
  for (const name of Object.keys(PROGRAMS)) inputs.push(...(await buildProgram(esbuild, [modules.plugin], name)));
  writeAtomically(join(DIST, 'index.d.cts'), (tempPath) => copyFileSync(join(ROOT, 'src/embed/public.d.ts'), tempPath));
  writeAtomically(join(DIST, 'LICENSES.txt'), (tempPath) => writeFileSync(tempPath, licencesOf(inputs, ROOT)));
  writeAtomically(join(DIST, 'sbom.cdx.json'), (tempPath) => writeFileSync(tempPath, sbomOf(inputs, ROOT)));
}

/** Prints a one-line problem that the user can fix. */
function warn(text) {
  process.stderr.write(`build: ${text}\n`);
}

function reportMissingEsbuild() {
  const isBuilt = Object.keys(PROGRAMS).every((name) => existsSync(join(DIST, `${name}.cjs`)));
  const outcome = isBuilt ? 'dist/ is left unchanged' : 'nothing was built';
  warn(`esbuild is not installed, so ${outcome}. To build: ${howToBuild()}`);
  const isUnusablePackage = !isBuilt && ['pack', 'publish'].includes(process.env.npm_command);
  return process.env.npm_lifecycle_event === 'prepare' && !isUnusablePackage ? 0 : 1;
}

const esbuild = await import('esbuild').catch(() => null);
if (esbuild === null) process.exitCode = reportMissingEsbuild();
else {
  await buildAll(esbuild).catch((error) => {
    if (!['EACCES', 'EPERM', 'EROFS'].includes(error.code)) throw error;
    warn(`cannot write ${error.path} (${error.code}). Copy the project to a writable directory and build there.`);
    process.exitCode = 1;
  });
}

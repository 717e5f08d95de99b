/**
 * `npm run build` bundles each program into one file in `dist/` and stores its V8 code cache next to it.
 *
 *   src/embed/start.ts    ─▶ dist/server.cjs + server.….cache ─▶ bin/sextet-server.js, lib/sextet.cjs
 *   src/cli/main.ts       ─▶ dist/cli.cjs    + cli.….cache    ─▶ bin/sextet.js
 *   src/embed/public.d.ts ─▶ dist/index.d.cts                 ─▶ the types of `import 'sextet'`
 *   src/embed/lib/        ─▶ lib/                             ─▶ the package's entry points (build-lib.mjs)
 *   src/modules/NAME/     ─▶ dist/modules/NAME.cjs            ─▶ loaded when the module is needed (build-modules.mjs)
 *   wasmoon-lua5.1        ─▶ dist/lua51.wasm                  ─▶ loaded when the first script runs
 *   re2js                 ─▶ dist/re2js.cjs                   ─▶ loaded for the first user-supplied pattern
 *   the bundled packages  ─▶ dist/LICENSES.txt, dist/sbom.cdx.json
 *
 * Bundling avoids loading hundreds of modules, which costs at least 50 ms per start. The bundles are CommonJS because
 * `vm.Script`, which takes the code cache, cannot run ES modules.
 *
 * `npm ci --omit=dev` also runs this script, without esbuild. It then leaves `dist/` unchanged and succeeds.
 *
 * A failed warm-up costs only the code cache: a sandbox may forbid listening on a port during installation.
 *
 * Files are written under a temporary name and then renamed, so concurrent builds never see a partial file. The old
 * cache is removed before a bundle is replaced, so an interrupted build cannot leave a cache of different source text.
 */
import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';
import { cacheName, howToBuild } from '../bin/run-bundle.js';
import { compileLib } from './build-lib.mjs';
import { buildModules } from './build-modules.mjs';
import { licencesOf } from './licences.mjs';
import { sbomOf } from './sbom.mjs';
import { warmUpServer } from './warm-up.mjs';

const ROOT = join(dirname(fileURLToPath(import.meta.url)), '..');
const DIST = join(ROOT, 'dist');
const LIB = join(ROOT, 'lib');
/** Packages of one file, which src/server/libraries.ts loads on first use. */
const LIBRARIES = {
  're2js.cjs': 'node_modules/re2js/build/index.cjs',
  'snowball.wasm': 'node_modules/multilingual-stemmer/dist/browser/index_bg.wasm',
};

// biome-ignore format: a table
const PROGRAMS = [
  // name      entry                  program                 warm-up that fills the code cache
  ['server',   'src/embed/start.ts',  'bin/sextet-server.js', warmUpServer],
  ['cli',      'src/cli/main.ts',     'bin/sextet.js',        warmUpCli],
];

const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

/** The CommonJS module parameters, plus one for src/embed/error.ts. `bin/run-bundle.js` passes them. */
const PARAMETERS = 'exports, require, module, __filename, __dirname, CallersError';

/** Replaces `import.meta.url` with the URL of the bundle. */
const BUNDLE_URL = "const __bundleUrl = require('node:url').pathToFileURL(__filename).href;";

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
  define: { 'import.meta.url': '__bundleUrl', SEXTET_VERSION: JSON.stringify(version) },
  logLevel: 'warning',
};

async function bundle(esbuild, plugins, name, entry) {
  const result = await esbuild.build({
    ...OPTIONS,
    plugins,
    entryPoints: [entry],
    outfile: join(DIST, `${name}.cjs`),
    footer: { js: '})' },
    banner: { js: `(function (${PARAMETERS}) { 'use strict';\n${BUNDLE_URL}` },
  });
  return { code: Buffer.from(result.outputFiles[0].contents), inputs: Object.keys(result.metafile.inputs) };
}

/** The temporary name of a file. A program that starts during the build sees either the old or the new file. */
function tempPathOf(path) {
  return `${path}.${process.pid}.new`;
}

function warmUpCli(program, cachePath) {
  const args = [...program, '--help'];
  const env = { ...process.env, SEXTET_WRITE_CODE_CACHE: cachePath };
  const run = spawnSync(process.execPath, args, { env, encoding: 'utf8' });
  if (run.status !== 0) throw new Error(`${args.join(' ')} exited with ${run.status}:\n${run.stderr}`);
}

/** V8 ignores an invalid cache silently, so the build checks it. */
function isCacheRejected(path, code, cache) {
  return new Script(code.toString('latin1'), { filename: path, cachedData: cache }).cachedDataRejected;
}

/** The warm-up takes most of a build's time. A cache that exists belongs to the bundle beside it; see the header. */
function isUpToDate(path, code, cachePath) {
  if (!existsSync(path) || !existsSync(cachePath)) return false;
  return readFileSync(path).equals(code) && !isCacheRejected(path, code, readFileSync(cachePath));
}

/** Also removes the caches of other V8 versions, because V8 accepts a cache for any source of the same length. */
function removeCaches(name) {
  const caches = readdirSync(DIST).filter((file) => file.startsWith(`${name}.`) && file.endsWith('.cache'));
  for (const file of caches) rmSync(join(DIST, file), { force: true });
}

/** Returns the paths of the bundled source files. */
async function buildProgram(esbuild, plugins, name, entry, program, warmUp) {
  const [path, cachePath] = [join(DIST, `${name}.cjs`), join(DIST, cacheName(name))];
  const [tempPath, tempCachePath] = [tempPathOf(path), tempPathOf(cachePath)];
  const startedAt = performance.now();
  try {
    const { code, inputs } = await bundle(esbuild, plugins, name, entry);
    if (isUpToDate(path, code, cachePath)) {
      console.log(`build: dist/${name}.cjs is up to date`);
      return inputs;
    }
    writeFileSync(tempPath, code);
    removeCaches(name);
    renameSync(tempPath, path);
    try {
      await warmUp([join(ROOT, program)], tempCachePath);
      if (isCacheRejected(path, code, readFileSync(tempCachePath))) throw new Error(`V8 rejected ${cachePath}`);
      renameSync(tempCachePath, cachePath);
    } catch (error) {
      warn(
        `dist/${name}.cjs has no code cache and will start more slowly, because its warm-up failed: ${error.message}`,
      );
    }
    const [size, ms] = [Math.round(code.length / 1024), Math.round(performance.now() - startedAt)];
    console.log(`build: dist/${name}.cjs ${size} KB, ${ms} ms`);
    return inputs;
  } finally {
    for (const file of [tempPath, tempCachePath]) rmSync(file, { force: true });
  }
}

/** Calls `write` with a temporary path, then renames that file to `path`. */
function writeAtomically(path, write) {
  write(tempPathOf(path));
  renameSync(tempPathOf(path), path);
}

/** Patches the Lua binary at build time. Patching at run time would add 40 ms to the first script. */
async function buildLua(esbuild) {
  const entryPoints = [join(ROOT, 'src/scripting/wasm/lua-code.ts')];
  const { outputFiles } = await esbuild.build({ entryPoints, bundle: true, write: false, format: 'esm' });
  const { patchLua } = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);
  const wasm = fileURLToPath(import.meta.resolve('wasmoon-lua5.1/dist/liblua5.1.wasm'));
  writeAtomically(join(DIST, 'lua51.wasm'), (tempPath) => writeFileSync(tempPath, patchLua(readFileSync(wasm))));
}

async function buildAll(esbuild) {
  for (const dir of [join(DIST, 'modules'), LIB]) mkdirSync(dir, { recursive: true });
  for (const [name, text] of Object.entries(await compileLib(esbuild, ROOT)))
    writeAtomically(join(LIB, name), (tempPath) => writeFileSync(tempPath, text));
  await buildLua(esbuild);
  for (const [name, path] of Object.entries(LIBRARIES))
    writeAtomically(join(DIST, name), (tempPath) => copyFileSync(join(ROOT, path), tempPath));
  const modules = await buildModules(esbuild, OPTIONS);
  for (const [name, text] of modules.files)
    writeAtomically(join(DIST, 'modules', `${name}.cjs`), (tempPath) => writeFileSync(tempPath, text));
  const inputs = [...Object.values(LIBRARIES), ...modules.inputs];
  for (const row of PROGRAMS) inputs.push(...(await buildProgram(esbuild, [modules.plugin], ...row)));
  writeAtomically(join(DIST, 'index.d.cts'), (tempPath) => copyFileSync(join(ROOT, 'src/embed/public.d.ts'), tempPath));
  writeAtomically(join(DIST, 'LICENSES.txt'), (tempPath) => writeFileSync(tempPath, licencesOf(inputs, ROOT)));
  writeAtomically(join(DIST, 'sbom.cdx.json'), (tempPath) => writeFileSync(tempPath, sbomOf(inputs, ROOT)));
}

/** Prints a one-line problem that the user can fix. */
function warn(text) {
  process.stderr.write(`build: ${text}\n`);
}

function reportMissingEsbuild() {
  const isBuilt = PROGRAMS.every(([name]) => existsSync(join(DIST, `${name}.cjs`)));
  const outcome = isBuilt ? 'dist/ is left unchanged' : 'nothing was built';
  warn(`esbuild is not installed, so ${outcome}. To build: ${howToBuild()}`);
  return process.env.npm_lifecycle_event === 'prepare' ? 0 : 1;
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

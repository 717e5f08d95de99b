/**
 * `npm run build`: one file per program in `dist/`, and beside each the code V8 made of it.
 *
 *   src/embed/start.ts    ─▶ dist/server.cjs + server.….cache ─▶ bin/sextet-server.js, lib/sextet.cjs
 *   src/cli/main.ts       ─▶ dist/cli.cjs    + cli.….cache    ─▶ bin/sextet.js
 *   src/embed/public.d.ts ─▶ dist/index.d.cts                 ─▶ the types of `import 'sextet'`
 *   src/embed/lib/        ─▶ lib/                             ─▶ the package's entry points (build-lib.mjs)
 *   wasmoon-lua5.1        ─▶ dist/lua51.wasm                  ─▶ read at the first script
 *   their licences        ─▶ dist/LICENSES.txt
 *
 * One file, because loading two hundred modules costs 50 ms at each start. CommonJS, because only such a file can be
 * compiled through `vm.Script` with a code cache. The cache is V8's own format, for this version of it and this kind of
 * machine: others compile the program as usual.
 *
 * `npm ci --omit=dev` comes here as well, without the tools: then what is in `dist/` stays, and nothing has failed.
 *
 * A failed warm-up costs only the code cache: a sandbox may forbid listening on a port during installation.
 *
 * A bundle is put in place by renaming, its old cache is removed before and the new one written after, so that a build
 * that was interrupted leaves no cache of another text. Two builds of the same text at once do not touch each other's
 * files before they are whole.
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
import { licencesOf } from './licences.mjs';
import { warmUpServer } from './warm-up.mjs';

const ROOT = join(dirname(fileURLToPath(import.meta.url)), '..');
const DIST = join(ROOT, 'dist');
const LIB = join(ROOT, 'lib');

// biome-ignore format: a table
const PROGRAMS = [
  // name      entry                  program                 what is run so that the cache holds what is needed at once
  ['server',   'src/embed/start.ts',  'bin/sextet-server.js', warmUpServer],
  ['cli',      'src/cli/main.ts',     'bin/sextet.js',        askForHelp],
];

const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

/** Those of every CommonJS module, and one for src/embed/error.ts; `bin/run-bundle.js` passes them. */
const PARAMETERS = 'exports, require, module, __filename, __dirname, CallersError';

/** An ES module asks for its own place with import.meta.url; in a bundle that is the place of the bundle. */
const BUNDLE_URL = "const __bundleUrl = require('node:url').pathToFileURL(__filename).href;";

async function bundle(esbuild, name, entry) {
  const result = await esbuild.build({
    absWorkingDir: ROOT,
    entryPoints: [entry],
    outfile: join(DIST, `${name}.cjs`),
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    target: 'node20.19',
    format: 'cjs',
    sourcemap: false,
    // A field that is first defined as undefined and then set is no constant to V8, and has no known shape.
    tsconfigRaw: { compilerOptions: { useDefineForClassFields: false } },
    // Constants of other modules become literals. Names and lines stay: a stack trace is worth more than 6 ms.
    minifySyntax: true,
    legalComments: 'none',
    // A strict function in ASCII, as it stands: the launcher needs no second copy of the text (4 MB resident).
    charset: 'ascii',
    footer: { js: '})' },
    banner: { js: `(function (${PARAMETERS}) { 'use strict';\n${BUNDLE_URL}` },
    define: { 'import.meta.url': '__bundleUrl', SEXTET_VERSION: JSON.stringify(version) },
    logLevel: 'warning',
  });
  return { code: Buffer.from(result.outputFiles[0].contents), inputs: Object.keys(result.metafile.inputs) };
}

/** Where a file is written before it gets its place: who starts meanwhile finds the old one or the new one. */
function draftOf(path) {
  return `${path}.${process.pid}.new`;
}

function askForHelp(program, cachePath) {
  const args = [...program, '--help'];
  const env = { ...process.env, SEXTET_WRITE_CODE_CACHE: cachePath };
  const run = spawnSync(process.execPath, args, { env, encoding: 'utf8' });
  if (run.status !== 0) throw new Error(`${args.join(' ')} ended with ${run.status}:\n${run.stderr}`);
}

/** A cache that V8 does not take is as good as none, and nobody would notice. */
function isRefused(path, code, cache) {
  return new Script(code.toString('latin1'), { filename: path, cachedData: cache }).cachedDataRejected;
}

/** Also those of other versions of V8: it takes a cache for a text of the same length. */
function removeCaches(name) {
  const caches = readdirSync(DIST).filter((file) => file.startsWith(`${name}.`) && file.endsWith('.cache'));
  for (const file of caches) rmSync(join(DIST, file), { force: true });
}

/** Returns what went into it. */
async function buildProgram(esbuild, name, entry, program, warmUp) {
  const [path, cachePath] = [join(DIST, `${name}.cjs`), join(DIST, cacheName(name))];
  const [draft, cacheDraft] = [draftOf(path), draftOf(cachePath)];
  const startedAt = performance.now();
  try {
    const { code, inputs } = await bundle(esbuild, name, entry);
    writeFileSync(draft, code);
    removeCaches(name);
    renameSync(draft, path);
    try {
      await warmUp([join(ROOT, program)], cacheDraft);
      if (isRefused(path, code, readFileSync(cacheDraft))) throw new Error(`V8 refuses ${cachePath}`);
      renameSync(cacheDraft, cachePath);
    } catch (error) {
      say(
        `dist/${name}.cjs has no code cache and will start more slowly, because its warm-up failed: ${error.message}`,
      );
    }
    const [size, ms] = [Math.round(code.length / 1024), Math.round(performance.now() - startedAt)];
    console.log(`build: dist/${name}.cjs ${size} KB, ${ms} ms`);
    return inputs;
  } finally {
    for (const left of [draft, cacheDraft]) rmSync(left, { force: true });
  }
}

/** Writes a file by `write`, and puts it in its place when it is whole. */
function lay(path, write) {
  write(draftOf(path));
  renameSync(draftOf(path), path);
}

/** Lua for scripts, with our changes, which would cost the first script 40 ms (src/server/lua-module.ts). */
async function layLua(esbuild) {
  const entryPoints = [join(ROOT, 'src/scripting/wasm/lua-code.ts')];
  const { outputFiles } = await esbuild.build({ entryPoints, bundle: true, write: false, format: 'esm' });
  const { asInRedis } = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);
  const wasm = fileURLToPath(import.meta.resolve('wasmoon-lua5.1/dist/liblua5.1.wasm'));
  lay(join(DIST, 'lua51.wasm'), (draft) => writeFileSync(draft, asInRedis(readFileSync(wasm))));
}

async function buildAll(esbuild) {
  for (const dir of [DIST, LIB]) mkdirSync(dir, { recursive: true });
  for (const [name, text] of Object.entries(await compileLib(esbuild, ROOT)))
    lay(join(LIB, name), (draft) => writeFileSync(draft, text));
  await layLua(esbuild);
  const inputs = [];
  for (const row of PROGRAMS) inputs.push(...(await buildProgram(esbuild, ...row)));
  lay(join(DIST, 'index.d.cts'), (draft) => copyFileSync(join(ROOT, 'src/embed/public.d.ts'), draft));
  lay(join(DIST, 'LICENSES.txt'), (draft) => writeFileSync(draft, licencesOf(inputs, ROOT)));
}

/** One line, for what a person can put right. */
function say(text) {
  process.stderr.write(`build: ${text}\n`);
}

function withoutTools() {
  const isBuilt = PROGRAMS.every(([name]) => existsSync(join(DIST, `${name}.cjs`)));
  const stays = isBuilt ? 'dist/ stays as it is' : 'there are no programs in dist/';
  say(`esbuild is not installed, so ${stays}. To build: ${howToBuild()}`);
  return process.env.npm_lifecycle_event === 'prepare' ? 0 : 1;
}

const esbuild = await import('esbuild').catch(() => null);
if (esbuild === null) process.exitCode = withoutTools();
else {
  await buildAll(esbuild).catch((error) => {
    if (!['EACCES', 'EPERM', 'EROFS'].includes(error.code)) throw error;
    say(`${error.path} cannot be written (${error.code}): make a copy of this folder that is yours, and build there`);
    process.exitCode = 1;
  });
}

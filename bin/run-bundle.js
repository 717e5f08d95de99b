/**
 * Loads a bundle from `dist/` with the V8 code cache that the build stored next to it.
 *
 * This file is CommonJS and has no dependencies, because the ES module loader adds 5 ms to every start. A cache is
 * valid for one V8 version and platform, which are part of its file name. Other versions therefore never read it and
 * compile the bundle as usual.
 *
 * `runBundle` calls the bundle's `main` with the package directory. `loadBundle` serves `import 'sextet'`. If the
 * bundle is missing, both explain how to build it.
 */
const { accessSync, constants, existsSync, readFileSync, writeFileSync } = require('node:fs');
const { join } = require('node:path');
const vm = require('node:vm');

const ROOT = join(__dirname, '..');

function runBundle(name) {
  const problem = missingBundleMessage(name);
  if (problem === '') return evaluate(name).main?.(ROOT);
  process.stderr.write(`${problem}\n`);
  process.exitCode = 1;
}

/** Returns the bundle's exports. */
function loadBundle(name) {
  const problem = missingBundleMessage(name);
  if (problem !== '') throw new Error(problem);
  return evaluate(name);
}

function missingBundleMessage(name) {
  const isBuilt = existsSync(join(ROOT, 'dist', `${name}.cjs`));
  return isBuilt ? '' : `sextet: dist/${name}.cjs is missing: ${howToBuild()}`;
}

function evaluate(name) {
  const path = join(ROOT, 'dist', `${name}.cjs`);
  const script = new vm.Script(readFileSync(path, 'latin1'), {
    // The cache records the script's file name, so the name must not depend on where the package is installed.
    filename: `sextet/dist/${name}.cjs`,
    cachedData: readIfExists(join(ROOT, 'dist', cacheName(name))),
    importModuleDynamically: vm.constants?.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  });
  // The build writes the cache at exit, so that it includes the functions compiled during the warm-up.
  const cacheTo = process.env.SEXTET_WRITE_CODE_CACHE;
  if (cacheTo) process.on('exit', () => writeFileSync(cacheTo, script.createCachedData()));
  const bundle = { exports: {} };
  script.runInThisContext()(bundle.exports, require, bundle, path, join(ROOT, 'dist'), Error);
  return bundle.exports;
}

function cacheName(name) {
  return `${name}.v8-${process.versions.v8}-${process.platform}-${process.arch}.cache`;
}

function howToBuild() {
  if (!existsSync(join(ROOT, 'scripts', 'build.mjs')))
    return 'it is built during installation, so reinstall sextet without --ignore-scripts';
  const hasEsbuild = existsSync(join(ROOT, 'node_modules', 'esbuild'));
  const command = hasEsbuild ? 'npm run build' : 'npm ci --include=dev';
  if (mayWrite(ROOT)) return `run "${command}" in ${ROOT}`;
  return `${ROOT} is not writable, so copy it and run "${command}" in the copy`;
}

function mayWrite(dir) {
  try {
    accessSync(dir, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function readIfExists(path) {
  try {
    return readFileSync(path);
  } catch {
    return undefined;
  }
}

module.exports = { runBundle, loadBundle, cacheName, howToBuild, mayWrite };

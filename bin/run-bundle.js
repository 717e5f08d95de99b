/**
 * Loads a bundle from `dist/`. The work is done by `dist/loader.cjs` (src/server/bundle/loader.ts).
 *
 * This file is CommonJS and has no dependencies, because the ES module loader adds 5 ms to every start.
 *
 * `runBundle` calls the bundle's `main` with the package directory. `loadBundle` serves `import 'sextet'`. If the
 * bundle is missing, both explain how to build it.
 */
const vm = require('node:vm');

// Unlike Jest's `require`, this ignores mocks and works after the test file has ended. Node 22 has it only since 22.3.
const builtin = vm.runInThisContext('globalThis.process?.getBuiltinModule') ?? require;
const { accessSync, constants, existsSync, readFileSync } = builtin('node:fs');
const { join } = builtin('node:path');

const ROOT = join(__dirname, '..');

function runBundle(name) {
  let problem = missingBundleMessage(name);
  try {
    if (problem === '') return evaluate(name).main?.(ROOT);
  } catch (error) {
    if (error?.syscall !== 'uv_cwd') throw error;
    problem = 'sextet: The working directory no longer exists. Change to another one.';
  }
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

/**
 * Jest evaluates this file again for each test file, with new globals. The compiled bundles are kept on the real global
 * object, and must not refer to anything in the sandbox, which could then never be collected.
 */
function evaluate(name) {
  const path = join(ROOT, 'dist', `${name}.cjs`);
  const bundles = vm.runInThisContext("globalThis[Symbol.for('sextet.bundles')] ??= new Map()");
  if (!bundles.get(path)?.isCurrent()) {
    const loader = readFileSync(join(ROOT, 'dist', 'loader.cjs'), 'utf8');
    const { Bundle } = vm.runInThisContext(loader, { filename: 'sextet/dist/loader.cjs' })(builtin);
    bundles.set(path, new Bundle(name, path));
  }
  return bundles.get(path).instantiate(builtin, globalThis);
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

module.exports = { runBundle, loadBundle, howToBuild, mayWrite };

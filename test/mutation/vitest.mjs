/** Runs unit tests with source files replaced in memory. The transformed modules are kept between runs. */
import { join } from 'node:path';
import { createVitest } from 'vitest/node';
import { printSummary } from '../support/checks.mjs';
import { isInconclusive, ROOT } from './exchange.mjs';

/** A mutation can cause an infinite loop, which Vitest cannot interrupt. */
const SILENCE_MS = 3 * 60_000;

export async function startVitest(options = {}) {
  let replaced = new Map();
  let results;
  let watchdog;
  const plugin = {
    name: 'mutation',
    enforce: 'pre',
    configureVitest: (context) =>
      context.experimental_defineCacheKeyGenerator(({ id }) => (replaced.has(id) ? false : '')),
    transform: (_code, id) => (replaced.has(id) ? { code: replaced.get(id), map: null } : null),
  };
  const reporter = {
    onTestCaseResult(test) {
      watchdog.refresh();
      const { state, errors } = test.result();
      const name = `${test.module.relativeModuleId}: ${test.fullName}`;
      if (state === 'passed') results.passed.push({ name, meta: test.meta() });
      else if (state === 'failed' && errors.some(isInconclusive)) results.errors.push(`${name}: ${errors[0].message}`);
      else if (state === 'failed') results.failed.push(name);
    },
    onTestModuleEnd: (module) => void results.errors.push(...module.errors().map(({ message }) => message)),
    onTestRunEnd: (_modules, errors) => void results.errors.push(...errors.map(({ message }) => message)),
  };
  // Mirrors the `unit` project of vitest.config.ts, which cannot be given a plugin from here.
  const project = {
    root: ROOT,
    config: false,
    watch: false,
    cache: false,
    update: 'none',
    pool: 'threads',
    maxWorkers: 1,
    isolate: false,
    bail: 1,
    testTimeout: SILENCE_MS,
    include: ['test/**/*.test.ts'],
    setupFiles: ['test/support/tries.ts'],
    experimental: { fsModuleCache: true, fsModuleCachePath: 'build/mutation-cache' },
    sequence: { sequencer: InGivenOrder },
    reporters: [reporter],
  };
  const vitest = await createVitest('test', { ...project, ...options }, { plugins: [plugin] });
  const all = await vitest.globTestSpecifications();

  function filesOf(prefix) {
    const files = all.filter(({ moduleId }) => moduleId.startsWith(join(ROOT, 'test', prefix)));
    if (files.length === 0) throw new Error(`No test file starts with test/${prefix}`);
    return files;
  }

  /**
   * Runs the files with these path prefixes up to the first failure. A replacement is `{ path, contents }`.
   * Returns the tests that passed and failed, and the errors that make the run inconclusive.
   */
  async function run(prefixes, ...replacements) {
    const files = [...new Set(prefixes.flatMap(filesOf))];
    const previous = replaced;
    replaced = new Map(replacements.map(({ path, contents }) => [path, contents]));
    for (const path of [...previous.keys(), ...replaced.keys()]) vitest.invalidateFile(path);
    results = { passed: [], failed: [], errors: [] };
    watchdog = setTimeout(() => {
      console.log(`BROKEN: a test does not end. The last one to pass was ${results.passed.at(-1)?.name}`);
      printSummary(0, 1);
      process.exit();
    }, SILENCE_MS);
    await vitest.runTestSpecifications(files).finally(() => clearTimeout(watchdog));
    return results;
  }

  return { run, provide: (key, value) => vitest.provide(key, value), close: () => vitest.close() };
}

class InGivenOrder {
  sort(files) {
    return files;
  }
}

import { readFileSync } from 'node:fs';
import { defineConfig } from 'vitest/config';
import { fastExports } from './test/support/fast-exports.ts';

/**
 * `unit` runs in this process, mostly on virtual time; `e2e` builds `dist/` and starts real processes. `npm test` runs
 * these two, and `npm run test:rest` their exhaustive files, `rest-unit`, `rest-slow` and `rest-e2e`. Every test file
 * is in exactly one of the five. The gate runs the first three, and a release all.
 * `test/support/tries.ts` sets the sizes of randomized tests.
 */

const EXHAUSTIVE = readFileSync(new URL('test/exhaustive.txt', import.meta.url), 'utf8').match(/^test\S+/gm) ?? [];
/** These would add a seventh to `rest-unit`. Other files check the exercises and the lab in the gate. */
const SLOWEST = ['test/learn/exercises/answers.test.ts', 'test/lint/release.test.ts', 'test/learn/lab/scenes.test.ts'];
const isEndToEnd = (path: string) => path.startsWith('test/e2e/');

/** The limit only ends a test that hangs. It says nothing about speed, because machines differ and may be busy. */
const TIMEOUT_MS = 300_000;

const FORCES_COMPACTION = process.env.SEXTET_FORCE_COMPACTION === '1';

const shared = {
  testTimeout: TIMEOUT_MS,
  hookTimeout: TIMEOUT_MS,
  expect: { poll: { timeout: 60_000, interval: 10 } },
  // Keeps transformed modules between runs. Transforming `src/` costs more than most test files do.
  experimental: { fsModuleCache: true, fsModuleCachePath: 'build/vitest-cache' },
};

const unit = {
  ...shared,
  setupFiles: ['test/support/tries.ts', ...(FORCES_COMPACTION ? ['test/support/forced-compaction.ts'] : [])],
  pool: 'threads',
  // No module of `src/` keeps state, so files share loaded and JIT-compiled modules. This halves the CPU time.
  isolate: false,
};
const e2e = { ...shared, globalSetup: ['test/e2e/build.ts'] };

const project = (name: string, options: object, include: string[], exclude: string[] = []) => ({
  plugins: [fastExports],
  test: { ...options, name, include, exclude },
});

export default defineConfig({
  test: {
    maxWorkers: '100%', // the default leaves one core idle, which is half of a small machine
    reporters: ['dot'],
    projects: [
      project('unit', unit, ['test/**/*.test.ts'], ['test/e2e/**', 'test/{conformance,integration,release}/**', ...EXHAUSTIVE]),
      project('e2e', e2e, ['test/e2e/**/*.test.ts'], EXHAUSTIVE),
      project('rest-unit', unit, EXHAUSTIVE, ['test/e2e/**', ...SLOWEST]),
      project('rest-slow', unit, SLOWEST),
      project('rest-e2e', e2e, EXHAUSTIVE.filter(isEndToEnd)),
    ],
  },
});

import { defineConfig } from 'vitest/config';

/**
 * `unit` needs nothing but this process; `sim` too, but its 200 worlds, known bugs and crashes take minutes; `world`
 * starts servers of our own and npm clients against them. The limit of a test ends one that hangs: machines differ, and
 * do much else as well.
 *
 * Files of `unit` share workers and what these have loaded: nothing in src/ keeps state in a module, and loading it
 * anew for each file took as long as the tests did (205 s of CPU, and 118 s so).
 */
const LONG = ['test/sim/**/*.test.ts', 'test/node/persistence/**/crash*.test.ts'];
const TEST_LIMIT_MS = 300_000;
const MODULE_CACHE = { fsModuleCache: true, fsModuleCachePath: 'build/vitest-cache' };
const DRAWS = ['test/support/tries.ts'];

export default defineConfig(() => ({
  test: {
    maxWorkers: '100%', // of two cores vitest would leave one alone
    projects: [
      {
        test: {
          name: 'unit',
          setupFiles: DRAWS,
          pool: 'threads',
          isolate: false,
          testTimeout: TEST_LIMIT_MS,
          experimental: MODULE_CACHE,
          include: ['test/**/*.test.ts'],
          exclude: ['test/world/**', 'test/conformance/**', ...LONG],
        },
      },
      { test: { name: 'sim', setupFiles: DRAWS, testTimeout: TEST_LIMIT_MS, include: LONG } },
      {
        test: {
          name: 'world',
          include: ['test/world/**/*.test.ts'],
          globalSetup: ['test/world/build.ts'],
          testTimeout: TEST_LIMIT_MS,
          hookTimeout: TEST_LIMIT_MS,
          fileParallelism: false,
        },
      },
    ],
  },
}));

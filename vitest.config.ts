import { defineConfig } from 'vitest/config';

/**
 * Two projects: `unit` runs in this process, mostly on virtual time; `e2e` builds `dist/` and starts real processes.
 * `test/support/tries.ts` sets the sizes of randomized tests.
 */

/** The limit only ends a test that hangs. It says nothing about speed, because machines differ and may be busy. */
const TIMEOUT_MS = 300_000;

const shared = {
  testTimeout: TIMEOUT_MS,
  hookTimeout: TIMEOUT_MS,
  expect: { poll: { timeout: 60_000, interval: 10 } },
  // Keeps transformed modules between runs. Transforming `src/` costs more than most test files do.
  experimental: { fsModuleCache: true, fsModuleCachePath: 'build/vitest-cache' },
};

export default defineConfig({
  test: {
    maxWorkers: '100%', // the default leaves one core idle, which is half of a small machine
    reporters: ['dot'],
    projects: [
      {
        test: {
          ...shared,
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: ['test/e2e/**', 'test/conformance/**'],
          setupFiles: ['test/support/tries.ts'],
          pool: 'threads',
          // No module of `src/` keeps state, so files share loaded and JIT-compiled modules. This halves the CPU time.
          isolate: false,
        },
      },
      {
        test: { ...shared, name: 'e2e', include: ['test/e2e/**/*.test.ts'], globalSetup: ['test/e2e/build.ts'] },
      },
    ],
  },
});

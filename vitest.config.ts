import { defineConfig } from 'vitest/config';
import { fastExports } from './test/support/fast-exports.ts';
import { EXHAUSTIVE, RELEASE_ONLY, SAMPLES } from './test/support/file-lists.mjs';
import { sampleReporter } from './test/support/sample-reporter.ts';

/**
 * `unit` runs in this process, mostly on virtual time; `e2e` builds `dist/` and starts real processes. `npm test` runs
 * these two. `npm run test:rest` runs `rest-unit` (test/exhaustive.txt), and `rest-slow` and `rest-e2e`
 * (test/release-only.txt). Every test file is in exactly one of the five. The gate runs the first three, and with
 * `--mode samples` a few tests of the last two. A release runs all.
 * `test/support/tries.ts` sets the sizes of randomized tests.
 */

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

const slowProjects = (files: string[]) => [
  project('rest-slow', unit, files, ['test/e2e/**']),
  project('rest-e2e', e2e, files.filter(isEndToEnd)),
];

const ELSEWHERE = ['test/{conformance,integration,release}/**', ...EXHAUSTIVE, ...RELEASE_ONLY];

const ALL_TESTS = {
  reporters: ['dot'],
  projects: [
    project('unit', unit, ['test/**/*.test.ts'], ['test/e2e/**', ...ELSEWHERE]),
    project('e2e', e2e, ['test/e2e/**/*.test.ts'], ELSEWHERE),
    project('rest-unit', unit, EXHAUSTIVE),
    ...slowProjects(RELEASE_ONLY),
  ],
};

const ONLY_SAMPLES = {
  reporters: ['dot', sampleReporter],
  testNamePattern: SAMPLES.map(({ text }) => text.replace(/[^\w ]/g, '\\$&')).join('|'),
  projects: slowProjects(SAMPLES.map(({ path }) => path)),
};

export default defineConfig(({ mode }) => ({
  test: {
    maxWorkers: '100%', // the default leaves one core idle, which is half of a small machine
    ...(mode === 'samples' ? ONLY_SAMPLES : ALL_TESTS),
  },
}));

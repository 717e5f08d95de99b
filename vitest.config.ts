import { readFileSync } from 'node:fs';
import { defineConfig } from 'vitest/config';
import { fastExports } from './test/support/fast-exports.ts';

/**
 * `unit` runs in this process, mostly on virtual time; `e2e` builds `dist/` and starts real processes. `npm test` runs
 * these two, and `npm run test:rest` their exhaustive files, `rest-unit` and `rest-e2e`. The most expensive files are
 * in `slow-unit`, `slow-e2e` and `kept-seeds`, of which CI runs a share per commit.
 * `test/support/tries.ts` sets the sizes of randomized tests.
 */

const EXHAUSTIVE = readFileSync(new URL('test/exhaustive.txt', import.meta.url), 'utf8').match(/^test\S+/gm) ?? [];

/** Whole deployments over minutes of virtual time, and tests that fill the memory. */
const SLOW_UNIT = [
  'test/sim/{known,lessons,playback,seeds}/*.test.ts',
  'test/sim/exercises/answers.test.ts',
  'test/keyspace/expiry-index.test.ts',
  'test/sim/{atomic-migration,determinism,loading,shard-failovers}.test.ts',
  'test/{cli/sim,proxy/simulation,commands/server/out-of-memory}.test.ts',
  'test/{sentinel/failover,tools/copy/simulation,lab/scenes,embed/time}.test.ts',
  'test/node/{cluster/modern,maxmemory,persistence/aof/{crash,size-limits}}.test.ts',
  'test/{tools/copy/restricted-target,modules/search/cluster}.test.ts',
];
const KEPT_SEEDS = ['test/sim/seeds/found.test.ts'];
/** Files that start dozens of processes. */
const SLOW_E2E = [
  'test/e2e/cli/{addresses,admin,bind,client,concurrent,copy*,doctor,lab,recovery,rest,sentinel,sim,tls,up}.test.ts',
  'test/e2e/{certificates,proxy,readme,restart,embed/{dev,processes},package/{build,fixtures}}.test.ts',
  'test/e2e/{cli/{directories,durability,exercise},runtime-features}.test.ts',
  'test/e2e/{caching,streams}/*.test.ts',
  'test/e2e/cli/redis-cli.test.ts',
];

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
      project('unit', unit, ['test/**/*.test.ts'], ['test/e2e/**', 'test/conformance/**', ...SLOW_UNIT, ...EXHAUSTIVE]),
      project('e2e', e2e, ['test/e2e/**/*.test.ts'], [...SLOW_E2E, ...EXHAUSTIVE]),
 project('rest-unit', unit, EXHAUSTIVE, ['test/e2e/**']),
 project('rest-e2e', e2e, EXHAUSTIVE.filter((path) => path.startsWith('test/e2e/'))),
      project('slow-unit', unit, SLOW_UNIT, KEPT_SEEDS),
      project('kept-seeds', unit, KEPT_SEEDS),
      project('slow-e2e', e2e, SLOW_E2E),
    ],
  },
});

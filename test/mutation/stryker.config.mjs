/**
 * StrykerJS brings about 200 packages, so it is installed on demand. With Node.js 22 or later, omit `node … 24`.
 *
 *   npm install --prefix build/stryker --legacy-peer-deps --loglevel error \
 *     @stryker-mutator/core@10 @stryker-mutator/vitest-runner@10
 *   node test/platforms/with-node.mjs 24 build/stryker/node_modules/.bin/stryker run test/mutation/stryker.config.mjs \
 *     --mutate src/gossip/process-heartbeat.ts:223-226 --testFiles test/gossip/members/addresses.test.ts
 *
 * Both options take a list with commas. Name only the nearest, fast test files: a survivor runs every test that covers
 * it, so tests that form a whole cluster turn minutes into hours. Survivors and uncovered mutants are printed.
 */
export default {
  testRunner: 'vitest',
  vitest: { configFile: 'test/mutation/stryker-vitest.config.ts', related: false },
  // Stryker mutates a copy of the checkout, and does not read .gitignore.
  ignorePatterns: ['/.cache', '/.suite', '/build'],
  tempDirName: 'build/stryker/tmp',
  // Stryker would rewrite tsconfig.json with a compiler API that TypeScript 7 does not have.
  tsconfigFile: '',
  disableTypeChecks: false,
  // A mutant in a module's top-level code needs a new process and all tests.
  ignoreStatic: true,
  mutator: { excludedMutations: ['StringLiteral'] },
  reporters: ['progress', 'clear-text', 'json'],
  clearTextReporter: { logTests: false, reportTests: false },
  jsonReporter: { fileName: 'build/stryker/report.json' },
};

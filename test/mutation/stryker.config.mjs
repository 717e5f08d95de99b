/** StrykerJS, which is installed on demand. docs/TESTING.md has the recipe. */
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

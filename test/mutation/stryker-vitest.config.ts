/** The unit tests that Stryker runs. Its option `--testFiles` selects the nearest ones. */
import { defineConfig } from 'vitest/config';
import { fastExports } from '../support/fast-exports.ts';

export default defineConfig({
  plugins: [fastExports],
  test: { setupFiles: ['test/support/tries.ts'], isolate: false, testTimeout: 0 },
});

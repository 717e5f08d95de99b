import type { Reporter, TestModule } from 'vitest/node';
import { SAMPLES } from './file-lists.mjs';

/** Fails the run if a sample has selected no test, as after the test was renamed. */
export const sampleReporter: Reporter = {
  onTestRunEnd(modules: readonly TestModule[]) {
    for (const { path, text } of SAMPLES) {
      const tests = modules.flatMap((module) =>
        module.moduleId.endsWith(path) ? [...module.children.allTests()] : [],
      );
      if (tests.some(({ fullName }) => fullName.replaceAll(' > ', ' ').includes(text))) continue;
      console.error(`FAIL ${path} has no test for the sample "${text}" of test/release-only.txt`);
      process.exitCode = 1;
    }
  },
};

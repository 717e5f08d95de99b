import type { Reporter, TestModule } from 'vitest/node';
import { SAMPLES } from './file-lists.mjs';

/** Fails the run if a sample has run no test, as after the test was renamed, or if it is skipped in the gate. */
export const sampleReporter: Reporter = {
  onTestRunEnd(modules: readonly TestModule[]) {
    for (const { path, text } of SAMPLES) {
      const tests = modules.flatMap((module) =>
        module.moduleId.endsWith(path) ? [...module.children.allTests()] : [],
      );
      const started = tests.filter((test) => test.result().state !== 'skipped');
      if (started.some(({ fullName }) => fullName.replaceAll(' > ', ' ').includes(text))) continue;
      console.error(`FAIL ${path} ran no test for the sample "${text}" of test/release-only.txt`);
      process.exitCode = 1;
    }
  },
};

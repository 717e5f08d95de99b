/** The warnings of the fixtures. They use `console`, because runners show its output beside the current test. */

function lostWrites(commands: readonly string[]): void {
  if (commands.length === 0) return;
  console.warn(
    `sextet: Data written outside a test (${commands.join(', ').toUpperCase()}), for example in beforeAll, is ` +
      "discarded before the next test. Write it in beforeEach, or in the fixture's option 'data' or 'seed'.",
  );
}

function sharedKeys(advice: string): void {
  console.warn(`sextet: Concurrent tests share their keys, and nothing is reset between them. ${advice}`);
}

export = { lostWrites, sharedKeys };

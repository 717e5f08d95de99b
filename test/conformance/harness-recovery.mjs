/**
 * Checks that the patched harness of each official suite reports a failed test and runs the next one, whatever state
 * the failure leaves behind. A passing suite never takes this path. The servers are the real ones.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Checks, expectMatch, expectSame } from '../support/checks.mjs';
import { endRuns, finish } from './harness.mjs';
import * as profiles from './profiles/suites.mjs';
import { getSuite, makeWorkDir } from './suite.mjs';
import { reserveWorker } from './unit-queue.mjs';
import { runUnit } from './unit.mjs';

const UNIT = 'recovery';
const LIMIT_MS = 60_000;

/** For each state: the Tcl code that causes it before the failure, and the start of the next test. */
const STATES = {
  'an open transaction': ['r multi', ''],
  'a closed connection': ['r quit', ''],
  'a blocked client': [
    'set waiter [socket [srv host] [srv port]]; puts $waiter {BLPOP list 0}; flush $waiter; wait_for_blocked_client',
    'assert_equal 0 [s blocked_clients]',
  ],
  'a suspended server': ['exec kill -STOP [srv pid]', 'exec kill -CONT [srv pid]'],
};

const unitText = (cause, next) => `start_server {} {
  test first { ${cause}; fail {on purpose} }
  test second { ${next}; r ping } PONG
}
`;

async function workDirOf(profile, { number }) {
  if (profile === 'redis-7.0') return makeWorkDir(getSuite(), number);
  return (await profiles.makeWorkDir(profile, profiles.getSuite(profile), number, false)).workDir;
}

async function main() {
  const checks = new Checks();
  const worker = await reserveWorker();
  for (const profile of ['redis-7.0', ...Object.keys(profiles.SUITES)]) {
    checks.heading(profile);
    const workDir = await workDirOf(profile, worker);
    for (const [state, [cause, next]] of Object.entries(STATES))
      await checks.check(`a failure that leaves ${state}`, async () => {
        writeFileSync(join(workDir, 'tests', `${UNIT}.tcl`), unitText(cause, next));
        const result = await runUnit({ workDir, unit: UNIT, port: 0, worker, limitMs: LIMIT_MS, skip: [] });
        const outcome = { failed: result.failed.map(({ name }) => name), passed: result.passed, ending: result.ending };
        expectSame(outcome, { failed: ['first'], passed: ['second'], ending: '' }, 'the results');
        expectMatch(result.failed[0].why, /on purpose/, 'the reason');
      });
  }
  checks.printSummary();
}

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => {
    endRuns();
    process.exit(130);
  });
await finish(main);

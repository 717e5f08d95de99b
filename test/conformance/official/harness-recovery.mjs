/**
 * Checks that the patched harness of each official suite reports each kind of failure in FAILURES under the name of its
 * test, and runs the next test, and that a crash is recognized. A passing suite never takes these paths. The servers
 * are the real ones.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Checks, expectMatch, expectSame } from '../../support/checks.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { findProblems } from './baseline.mjs';
import { endRuns, finish } from '../../support/harness.mjs';
import * as profiles from './profiles/suites.mjs';
import { getSuite, makeWorkDir } from './suite.mjs';
import { reserveWorker } from './unit-queue.mjs';
import { runUnit } from './unit.mjs';

const UNIT = 'recovery';
const LIMIT_MS = 60_000;

const REASON = 'on purpose';
const FAIL = `fail {${REASON}}`;
const BLOCK =
  'set link [socket [srv host] [srv port]]; puts $link {BLPOP list 0}; flush $link; wait_for_blocked_client';

/** `first` is the Tcl code of the failing test, and `second` starts the next one. */
const FAILURES = [
  { name: 'in an open transaction', first: `r multi; ${FAIL}` },
  { name: 'after the server has closed the connection', first: `r quit; ${FAIL}` },
  { name: 'with a blocked client', first: `${BLOCK}; ${FAIL}`, second: 'assert_equal 0 [s blocked_clients]' },
  // The harness drops the first ten characters of an error, as if each began with `assertion:`.
  { name: "in the test's own server block", first: `start_server {} { error {exception:${REASON}} }` },
  {
    name: 'with a suspended server',
    first: `exec kill -STOP [srv pid]; ${FAIL}`,
    second: 'exec kill -CONT [srv pid]',
    needsPid: true,
  },
];

/** With `port` 0, the harness starts its own servers. */
function runTests({ first, second = '' }, { workDir, worker, port }) {
  const text = `start_server {} {\n  test first { ${first} }\n  test second { ${second}; r ping } PONG\n}\n`;
  writeFileSync(join(workDir, 'tests', `${UNIT}.tcl`), text);
  return runUnit({ workDir, unit: UNIT, port, worker, limitMs: LIMIT_MS, skip: [] });
}

async function checkCrash(where) {
  const result = await runTests({ first: 'start_server {} { catch {r debug segfault} }' }, where);
  const kinds = findProblems({ unit: UNIT, ...result }, { baseline: new Map() }).map(({ kind }) => kind);
  expectSame([result.passed, kinds], [['first', 'second'], ['crashed']], 'the passed tests and the problems');
}

async function checkFailure(failure, where) {
  const { failed, passed, ending, crashReports } = await runTests(failure, where);
  const outcome = { failed: failed.map(({ name }) => name), passed, ending, crashReports };
  expectSame(outcome, { failed: ['first'], passed: ['second'], ending: '', crashReports: [] }, 'the results');
  expectMatch(failed[0].why, new RegExp(REASON), 'the reason');
}

async function workDirOf(profile, { number }) {
  if (profile === 'redis-7.0') return makeWorkDir(getSuite(), number);
  return await profiles.makeWorkDir(profile, profiles.getSuite(profile), number, false);
}

async function main() {
  const checks = new Checks();
  const worker = await reserveWorker();
  const external = await startServer({ kind: 'real' });
  for (const profile of ['redis-7.0', ...Object.keys(profiles.SUITES)]) {
    const workDir = await workDirOf(profile, worker);
    for (const port of [0, external.port]) {
      checks.heading(`${profile}, ${port === 0 ? 'spawned' : 'external'}`);
      if (port === 0) await checks.check('a crash', () => checkCrash({ workDir, worker, port }));
      for (const failure of FAILURES.filter(({ needsPid }) => port === 0 || !needsPid))
        await checks.check(`a failure ${failure.name}`, () => checkFailure(failure, { workDir, worker, port }));
    }
  }
  checks.printSummary();
}

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => {
    endRuns();
    void stopAll().then(() => process.exit(130));
  });
await finish(main, stopAll);

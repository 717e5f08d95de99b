/**
 * `sextet exec --explore` on Node.js, Python and Go tests, beside Redis behind a relay, and searches that a test runner
 * ends: `node test/integration/explore/processes/run.mjs`. `--only` selects among the suites at the end of this file.
 */
import { cpSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { needPrograms } from '../../../../scripts/apt.mjs';
import { expect, expectSame } from '../../../support/checks.mjs';
import { PROJECT } from '../../../support/launcher.mjs';
import { withTempDir } from '../../../conformance/cluster/nodes.mjs';
import { endRuns } from '../../../support/harness.mjs';
import { fetchPinned, fetchRunners, installWheel, run } from '../../installed.mjs';
import { runSuites } from '../../../support/suites.mjs';
import { searchServer } from '../real.mjs';

const NODE = process.execPath;
/** The time limit of a test that is meant to reach it. */
const LIMIT_MS = 4000;
const RUNNERS = {
  vitest: `node_modules/vitest/vitest.mjs run ending.test.mjs --testTimeout ${LIMIT_MS}`,
  jest: `node_modules/jest/bin/jest.js --config {"transform":{}} ending.test.cjs --testTimeout ${LIMIT_MS}`,
  mocha: `node_modules/mocha/bin/mocha.js ending.test.cjs --timeout ${LIMIT_MS}`,
  'node-test': '--test ending.test.cjs',
};

const expectText = (text, pattern) => expect(pattern.test(text), `no ${pattern} in\n${text}`);
const explore = (dir, args, options) =>
  run(dir, NODE, [join(PROJECT, 'bin/sextet.js'), 'exec', '--explore', ...args], options);

const inProject = (suite) => (checks) =>
  withTempDir((dir) => {
    cpSync(join(import.meta.dirname, 'project'), dir, { recursive: true });
    mkdirSync(join(dir, 'node_modules'));
    symlinkSync(PROJECT, join(dir, 'node_modules/sextet'));
    for (const name of ['ioredis', 'vitest']) link(dir, PROJECT, name);
    return suite(checks, dir);
  });

function link(dir, from, name) {
  symlinkSync(join(from, 'node_modules', name), join(dir, 'node_modules', name));
}

async function program(checks, dir, title, command) {
  await checks.check(`${title}: the verdicts are those of Redis, and the double charge comes first`, async () => {
    const text = await explore(dir, command, { exitCode: 1 });
    expectText(text, /Cause 1 of 2: the program went on.*charged 60.*Cause 2 of 2: the program stopped/s);
    const ours = [...new Set(text.slice(text.indexOf('Cause 1')).match(/lost-\w+@\d+/g))].sort().join(', ');
    const real = await searchServer(({ port }) =>
      run(dir, command[0], command.slice(1), { variables: { REDIS_URL: `redis://127.0.0.1:${port}` } }),
    );
    expectSame(
      ours,
      real.failures
        .map((each) => each.case)
        .sort()
        .join(', '),
      'the failed cases',
    );
    return ours;
  });
  await checks.check(`${title}: the corrected program passes`, async () =>
    expectText(await explore(dir, command, { variables: { FIXED: '1' } }), /6 cases over 3 commands, and all passed/),
  );
}

async function python(checks, dir) {
  await installWheel(dir);
  await program(checks, dir, 'pytest', [join(dir, 'venv/bin/pytest'), 'test_pay.py']);
}

async function go(checks, dir) {
  needPrograms('go');
  for (const name of ['go.mod', 'go.sum']) cpSync(join(PROJECT, 'examples/go', name), join(dir, name));
  // The flags of the Go example, so that both share a build cache.
  const variables = { CGO_ENABLED: '0', GOFLAGS: '-gcflags=all=-l -vet=off' };
  await run(dir, 'go', ['test', '-c', '-o', 'pay'], { variables });
  await program(checks, dir, 'go test', [join(dir, 'pay')]);
}

function cluster(checks, dir) {
  return checks.check('on a cluster, a failover repeats the charge or loses it', async () => {
    const flags = '--cluster --replicas 1 --explore-commands incrby'.split(' ');
    const text = await explore(dir, [...flags, NODE, 'pay.cjs'], { exitCode: 1 });
    expectText(text, /5 cases over 3 commands, and 3 failed.*charged 60.*failover@2.*lost-write@2.*charged null/s);
  });
}

const endings = (runner) => async (checks, dir) => {
  if (runner === 'jest' || runner === 'mocha') link(dir, fetchRunners(), runner);
  for (const ENDING of ['timeout', 'uncaught', 'exit'])
    await checks.check(`${runner}, ${ENDING}: the output names the case`, async () => {
      const variables = { ENDING, LIMIT_MS, RUNNER: runner };
      // Mocha exits with its number of failures, and counts the uncaught error and the rejection.
      const exitCode = runner === 'mocha' && ENDING === 'uncaught' ? 2 : 1;
      const text = await run(dir, NODE, RUNNERS[runner].split(' '), { exitCode, variables });
      expectText(text, /explore\(\) stopped in lost-reply@1/);
      if (ENDING === 'uncaught') expectText(text, /Socket closed unexpectedly/);
      if (ENDING !== 'exit') expectText(text, /\b1 pass(ed|ing)|pass 1\b/);
    });
};

async function pytest(checks, dir) {
  await installWheel(dir);
  const variables = { PYTHONPATH: fetchPinned('timeout', 'install --no-compile --target .') };
  const runPytest = (args, exitCode) =>
    run(dir, join(dir, 'venv/bin/pytest'), ['-q', ...args], { exitCode, variables });
  const outputs = { signal: /stopped in lost-reply@1.*1 failed, 1 passed/s, thread: /explore\(\) in lost-reply@1/ };
  for (const [method, pattern] of Object.entries(outputs))
    await checks.check(`pytest-timeout by ${method}: the output names the case`, async () => {
      const flags = `--timeout ${LIMIT_MS / 1000} --timeout-method ${method} -o timeout_func_only=true`;
      expectText(await runPytest(['test_ending.py', ...flags.split(' ')], 1), pattern);
    });
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, endRuns);
await runSuites('explore-processes', ['redis-server', 'python3'], {
  node: inProject((checks, dir) => program(checks, dir, 'node:test', [NODE, '--test', 'pay.cjs'])),
  python: inProject(python),
  go: inProject(go),
  cluster: inProject(cluster),
  ...Object.fromEntries(Object.keys(RUNNERS).map((runner) => [runner, inProject(endings(runner))])),
  pytest: inProject(pytest),
});

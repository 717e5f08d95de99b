/**
 * Builds the wheel of the pytest plugin, installs it in a fresh virtual environment outside the checkout, and runs
 * tests there: `node test/conformance/pytest/run.mjs`.
 *
 * `--only example` runs `python/example`, and `--only plugin` runs `python/tests`. The first run downloads the build
 * backend and the dependencies, at the versions pinned in this directory. It needs pip 22.3 or later.
 */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '../../support/checks.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { withTempDir } from '../cluster/nodes.mjs';
import { endRuns } from '../harness.mjs';
import { expectPassed, installWheel, run } from '../installed.mjs';
import { runSuites } from '../suites.mjs';

/** Returns a function that runs the environment's pytest on a copy of `python/<tests>`. */
async function install(dir, tests) {
  await installWheel(dir, 'pytest-xdist');
  cpSync(join(PROJECT, 'python', tests), join(dir, tests), { recursive: true });
  return (args, options) => run(dir, join(dir, 'venv/bin/pytest'), ['-q', tests, ...args], options);
}

async function example(checks, dir) {
  const pytest = await install(dir, 'example');
  await checks.check('the example passes on each of two xdist workers', async () => {
    const args = '-n 2 --dist each --junit-xml report.xml -o junit_family=legacy'.split(' ');
    return expectPassed(await pytest(args), 18);
  });
  await checks.check('each worker has one server', () => {
    const ports = new Set(readFileSync(join(dir, 'report.xml'), 'utf8').match(/name="port" value="\d+"/g));
    expect(ports.size === 2, `the tests used ${ports.size} servers`);
  });
  await checks.check('without Node.js, the error says what to install', async () => {
    const text = await pytest(['-x'], { exitCode: 1, variables: { PATH: join(dir, 'venv/bin') } });
    expect(/^sextet needs Node.js [\d.]+ or later, but 'node' was not found/m.test(text), text);
  });
  await checks.check('the code in docs/PYTEST.md is part of the example', () => {
    const source = readFileSync(join(dir, 'example/test_example.py'), 'utf8');
    const blocks = readFileSync(join(PROJECT, 'docs/PYTEST.md'), 'utf8').match(/(?<=```python\n)[^`]*/g);
    for (const code of blocks) expect(source.includes(code), code);
  });
}

async function plugin(checks, dir) {
  const pytest = await install(dir, 'tests');
  await checks.check("the plugin's own tests pass", async () => expectPassed(await pytest([]), 24));
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, endRuns);
await runSuites('pytest-plugin', ['python3'], {
  example: (checks) => withTempDir((dir) => example(checks, dir)),
  plugin: (checks) => withTempDir((dir) => plugin(checks, dir)),
});

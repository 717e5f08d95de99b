/**
 * Builds the wheel of the pytest plugin, installs it in a fresh virtual environment outside the checkout, and runs
 * tests there: `node test/conformance/pytest/run.mjs`.
 *
 * `--only` selects among the suites at the end of this file. The first run downloads the build backend and the
 * dependencies, at the versions pinned in this directory. It needs pip 22.3 or later.
 */
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '../../support/checks.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { withTempDir } from '../cluster/nodes.mjs';
import { endRuns } from '../harness.mjs';
import { expectPassed, fetchPinned, installWheel, pinnedPip, run } from '../installed.mjs';
import { runSuites } from '../suites.mjs';

/** Returns a function that runs the environment's pytest on a copy of `python/<tests>`. */
function pytestOn(dir, tests) {
  cpSync(join(PROJECT, 'python', tests), join(dir, tests), { recursive: true });
  return (args, options) => run(join(dir, tests), join(dir, 'venv/bin/pytest'), ['-q', ...args], options);
}

async function example(checks, dir) {
  await installWheel(dir, 'pytest-xdist');
  const pytest = pytestOn(dir, 'example');
  await checks.check('the example passes on each of two xdist workers', async () => {
    const args = '-n 2 --dist each --junit-xml ../report.xml -o junit_family=legacy'.split(' ');
    return expectPassed(await pytest(args), 20);
  });
  await checks.check('each worker has one server', () => {
    const ports = new Set(readFileSync(join(dir, 'report.xml'), 'utf8').match(/name="port" value="\d+"/g));
    expect(ports.size === 2, `the tests used ${ports.size} servers`);
  });
  await checks.check('without Node.js, the error says what to install', async () => {
    const text = await pytest(['-x'], { exitCode: 1, variables: { PATH: join(dir, 'venv/bin') } });
    expect(/^sextet needs Node.js [\d.]+ or later, but 'node' was not found.*\[nodejs\]/m.test(text), text);
  });
  await checks.check('the code in docs/PYTEST.md is part of the example or a recipe', () => {
    const source = ['python/example', 'python/recipes']
      .flatMap((folder) => readdirSync(join(PROJECT, folder)).map((name) => join(PROJECT, folder, name)))
      .filter((path) => path.endsWith('.py'))
      .map((path) => readFileSync(path, 'utf8'))
      .join('');
    const blocks = readFileSync(join(PROJECT, 'docs/PYTEST.md'), 'utf8').match(/(?<=```python\n)[^`]*/g);
    for (const code of blocks) expect(source.includes(code), code);
  });
}

async function ownTests(checks, dir, files, count) {
  await installWheel(dir, 'pytest-xdist');
  await checks.check(files.join(' and '), async () => expectPassed(await pytestOn(dir, 'tests')(files), count));
}

async function recipes(checks, dir) {
  const variables = { PYTHONPATH: fetchPinned('recipes', 'install --no-compile --target .') };
  await installWheel(dir);
  const pytest = pytestOn(dir, 'recipes');
  await checks.check('the recipes pass without warnings', async () =>
    expectPassed(await pytest(['--ignore', 'test_unittest.py'], { variables }), 11),
  );
  await checks.check("the unittest recipe passes in unittest's own runner", async () => {
    const text = await run(dir, join(dir, 'venv/bin/python'), ['-m', 'unittest', 'recipes/test_unittest.py']);
    expect(text.includes('Ran 2 tests'), text);
  });
}

async function command(checks, dir) {
  const pip = pinnedPip(dir);
  const wheels = fetchPinned('packaging', 'download');
  const install = (...names) => pip('--python', 'venv', 'install', '--no-compile', '--find-links', wheels, ...names);
  await run(dir, 'python3', ['-m', 'venv', '--without-pip', 'venv']);
  await install('build', 'hatchling');
  await checks.check('the wheel builds from its sdist, and installs with [nodejs]', async () => {
    await run(dir, join(dir, 'venv/bin/python'), ['-m', 'build', '--no-isolation', '-o', '.', join(PROJECT, 'python')]);
    await install(`./${readdirSync(dir).find((name) => name.endsWith('.whl'))}[nodejs]`);
  });
  await checks.check('the command and the fixtures work without node on PATH', async () => {
    const variables = { PATH: join(dir, 'venv/bin') };
    return expectPassed(await pytestOn(dir, 'tests')(['test_command.py'], { variables }), 8);
  });
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, endRuns);
await runSuites('pytest-plugin', ['python3'], {
  example: (checks) => withTempDir((dir) => example(checks, dir)),
  plugin: (checks) => withTempDir((dir) => ownTests(checks, dir, ['test_plugin.py', 'test_cluster_check.py'], 23)),
  api: (checks) =>
    withTempDir((dir) => ownTests(checks, dir, ['test_api.py', 'test_bridge.py', 'test_explore.py'], 24)),
  faults: (checks) =>
    withTempDir((dir) => ownTests(checks, dir, ['test_explore_faults.py', 'test_explore_usage.py'], 7)),
  together: (checks) =>
    withTempDir((dir) => ownTests(checks, dir, ['test_together.py', 'test_together_waiting.py'], 17)),
  recipes: (checks) => withTempDir((dir) => recipes(checks, dir)),
  command: (checks) => withTempDir((dir) => command(checks, dir)),
});

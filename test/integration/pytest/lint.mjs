/**
 * Runs ruff on all Python files of the repository, and mypy on the package: `node test/integration/pytest/lint.mjs`.
 * The first run downloads the versions in lint.txt.
 */
import { join } from 'node:path';
import { PROJECT } from '../../support/launcher.mjs';
import { fetchPinned, run } from '../installed.mjs';
import { runSuites } from '../../support/suites.mjs';

const CACHE = join(PROJECT, 'build/mypy');
const STARTER = join(PROJECT, 'project/starter/python');

async function lint(checks) {
  const tools = fetchPinned('lint', 'install --no-compile --target .');
  for (const args of [['check'], ['format', '--diff']])
    await checks.check(`ruff ${args[0]}`, async () => {
      await run(PROJECT, join(tools, 'bin/ruff'), [...args, '--no-cache']);
    });
  await checks.check('mypy', async () => {
    const args = ['-m', 'mypy', '--cache-dir', CACHE, 'sextet', 'pytest_sextet', 'hatch_build.py', STARTER];
    await run(join(PROJECT, 'python'), 'python3', args, { variables: { PYTHONPATH: tools } });
  });
}

await runSuites('python-lint', ['python3'], { lint });

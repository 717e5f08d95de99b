/**
 * Runs test_json.py and test_bloom.py from redis-py's source package in RESP2 and RESP3. It downloads the package.
 *
 *   node test/conformance/modules/redis-py.mjs [--server real]
 */
import { execFileSync } from 'node:child_process';
import { delimiter, join } from 'node:path';
import { parseArgs } from 'node:util';
import { needPrograms } from '../../../scripts/apt.mjs';
import { fetchPackages } from '../../../scripts/fetch-packages.mjs';
import { PROJECT, stopAll } from '../../support/launcher.mjs';
import { finish, runGroup } from '../harness.mjs';
import { startWithModules } from './real-modules.mjs';

const { values: options } = parseArgs({ options: { server: { type: 'string', default: 'ours' } } });

const PACKAGES = join(PROJECT, 'build/modules/python');
const DOWNLOADS = join(PROJECT, 'build/modules/redis-py');
const RELEASE = 'redis-8.2.1';
const LIMIT_MS = 600_000;
/** The number of tests that pass with the real modules. Fewer means that tests were skipped, which is a failure. */
const EXPECTED = { 'test_json.py': 54, 'test_bloom.py': 36 };

function fetchTests() {
  needPrograms('python3', 'pip3');
  const pin = (name) => [join(import.meta.dirname, name)];
  fetchPackages(PACKAGES, pin('requirements.txt'), 'python3 -m pip install -q --target . -r requirements.txt');
  const download = 'python3 -m pip download -q --no-deps --no-binary redis -r redis-py-source.txt';
  fetchPackages(DOWNLOADS, pin('redis-py-source.txt'), download);
  execFileSync('tar', ['xzf', `${RELEASE}.tar.gz`], { cwd: DOWNLOADS });
  return join(DOWNLOADS, RELEASE);
}

async function main() {
  const cwd = fetchTests();
  const { port } = await startWithModules(['json', 'bloom'], { kind: options.server });
  const url = `redis://127.0.0.1:${port}/0`;
  const env = { ...process.env, PYTHONPATH: [cwd, PACKAGES].join(delimiter) };
  const totals = { passed: 0, failed: 0 };
  for (const [file, expected] of Object.entries(EXPECTED)) {
    for (const protocol of ['2', '3']) {
      const args = ['-m', 'pytest', '-q', `tests/${file}`, '--protocol', protocol];
      const servers = ['--redis-url', url, '--redis-mod-url', url];
      const { text } = await runGroup('python3', [...args, ...servers], { cwd, env, limitMs: LIMIT_MS });
      const summary = text.trim().split('\n').at(-1);
      const count = (word) => Number(new RegExp(`(\\d+) ${word}`).exec(summary)?.[1] ?? 0);
      const failed = Math.max(count('failed') + count('error'), expected - count('passed'));
      console.log(failed > 0 ? text : `${file}, RESP${protocol}: ${summary}`);
      totals.passed += count('passed');
      totals.failed += failed;
    }
  }
  console.log(`${totals.passed} passed, ${totals.failed} failed`);
  return totals.failed === 0 ? 0 : 1;
}

await finish(main, stopAll);

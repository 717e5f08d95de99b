/**
 * Runs test_json.py and test_bloom.py from redis-py's source package in RESP2 and RESP3. It downloads the package.
 *
 *   node test/conformance/modules/redis-py.mjs [--server real] [--protocol 2,3]
 */
import { parseArgs } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { finish, runGroup } from '../../support/harness.mjs';
import { startWithModules } from './real-modules.mjs';
import { fetchRedisPy } from './redis-py-source.mjs';

const { values: options } = parseArgs({
  options: { server: { type: 'string', default: 'ours' }, protocol: { type: 'string', default: '2,3' } },
});

const LIMIT_MS = 600_000;
/** The number of tests that pass with the real modules. Fewer means that tests were skipped, which is a failure. */
const EXPECTED = { 'test_json.py': 54, 'test_bloom.py': 36 };

async function main() {
  const { cwd, env } = fetchRedisPy();
  const { port } = await startWithModules(['json', 'bloom'], { kind: options.server });
  const url = `redis://127.0.0.1:${port}/0`;
  const totals = { passed: 0, failed: 0 };
  for (const [file, expected] of Object.entries(EXPECTED)) {
    for (const protocol of options.protocol.split(',')) {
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
  printSummary(totals.passed, totals.failed);
}

await finish(main, stopAll);

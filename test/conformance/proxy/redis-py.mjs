/**
 * Runs redis-py's tests for a standalone server through a proxy with two workers:
 * `node test/conformance/proxy/redis-py.mjs`. It downloads the package.
 *
 * A test may fail only with a refusal that docs/operate/PROXY.md describes, or for a reason in KNOWN.
 *
 *    --profile redis-8   a profile, a list of them, or all
 *    --protocol 3        2, 3 or 2,3
 *    --server real       the nodes are the profile's real server instead of sextet
 *    --only acl,scan     the tests whose names contain one of these words
 */
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { parseArgs } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { withTempDir } from '../cluster/nodes.mjs';
import { finish, runGroup } from '../../support/harness.mjs';
import { fetchRedisPy } from '../modules/redis-py-source.mjs';
import { profilesOf, startProxiedCluster } from './stage.mjs';

const { values: options } = parseArgs({
  options: {
    profile: { type: 'string', default: 'all' },
    protocol: { type: 'string', default: '2,3' },
    server: { type: 'string', default: 'ours' },
    only: { type: 'string', default: '' },
  },
});

const LIMIT_MS = 900_000;
const FILES = ['commands', 'hash', 'pipeline', 'pubsub', 'scripting', 'function', 'lock', 'encoding'];
const MARKERS = 'not onlycluster and not redismod and not replica and not ssl';
/** Fewer passed tests in a full run mean that tests were skipped or refused, which is a failure. */
const MIN_PASSED = { 'redis-7.0': 720, 'valkey-9': 720, 'redis-8': 835 };
const DOCUMENTED =
  /hash to the same slot|through the proxy|a cluster has only database 0|(not allowed|denied) in cluster mode/i;

// biome-ignore format: a table
const KNOWN = [
  // tests                                     reason
  [/test_acl_log$/,                            'expects a denial for CLIENT SETINFO, which the proxy always allows'],
  [/test_transaction_with_empty_error_command/, 'a transaction over several slots'],
  [/test_bgsave$/,                             'expects a save to end within 0.3 seconds'],
  [/^(redis-7.0|valkey-9) .*test_(acl_getuser_setuser|xgroup_create_entriesread)$/, 'also fails on the real server'],
  [/^valkey-9 .*test_lolwut$/,                 'also fails on the real server'],
  [/test_local_digest_|test_set_ifdeq_/,       'needs the Python package xxhash'],
];

async function runTests(python, profile, protocol, folder) {
  const { port } = await startProxiedCluster({ profile, server: options.server, threads: 2 });
  const url = `redis://127.0.0.1:${port}/0`;
  const path = join(folder, `${profile}-${protocol}.json`);
  const PYTHONPATH = [python.env.PYTHONPATH, import.meta.dirname].join(delimiter);
  const env = { ...python.env, PYTHONPATH, PYTHONDONTWRITEBYTECODE: '1', PROXY_PORT: port, PROXY_OUTCOMES: path };
  const selection = options.only.replaceAll(',', ' or ');
  const args = ['-m', 'pytest', '-q', '--tb=line', '-p', 'only_proxy', '-m', MARKERS, '-k', selection];
  const target = ['--protocol', protocol, '--redis-url', url, '--redis-mod-url', url];
  const files = FILES.map((name) => `tests/test_${name}.py`);
  const run = await runGroup('python3', [...args, ...target, ...files], { cwd: python.cwd, env, limitMs: LIMIT_MS });
  await stopAll();
  if (run.code !== 0 && run.code !== 1) throw new Error(`pytest did not finish:\n${run.text.slice(-4000)}`);
  return Object.entries(JSON.parse(readFileSync(path, 'utf8')));
}

async function main(folder) {
  const python = fetchRedisPy();
  const totals = { passed: 0, failed: 0 };
  for (const profile of profilesOf(options.profile)) {
    for (const protocol of options.protocol.split(',')) {
      const outcomes = await runTests(python, profile, protocol, folder);
      const failures = outcomes.filter(([, message]) => message !== null);
      const others = failures.filter(([, message]) => !DOCUMENTED.test(message));
      const wrong = others.filter(([name]) => !KNOWN.some(([tests]) => tests.test(`${profile} ${name}`)));
      const passed = outcomes.length - failures.length;
      for (const [name, message] of wrong) console.log(`${name}: ${message.slice(0, 300)}`);
      const excused = `${failures.length - others.length} refused, ${others.length - wrong.length} known`;
      console.log(`${profile}, RESP${protocol}: ${passed} pass, ${excused}, ${wrong.length} wrong`);
      totals.passed += passed;
      totals.failed += Math.max(wrong.length, (options.only === '' ? MIN_PASSED[profile] : 1) - passed);
    }
  }
  printSummary(totals.passed, totals.failed);
}

await finish(() => withTempDir(main), stopAll);

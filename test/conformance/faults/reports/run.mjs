/**
 * Repeats public reports about cluster clients: `node test/conformance/faults/reports/run.mjs [--only redis-py]`.
 * Each shell script injects its fault with `sextet fault` or `sextet node`. The affected version of the client must
 * stay stuck with the reported kind of error, and the fixed version must recover.
 *
 * The first run installs the versions that this directory pins. It needs Linux, for the addresses beside 127.0.0.1.
 */
import { symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fetchPackages, NPM_CALL } from '../../../../scripts/fetch-packages.mjs';
import { expect, expectMatch } from '../../../support/checks.mjs';
import { PROJECT } from '../../../support/programs.mjs';
import { run, withTempDir } from '../../cluster/nodes.mjs';
import { runSuites } from '../../../support/suites.mjs';

const DIR = join(PROJECT, 'build/packages/fault-reports');
const LIMIT_MS = 180_000;
const here = (name) => join(import.meta.dirname, name);

/** Each of these installs the `affected` or the `fixed` version, and returns the client's command. */
function nodeRedis(version) {
  fetchPackages(join(DIR, 'node'), ['package.json', 'package-lock.json'].map(here), NPM_CALL);
  return [process.execPath, here('client.mjs'), join(DIR, 'node/node_modules', `redis-${version}`)];
}

function redisPy(version) {
  const dir = join(DIR, `python-${version}`);
  const pip = 'python3 -m pip install --quiet --target . --requirement requirements.txt';
  fetchPackages(dir, [here(`${version}/requirements.txt`)], pip);
  return ['env', `PYTHONPATH=${dir}`, 'python3', here('client.py')];
}

function goRedis(version) {
  const dir = join(DIR, `go-${version}`);
  fetchPackages(dir, ['client.go', `${version}/go.mod`, `${version}/go.sum`].map(here), 'go build -o client .');
  return [join(dir, 'client')];
}

const REPORTS = {
  'node-redis': {
    report: 'redis/node-redis#3252',
    script: 'new-addresses.sh',
    client: nodeRedis,
    error: /^stuck: connect ECONNREFUSED 127\.0\.0\.1:.*/m,
  },
  'redis-py': {
    report: 'redis/redis-py#3130',
    script: 'unreachable-primary.sh',
    client: redisPy,
    error: /^stuck: TimeoutError\('Timeout connecting.*/m,
    // Redis' default. A quicker failover ends within the retries of the call that loses the open connection.
    nodeTimeoutMs: 15_000,
  },
  'go-redis': {
    report: 'redis/go-redis#3979',
    script: 'killed-primary.sh',
    client: goRedis,
    error: /^stuck: dial tcp .* connection refused/m,
  },
};

function play({ script, client, nodeTimeoutMs = 2000 }, version) {
  const command = ['sh', here(script), ...client(version)];
  const options = ['--cluster', '--replicas', '1', '--no-warm-up', '--config', `cluster-node-timeout=${nodeTimeoutMs}`];
  return withTempDir((cwd) => {
    symlinkSync(join(PROJECT, 'bin/sextet.js'), join(cwd, 'sextet'));
    const env = { ...process.env, PATH: [cwd, process.env.PATH].join(delimiter) };
    return run('sextet', ['exec', ...options, '--', ...command], { cwd, env, limitMs: LIMIT_MS });
  });
}

const suiteOf = (row) => async (checks) => {
  checks.heading(row.report);
  await checks.check('the affected version is stuck', async () => {
    const { code, all } = await play(row, 'affected');
    expect(code === 1, `the script exited with ${code}:\n${all}`);
    expectMatch(all, row.error, 'not what was reported');
    return row.error.exec(all)[0];
  });
  await checks.check('the fixed version recovers', async () => {
    const { code, all } = await play(row, 'fixed');
    expect(code === 0 && /^recovered$/m.test(all), `the script exited with ${code}:\n${all}`);
  });
};

const suites = Object.entries(REPORTS).map(([name, row]) => [name, suiteOf(row)]);
await runSuites('faults-reports', ['python3', 'go'], Object.fromEntries(suites));

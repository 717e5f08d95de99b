/**
 * Runs scripts that were written for Redis, with the shims of an installed package and no other Redis on PATH.
 *
 *    node test/integration/drop-in/run.mjs [--only script,wheel,create-cluster,tutorials] [--server real]
 *
 *    script           start-cluster.sh, with the tarball
 *    wheel            the same with the Python wheel
 *    create-cluster   Redis' own script, from Debian's source package
 *    tutorials        ../../conformance/tutorials/run.mjs; `--cases N --seed S` selects some
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expectMatch, expectSame } from '../../support/checks.mjs';
import { freePort } from '../../support/ports.mjs';
import { until } from '../../support/until.mjs';
import { run, withTempDir } from '../../conformance/cluster/nodes.mjs';
import * as installed from '../installed.mjs';
import { getSuite } from '../../conformance/official/suite.mjs';
import { runSuites } from '../../support/suites.mjs';

const NODES = 6;
const KEYS = Array.from({ length: 100 }, (_, i) => `key:${i}`);
const WAIT = { timeoutMs: 90_000 };

/** Each returns the path of the `sextet` command. */
const INSTALLERS = {
  async tarball(dir) {
    writeFileSync(join(dir, 'package.json'), '{}');
    await installed.run(dir, 'npm', ['install', '--offline', '--no-audit', await installed.packTarball(dir)]);
    return join(dir, 'node_modules/.bin/sextet');
  },
  async wheel(dir) {
    await installed.installWheel(dir);
    return join(dir, 'venv/bin/sextet');
  },
};

/** Returns a directory with a link to every program on PATH, except those of Redis and Valkey. */
function pathWithoutRedis(dir) {
  const links = join(dir, 'other-programs');
  mkdirSync(links);
  const directories = process.env.PATH.split(delimiter).filter(existsSync).reverse();
  const programs = new Map(directories.flatMap((from) => readdirSync(from).map((name) => [name, join(from, name)])));
  for (const [name, path] of programs) if (!/^(redis|valkey)-/.test(name)) symlinkSync(path, join(links, name));
  return links;
}

/** `work` gets a function that runs a shell command, expects the exit code 0 and returns the output. */
function withShell(installer, kind, work) {
  return withTempDir(async (dir) => {
    const env = { ...process.env };
    const shell = async (line, input = '') => {
      const { code, out, all } = await run('bash', ['-c', line], { cwd: dir, env, input, limitMs: 1_200_000 });
      expectSame(code, 0, `${line}\n${all}`);
      return out.trim();
    };
    if (kind === 'ours') {
      env.PATH = [join(await INSTALLERS[installer](dir), '..'), pathWithoutRedis(dir)].join(delimiter);
      await shell('! command -v redis-server redis-cli valkey-server valkey-cli');
      env.PATH = await shell('eval "$(sextet shims redis-bin)" && echo "$PATH"');
    }
    try {
      await work(shell, { dir, env });
    } finally {
      for (const pid of (await shell('cat */redis.pid *.pid || true')).split('\n').filter(Boolean)) {
        // `kill` takes 0 and negative numbers for process groups, such as that of the test runner.
        expectMatch(pid, /^[1-9]\d*$/, 'a pid file');
        await shell(`kill -9 ${pid} || true`);
      }
    }
  });
}

async function consecutivePorts() {
  let ports = [];
  while (ports.length < NODES) {
    const port = await freePort();
    ports = port === ports.at(-1) + 1 ? [...ports, port] : [port];
  }
  return ports;
}

/** The first three ports are the primaries. */
async function checkFailover(checks, shell, ports) {
  const [first, second] = ports;
  const untilReply = (port, command, pattern) =>
    until(async () => pattern.test(await shell(`redis-cli -p ${port} ${command}`)), WAIT);
  const forEachKey = async (commandOf) => {
    const output = await shell(`redis-cli -c -p ${second}`, `${KEYS.map(commandOf).join('\n')}\n`);
    return output.split('\n').filter((line) => !line.startsWith('-> Redirected'));
  };
  await checks.check('the cluster keeps its keys when a primary is killed', async () => {
    for (const port of ports) await untilReply(port, 'cluster info', /cluster_state:ok/);
    for (const port of ports.slice(3)) await untilReply(port, 'info replication', /master_link_status:up/);
    for (const port of ports.slice(0, 3)) await untilReply(port, 'cluster nodes', /(slave.*){3}/s);
    await forEachKey((key) => `set ${key} ${key}`);
    // The key b is in the first shard. WAIT covers the earlier writes only on a connection that has written.
    expectSame(await shell(`redis-cli -p ${first}`, 'set b 1\nwait 1 60000\n'), 'OK\n1', 'WAIT');
    const [, pid] = /process_id:(\d+)/.exec(await shell(`redis-cli -p ${first} info server`));
    if (process.platform === 'linux') await shell(`pgrep -x redis-server | grep -x ${pid}`);
    await shell(`kill -9 ${pid}; rm $(grep -lx ${pid} */redis.pid *.pid)`);
    for (const port of ports.slice(1)) {
      await untilReply(port, 'cluster nodes', /master,fail .*connected$/m);
      await untilReply(port, 'cluster info', /cluster_state:ok/);
    }
    expectSame(await forEachKey((key) => `get ${key}`), KEYS, 'the values');
  });
}

const ownScript = (installer) => (checks, kind) =>
  withShell(installer, kind, async (shell, { env }) => {
    const ports = await consecutivePorts();
    env.REDISCLI_AUTH = 'secret';
    const script = readFileSync(join(import.meta.dirname, 'start-cluster.sh'), 'utf8');
    await checks.check(`start-cluster.sh, with the ${installer}`, async () =>
      expectMatch(await shell(`sh -s ${ports.join(' ')}`, script), /\[OK\] All 16384 slots covered/, 'the output'),
    );
    await checkFailover(checks, shell, ports);
  });

const createCluster = (checks, kind) =>
  withShell('tarball', kind, async (shell, { dir, env }) => {
    const ports = await consecutivePorts();
    env.SCRIPT = join(getSuite(), '../utils/create-cluster/create-cluster');
    const options = 'ADDITIONAL_OPTIONS="--bind 127.0.0.1 --pidfile last"';
    const config = ['BIN_PATH=$(dirname $(command -v redis-cli))', `PORT=${ports[0] - 1}`, options];
    writeFileSync(join(dir, 'config.sh'), config.join('\n'));
    await checks.check('create-cluster start && create-cluster create -f', async () =>
      expectMatch(await shell('"$SCRIPT" start && "$SCRIPT" create -f'), /\[OK\] All 16384 slots/, 'the output'),
    );
    // The script cannot give each server a pid file of its own.
    for (const port of ports) await shell(`head -1 ${port}.log | cut -d: -f1 > ${port}.pid`);
    await checkFailover(checks, shell, ports);
  });

const tutorials = (checks, kind, { cases, seed }) =>
  withShell('tarball', kind, (shell, { env }) => {
    env.RUNNER = join(import.meta.dirname, '../../conformance/tutorials/run.mjs');
    const slice = cases === undefined ? '' : `--cases ${cases} --seed ${seed}`;
    // For that runner, the real programs are those on PATH.
    return checks.check('the tutorials', async () => console.log(await shell(`node "$RUNNER" --server real ${slice}`)));
  });

await runSuites('drop-in', ['bash', 'pgrep'], {
  script: ownScript('tarball'),
  wheel: ownScript('wheel'),
  'create-cluster': createCluster,
  tutorials,
});

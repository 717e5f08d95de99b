/**
 * A short tour of everything that depends on the operating system or on the runtime, with the programs in `dist/`.
 *
 *   node test/platforms/checks.mjs [--quick] [OTHER_NODE]
 *
 * It needs only Node, so `smoke.mjs` can run it under Wine. OTHER_NODE is another version of Node, on Linux.
 * `--quick` runs only the checks in `QUICK`.
 */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import sextet from '../../lib/sextet.cjs';
import { Checks } from '../support/checks.mjs';
import { callOnce } from '../support/client.mjs';
import { freePort, isPortFree, PROJECT, startServer, stopAll } from '../support/launcher.mjs';
import { until } from '../support/until.mjs';

const CLI = join(PROJECT, 'bin', 'sextet.js');
const isQuick = process.argv.includes('--quick');
const [otherNode] = process.argv.slice(2).filter((arg) => arg !== '--quick');
const QUICK = /^(an embedded|a server with|saves|nodes end)/;
/** Bun and early releases of Node 22 and 24 refuse the abstract sockets on which other launchers hold their locks. */
const sharesLocks = await new Promise((resolve, reject) => {
  if (otherNode === undefined) return resolve(false);
  const probe = createServer().on('error', (error) => (error.code === 'EINVAL' ? resolve(false) : reject(error)));
  probe.listen(`\0sextet-smoke-${process.pid}`.padEnd(108, '\0'), () => probe.close(() => resolve(true)));
});

function cli(args, node = process.execPath) {
  const { status, stdout, stderr } = spawnSync(node, [CLI, ...args], { encoding: 'utf8', timeout: 120_000 });
  return { status, stdout, output: `${stdout}${stderr}` };
}

function cliOk(...args) {
  const { status, stdout, output } = cli(args);
  assert.equal(status, 0, output);
  return stdout;
}

function untilInfo(server, line) {
  return until(async () => (await callOnce(server.port, 'INFO')).includes(line), { describe: () => server.log() });
}

/** Runs `sextet up` in the foreground until `run` has ended. */
async function withLauncher(node, dir, run) {
  const launcher = spawn(node, [CLI, 'up', '--nodes', '3', '--replicas', '0', '--port', '0', '--dir', dir]);
  const exited = once(launcher, 'exit');
  let output = '';
  let ports;
  for (const stream of [launcher.stdout, launcher.stderr]) stream.on('data', (bytes) => (output += bytes));
  try {
    await until(() => output.includes('stops all nodes') || launcher.exitCode !== null, { describe: () => output });
    assert.equal(launcher.exitCode, null, output);
    ports = JSON.parse(cliOk('status', '--json', '--dir', dir)).nodes.map(({ port }) => port);
    await run(launcher, ports[0]);
  } finally {
    launcher.kill('SIGKILL');
    await exited;
  }
  for (const port of ports) await until(() => isPortFree(port));
}

const CHECKS = {
  async 'a run leaves a code cache, on Node.js only'(dir) {
    const env = { ...process.env, XDG_CACHE_HOME: dir, LOCALAPPDATA: dir };
    for (let i = 0; i < 2; i++) assert.equal(spawnSync(process.execPath, [CLI, '--version'], { env }).status, 0);
    const files = existsSync(join(dir, 'sextet')) ? readdirSync(join(dir, 'sextet')) : [];
    const hasCache = !process.versions.bun && !process.versions.deno && !/^22\.[01]\./.test(process.versions.node);
    assert.equal(files.length, hasCache ? 1 : 0);
  },

  async 'an embedded cluster runs a script and fails over'() {
    const cluster = await sextet.startCluster({ primaries: 3, replicas: 1 });
    try {
      const primary = cluster.primaryOf('k');
      await primary.command('EVAL', 'return redis.call("SET", KEYS[1], 1)', 1, 'k');
      await cluster.settle();
      await cluster.failover(cluster.replicasOf(primary)[0]);
      assert.notEqual(cluster.primaryOf('k'), primary);
      assert.equal(await cluster.primaryOf('k').command('GET', 'k'), '1');
    } finally {
      await cluster.close();
    }
  },

  async 'an embedded server ticks, and has the INFO of each profile'() {
    for (const compat of ['redis-7.0', 'valkey-9', 'redis-8']) {
      const server = await sextet.startServer({ config: { compat } });
      try {
        await server.command('SET', 'k', 'v', 'PX', 1);
        await until(async () => (await server.command('INFO', 'stats')).includes('expired_keys:1'));
        assert.doesNotMatch(await server.command('INFO', 'everything'), /undefined|NaN/);
        assert.equal(await server.command('BLPOP', 'none', 0.01), null);
      } finally {
        await server.close();
      }
    }
  },

  async 'sentinels fail over, and the proxy serves a cluster'() {
    const deployment = await sextet.startSentinel({ replicas: 1, data: { k: 'v' } });
    const cluster = await sextet.startCluster({ proxy: true, data: { a: 1, b: 2 } });
    try {
      deployment.primary.kill();
      await deployment.settle();
      assert.equal(await deployment.primary.command('GET', 'k'), 'v');
      assert.deepEqual(await callOnce(cluster.proxy.port, 'MGET', 'a', 'b'), ['1', '2']);
    } finally {
      await Promise.all([deployment.close(), cluster.close()]);
    }
  },

  async 'CONFIG SET moves the port, or says that the runtime cannot'() {
    const server = await startServer();
    const port = await freePort();
    const move = callOnce(server.port, 'CONFIG', 'SET', 'bind', 'localhost', 'port', port);
    if (!process.versions.bun) return assert.deepEqual([await move, await callOnce(port, 'PING')], ['OK', 'PONG']);
    await assert.rejects(move, /cannot open a listener/);
    assert.equal(await callOnce(server.port, 'PING'), 'PONG');
  },

  async 'a server with isolation "process" restarts'() {
    const server = await sextet.startServer({ isolation: 'process', config: { appendonly: 'yes' } });
    try {
      await server.command('SET', 'k', 'v');
      server.kill();
      await server.restart();
      assert.equal(await server.command('GET', 'k'), 'v');
    } finally {
      await server.close();
    }
  },

  'a program with open servers exits'(dir) {
    const program = join(dir, 'open.cjs');
    const library = JSON.stringify(join(PROJECT, 'lib', 'sextet.cjs'));
    const starts = "[startCluster(), startServer({ isolation: 'process' })]";
    writeFileSync(
      program,
      `const { startCluster, startServer } = require(${library});
       Promise.all(${starts}).then(() => console.log('started'));`,
    );
    const { status, stdout, stderr } = spawnSync(process.execPath, [program], { encoding: 'utf8', timeout: 60_000 });
    assert.deepEqual([status, stdout], [0, 'started\n'], stderr);
  },

  async 'saves can be cancelled and repeated, and the AOF survives a kill'(dir) {
    const options = { dir, config: { appendonly: 'yes', dbfilename: 'clé.rdb' } };
    const server = await startServer(options);
    const client = await server.connect();
    for (const command of ['BGSAVE', 'FLUSHALL', 'INCR k', 'SAVE', 'SAVE', 'CONFIG REWRITE', 'BGREWRITEAOF', 'INCR k'])
      await client.call(...command.split(' '));
    await untilInfo(server, 'aof_rewrite_in_progress:0');
    await untilInfo(server, 'aof_last_bgrewrite_status:ok');
    await server.stop('SIGKILL');
    assert.equal(await callOnce((await startServer(options)).port, 'GET', 'k'), '2');
    cliOk('check-rdb', join(dir, 'clé.rdb'));
  },

  async 'a replica syncs through files'() {
    const primary = await startServer({ config: { 'repl-diskless-sync': 'no' } });
    await callOnce(primary.port, 'SET', 'k', 'v');
    const replica = await startServer({ config: { replicaof: `127.0.0.1 ${primary.port}`, save: '3600 1' } });
    await untilInfo(replica, 'master_link_status:up');
    assert.equal(await callOnce(replica.port, 'GET', 'k'), 'v');
  },

  async 'nodes.conf is locked until its owner is killed'(dir) {
    const options = { dir, config: { 'cluster-enabled': 'yes' } };
    const owner = await startServer(options);
    const id = await callOnce(owner.port, 'CLUSTER', 'MYID');
    await assert.rejects(startServer(options), /Another running node has locked/);
    await owner.stop('SIGKILL');
    assert.equal(await callOnce((await startServer(options)).port, 'CLUSTER', 'MYID'), id);
  },

  async 'sextet up --detach leaves a cluster with TLS and a password running, and down stops it'(dir) {
    try {
      cliOk('up', '--detach', '--tls', '--password', 'clé', '--nodes', '6', '--port', '0', '--dir', dir);
      assert.equal(JSON.parse(cliOk('status', '--json', '--dir', dir)).state, 'ok');
    } finally {
      cli(['down', '--dir', dir]);
    }
    assert.match(readFileSync(join(dir, 'node-1', 'node.log'), 'utf8'), /ready to exit/);
  },

  async 'nodes end when their launcher is killed'(dir) {
    await withLauncher(process.execPath, dir, async (_, port) => assert.equal(await callOnce(port, 'PING'), 'PONG'));
  },
};

if (sharesLocks) {
  CHECKS['sextet up sees the locks of another Node version'] = async (dir) => {
    const nodes = [process.execPath, otherNode];
    for (const [i, [first, second]] of [nodes, nodes.toReversed()].entries()) {
      const data = join(dir, String(i));
      await withLauncher(first, data, async (launcher) => {
        const firstNode = () => JSON.parse(cli(['status', '--json', '--dir', data]).stdout).nodes[0];
        process.kill(firstNode().pid, 'SIGKILL');
        await until(() => !firstNode().running);
        // The second launcher finds the lock, and asks the first one to restart the node.
        const { status, output } = cli(['up', '--detach', '--dir', data], second);
        assert.equal(status, 0, output);
        assert.match(
          readFileSync(`/proc/${firstNode().pid}/status`, 'utf8'),
          new RegExp(`PPid:\\s+${launcher.pid}\\n`),
        );
      }).finally(() => cli(['down', '--dir', data]));
    }
  };
}

const { bun, deno, node } = process.versions;
console.log(`${bun ? `Bun ${bun}` : deno ? `Deno ${deno}` : `Node ${node}`} on ${process.platform}`);
const selected = Object.entries(CHECKS).filter(([name]) => !isQuick || QUICK.test(name));
const checks = new Checks();
for (const [name, check] of selected) {
  const dir = mkdtempSync(join(tmpdir(), 'sextet smoke é-'));
  await checks.check(name, () => check(dir));
  await stopAll();
  // Windows cannot remove the working directory of a node that is still exiting.
  await rm(dir, { recursive: true, force: true, maxRetries: 20 });
}
checks.printSummary();
process.exit();

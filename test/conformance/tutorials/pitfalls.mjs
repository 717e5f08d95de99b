/**
 * Follows the "native horizontal scaling" tutorial: one configuration per node, create, ioredis, a fourth primary and
 * hash tags. Its addresses 10.0.0.1 to 10.0.0.6 become 127.0.0.1.
 *
 * It has two mistakes. The inline comment after `protected-mode no` must give Redis' parse error plus a hint. And
 * requirepass without masterauth gives a cluster that looks healthy but never replicates. sextet must behave the same
 * and report it in the log, in INFO and in `sextet doctor`, whose fix is then applied.
 */
import { join } from 'node:path';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { PROJECT } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { manageInteractively } from '../cluster/managed.mjs';
import { run } from '../cluster/nodes.mjs';
import { withWorkspace, createCluster, killPrimary, typed } from './workspace.mjs';

const SIX = [7000, 7001, 7002, 7003, 7004, 7005];
const WAIT_MS = 60_000;
const COMMENTED = 'protected-mode no # for intra-cluster (use firewall + requirepass)';
const LINES = [
  'cluster-enabled yes',
  'cluster-config-file nodes.conf',
  'cluster-node-timeout 5000',
  'appendonly yes',
  'protected-mode no',
  'requirepass strongpass',
];

export async function checkPitfalls(checks, kind) {
  checks.heading('"Redis Cluster — native horizontal scaling for Redis"');
  await withWorkspace(kind, [...SIX, 7006], async (workspace) => {
    workspace.password = 'strongpass';
    await checks.check('redis.conf: the inline comment is rejected with its line number and a hint', () =>
      refused(workspace, kind),
    );
    if (!(await checks.check('redis.conf without the comment: six nodes start', () => start(workspace, SIX)))) return;
    await checks.check('Create cluster CLI: create … -a strongpass', () => createCluster(workspace, SIX));
    await checks.check('redis-cli -p 7000 cluster info → cluster_state:ok', async () =>
      expectMatch(await workspace.cli(7000, 'cluster info'), /cluster_state:ok/, 'the output'),
    );
    await trap(checks, workspace, kind);
    await checks.check('ioredis cluster client: two of the nodes and the password, then set', () =>
      throughIoredis(workspace),
    );
    await checks.check('Hash tags: user:1:name and user:1:email apart, {user:1}:… together', () => tags(workspace));
    await grow(checks, workspace);
    await checks.check('the cluster survives the kill of a primary', async () => {
      await killPrimary(workspace, [...SIX, 7006]);
    });
  });
}

async function refused(workspace, kind) {
  workspace.file('commented.conf', ['port 7000', ...LINES.slice(0, 4), COMMENTED, LINES[5]]);
  const { code, all } = await workspace.type('redis-server ./commented.conf');
  expectSame(code, 1, all);
  expectMatch(all, /\nReading the configuration file, at line 6\n/, 'it');
  expect(all.includes(`>>> '${COMMENTED}'\nwrong number of arguments`), all);
  if (kind === 'ours') expectMatch(all, /comment needs its own line/, 'the hint');
}

async function start(workspace, ports) {
  for (const port of ports) {
    workspace.file(`${port}/redis.conf`, [`port ${port}`, ...LINES]);
    workspace.terminal('redis-server redis.conf > log.txt', workspace.here(String(port)));
  }
  await workspace.allAnswer(ports);
}

async function trap(checks, workspace, kind) {
  const replicas = [7003, 7004, 7005];
  const link = async (port) => /master_link_status:(\w+)/.exec(await workspace.ask(port, 'info', 'replication'))?.[1];
  await checks.check('without masterauth, replicas never sync and the log shows why', async () => {
    await until(async () => (await Promise.all(replicas.map(link))).every((state) => state === 'down'), {
      timeoutMs: WAIT_MS,
    });
    for (const port of replicas)
      await until(() => /NOAUTH Authentication required/.test(workspace.read(`${port}/log.txt`)), {
        timeoutMs: WAIT_MS,
        describe: () => workspace.read(`${port}/log.txt`).slice(-800),
      });
  });
  if (kind === 'ours') {
    await checks.check('INFO shows the authentication error', async () => {
      for (const port of replicas)
        expectMatch(
          await workspace.ask(port, 'info', 'replication'),
          /^master_link_error:.*NOAUTH/m,
          `INFO of ${port}`,
        );
    });
  }
  await checks.check('sextet doctor reports the missing masterauth and its fix', async () => {
    const { code, out } = await doctor(workspace);
    expectSame(code, 1, out);
    expectMatch(out, /has requirepass but no masterauth/, 'it');
    expectMatch(out, /fix: run CONFIG SET masterauth <the same password>, then CONFIG REWRITE/, 'it');
  });
  await checks.check('after CONFIG SET masterauth and CONFIG REWRITE, all replicas sync', async () => {
    for (const port of SIX) {
      expectSame(await workspace.ask(port, 'config', 'set', 'masterauth', 'strongpass'), 'OK', `CONFIG SET at ${port}`);
      expectSame(await workspace.ask(port, 'config', 'rewrite'), 'OK', `CONFIG REWRITE at ${port}`);
      expectMatch(workspace.read(`${port}/redis.conf`), /^masterauth "?strongpass"?$/m, 'redis.conf');
    }
    await until(async () => (await Promise.all(replicas.map(link))).every((state) => state === 'up'), {
      timeoutMs: WAIT_MS,
    });
    await until(async () => (await doctor(workspace)).code === 0, { timeoutMs: WAIT_MS });
  });
}

function doctor(workspace) {
  const words = ['doctor', '--port', String(workspace.port(7000)), '--password', 'strongpass', '--no-color'];
  return run(process.execPath, [join(PROJECT, 'bin/sextet.js'), ...words]);
}

/** Runs the tutorial's program with the actual ports, in the project directory where ioredis is installed. */
async function throughIoredis(workspace) {
  const program = `
    const Redis = require('ioredis');
    const cluster = new Redis.Cluster([
      { host: '127.0.0.1', port: 7000 },
      { host: '127.0.0.1', port: 7001 },
      // only need a few — rest discovered
    ], { redisOptions: { password: 'strongpass' } });
    (async () => {
      await cluster.set('key', 'value');
      console.log(await cluster.get('key'), cluster.nodes('master').length);
      cluster.disconnect();
    })();`;
  const { code, all } = await run(process.execPath, ['-e', workspace.here(program)], { cwd: PROJECT });
  expectSame([code, all.trim()], [0, 'value 3'], 'exit code and output');
}

async function tags(workspace) {
  const slot = (key) => workspace.ask(7000, 'cluster', 'keyslot', key);
  expectSame(await Promise.all(['user:1:name', 'user:1:email'].map(slot)), ['12440', '6268'], 'slots without tags');
  expectSame(await Promise.all(['{user:1}:name', '{user:1}:email'].map(slot)), ['10778', '10778'], 'slots with tags');
  const lines = [
    'SET user:1:name alice',
    'SET user:1:email a@e.com',
    'SET {user:1}:name alice',
    'SET {user:1}:email a@e.com',
  ];
  const together = ['MULTI', 'GET {user:1}:name', 'GET {user:1}:email', 'EXEC'];
  const apart = ['MGET user:1:name user:1:email'];
  const { text } = await typed(workspace, 'redis-cli -c -p 7000 -a strongpass', [...lines, ...together, ...apart]);
  const answers = text.filter((line) => !line.startsWith('->'));
  expectSame(answers.slice(0, 4), Array(4).fill('OK'), 'SET');
  expectSame(answers.slice(-3, -1), ['alice', 'a@e.com'], 'EXEC of two keys in one slot');
  expectMatch(answers.at(-1), /CROSSSLOT Keys in request don't hash to the same slot/, 'MGET of two slots');
}

async function grow(checks, workspace) {
  await checks.check('Add new master: add-node new:7006 existing:7000', async () => {
    await start(workspace, [7006]);
    const { code, all } = await workspace.type(
      'redis-cli --cluster add-node 127.0.0.1:7006 127.0.0.1:7000 -a strongpass',
    );
    expectSame(code, 0, all);
    await workspace.views(
      [...SIX, 7006],
      (rows) => rows.length === 7 && rows.every(({ flags }) => !flags.includes('handshake')),
    );
  });
  await checks.check('Reshard slots to new master: reshard existing:7000', async () => {
    const to = await workspace.id(7006);
    const answers = [
      ['How many slots do you want to move (from 1 to 16384)? ', 200],
      ['What is the receiving node ID? ', to],
      ['Source node #1: ', 'all'],
      ['Do you want to proceed with the proposed reshard plan (yes/no)? ', 'yes'],
    ];
    const { code, all, unasked } = await manageInteractively(
      ['reshard', `127.0.0.1:${workspace.port(7000)}`, '-a', 'strongpass'],
      answers,
    );
    expectSame([code, unasked], [0, 0], `exit code and unused answers\n${all.slice(-600)}`);
    await workspace.views(SIX, (rows) => rows.find(({ id }) => id === to)?.slots.length > 0);
    const { text } = await typed(workspace, 'redis-cli -c -p 7006 -a strongpass', ['get {user:1}:name']);
    expectSame(text.at(-1), 'alice', 'a key after the reshard');
  });
}

/**
 * Checks sentinels as processes: client libraries, mixed quorums, files in both directions, the handover and ties.
 *
 *    node test/conformance/sentinel/live.mjs [--only clients,quorum,files,handover,login,tie,valkey]
 *
 * `valkey` downloads Valkey, so it runs only if it is named.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { needFile, needPrograms } from '../../../scripts/apt.mjs';
import { Checks } from '../../support/checks.mjs';
import { callOnce } from '../../support/client.mjs';
import { serverCommand, startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { finish } from '../../support/harness.mjs';
import { failOverUnderWrites, NAME, primaryPortOf, startDeployment, untilSwitched } from './deployment.mjs';

const OURS = ['ours', 'ours', 'ours'];
const { values: options } = parseArgs({
  options: { only: { type: 'string', default: 'clients,quorum,files,handover,login,tie' } },
});

const portIn = (info) => Number(/tcp_port:(\d+)/.exec(info)[1]);

/** Returns a function for each library that writes, and resolves to the port of the server that took the write. */
async function connectLibraries(ports, cleanUps) {
  const sentinels = ports.map((port) => ({ host: '127.0.0.1', port }));
  const ioredis = new Redis({ name: NAME, sentinels, maxRetriesPerRequest: null }).on('error', () => {});
  const nodeRedis = createSentinel({ name: NAME, sentinelRootNodes: sentinels }).on('error', () => {});
  const python = spawn('/usr/bin/python3', [join(import.meta.dirname, 'redis-py.py'), NAME, ...ports], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  cleanUps.push(
    () => ioredis.disconnect(),
    () => nodeRedis.destroy(),
    () => python.kill(),
  );
  await nodeRedis.connect();
  return {
    ioredis: async () => (await ioredis.incr('ioredis')) && portIn(await ioredis.info('server')),
    'node-redis': async () => (await nodeRedis.incr('node-redis')) && portIn(await nodeRedis.info('server')),
    'redis-py': async () => {
      python.stdin.write('\n');
      return Number(await once(python.stdout, 'data', { signal: AbortSignal.timeout(60_000) }));
    },
  };
}

async function clients() {
  needFile('/usr/lib/python3/dist-packages/redis/sentinel.py', 'python3-redis');
  const { primary, replicas, sentinels } = await startDeployment({ server: 'ours', sentinels: OURS });
  const cleanUps = [];
  try {
    const libraries = await connectLibraries(
      sentinels.map(({ port }) => port),
      cleanUps,
    );
    const allWriteTo = async (port) => {
      for (const [name, write] of Object.entries(libraries))
        await until(async () => (await write().catch(() => 0)) === port, { describe: () => `${name} to follow` });
    };
    await allWriteTo(primary.port);
    await primary.stop('SIGKILL');
    const second = await untilSwitched(sentinels, primary);
    await allWriteTo(second);
    const request = () => callOnce(sentinels[0].port, 'SENTINEL', 'FAILOVER', NAME).catch(() => false);
    await until(request);
    const third = await untilSwitched(sentinels, { port: second });
    assert.ok(replicas.some(({ port }) => port === third));
    await allWriteTo(third);
  } finally {
    for (const cleanUp of cleanUps) await cleanUp();
  }
}

/** One sentinel of each kind is left, so the failover needs both. */
async function quorum(server, other) {
  const { primary, sentinels } = await startDeployment({ server, sentinels: ['ours', other, 'ours'] });
  await sentinels.pop().stop('SIGKILL');
  await primary.stop('SIGKILL');
  await untilSwitched(sentinels, primary);
}

/** After a failover, each sentinel restarts as the other kind, from the file that it has written. */
async function files() {
  const { primary, replicas, sentinels } = await startDeployment({
    server: 'ours',
    sentinels: ['ours', 'real', 'ours'],
  });
  await primary.stop('SIGKILL');
  const promoted = await untilSwitched(sentinels, primary);
  const swapped = [];
  for (const [i, old] of sentinels.entries()) {
    const id = await callOnce(old.port, 'SENTINEL', 'MYID');
    const path = join(replicas[0].dir, `sentinel-${i}.conf`);
    copyFileSync(join(old.dir, 'redis.conf'), path);
    old.process.kill('SIGKILL'); // `stop` would remove the directory that the file names
    await until(() => old.hasExited());
    const program = await serverCommand(old.kind === 'ours' ? 'real' : 'ours');
    const next = await startServer({ port: old.port, command: [...program, path, '--sentinel'] });
    assert.deepEqual([await callOnce(next.port, 'SENTINEL', 'MYID'), await primaryPortOf(next)], [id, promoted]);
    assert.match(String(await callOnce(next.port, 'INFO')), /slaves=2,sentinels=3/);
    swapped.push(next);
  }
  for (const { port } of swapped)
    await until(async () => /link-status,ok/.test(await callOnce(port, 'SENTINEL', 'REPLICAS', NAME)));
  await replicas.find(({ port }) => port === promoted).process.kill('SIGKILL');
  await untilSwitched(swapped, { port: promoted });
}

async function handover(server, others) {
  const { acknowledged, kept } = await failOverUnderWrites(
    await startDeployment({ server, sentinels: ['ours', others, others] }),
  );
  assert.ok(kept >= acknowledged, `${kept} of ${acknowledged} writes were kept`);
  return `${kept} of ${acknowledged} writes kept`;
}

/** The primary cannot log in to the replica, so its FAILOVER would never end. */
async function outdatedLogin(server) {
  const deployment = await startDeployment({ server, sentinels: ['ours'] });
  const { primary } = deployment;
  await callOnce(primary.port, 'CONFIG', 'SET', 'masteruser', 'nobody', 'masterauth', 'outdated');
  const { acknowledged, kept } = await failOverUnderWrites(deployment);
  assert.ok(kept >= acknowledged, `${kept} of ${acknowledged} writes were kept`);
  assert.match(String(await callOnce(primary.port, 'INFO')), /role:slave.*master_failover_state:no-failover/s);
}

/** Starts two sentinels with the same config epoch. One names the primary, and the other, `outdated`, its replica. */
async function startTie(kind) {
  const primary = await startServer({ kind: 'real' });
  const replica = await startServer({ kind: 'real', config: { replicaof: `127.0.0.1 ${primary.port}` } });
  const startSentinel = (own, other) => {
    const config = {
      'sentinel monitor': `${NAME} 127.0.0.1 ${own.port} 2`,
      'sentinel known-replica': `${NAME} 127.0.0.1 ${other.port}`,
      'sentinel config-epoch': `${NAME} 1`,
      'sentinel current-epoch': 1,
    };
    return startServer({ kind, config, args: ['--sentinel'] });
  };
  const [outdated] = await Promise.all([startSentinel(replica, primary), startSentinel(primary, replica)]);
  const ask = async (subcommand) => String(await callOnce(outdated.port, 'SENTINEL', subcommand, NAME));
  return { primary, replica, outdated, ask };
}

async function tieRemains() {
  const { replica, outdated, ask } = await startTie('real');
  await until(async () => /role-reported,slave/.test(await ask('MASTER')));
  await until(async () => /role-reported,master/.test(await ask('REPLICAS')));
  // Only a hello that arrives after the sentinel knows both roles shows that it is ignored.
  const knownAt = performance.now();
  await until(async () => {
    const elapsedMs = performance.now() - knownAt;
    return Number(/last-hello-message,(\d+)/.exec(await ask('SENTINELS'))?.[1]) < elapsedMs;
  });
  assert.equal(await primaryPortOf(outdated), replica.port);
}

async function tieEnds() {
  const { primary, outdated, ask } = await startTie('ours');
  await until(async () => (await primaryPortOf(outdated)) === primary.port);
  assert.match(await ask('MASTER'), /config-epoch,1,/); // a failover would have raised it
}

const CHECKS = [
  ['clients', 'ioredis, node-redis and redis-py follow a crash and a manual failover', clients],
  ['quorum', "sextet's and Redis' sentinels form a quorum over sextet", () => quorum('ours', 'real')],
  ['quorum', "sextet's and Redis' sentinels form a quorum over Redis", () => quorum('real', 'real')],
  ['files', "sextet's and Redis' sentinels start from each other's files", files],
  ['handover', 'SENTINEL FAILOVER over sextet loses no write', () => handover('ours', 'ours')],
  ['handover', "SENTINEL FAILOVER over Redis, with Redis' sentinels, loses no write", () => handover('real', 'real')],
  ['login', 'SENTINEL FAILOVER replaces sextet with an outdated masterauth', () => outdatedLogin('ours')],
  ['login', 'SENTINEL FAILOVER replaces Redis with an outdated masterauth', () => outdatedLogin('real')],
  ['tie', "Redis' sentinel keeps a replica when a hello of the same epoch names the primary", tieRemains],
  ['tie', "sextet's sentinel leaves a replica when a hello of the same epoch names the primary", tieEnds],
  ['valkey', 'SENTINEL FAILOVER replaces Valkey with an outdated masterauth', () => outdatedLogin('valkey')],
  ['valkey', "sextet's and Valkey's sentinels form a quorum over Valkey", () => quorum('valkey', 'valkey')],
  ['valkey', 'SENTINEL FAILOVER over Valkey loses no write', () => handover('valkey', 'valkey')],
];

async function main() {
  needPrograms('redis-server');
  const selected = CHECKS.filter(([group]) => options.only.split(',').includes(group));
  const checks = new Checks();
  for (const [, title, check] of selected) {
    await checks.check(title, check);
    await stopAll();
  }
  checks.printSummary();
}

await finish(main, stopAll);

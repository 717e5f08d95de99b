/** Checks across server kinds: WAIT, redis-cli --rdb, FAILOVER, masterauth, and a primary's death during a load. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expectMatch, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { Peer, expectInSync } from './servers.mjs';
import { commands, randomInts, seedOf } from './traffic.mjs';

const LIMIT_MS = 15_000;
// biome-ignore format: primary and replica
const PAIRS = [['ours', 'real'], ['real', 'ours']];

export async function checkAdminCommands(checks, _kind, slice) {
  for (const [a, b] of sliceOf(PAIRS, slice)) {
    checks.heading(`errands: ${b} copies ${a}`);
    const [primary, replica] = await Promise.all([Peer.start(a), Peer.start(b)]);
    try {
      await primary.send(commands(randomInts(seedOf(slice, 21)), 5_000));
      await primary.ask('SELECT', '0');
      await replica.follow(primary);
      await expectInSync(primary, replica);
      await checkPair(checks, primary, replica);
    } finally {
      await Promise.all([primary.stop(), replica.stop()]);
    }
    await checks.check('the replica keeps the keys if its primary is killed during the load', () => killInLoad(a, b));
  }
}

async function killInLoad(primaryKind, replicaKind) {
  const slowLoad = { 'key-load-delay': 1000, 'loading-process-events-interval-bytes': 1024 };
  const [primary, replica] = await Promise.all([Peer.start(primaryKind), Peer.start(replicaKind, slowLoad)]);
  try {
    await primary.ask('DEBUG', 'POPULATE', '3000');
    await replica.follow(primary);
    await until(async () => (await replica.field('loading')) === '1', { timeoutMs: LIMIT_MS });
    await primary.server.stop('SIGKILL');
    const hasEnded = async () =>
      (await replica.field('loading')) === '0' && (await replica.field('master_link_status')) === 'down';
    await until(hasEnded, { timeoutMs: 4 * LIMIT_MS });
    expectSame(await replica.ask('DBSIZE'), '3000', 'DBSIZE');
  } finally {
    await Promise.all([primary.stop(), replica.stop()]);
  }
}

async function checkPair(checks, primary, replica) {
  await checks.check("WAIT counts the replica's acknowledgement", async () => {
    await primary.ask('SET', 'k', 'v');
    expectSame(await primary.ask('WAIT', '1', '2000'), '1', 'WAIT 1 2000');
    expectSame(await primary.ask('WAIT', '2', '100'), '1', 'WAIT 2 100');
  });
  await checks.check('redis-cli --rdb fetches a file that redis-check-rdb accepts', async () => {
    const file = join(primary.server.dir, 'copy.rdb');
    execFileSync('redis-cli', ['-p', String(primary.port), '--rdb', file], { stdio: 'ignore' });
    expectMatch(execFileSync('redis-check-rdb', [file], { encoding: 'latin1' }), /RDB looks OK/, 'redis-check-rdb');
  });
  await checks.check('FAILOVER swaps the roles', async () => {
    expectSame(
      await primary.ask('FAILOVER', 'TO', '127.0.0.1', String(replica.port), 'TIMEOUT', '5000'),
      'OK',
      'FAILOVER',
    );
    await until(async () => (await replica.field('role')) === 'master', { timeoutMs: LIMIT_MS });
    await until(async () => (await primary.field('master_link_status')) === 'up', { timeoutMs: LIMIT_MS });
    return expectInSync(replica, primary);
  });
  await checks.check('a wrong masterauth is reported, and the correct one restores the link', async () => {
    await replica.ask('CONFIG', 'SET', 'requirepass', 'secret');
    await replica.ask('AUTH', 'secret');
    await primary.ask('CONFIG', 'SET', 'masterauth', 'wrong');
    await primary.ask('CLIENT', 'KILL', 'TYPE', 'master');
    await until(async () => (await primary.field('master_link_status')) === 'down', { timeoutMs: LIMIT_MS });
    if (primary.kind === 'ours')
      await until(async () => (await primary.field('master_link_error')).startsWith('WRONGPASS'), {
        timeoutMs: LIMIT_MS,
      });
    await primary.ask('CONFIG', 'SET', 'masterauth', 'secret');
    return expectInSync(replica, primary);
  });
}

/** Checks syncs, broken links and promotions for each pairing of sextet and Redis as primary and replica. */
import { expect, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { Peer, expectInSync } from './servers.mjs';
import { commands, randomInts, seedOf, writeOn } from './traffic.mjs';

// biome-ignore format: primary and replica
const PAIRS = [['real', 'ours'], ['ours', 'real'], ['ours', 'ours']];

export async function checkPairs(checks, _kind, slice) {
  for (const [a, b] of sliceOf(PAIRS, slice)) {
    checks.heading(`${b} copies ${a}`);
    await checkPair(checks, slice, a, b);
    for (const [name, config] of sliceOf(Object.entries(WAYS), slice))
      await checkSyncKind(checks, slice, a, b, name, config);
  }
}

/** Non-default kinds of full sync. */
const WAYS = {
  'disk-based sync': { 'repl-diskless-sync': 'no' },
  'diskless load with swapdb': { 'repl-diskless-load': 'swapdb' },
  'diskless load with on-empty-db': { 'repl-diskless-load': 'on-empty-db' },
  'without checksums and compression': { rdbchecksum: 'no', rdbcompression: 'no' },
};

async function checkPair(checks, slice, a, b) {
  const [primary, replica] = await Promise.all([Peer.start(a), Peer.start(b)]);
  try {
    await primary.send(commands(randomInts(seedOf(slice, 1)), 20_000));
    await primary.ask('SELECT', '0');
    await checks.check('a full sync under write load', async () => {
      const traffic = writeOn(primary, seedOf(slice, 2));
      await replica.follow(primary);
      await replica.untilUp();
      await traffic.untilWritten(5_000);
      const count = await traffic.stop();
      return `${count} writes meanwhile, ${await expectInSync(primary, replica)}`;
    });
    await checks.check('the replication stream keeps the replica identical', async () => {
      await primary.send(commands(randomInts(seedOf(slice, 3)), 20_000));
      await primary.ask('SELECT', '0');
      return expectInSync(primary, replica);
    });
    await checks.check('links that break under write load need only partial resyncs', () =>
      breakLinks(primary, replica, slice),
    );
    await checks.check('after a promotion, the old primary resyncs partially', () => promote(replica, primary, slice));
    await checks.check('the roles can be swapped back', () => promote(primary, replica, slice));
    await checks.check('huge keys of each type are replicated', () => hugeKeys(primary, replica));
  } finally {
    await Promise.all([primary.stop(), replica.stop()]);
  }
}

async function breakLinks(primary, replica, slice) {
  const full = await primary.field('sync_full');
  const before = Number(await primary.field('sync_partial_ok'));
  const traffic = writeOn(primary, seedOf(slice, 4));
  for (let i = 0; i < 5; i++) {
    await traffic.untilWritten(2_000);
    await replica.ask('CLIENT', 'KILL', 'TYPE', 'master');
    await replica.untilUp();
  }
  await traffic.stop();
  const told = await expectInSync(primary, replica);
  expectSame(await primary.field('sync_full'), full, 'full syncs');
  const partial = Number(await primary.field('sync_partial_ok')) - before;
  expect(partial >= 5, `only ${partial} partial syncs`);
  return `${partial} partial syncs, ${told}`;
}

/** Active expiry is paused, because an expiry on the old primary would make its history diverge. */
async function promote(fresh, old, slice) {
  await Promise.all([fresh, old].map((peer) => peer.ask('DEBUG', 'SET-ACTIVE-EXPIRE', '0')));
  await expectInSync(old, fresh);
  const full = await fresh.field('sync_full');
  expectSame(await fresh.ask('REPLICAOF', 'NO', 'ONE'), 'OK', 'REPLICAOF NO ONE');
  await fresh.send(commands(randomInts(seedOf(slice, 5)), 2_000));
  await fresh.ask('SELECT', '0');
  await old.follow(fresh);
  const told = await expectInSync(fresh, old);
  expectSame(await fresh.field('sync_full'), full, 'full syncs at the new primary');
  expectSame(await old.field('role'), 'slave', 'the role of the old primary');
  await Promise.all([fresh, old].map((peer) => peer.ask('DEBUG', 'SET-ACTIVE-EXPIRE', '1')));
  return told;
}

async function hugeKeys(primary, replica) {
  await primary.ask('FLUSHALL'); // removes keys that could expire during the slow digest
  const names = Array.from({ length: 10_000 }, (_, i) => `member ${i}`);
  await primary.ask('SET', 'huge', 'x'.repeat(20_000_000));
  for (let round = 0; round < 10; round++) {
    const fresh = names.map((name) => `${name} of ${round}`);
    await primary.ask('RPUSH', 'hugelist', ...fresh);
    await primary.ask('SADD', 'hugeset', ...fresh);
    await primary.ask('HSET', 'hugehash', ...fresh);
    await primary.ask('ZADD', 'hugezset', ...fresh.flatMap((name, i) => [String(i), name]));
  }
  await expectInSync(primary, replica);
  await replica.ask('REPLICAOF', 'NO', 'ONE');
  await replica.ask('SET', 'mine', 'x');
  await replica.follow(primary);
  return expectInSync(primary, replica);
}

async function checkSyncKind(checks, slice, a, b, name, config) {
  const [primary, replica] = await Promise.all([Peer.start(a, config), Peer.start(b, config)]);
  try {
    await checks.check(`${name}, twice`, async () => {
      await primary.send(commands(randomInts(seedOf(slice, 6)), 10_000));
      await primary.ask('SELECT', '0');
      let told = '';
      for (let round = 0; round < 2; round++) {
        const traffic = writeOn(primary, seedOf(slice, 7 + round));
        await replica.follow(primary);
        await replica.untilUp();
        await traffic.stop();
        told = await expectInSync(primary, replica);
        await replica.ask('REPLICAOF', 'NO', 'ONE');
        await replica.ask('SET', 'mine', 'x');
        if (round === 0) await replica.ask('FLUSHALL');
      }
      await until(async () => (await primary.field('connected_slaves')) === '0');
      return told;
    });
  } finally {
    await Promise.all([primary.stop(), replica.stop()]);
  }
}

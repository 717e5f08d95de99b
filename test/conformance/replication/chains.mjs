/**
 * Checks chained replication: a sub-replica must receive the top primary's stream unchanged, for each mix of servers.
 */
import { expectSame } from '../../support/checks.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { Peer, expectInSync } from './servers.mjs';
import { commands, randomInts, seedOf, writeOn } from './traffic.mjs';

// biome-ignore format: top, middle and bottom
const CHAINS = [['real', 'ours', 'real'], ['ours', 'real', 'ours'], ['real', 'ours', 'ours'], ['ours', 'ours', 'real']];

export async function checkChains(checks, _kind, slice) {
  for (const kinds of sliceOf(CHAINS, slice)) {
    checks.heading(`a chain: ${kinds.join(' ◀ ')}`);
    const [top, middle, bottom] = await Promise.all(kinds.map((kind) => Peer.start(kind)));
    try {
      await checkChain(checks, slice, top, middle, bottom);
    } finally {
      await Promise.all([top, middle, bottom].map((peer) => peer.stop()));
    }
  }
}

async function checkChain(checks, slice, top, middle, bottom) {
  await checks.check('both replicas sync the data of the top primary', async () => {
    await top.send(commands(randomInts(seedOf(slice, 11)), 5_000));
    await top.ask('SELECT', '0');
    await middle.follow(top);
    await middle.untilUp();
    const traffic = writeOn(top, seedOf(slice, 12));
    await bottom.follow(middle);
    await bottom.untilUp();
    await traffic.stop();
    await expectInSync(top, middle);
    return expectInSync(top, bottom);
  });
  await checks.check('a broken upstream link causes no full sync of the sub-replica', async () => {
    const full = await middle.field('sync_full');
    const traffic = writeOn(top, seedOf(slice, 13));
    await middle.ask('CLIENT', 'KILL', 'TYPE', 'master');
    await middle.untilUp();
    await traffic.stop();
    await expectInSync(top, middle);
    expectSame(await middle.field('sync_full'), full, 'full syncs served by the middle node');
    return expectInSync(top, bottom);
  });
  await checks.check('after the middle node is promoted, the other two resync partially', async () => {
    await top.ask('DEBUG', 'SET-ACTIVE-EXPIRE', '0'); // a later expiry would put it ahead of the new primary
    await expectInSync(top, middle);
    const full = await middle.field('sync_full');
    await middle.ask('REPLICAOF', 'NO', 'ONE');
    await middle.send(commands(randomInts(seedOf(slice, 14)), 2_000));
    await middle.ask('SELECT', '0');
    await top.follow(middle);
    await expectInSync(middle, bottom);
    expectSame(await middle.field('sync_full'), full, 'full syncs served by the middle node');
    return expectInSync(middle, top);
  });
}

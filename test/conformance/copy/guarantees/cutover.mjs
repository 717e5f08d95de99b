/** Guarantee 4: after a verified cutover, nothing at the source accepts a write. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { until } from '../../../support/until.mjs';
import { NAME, primaryPortOf, startDeployment as startGroup } from '../../sentinel/deployment.mjs';
import { ask } from '../deployments.mjs';
import { callsOf, infoField, keysOf } from './scene.mjs';

const VERIFIED = /The cutover is verified/;

/** Sends a write, and waits until the server has put it aside. */
async function assertPaused(t, server) {
  const blocked = Number(await infoField(server, 'blocked_clients'));
  let reply;
  (await t.connect(server)).tryCall('SET', 'late', 1).then(
    (value) => (reply = value),
    () => {},
  );
  await until(async () => reply !== undefined || Number(await infoField(server, 'blocked_clients')) > blocked);
  assert.equal(reply, undefined);
}

/** Increments `counter` until the connection closes. */
async function startCounting(t, server) {
  const client = await t.connect(server);
  const counter = { acknowledged: await client.call('INCR', 'counter') };
  void (async () => {
    for (;;) {
      counter.acknowledged = await client.call('INCR', 'counter');
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
  })().catch(() => {});
  return counter;
}

export const CUTOVER = {
  async '4-replica-address'(t) {
    const [primary, target] = await t.pair();
    const replica = await t.replicaOf(primary);
    const counter = await startCounting(t, primary);
    await t.copy(replica, target, '--cutover').exits(1, /is a replica of .* Use the address of the primary/);
    assert.deepEqual(await keysOf(target), []);
    await t.copy(primary, target, '--cutover').exits(0, VERIFIED);
    await assertPaused(t, primary);
    await replica.call('REPLICAOF', 'NO', 'ONE');
    await assertPaused(t, replica);
    assert.equal(await target.call('GET', 'counter'), String(counter.acknowledged));
  },

  async '4-sentinels'(t) {
    const group = await startGroup({ server: t.kind, sentinels: [t.kind, t.kind], downAfterMs: 5000 });
    const { primary, replicas, sentinels } = group;
    const target = await t.server();
    const counter = await startCounting(t, primary);
    const address = `redis+sentinel://127.0.0.1:${sentinels[0].port}/${NAME}`;
    for (const source of [address, primary.port])
      await t.start('copy', source, target.port, '--cutover').exits(1, /sentinels watch it.*replica-priority 0/);
    assert.deepEqual(await keysOf(target), []);
    for (const replica of replicas) await ask(replica, 'CONFIG', 'SET', 'replica-priority', 0);
    // A sentinel learns a priority from the replica's next INFO, which it asks for every ten seconds.
    const priorities = async (sentinel) => String(await ask(sentinel, 'SENTINEL', 'REPLICAS', NAME));
    for (const sentinel of sentinels) await until(async () => !/priority,100/.test(await priorities(sentinel)));
    const events = await Promise.all(sentinels.map((sentinel) => t.connect(sentinel)));
    for (const client of events)
      for (const event of ['-failover-abort-no-good-slave', '+switch-master']) await client.call('SUBSCRIBE', event);
    await t.start('copy', address, target.port, '--cutover').exits(0, VERIFIED);
    const [, event] = await Promise.any(events.map((client) => client.read()));
    assert.equal(event, '-failover-abort-no-good-slave');
    assert.equal(await primaryPortOf(sentinels[0]), primary.port);
    await assertPaused(t, primary);
    assert.equal(await target.call('GET', 'counter'), String(counter.acknowledged));
  },

  async '4-managed'(t) {
    const [source, target] = await Promise.all([t.managed('renamed', { 'notify-keyspace-events': 'EA' }), t.server()]);
    const counter = await startCounting(t, source);
    await t.copy(source, target, '--cutover').exits(0, VERIFIED);
    await assertPaused(t, source);
    assert.equal(await target.call('GET', 'counter'), String(counter.acknowledged));
  },

  async '4-run-again'(t) {
    const [source, target] = await t.pair({ 'notify-keyspace-events': 'EA' });
    await source.call('SET', 'key', 'old');
    for (let run = 0; run < 2; run++) await t.copy(source, target, '--cutover', '--scan').exits(0, VERIFIED);
    await target.call('SET', 'key', 'written after the switch');
    for (const mode of ['--cutover', '--follow'])
      await t.copy(source, target, mode, '--scan', '--replace').exits(1, /may have been written to since/);
    assert.equal(await target.call('GET', 'key'), 'written after the switch');
    await t.copy(source, target, '--cutover', '--scan', '--accept-loss').exits(0, VERIFIED);
    assert.equal(await target.call('GET', 'key'), 'old');
  },

  async '4-difference'(t) {
    const [source, target] = await t.pair();
    await target.call('SET', 'extra', 1);
    await t.copy(source, target, '--cutover', '--replace').exits(1, /only in B +extra.*accepts writes again/s);
    assert.equal(await callsOf(source, 'client\\|unpause'), 1);
  },

  /** A paused server keeps expired fields, and DUMP includes them. This server does so from the start. */
  async 'expired-fields'(t) {
    const options = { kind: t.kind === 'valkey' ? 'valkey' : 'redis8' };
    const [source, target] = await Promise.all([0, 1].map(() => t.server({ 'enable-debug-command': 'yes' }, options)));
    await source.call('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
    await source.call('HSET', 'partly', 'lasting', 1);
    for (const key of ['partly', 'wholly']) await source.call('HSETEX', key, 'PX', 1, 'FIELDS', 1, 'brief', 1);
    await target.call('HSET', 'partly', 'lasting', 1);
    await t.start('compare', source.port, target.port).exits(0);
    await t.copy(source, target, '--cutover', '--replace').exits(0, VERIFIED);
    await target.call('HSETEX', 'partly', 'EX', 3600, 'FIELDS', 1, 'other', 1);
    await t.start('compare', source.port, target.port, '--rechecks', 0).exits(1, /other value +partly/);
  },

  async 'read-caused-differences'(t) {
    const [source, target] = await t.pair();
    const add = () => source.call('XADD', 'stream', '*', 'field', randomBytes(500).toString('hex'));
    const read = (id) => source.call('XREADGROUP', 'GROUP', 'group', 'reader', 'COUNT', 3, 'STREAMS', 'stream', id);
    for (let i = 0; i < 30; i++) await add();
    await source.call('XGROUP', 'CREATE', 'stream', 'group', 0);
    await source.call('PFADD', 'visitors', 'a', 'b');
    const follower = await t.follow(source, target);
    // The first changes make the follower read the stream together with its position. The later ones are replayed.
    for (let length = 31; length < 35; length++) {
      await read('>');
      await add();
      await follower.until(async () => (await target.call('XLEN', 'stream')) === length);
    }
    await follower.stop();
    const state = (server) => server.call('XINFO', 'GROUPS', 'stream');
    assert.deepEqual(await state(target), await state(source));
    await read('0');
    await source.call('XREADGROUP', 'GROUP', 'group', 'idle reader', 'STREAMS', 'stream', 0);
    await target.call('PFCOUNT', 'visitors');
    await t.copy(source, target, '--cutover').exits(0, VERIFIED);
    assert.deepEqual(await state(target), await state(source));
  },
};

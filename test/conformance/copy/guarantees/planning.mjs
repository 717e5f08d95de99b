/** Guarantee 1: nothing changes before everything has been checked. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { startProxy } from '../../../support/proxy.mjs';
import { ask, startDeployment } from '../deployments.mjs';
import { callsOf, fill, infoField, keysOf, shakeFile } from './scene.mjs';

const SAME_DATA = /have the same data/;
const changesOf = (servers) => Promise.all(servers.map((one) => infoField(one, 'rdb_changes_since_last_save')));
const syncReader = ({ port }, more = '') => `[sync_reader]\naddress = "127.0.0.1:${port}"\n${more}`;

async function startCluster(t) {
  const cluster = await startDeployment({ kind: t.kind }, { primaries: 2 });
  await ask(cluster.servers[0], 'SET', 'b', 1);
  await ask(cluster.servers[1], 'SET', 'a', 1);
  return cluster.servers;
}

export const PLANNING = {
  async '1-flush-comes-last'(t) {
    const [source, target] = await t.pair({ user: 'app on >right ~* &* +@all' });
    const gone = await t.server();
    await Promise.all([source.call('SET', 'new', 1), target.call('SET', 'precious', 1), gone.stop()]);
    await source.call('SAVE');
    t.file('cut.rdb', readFileSync(join(source.dir, 'dump.rdb')).subarray(0, -9));
    const run = (reader) => t.start('copy', t.file('shake.toml', shakeFile(reader, target)));
    for (const [reader, message] of [
      [syncReader(source, 'username = "app"\npassword = "wrong"'), /WRONGPASS/],
      [syncReader(gone), /refused/i],
      ['[rdb_reader]\nfilepath = "missing.rdb"', /missing\.rdb/],
      ['[rdb_reader]\nfilepath = "cut.rdb"', /cut\.rdb/],
    ]) {
      await run(reader).exits(1, message);
      assert.deepEqual(await keysOf(target), ['precious']);
    }
    await run(syncReader(source, 'sync_aof = false')).exits(0);
    assert.deepEqual(await keysOf(target), ['new']);
  },

  async '1-same-cluster'(t) {
    const nodes = await startCluster(t);
    const before = await changesOf(nodes);
    for (const flags of [[], ['--follow']])
      await t.start('copy', nodes[0].port, nodes[1].port, '--replace', ...flags).exits(1, SAME_DATA);
    assert.deepEqual(await changesOf(nodes), before);
  },

  async '1-same-server'(t) {
    const primary = await t.managed('acl');
    const replica = await t.replicaOf(primary);
    await primary.call('SET', 'key', 1);
    await t.start('copy', primary.address, `localhost:${primary.port}`, '--replace').exits(1, SAME_DATA);
    await t.copy(replica, primary, '--replace').exits(1, SAME_DATA);
    await t.start('copy', t.file('shake.toml', shakeFile(syncReader(replica), primary))).exits(1, SAME_DATA);
    assert.deepEqual(await keysOf(primary), ['key']);
    await t.start('copy', primary.port, primary.port, '--db', '0:1').exits(0);
    assert.match(await infoField(primary, 'db1'), /^keys=1,/);
  },

  async '1-same-behind-proxy'(t) {
    const nodes = await startCluster(t);
    const proxies = await Promise.all(nodes.map(({ port }) => startProxy(port)));
    const before = await changesOf(nodes);
    for (const [from, to] of [[nodes[1], proxies[0]], [proxies[0], nodes[1]], proxies])
      await t.start('copy', from.port, to.port, '--replace').exits(1, SAME_DATA);
    assert.deepEqual(await changesOf(nodes), before);
  },

  async '1-dry-run'(t) {
    const [source, target] = await t.pair();
    await Promise.all([fill(source, 'key', 3), target.call('SET', 'precious', 1)]);
    await t.start('backup', source.port, 'backup').exits(0);
    t.file('shake.toml', shakeFile(syncReader(source), target));
    const [files, changes] = [readdirSync(t.dir), await changesOf([source, target])];
    const sides = [source.port, target.port];
    for (const [args, plan] of [
      [['copy', ...sides], /Plan:.*PSYNC.*Would copy 3 keys/s],
      [['copy', ...sides, '--follow', '--replace'], /Plan:.*Follow the replication stream/s],
      [
        ['copy', ...sides, '--cutover', '--replace'],
        new RegExp(`Plan:.*Pause writes at 127.0.0.1:${source.port}`, 's'),
      ],
      [['restore', 'backup', target.port], /Plan:.*Would copy 3 keys/s],
      [['copy', 'shake.toml'], /Plan:.*FLUSHALL/s],
    ])
      await t.start(...args, '--dry-run').exits(0, plan);
    await t.copy(source, target, '--hold', 20).exits(2, /--hold needs --cutover/);
    await t.copy(source, target, '--follow', '--dry-run').exits(1, /already has keys/);
    assert.deepEqual(await changesOf([source, target]), changes);
    assert.deepEqual(readdirSync(t.dir), files);
    assert.equal(await callsOf(target, 'flushall'), 0);
    assert.equal(await source.call('SET', 'not-paused', 1), 'OK');
  },

  async '1-key-patterns'(t) {
    const [source, target] = await t.pair({}, { user: 'app on >secret ~app:* +@all' });
    await Promise.all([source.call('SET', 'app:new', 1), target.call('SET', 'app:precious', 1)]);
    const limited = { address: `redis://app:secret@127.0.0.1:${target.port}` };
    await t.copy(source, limited, '--dry-run').exits(0, /may not write the keys sextet-copy-in-progress:/);
    const text = shakeFile(syncReader(source), target).replace(
      '[advanced]',
      'username = "app"\npassword = "secret"\n$&',
    );
    await t.start('copy', t.file('shake.toml', text)).exits(1, /needs the keys sextet-copy-in-progress:/);
    assert.deepEqual(await keysOf(target), ['app:precious']);
  },

  /** A managed target denies FLUSHALL and RESTORE. */
  async '1-refused-command'(t) {
    const [source, target] = await Promise.all([t.server(), t.managed('acl')]);
    await Promise.all([source.call('SET', 'new', 1), target.call('SET', 'precious', 1)]);
    const text = shakeFile(syncReader(source), target).replace(
      '[advanced]',
      'username = "app"\npassword = "secret"\n$&',
    );
    await t.start('copy', t.file('shake.toml', text)).exits(1, /needs FLUSHALL/);
    await t.copy(target, source, '--cutover', '--replace').exits(1, /refused CLIENT PAUSE/);
    assert.deepEqual([await keysOf(source), await keysOf(target)], [['new'], ['precious']]);
  },
};

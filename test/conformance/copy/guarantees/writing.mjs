/** Guarantee 3: exit code 0 means that the data is there. Also the values and commands that a side may refuse. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { startProxy } from '../../../support/proxy.mjs';
import { until } from '../../../support/until.mjs';
import { differences, LIBRARY, readAll, seed } from '../data.mjs';
import { startDeployment } from '../deployments.mjs';
import { fill, keysOf, startRelay } from './scene.mjs';

const SMALL = { maxmemory: '4mb', 'maxmemory-policy': 'allkeys-lru' };

function ioredis(t, { port }) {
  const client = new Redis({ host: '127.0.0.1', port });
  t.onClose(() => client.disconnect());
  return client;
}

async function refusedFunction(t, how) {
  const [source, target, restored] = await Promise.all([t.managed(how), t.server(), t.managed(how)]);
  await fill(source, 'key', 10);
  await t.copy(source, target).exits(0, /libraries are not copied.*Copied 10 keys/s);
  await t.start('backup', source.address, 'backup').exits(0, /libraries are not copied/);
  await t.start('restore', 'backup', restored.address).exits(0, /Copied 10 keys/);
  await t.start('compare', restored.address, target.address).exits(0, /not compared.*10 keys: equal/s);
}

export const WRITING = {
  async '3-eviction'(t) {
    const [source, target] = await t.pair({}, SMALL);
    await fill(source, 'key', 6000, randomBytes(750).toString('base64'));
    await t.start('backup', source.port, 'backup').exits(0);
    for (const args of [
      ['copy', source.port, target.port],
      ['copy', source.port, target.port, '--follow'],
      ['restore', 'backup', target.port],
    ]) {
      await target.call('FLUSHALL');
      await t.start(...args).exits(1, /has evicted \d+ keys?|OOM/);
    }
  },

  /** After the first page, the table shrinks to one bucket for each remaining key, so SCAN returns those again. */
  async '3-repeated-scan'(t) {
    // This way to make SCAN repeat keys depends on the hash tables of the real servers.
    const source = await t.server({}, { kind: t.kind === 'ours' ? 'real' : t.kind });
    await fill(source, 'key', 5000);
    let [kept, repeated] = [null, []];
    const port = await startRelay(t, source, async (request) => {
      const cursor = /SCAN\r\n\$\d+\r\n([1-9]\d*)\r\n/.exec(request)?.[1];
      if (cursor === undefined || kept !== null) return;
      kept = (await source.call('SCAN', 0, 'COUNT', 10))[1].slice(0, 3);
      await source.call('DEL', ...(await keysOf(source)).filter((key) => !kept.includes(key)));
      repeated = await until(async () => {
        const [, keys] = await source.call('SCAN', cursor, 'COUNT', 256);
        return keys.length > 0 && keys;
      });
    });
    await t.start('backup', port, 'backup', '--scan').exits(0);
    assert.notDeepEqual(repeated, []);
    const loaded = await t.server({ dbfilename: 'shard-1.rdb' }, { dir: join(t.dir, 'backup') });
    assert.equal(await loaded.call('EXISTS', ...repeated), repeated.length);
  },

  async '3-emptied-target'(t) {
    const [source, target] = await t.pair();
    await fill(source, 'key', 3);
    await (await t.follow(source, target)).stop();
    await target.call('FLUSHALL');
    await (await t.follow(source, target)).stop(0, /has been emptied/);
    assert.deepEqual(await keysOf(target), await keysOf(source));
  },

  /** The source delays its snapshot beyond the `timeout` after which both servers close idle connections. */
  async 'idle-timeout'(t) {
    const [source, target] = await t.pair({ timeout: 4, 'repl-diskless-sync-delay': 7 }, { timeout: 4 });
    await source.call('SET', 'key', 1);
    assert.doesNotMatch(await (await t.follow(source, target)).stop(), /Reconnecting/);
    assert.deepEqual(await keysOf(target), ['key']);
  },

  'refused-function-acl': (t) => refusedFunction(t, 'acl'),
  'refused-function-renamed': (t) => refusedFunction(t, 'renamed'),

  async 'refused-function-snapshot'(t) {
    const [source, target] = await t.pair({ user: 'app on >secret ~* &* +@all -function' });
    await source.call('FUNCTION', 'LOAD', LIBRARY);
    const address = `redis://app:secret@127.0.0.1:${source.port}`;
    await t.copy({ address }, target).exits(0, /1 function library/);
    await target.call('FUNCTION', 'FLUSH');
    await (await t.follow({ address }, target)).stop();
    assert.equal(await target.call('FCALL', 'one', 0), 1);
  },

  async 'target-without-restore'(t) {
    const [source, target] = await Promise.all([t.server(), t.managed('acl')]);
    const [from, to] = [source, target].map((server) => ioredis(t, server));
    await seed(from, { hasFunctions: false });
    const [, streams] = await from.scan(0, 'COUNT', 10_000, 'TYPE', 'stream');
    const output = await t.copy(source, target).exits(1, /refuses RESTORE/);
    assert.equal(output.match(/^Not copied: .*needs RESTORE/gm).length, streams.length);
    assert.deepEqual(differences(await readAll(from), await readAll(to)), streams.sort());
  },

  async 'large-value-through-proxy'(t) {
    const [source, cluster] = await Promise.all([t.server(), startDeployment({ kind: t.kind }, { primaries: 2 })]);
    const proxy = await startProxy(cluster.servers[0].port);
    const value = randomBytes(5 << 20);
    await source.call('SET', 'large', value);
    await t.start('copy', source.port, proxy.port).exits(0);
    assert.deepEqual((await Promise.all(cluster.servers.map(keysOf))).flat(), ['large']);
    assert.ok(value.equals(await ioredis(t, proxy).getBuffer('large')));
  },

  async 'former-field-ttl'(t) {
    const kind = t.kind === 'valkey' ? 'valkey' : 'redis8';
    const [source, target] = await Promise.all([t.server({}, { kind }), t.server({}, { kind: 'real' })]);
    for (const [key, value] of Object.entries({ listpack: 'v', table: 'v'.repeat(100), expiring: 'v' })) {
      await source.call('HSET', key, 'field', value);
      await source.call('HEXPIRE', key, 10_000, 'FIELDS', 1, 'field');
      if (key !== 'expiring') await source.call('HPERSIST', key, 'FIELDS', 1, 'field');
    }
    await t.copy(source, target).exits(1, /expiring: .* cannot hold hash fields with a TTL/);
    assert.deepEqual(await keysOf(target), ['listpack', 'table']);
    await t.start('compare', source.port, target.port, '--exclude', 'expiring').exits(0);
  },
};

/** Guarantee 6: the source is not harmed. */
import assert from 'node:assert/strict';
import { until } from '../../../support/until.mjs';
import { NAME, startDeployment as startGroup, untilSwitched } from '../../sentinel/deployment.mjs';
import { ask, startDeployment } from '../deployments.mjs';
import { callsOf, infoField } from './scene.mjs';

export const SOURCE = {
  /** The real replica is behind when FAILOVER begins, so the follower is the first to have everything. */
  async '6-failover'(t) {
    const [source, target] = await t.pair();
    const follower = await t.follow(source, target);
    const replica = await t.replicaOf(source);
    replica.process.kill('SIGSTOP');
    await source.call('SET', 'key', 1);
    await follower.until(() => target.call('EXISTS', 'key'));
    await source.call('FAILOVER');
    const acknowledgements = await callsOf(source, 'replconf');
    await follower.until(async () => (await callsOf(source, 'replconf')) >= acknowledgements + 2);
    assert.equal(await infoField(source, 'master_failover_state'), 'waiting-for-sync');
    replica.process.kill('SIGCONT');
    await until(async () => (await infoField(source, 'master_link_status')) === 'up');
    assert.equal(await infoField(source, 'master_port'), String(replica.port));
    await replica.call('SET', 'after', 1);
    await follower.until(() => target.call('EXISTS', 'after'));
  },

  async '6-sentinel-failover'(t) {
    const { primary, replicas, sentinels } = await startGroup({ server: t.kind, sentinels: [t.kind] });
    const target = await t.server();
    const follower = await t.follow({ address: `redis+sentinel://127.0.0.1:${sentinels[0].port}/${NAME}` }, target);
    assert.match(follower.output, /Sentinels will list this copy/);
    await until(() => ask(sentinels[0], 'SENTINEL', 'FAILOVER', NAME).catch(() => false));
    const port = await untilSwitched(sentinels, primary);
    assert.ok(replicas.some((replica) => replica.port === port));
    await ask({ port }, 'SET', 'after', 1);
    await follower.until(() => target.call('EXISTS', 'after'));
  },

  async '6-doctor'(t) {
    const [source, target] = await Promise.all([startDeployment({ kind: t.kind }, { primaries: 1 }), t.server()]);
    const findings = async () => (await t.start('doctor', source.address).ended).output.match(/^.*replica.*$/gim);
    const before = await findings();
    await t.follow(source, target);
    assert.deepEqual(await findings(), before);
  },

  async '6-large-hash-with-ttl'(t) {
    const [source, target] = await t.pair();
    await source.call('HSET', 'hash', ...Array.from({ length: 10_000 }, (_, i) => i));
    await source.call('EXPIRE', 'hash', 3600);
    const follower = await t.follow(source, target);
    for (let i = 1; i <= 20; i++) {
      await source.call('HINCRBY', 'hash', 'counter', 1);
      await source.call('EXPIRE', 'hash', 3600 + i);
      await follower.until(async () => (await target.call('HGET', 'hash', 'counter')) === String(i));
    }
    await follower.stop();
    // One DUMP finds that the key is large, and one more reads it together with its position.
    assert.ok((await callsOf(source, 'dump')) <= 2, await infoField(source, 'cmdstat_dump'));
    await t.copy(source, target, '--cutover').exits(0, /verified/);
  },

  async '6-wait'(t) {
    const [source, target] = await t.pair();
    await t.follow(source, target);
    for (let i = 1; i <= 5; i++) {
      await source.call('INCR', 'counter');
      assert.equal(await source.call('WAIT', 1, 60_000), 1);
      assert.equal(await target.call('GET', 'counter'), String(i));
    }
  },

  /** With this timeout, the server ends only if the follower acknowledges everything. */
  async '6-shutdown'(t) {
    const [source, target] = await t.pair({ 'shutdown-timeout': 3600 });
    await t.follow(source, target);
    await source.call('SET', 'last', 1);
    source.call('SHUTDOWN', 'NOSAVE').catch(() => {});
    await until(() => source.hasExited());
    assert.equal(await target.call('GET', 'last'), '1');
  },
};

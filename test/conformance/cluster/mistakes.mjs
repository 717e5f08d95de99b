/**
 * The mistakes of an operator, on real processes: `add-node`, `remove-node`, `rebalance` and `failover` must refuse
 * them or survive them. `sextet sim --admin` tries many more moments, but only on sextet nodes.
 *
 *    --servers ours,real,valkey,redis8    Default: ours,real
 *    --cases WORD,WORD                    the cases whose name contains one of the words. Default: all
 *    --program PATH                       another bin/sextet.js
 */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Cluster } from 'ioredis';
import { Checks, expect, expectSame } from '../../support/checks.mjs';
import { formCluster, startNodes, untilAgreed } from '../../support/cluster.mjs';
import { freePort, PROJECT, startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { makeCredentials } from '../../support/tls.mjs';
import { withTempDir } from './nodes.mjs';

const { values: options } = parseArgs({
  options: {
    servers: { type: 'string', default: 'ours,real' },
    cases: { type: 'string', default: '' },
    program: { type: 'string', default: join(PROJECT, 'bin', 'sextet.js') },
  },
});

const libraryOf = (result) => `#!lua name=app\nredis.register_function('version', function() return ${result} end)`;
/** Makes newer servers move keys with MIGRATE too. */
const KEY_BY_KEY = {
  valkey: { user: 'default on nopass ~* &* +@all -cluster|migrateslots' },
  redis8: { user: 'default on nopass ~* &* +@all -cluster|migration' },
};

class Scene {
  constructor(kind, dir) {
    Object.assign(this, { kind, dir });
  }

  start(members, shared = {}) {
    const config = { 'cluster-migration-barrier': 9, ...shared.config };
    return startNodes(members, { kind: this.kind, dir: this.dir, nodeTimeoutMs: 3000, ...shared, config });
  }

  /** `shards` has the number of nodes of each shard, or their options. */
  async form(shards, { owners, ...shared } = {}) {
    const members = shards.map((shard) => (typeof shard === 'number' ? Array(shard).fill({}) : shard));
    const started = await Promise.all(members.map((shard) => this.start(shard, shared)));
    Object.assign(this, await formCluster(started, { owners }));
    return this.shards;
  }

  async withClient(work) {
    const { port, serverOptions } = this.nodes.find(({ server }) => !server.hasExited());
    const seeds = [{ host: serverOptions.client?.host ?? '127.0.0.1', port }];
    const clusterRetryStrategy = (tries) => (tries < 100 ? 200 : null);
    const client = new Cluster(seeds, { clusterRetryStrategy, slotsRefreshTimeout: 10_000 }).on('error', () => {});
    return work(client).finally(() => client.disconnect());
  }

  async fill(count, bytes = 10) {
    this.keys = Array.from({ length: count }, (_, i) => `key:${i}`);
    await this.withClient((client) => Promise.all(this.keys.map((key) => client.set(key, key.padEnd(bytes)))));
  }

  async countMissing() {
    const found = await this.withClient((client) => Promise.all(this.keys.map((key) => client.exists(key))));
    return found.filter((one) => one === 0).length;
  }

  async expectAllKeys() {
    expectSame(await this.countMissing(), 0, 'the number of missing keys');
    for (const node of this.nodes.filter(({ server }) => !server.hasExited()))
      expect(!(await node.call('CLUSTER', 'NODES')).includes('['), `a slot is open on ${node.name}`);
  }

  launch(args, env = {}) {
    const spawning = { cwd: this.dir, timeout: 240_000, env: { ...process.env, ...env } };
    const tool = spawn(process.execPath, [options.program, ...args.map(String)], spawning);
    let output = '';
    for (const stream of [tool.stdout, tool.stderr]) stream.on('data', (bytes) => (output += bytes));
    return { tool, ended: once(tool, 'close').then(([code]) => ({ code, output })) };
  }

  async succeed(args, env) {
    const { code, output } = await this.launch(args, env).ended;
    expect(code === 0, `${args[0]} exits with ${code}:\n${output}`);
    return output;
  }

  /** The command must fail with the message, and leave the members, their roles, slots and keys as they were. */
  async expectRefusal(args, message) {
    const lineOf = (line) => line.split(' ').toSpliced(4, 4).join(' ');
    const stateOf = async (node) =>
      `${await node.call('DBSIZE')} ${(await node.call('CLUSTER', 'NODES')).split('\n').map(lineOf).sort()}`;
    const before = await Promise.all(this.nodes.map(stateOf));
    const { code, output } = await this.launch(args).ended;
    expect(code === 1 && message.test(output), `${args[0]} exits with ${code}, instead of ${message}:\n${output}`);
    expectSame(String(await Promise.all(this.nodes.map(stateOf))), String(before), 'the state after the refusal');
  }

  /** Starts a command, and suspends it once some keys have left a node. */
  async launchUntilMoving(args, source, keys = 20) {
    const goal = (await source.call('DBSIZE')) - keys;
    const run = this.launch(args);
    await until(async () => run.tool.exitCode !== null || (await source.call('DBSIZE')) < goal, { intervalMs: 1 });
    run.tool.kill('SIGSTOP');
    return run;
  }
}

const removal = (node, entry) => ['remove-node', node.id, '--cluster', entry.port];
/** Moves the last hundred slots of the second of two shards, among them that of `LATE_TAG`. */
const shrinking = ({ port }) => ['rebalance', port, '--weight', `${port}=0.975`];
const LATE_TAG = 'fv';

async function leaveRoom(node, bytes, policy) {
  const used = Number(await node.field('memory', 'used_memory'));
  await node.call('CONFIG', 'SET', 'maxmemory', used + bytes, 'maxmemory-policy', policy);
}

/** The command has stopped for lack of room. It must complete after its advice is followed. */
async function raiseAndRepeat(scene, { code, output }, target, args) {
  const [, limit] = /need about [\d.]+ MB\. Raise maxmemory on \S+ to (\d+mb)/.exec(output) ?? [];
  expect(code === 1 && limit !== undefined, output);
  await target.call('CONFIG', 'SET', 'maxmemory', limit);
  await scene.succeed(args);
}

const CASES = {
  async 'two commands at once'(scene) {
    const [[a], [b]] = await scene.form([1, 1, 1], { owners: 2 });
    await scene.fill(10_000);
    const commands = [a, b].map(({ port }) => ['rebalance', port, '--weight', `${port}=3`]);
    const results = await Promise.all(commands.map((command) => scene.launch(command).ended));
    // On a busy machine, the first command can take longer than the second one waits.
    const late = results.findIndex(({ code, output }) => code === 1 && /Waiting up to.*Try again when/s.test(output));
    if (late !== -1) results[late] = await scene.launch(commands[late]).ended;
    for (const { code, output } of results) expect(code === 0, output);
    await scene.expectAllKeys();
  },

  async 'a second command names the holder of the lease, which ends with its process'(scene) {
    const [[a]] = await scene.form([1, 1], { owners: 1, config: KEY_BY_KEY[scene.kind] });
    await scene.fill(10_000);
    const first = await scene.launchUntilMoving(['rebalance', a.port], a);
    const second = scene.launch(['rebalance', a.port]);
    await once(second.tool.stderr, 'data');
    first.tool.kill('SIGKILL');
    const { code, output } = await second.ended;
    expect(code === 0 && /changing the cluster: rebalance, connected from 127/.test(output), output);
    await scene.expectAllKeys();
  },

  async 'a suspended command loses its lease with its connections'(scene) {
    const [[a]] = await scene.form([2, 2], { owners: 1, config: KEY_BY_KEY[scene.kind] });
    await scene.fill(10_000);
    const rebalance = ['rebalance', a.port, '--weight', `${a.port}=7`];
    const first = await scene.launchUntilMoving(rebalance, a);
    for (const node of scene.nodes) await node.call('CLIENT', 'KILL', 'TYPE', 'normal');
    const second = await scene.launchUntilMoving(rebalance, a);
    first.tool.kill('SIGCONT');
    const { code, output } = await first.ended.finally(() => second.tool.kill('SIGCONT'));
    const other = await second.ended;
    expect(code === 1 && output.includes('its lease'), output);
    expect(other.code === 0, other.output);
    await scene.expectAllKeys();
  },

  async 'redis-cli needs no permission for the lease'(scene) {
    const [[a], [b]] = await scene.form([2, 2]);
    await scene.fill(3000);
    const rules = '-@all +info +dbsize +cluster +migrate +restore-asking +select'.split(' ');
    for (const node of scene.nodes) await node.call('ACL', 'SETUSER', 'mover', 'on', '>secret', '~*', ...rules);
    const plan = ['--cluster-from', a.id, '--cluster-to', b.id, '--cluster-slots', 500, '--cluster-yes'];
    const login = ['--user', 'mover', '--pass', 'secret'];
    await scene.succeed(['cli', ...login, '--cluster', 'reshard', `127.0.0.1:${a.port}`, ...plan]);
    await scene.expectAllKeys();
  },

  async 'a node that was down brings a removed one back'(scene) {
    const [[a, absent], [b], [c], [leaving]] = await scene.form([2, 1, 1, 1], { owners: 3 });
    await scene.fill(100);
    await absent.call('CLUSTER', 'SAVECONFIG');
    await absent.kill();
    await scene.succeed(removal(leaving, a));
    await absent.start();
    await absent.untilSynced(a);
    // Newer servers tell the returning node to forget the removed one, for a minute.
    if (scene.kind === 'ours' || scene.kind === 'real') {
      const rebalance = ['rebalance', absent.port, '--weight', `${b.port}=2`];
      const { code, output } = await scene.launch(rebalance).ended;
      expect(code === 1 && output.includes(`${leaving.port} knows no other node`), output);
      await scene.succeed(removal(leaving, absent));
    }
    await scene.succeed(['rebalance', c.port, '--weight', `${b.port}=1.1`]);
    await scene.expectAllKeys();
  },

  async 'a forced failover to a replica that never synchronized'(scene) {
    const [[primary]] = await scene.form([1, 1]);
    await scene.fill(100);
    const [replica] = await scene.start([{ config: { masteruser: 'nobody', masterauth: 'wrong' } }]);
    scene.nodes.push(replica);
    await replica.meet(primary);
    await untilAgreed(scene.nodes);
    await replica.call('CLUSTER', 'REPLICATE', primary.id);
    await untilAgreed(scene.nodes);
    for (const flags of [[], ['--force'], ['--takeover']])
      await scene.expectRefusal(['failover', replica.port, ...flags], /^(?!.*--force).*has not synchronized/s);
    await replica.call('CONFIG', 'SET', 'masteruser', '', 'masterauth', '');
    await replica.untilSynced(primary);
    await scene.succeed(['failover', replica.port, '--force']);
    await scene.expectAllKeys();
  },

  async 'a primary at another address, and an unrelated server at its old one'(scene) {
    const at = (host) => ({ config: { bind: `${host}`, 'bind-source-addr': host }, client: { host } });
    const [[leaving], [moved]] = await scene.form([1, [{ config: { bind: '127.0.0.1' } }]]);
    await scene.fill(300);
    await moved.call('SAVE');
    await moved.kill();
    Object.assign(moved.config, at('127.0.0.2').config);
    moved.serverOptions.client = at('127.0.0.2').client;
    await moved.start();
    await untilAgreed(scene.nodes);
    const unrelated = await startServer({ kind: scene.kind, port: moved.port });
    await scene.succeed(removal(leaving, leaving));
    expectSame(await (await unrelated.connect()).call('DBSIZE'), 0, 'the keys on the unrelated server');
    expectSame(await moved.call('DBSIZE'), 300, 'the keys on the remaining primary');
  },

  async 'a crash of the target while its replica is stalled'(scene) {
    const [, , [source], [target, replica]] = await scene.form([1, 1, 1, 2], { config: KEY_BY_KEY[scene.kind] });
    // The values are large, so that the socket's buffers do not hold a whole batch for the replica.
    await scene.fill(2000, 200_000);
    await replica.untilSynced(target);
    const weights = [`${source.port}=0.1`, `${target.port}=1.9`].flatMap((one) => ['--weight', one]);
    const { tool, ended } = await scene.launchUntilMoving(['rebalance', source.port, ...weights], source, 5);
    replica.server.process.kill('SIGSTOP');
    tool.kill('SIGCONT');
    await until(async () => tool.exitCode !== null || /cmd=wait/.test(await target.call('CLIENT', 'LIST')));
    await target.kill();
    replica.server.process.kill('SIGCONT');
    const first = await ended;
    expect(first.code === 0, first.output);
    await scene.expectAllKeys();
  },

  async 'a crash of the target after clients have deleted keys there'(scene) {
    const [, , [source], [target, replica]] = await scene.form([1, 1, 1, 2], { config: KEY_BY_KEY[scene.kind] });
    // The source gives its last slots away, and this tag has slot 12182. One confirmation covers all its keys.
    const all = Array.from({ length: 4500 }, (_, i) => `{foo}${i}`);
    await Promise.all(all.map((key) => source.call('SET', key, key, 'EX', 1000)));
    await replica.untilSynced(target);
    const weights = [`${source.port}=0.5`, `${target.port}=1.5`].flatMap((one) => ['--weight', one]);
    const args = ['rebalance', source.port, ...weights];
    const { tool, ended } = await scene.launchUntilMoving(args, source, 150);
    // The last batch that has arrived is one whose end the command may not know.
    const deleted = await target.call('CLUSTER', 'GETKEYSINSLOT', 12182, all.length);
    await Promise.all(deleted.flatMap((key) => [target.call('ASKING'), target.call('DEL', key)]));
    expectSame(await target.call('WAIT', 1, 0), 1, 'the replicas that have the deletions');
    await target.kill();
    tool.kill('SIGCONT');
    const { code, output } = await ended;
    scene.keys = deleted;
    expectSame(await scene.countMissing(), deleted.length, `the keys that stay deleted\n${output}\n`);
    const [, path, address] = /run: sextet restore --skip (\S+) (\S+)/.exec(output) ?? [];
    expect(code === (path ? 1 : 0), output);
    scene.keys = all;
    if (path === undefined) return;
    const before = await scene.countMissing();
    await scene.succeed(['restore', '--skip', path, address]);
    const [, saved] = /lacks (\d+) keys/.exec(output);
    expectSame(before - (await scene.countMissing()), Number(saved), 'the keys that the file has brought back');
  },

  async 'no replica lists an open slot after a move'(scene) {
    const config = scene.kind === 'ours' ? { compat: 'valkey-9', ...KEY_BY_KEY.valkey } : KEY_BY_KEY[scene.kind];
    const [[source], [target, replica]] = await scene.form([2, 2], { config });
    await scene.fill(300);
    await replica.untilSynced(target);
    // The replica saves a mark, and a full sync does not tell it that the slot has been closed since.
    await target.call('CLUSTER', 'SETSLOT', 0, 'IMPORTING', source.id);
    await replica.call('CLUSTER', 'SAVECONFIG');
    await replica.kill();
    await until(async () => (await target.field('replication', 'connected_slaves')) === '0');
    await target.call('CLUSTER', 'SETSLOT', 0, 'STABLE');
    await replica.start();
    await replica.untilSynced(target);
    await scene.succeed(['rebalance', source.port, '--weight', `${source.port}=0.9`]);
    for (const node of scene.nodes)
      expect(!(await node.call('CLUSTER', 'NODES')).includes('['), `a slot is open on ${node.name}`);
  },

  async 'a crash of the source, which is also the entry node'(scene) {
    const [[source], , , [target]] = await scene.form([2, 1, 1, 1], { owners: 3, config: KEY_BY_KEY[scene.kind] });
    await scene.fill(30_000);
    await scene.shards[0][1].untilSynced(source);
    const { tool, ended } = await scene.launchUntilMoving(['rebalance', source.port], source);
    await source.kill();
    tool.kill('SIGCONT');
    const { code, output } = await ended;
    expect(code === 0, output);
    expect((await target.call('DBSIZE')) > 7000, 'the new primary lacks its share');
    await scene.expectAllKeys();
  },

  async 'too little memory'(scene) {
    const [[staying], [leaving]] = await scene.form([1, 1]);
    await scene.fill(4000, 2000);
    await leaveRoom(staying, 2e6, 'noeviction');
    await scene.expectRefusal([...removal(leaving, staying), '--allow-eviction'], /Raise maxmemory/);
    await leaveRoom(staying, 2e6, 'allkeys-lru');
    await scene.expectRefusal(removal(leaving, staying), /pass --allow-eviction/);
    await leaveRoom(staying, 6e6, 'allkeys-lru');
    await scene.succeed(removal(leaving, staying));
    await scene.expectAllKeys();
  },

  async 'eviction on request'(scene) {
    const [[staying], [leaving]] = await scene.form([1, 1], { config: KEY_BY_KEY[scene.kind] });
    await scene.fill(4000, 2000);
    await leaveRoom(staying, 2e6, 'allkeys-lru');
    const output = await scene.succeed([...removal(leaving, staying), '--allow-eviction']);
    expect(/evicted \d+ keys/.test(output), output);
  },

  async 'a target that runs full after the check'(scene) {
    const [[staying], [leaving]] = await scene.form([1, 1], { config: KEY_BY_KEY[scene.kind] });
    await scene.fill(20_000, 1000);
    const { tool, ended } = await scene.launchUntilMoving(removal(leaving, staying), leaving, 1000);
    await leaveRoom(staying, 10_000, 'noeviction');
    tool.kill('SIGCONT');
    const result = await ended;
    expect(/\d+ of 8192 slots have moved/.test(result.output), result.output);
    expectSame(await scene.countMissing(), 0, 'the keys that clients miss after the stop');
    await raiseAndRepeat(scene, result, staying, removal(leaving, staying));
    await scene.expectAllKeys();
  },

  async 'a target that runs full during the move of one slot'(scene) {
    const [[staying], [leaving]] = await scene.form([1, 1]);
    await scene.fill(1000);
    await Promise.all(Array.from({ length: 5000 }, (_, i) => leaving.call('SET', `{a}${i}`, 'x'.repeat(4000))));
    await leaving.call('CONFIG', 'SET', 'rdb-key-save-delay', 1000);
    await leaveRoom(staying, 80e6, 'allkeys-lru');
    const [before, usedMemory] = [await staying.call('DBSIZE'), () => staying.field('memory', 'used_memory')];
    const goal = Number(await usedMemory()) + 3e6;
    const { tool, ended } = scene.launch(removal(leaving, staying));
    await until(async () => tool.exitCode !== null || Number(await usedMemory()) > goal, { intervalMs: 1 });
    tool.kill('SIGSTOP');
    await leaveRoom(staying, 10e6, 'allkeys-lru');
    tool.kill('SIGCONT');
    const result = await ended;
    const evicted = Number(await staying.field('stats', 'evicted_keys'));
    expect(evicted < before, `${evicted} keys were evicted:\n${result.output}`);
    expect(evicted === 0 || /evicted \d+ key/.test(result.output), result.output);
    scene.keys.push(...Array.from({ length: 5000 }, (_, i) => `{a}${i}`));
    expectSame(await scene.countMissing(), evicted, 'the keys that clients miss after the stop');
    await leaving.call('CONFIG', 'SET', 'rdb-key-save-delay', 0);
    await raiseAndRepeat(scene, result, staying, removal(leaving, staying));
    expectSame(await scene.countMissing(), evicted, 'the number of missing keys');
  },

  async 'large values that a sample would miss'(scene) {
    const [[staying], [leaving]] = await scene.form([1, 1]);
    await scene.fill(2000);
    const fields = Array.from({ length: 19 }, (_, i) => [`field:${i}`, i]).flat();
    const hashes = Array.from({ length: 100 }, (_, i) => `{a}hash:${i}`);
    for (const key of hashes) await leaving.call('HSET', key, ...fields, 'large', 'x'.repeat(200_000));
    // The slot is too large to be listed at once.
    const small = Array.from({ length: 6000 }, (_, i) => `{a}${i}`);
    await Promise.all(small.map((key) => leaving.call('SET', key, 1)));
    scene.keys.push(...hashes, ...small);
    await leaveRoom(staying, 15e6, 'allkeys-lru');
    await scene.expectRefusal(removal(leaving, staying), /need about (19|2\d)\.\d+ MB/);
    await raiseAndRepeat(
      scene,
      await scene.launch(removal(leaving, staying)).ended,
      staying,
      removal(leaving, staying),
    );
    await scene.expectAllKeys();
  },

  async 'the advised memory holds small keys with TTLs, whose tables have just doubled'(scene) {
    const [[target], [source]] = await scene.form([1, 1]);
    const script = "for i = 1, 140000 do redis.call('SET', KEYS[1] .. i, i, 'EX', 9999) end";
    await source.call('EVAL', script, 1, `{${LATE_TAG}}`);
    await leaveRoom(target, 1e6, 'allkeys-lru');
    await raiseAndRepeat(scene, await scene.launch(shrinking(source)).ended, target, shrinking(source));
    expectSame(await target.call('DBSIZE'), 140_000, 'the keys on the target');
  },

  async 'a key above the limit on the output buffer stops the move at once'(scene) {
    const databases = scene.kind === 'valkey' ? { 'cluster-databases': 2 } : {};
    const config = { ...KEY_BY_KEY[scene.kind], ...databases };
    const [[target], [source]] = await scene.form([2, 2], { config });
    if (scene.kind === 'valkey') for (const node of [source, target]) await node.call('SELECT', 1);
    await source.call('SET', `{${LATE_TAG}}large`, randomBytes(6e6).toString('hex'));
    const limitTo = (size) => source.call('CONFIG', 'SET', 'client-output-buffer-limit', `normal ${size} 0 0`);
    await limitTo('4mb');
    const { code, output } = await scene.launch(shrinking(source)).ended;
    expect(code === 1 && /the key "\{fv\}large".*No slot is open/s.test(output), output);
    expect(!/interrupted|waiting for a replica/.test(output), output);
    for (const node of [source, target])
      expect(!(await node.call('CLUSTER', 'NODES')).includes('['), `a slot is open on ${node.name}`);
    await limitTo(/to more than (\d+mb)/.exec(output)[1]);
    await scene.succeed(shrinking(source));
    expectSame(await target.call('DBSIZE'), 1, 'the keys on the target');
  },

  async 'large values and a limit on the output buffer'(scene) {
    const [[target], [source]] = await scene.form([2, 1], { config: KEY_BY_KEY[scene.kind] });
    scene.keys = Array.from({ length: 100 }, (_, i) => `{${LATE_TAG}}${i}`);
    for (const key of scene.keys) await source.call('SET', key, randomBytes(50_000).toString('hex'));
    const limitTo = (size) => source.call('CONFIG', 'SET', 'client-output-buffer-limit', `normal ${size} 0 0`);
    await limitTo('64kb');
    const { code, output } = await scene.launch(shrinking(source)).ended;
    // sextet sends a single reply that exceeds the limit.
    expect(scene.kind === 'ours' ? code === 0 : /Raise its client-output-buffer-limit/.test(output), output);
    expectSame(await scene.countMissing(), 0, 'the keys that clients miss after the stop');
    await limitTo('300kb');
    await scene.succeed(shrinking(source));
    expectSame(await target.call('DBSIZE'), 100, 'the keys on the target');
  },

  async 'large values do not fill the memory of the source'(scene) {
    const [[target], [source]] = await scene.form([2, 1], { config: KEY_BY_KEY[scene.kind] });
    const value = randomBytes(2e6).toString('hex');
    for (let i = 0; i < 25; i++) await source.call('SET', `{${LATE_TAG}}${i}`, value);
    const before = Number(await source.field('memory', 'used_memory_peak'));
    await scene.succeed(shrinking(source));
    const growth = Number(await source.field('memory', 'used_memory_peak')) - before;
    expect(growth < 40e6, `the source has grown by ${growth} bytes`);
    expectSame(await target.call('DBSIZE'), 25, 'the keys on the target');
  },

  async 'large values on a source that is near its maxmemory'(scene) {
    const [[source]] = await scene.form([1, 2], { owners: 1, config: KEY_BY_KEY[scene.kind] });
    scene.keys = Array.from({ length: 120 }, (_, i) => `{a}${i}`);
    for (const key of scene.keys) await source.call('SET', key, randomBytes(100_000).toString('hex'));
    await leaveRoom(source, 4e6, 'allkeys-lru');
    // The empty slots before the keys also make a pipeline of SETSLOT that is longer than one read of Valkey.
    await scene.succeed(['rebalance', source.port, '--weight', `${source.port}=10`]);
    expectSame(await source.call('DBSIZE'), 0, 'the keys on the source');
    await scene.expectAllKeys();
  },

  async 'a new primary that lacks the replicas for min-replicas-to-write'(scene) {
    const [[source], [target]] = await scene.form([2, 1], { owners: 1, config: { 'min-replicas-to-write': 1 } });
    await scene.fill(300);
    await scene.shards[0][1].untilSynced(source);
    await scene.expectRefusal(['rebalance', source.port], /refuses writes.*Give it the replicas/s);
    const [replica] = await scene.start([{}]);
    await scene.succeed(['add-node', replica.port, '--cluster', source.port, '--replica-of', target.id]);
    await scene.succeed(['rebalance', source.port]);
    await scene.expectAllKeys();
  },

  async 'a target that is too old for the keys'(scene) {
    const [[source], [target]] = await scene.form([[{ kind: 'redis8' }], [{ kind: 'real' }]]);
    await scene.fill(300);
    await scene.expectRefusal(removal(source, target), /cannot read the keys/);
    await scene.succeed(removal(target, source));
    expectSame(await source.call('DBSIZE'), 300, 'the keys on the newer server');
  },

  async 'a new replica without the passwords'(scene) {
    const [[member]] = await scene.form([1], { config: { requirepass: 'secret' }, login: ['secret'] });
    const [added] = await scene.start([{}]);
    const addition = ['add-node', added.port, '--cluster', member.port, '--replica', '--password', 'secret'];
    await scene.expectRefusal(addition, /Set masterauth/);
    await added.call('CONFIG', 'SET', 'masterauth', 'wrong');
    await scene.expectRefusal(addition, /Set masterauth/);
    await added.call('CONFIG', 'SET', 'masterauth', 'secret');
    await scene.expectRefusal(addition, /has no password for the ACL user "default"/);
    await added.call('CONFIG', 'SET', 'requirepass', 'secret');
    await scene.succeed(addition);
  },

  async 'a new node without the ACL user, or with an older library'(scene) {
    const [[member]] = await scene.form([1]);
    const [added] = await scene.start([{}]);
    const addition = ['add-node', added.port, '--cluster', `localhost:${member.port}`];
    await member.call('ACL', 'SETUSER', 'app', 'on', '>secret', '~*', '+@all');
    await member.call('FUNCTION', 'LOAD', libraryOf(2));
    await added.call('FUNCTION', 'LOAD', libraryOf(1));
    await scene.expectRefusal(addition, /lacks the ACL user "app"/);
    await added.call('ACL', 'SETUSER', 'app', 'on', '>other', '~*', '+@all');
    await scene.expectRefusal(addition, /rejects a login of the ACL user "app"/);
    await added.call('ACL', 'SETUSER', 'app', '>secret');
    await scene.expectRefusal(addition, /different code.*: app/);
    await added.call('FUNCTION', 'DELETE', 'app');
    await scene.succeed(addition);
    await untilAgreed([member, added]);
    expectSame(await added.call('FCALL', 'version', 0), 2, 'the version of the function');
  },

  async 'a command that is denied on one node'(scene) {
    const [[staying], [leaving]] = await scene.form([1, 1]);
    await scene.fill(100);
    await staying.call('ACL', 'SETUSER', 'default', '-cluster|forget');
    await scene.expectRefusal(removal(leaving, staying), /refuses CLUSTER FORGET/);
    if (scene.kind in KEY_BY_KEY) return;
    // MIGRATE sends SELECT to its target.
    await staying.call('ACL', 'SETUSER', 'default', '+cluster|forget', '-select');
    await scene.expectRefusal(removal(leaving, staying), /refuses SELECT/);
  },

  async 'an ACL user who may not migrate atomically from one of two sources'(scene) {
    const config = scene.kind === 'ours' ? { compat: 'valkey-9' } : {};
    const [[first], [second], [target]] = await scene.form([1, 1, 1], { owners: 2, config });
    await scene.fill(500);
    const isValkey = ['ours', 'valkey'].includes(scene.kind);
    const deny = (node, command) => node.call('ACL', 'SETUSER', 'default', `-${command}`);
    const rebalance = ['rebalance', first.port];
    for (const source of [first, second]) {
      await deny(source, 'migrate');
      if (isValkey) await deny(source, 'cluster|migrateslots');
      // In Redis 8, the target starts the migration.
      if (scene.kind === 'redis8') await deny(target, 'cluster|migration');
      const cause = new RegExp(`${source.port} refuses MIGRATE`);
      for (const args of [[...rebalance, '--dry-run'], rebalance]) await scene.expectRefusal(args, cause);
      for (const node of scene.nodes) await node.call('ACL', 'SETUSER', 'default', '+@all');
    }
    if (isValkey) await Promise.all([deny(first, 'cluster|migrateslots'), deny(second, 'migrate')]);
    await scene.succeed(rebalance);
    await scene.expectAllKeys();
  },

  async 'a source that cannot log in to migrate atomically, and may not run MIGRATE'(scene) {
    const config = { masteruser: 'nobody', masterauth: 'wrong', ...(scene.kind === 'ours' && { compat: 'valkey-9' }) };
    const [[first], [second]] = await scene.form([1, 1, 1], { owners: 2, config });
    await scene.fill(500);
    const rebalance = ['rebalance', first.port];
    for (const source of [first, second]) await source.call('ACL', 'SETUSER', 'default', '-migrate');
    // Redis 8 migrates without masterauth, and Redis 7.0 needs MIGRATE on all sources from the start.
    if (scene.kind === 'redis8') return scene.succeed(rebalance).then(() => scene.expectAllKeys());
    await scene.expectRefusal(rebalance, /refuses MIGRATE/);
    await first.call('ACL', 'SETUSER', 'default', '+migrate');
    if (scene.kind === 'real') return scene.expectRefusal(rebalance, /refuses MIGRATE/);
    const { code, output } = await scene.launch(rebalance).ended;
    expect(code === 1 && /refuses MIGRATE.*2730 of 5461 slots have moved/s.test(output), output);
    await second.call('ACL', 'SETUSER', 'default', '+migrate');
    await scene.succeed(rebalance);
    await scene.expectAllKeys();
  },

  async 'a password for a cluster without one, the plain port of a TLS cluster, and a short idle timeout'(scene) {
    const { directives } = await makeCredentials();
    const secure = async () => {
      const port = await freePort();
      const ports = { 'tls-port': await freePort(), 'cluster-port': port + 10_000 };
      return [{ port, config: { ...directives, ...ports, 'tls-cluster': 'yes', ...KEY_BY_KEY[scene.kind] } }];
    };
    const [[staying], [leaving]] = await scene.form([await secure(), await secure(), await secure()]);
    await scene.fill(3000, 10_000);
    for (const node of scene.nodes) await node.call('CONFIG', 'SET', 'timeout', 1);
    // The source is silent for longer than the timeout, while the connections to the others are idle.
    await leaving.call('CLIENT', 'PAUSE', 4000, 'WRITE');
    await scene.succeed(removal(leaving, staying), { SEXTET_PASSWORD: 'unused' });
    await scene.expectAllKeys();
  },

  async 'a replica that was forgotten while it was down'(scene) {
    const [[primary, replica]] = await scene.form([2, 1]);
    const members = scene.nodes.filter((node) => node !== replica);
    await replica.kill();
    for (const node of members) await node.call('CLUSTER', 'FORGET', replica.id);
    await replica.start();
    await scene.succeed(['add-node', replica.port, '--cluster', primary.port, '--replica-of', primary.id]);
    // A ban that the nodes gossip arrives with the next heartbeats.
    const received = async () => Number(await primary.field('cluster', 'cluster_stats_messages_received'));
    const before = await received();
    await until(async () => (await received()) > before + 12);
    await untilAgreed(scene.nodes);
  },

  async 'a second add-node after a failover has promoted the new replica'(scene) {
    const [[primary]] = await scene.form([1, 1]);
    const [added] = await scene.start([{}]);
    const addition = ['add-node', added.port, '--cluster', primary.port, '--replica-of', primary.id];
    for (const args of [addition, ['failover', added.port], addition]) await scene.succeed(args);
    expectSame(await added.field('replication', 'role'), 'master', 'the role of the new node');
  },

  async 'keys with two copies'(scene) {
    const [[target], [source]] = await scene.form([1, 1]);
    const slot = await source.call('CLUSTER', 'KEYSLOT', '{a}');
    const fields = Array.from({ length: 600 }, (_, i) => [`field:${i}`, i]);
    await source.call('HSET', '{a}equal', ...fields.flat());
    for (let i = 0; i < 250; i++) await source.call('SET', `{a}${i}`, 1);
    await target.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', source.id);
    await source.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', target.id);
    const onTarget = async (...args) => (await Promise.all([target.call('ASKING'), target.call(...args)]))[1];
    await onTarget('HSET', '{a}equal', ...fields.toReversed().flat());
    for (let i = 0; i < 250; i++) await onTarget('SET', `{a}${i}`, 41);
    const { code, output } = await scene.launch(['rebalance', source.port]).ended;
    expect(code === 1 && output.includes('250 keys have different values'), output);
    expect(output.includes(`The copy on 127.0.0.1:${target.port} is the older one`), output);
    for (let i = 0; i < 250; i++) await source.call('DEL', `{a}${i}`);
    await scene.succeed(['rebalance', source.port]);
    expectSame(await scene.withClient((client) => client.get('{a}7')), '41', 'the value that was kept');
  },

  async 'Ctrl-C while the source is suspended'(scene) {
    const [[source]] = await scene.form([1, 1], { owners: 1, nodeTimeoutMs: 60_000 });
    await scene.fill(30_000);
    const { tool, ended } = await scene.launchUntilMoving(['rebalance', source.port], source);
    source.server.process.kill('SIGSTOP');
    for (const signal of ['SIGCONT', 'SIGINT']) tool.kill(signal);
    const { code, output } = await ended;
    source.server.process.kill('SIGCONT');
    expect(code === 1 && /interrupted/i.test(output), output);
    await scene.succeed(['rebalance', source.port]);
    await scene.expectAllKeys();
  },

  async 'a standalone failover that cannot be saved'(scene) {
    const config = { 'rename-command': 'CONFIG ""', 'repl-diskless-sync-delay': 0 };
    const primary = await startServer({ kind: scene.kind, config });
    const replicaof = `127.0.0.1 ${primary.port}`;
    const replica = await (await startServer({ kind: scene.kind, config: { ...config, replicaof } })).connect();
    await until(async () => (await replica.call('INFO', 'replication')).includes('master_link_status:up'));
    const { code, output } = await scene.launch(['failover', primary.port]).ended;
    expect(code === 1 && output.includes('none has changed'), output);
    expect((await replica.call('INFO', 'replication')).includes('role:slave'), 'the roles have changed');
    replica.close();
  },
};

const checks = new Checks();
const words = options.cases.split(',');
for (const kind of options.servers.split(','))
  for (const [name, run] of Object.entries(CASES).filter(([name]) => words.some((word) => name.includes(word))))
    await checks.check(`${kind}: ${name}`, () => withTempDir((dir) => run(new Scene(kind, dir)).finally(stopAll)));
checks.printSummary();

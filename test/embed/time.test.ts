import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { ioredis, startTestCluster, startTestServer } from './scenarios/helpers.js';
import type { Cluster, SentinelDeployment, Server } from '../../src/embed/public.js';
import { startSentinel } from '../../src/package/start.js';

afterEach(() => void vi.useRealTimers());

const serverTimeMs = async (server: Server): Promise<number> => {
  const [seconds, micros] = (await server.command('TIME')) as string[];
  return Number(seconds) * 1000 + Math.floor(Number(micros) / 1000);
};

async function untilInfo(server: Server, text: string): Promise<void> {
  while (!String(await server.command('INFO')).includes(text));
}

describe('with fake timers', () => {
  test('a server answers, times out blocked clients in real time and creates no fake timer', async () => {
    vi.useFakeTimers({ now: 0 });
    const server = await startTestServer();
    const client = ioredis(server);
    expect(await client.blpop('none', 0.01)).toBeNull();
    expect(await serverTimeMs(server)).toBeGreaterThan(1e12);
    await server.restart();
    await server.close();
    client.disconnect();
    vi.clearAllTimers(); // those of ioredis
    await (await startTestServer()).advance(1000);
    expect(vi.getTimerCount()).toBe(0);
  });

  test('a start with a faked process.nextTick fails with the reason instead of hanging', async () => {
    const nextTick = vi.spyOn(process, 'nextTick').mockImplementationOnce(() => {});
    const started = startTestServer();
    nextTick.mockRestore();
    await expect(started).rejects.toThrow('while process.nextTick is faked');
  });

  test('a cluster starts, replicates and fails over', async () => {
    vi.useFakeTimers();
    const cluster = await startTestCluster({ replicas: 1, data: { k: 'v' }, config: { 'cluster-node-timeout': 2000 } });
    cluster.primaryOf('k').kill();
    await cluster.settle();
    expect(await cluster.command('GET', 'k')).toBe('v');
    expect(vi.getTimerCount()).toBe(0);
  });
});

describe("clock: 'manual'", () => {
  test('TTLs are exact, and a key expires when its TTL has been advanced', async () => {
    const server = await startTestServer({ clock: 'manual' });
    const startedAt = await serverTimeMs(server);
    await server.command('SET', 'k', 'v', 'PX', 1000);
    await Promise.all([server.advance(333), server.advance(666)]);
    expect(await server.command('PTTL', 'k')).toBe(1);
    await server.advance(1);
    expect(await server.command('GET', 'k')).toBeNull();
    expect(await serverTimeMs(server)).toBe(startedAt + 1000);
  });

  test('a blocked client times out only in advance()', async () => {
    const server = await startTestServer({ clock: 'manual' });
    const popped = ioredis(server).blpop('none', 0.05);
    await untilInfo(server, 'blocked_clients:1');
    await server.advance(49);
    expect(await server.command('INFO', 'clients')).toContain('blocked_clients:1');
    await server.advance(1);
    expect(await popped).toBeNull();
  });

  test('a background save finishes while the clock stands still', async () => {
    const server = await startTestServer({ clock: 'manual', data: { k: 'v' } });
    await server.command('BGSAVE');
    await untilInfo(server, 'rdb_bgsave_in_progress:0');
    server.kill();
    await server.restart();
    expect(await server.command('GET', 'k')).toBe('v');
  });

  test('a cluster keeps exact TTLs, migrates slots and fails over', async () => {
    const cluster = await startTestCluster({ replicas: 1, clock: 'manual', config: { 'cluster-node-timeout': 2000 } });
    await cluster.command('SET', 'k', 'v', 'PX', 500_000);
    await cluster.advance(1234);
    expect(await cluster.command('PTTL', 'k')).toBe(498_766);
    await cluster.moveSlot('k', cluster.primaries.find((node) => node !== cluster.primaryOf('k'))!);
    cluster.primaryOf('k').kill();
    await cluster.settle();
    expect(await cluster.command('GET', 'k')).toBe('v');
  });
});

describe('a long advance() of a cluster', () => {
  const DAY_MS = 86_400_000;
  const pingsOf = async (node: Server): Promise<number> =>
    Number(/cluster_stats_messages_sent:(\d+)/.exec(String(await node.command('CLUSTER', 'INFO')))?.[1]);

  test('replays no idle time, disturbs nothing, and still fails over and expires keys', async () => {
    const cluster = await startTestCluster({ replicas: 1, clock: 'manual' });
    await cluster.command('SET', 'short', 'v', 'PX', 200 * DAY_MS);
    await cluster.command('SET', 'long', 'v', 'PX', 365 * DAY_MS + 7);
    const dead = cluster.primaries.find((node) => node !== cluster.primaryOf('short'))!;
    const [successor] = cluster.replicasOf(dead);
    const primary = cluster.primaryOf('short');
    dead.kill();
    await cluster.advance(365 * DAY_MS);
    expect(successor!.role).toBe('primary');
    expect(await pingsOf(primary)).toBeLessThan(5000);
    expect(await primary.command('INFO', 'stats')).toMatch(/sync_partial_ok:0.*expired_keys:1/s);
    expect(await cluster.command('PTTL', 'long')).toBe(7);
    expect(await primary.command('CLIENT', 'INFO')).toMatch(/ age=3153\d{4} /);
  });

  /** Counts the steps in which the nodes' timers run. */
  async function stepsOf(target: Cluster | SentinelDeployment, ms: number): Promise<number> {
    const skip = vi.spyOn(Reflect.get(target, 'clock'), 'skip');
    await target.advance(ms);
    return skip.mock.calls.length;
  }

  const shardOf = (cluster: Cluster, i = 0) => [cluster.primaries[i]!, ...cluster.replicasOf(cluster.primaries[i]!)];
  const FAULTS: Record<string, (cluster: Cluster) => unknown> = {
    'a killed primary': (cluster) => shardOf(cluster)[0]!.kill(),
    'a killed replica': (cluster) => shardOf(cluster)[1]!.kill(),
    'a paused primary': (cluster) => shardOf(cluster)[0]!.pause(),
    'a partition': (cluster) => cluster.partition(shardOf(cluster).slice(0, 1)),
    'a lost shard': (cluster) => shardOf(cluster).map((node) => node.kill()),
    'a lost majority': (cluster) => [...shardOf(cluster), ...shardOf(cluster, 2)].map((node) => node.kill()),
    'an open slot': (cluster) => cluster.halfMoveSlot('k', cluster.primaries[0]!),
  };

  test.for([
    ['a killed primary', 'async', 'ok'],
    ['a killed replica', 'quorum', 'ok'],
    ['a partition', 'quorum', 'ok'],
    ['a paused primary', 'async', 'ok'],
    ['a lost shard', 'async', 'fail'],
    ['a lost majority', 'quorum', 'fail'],
    ['an open slot', 'async', 'ok'],
  ] as const)('takes few steps with %s and durability %s', async ([fault, durability, state]) => {
    const cluster = await startTestCluster({
      replicas: 1,
      clock: 'manual',
      ...(durability === 'quorum' && { durability }),
    });
    const witness = cluster.replicasOf(cluster.primaries[1]!)[0]!;
    await FAULTS[fault]!(cluster);
    expect(await stepsOf(cluster, DAY_MS)).toBeLessThan(550);
    expect(witness.state).toBe(state);
  });

  test('takes few steps with a killed primary that has no replica', async () => {
    const cluster = await startTestCluster({ replicas: 0, clock: 'manual' });
    cluster.nodes[0]!.kill();
    expect(await stepsOf(cluster, DAY_MS)).toBeLessThan(550);
    expect(cluster.nodes[1]!.state).toBe('fail');
  });

  test.for([31_000, 60_000, DAY_MS])('lets a replica migrate to an orphaned primary in %i ms', async (ms) => {
    const cluster = await startTestCluster({ replicas: 2, clock: 'manual' });
    const [orphan, ...replicas] = shardOf(cluster);
    for (const replica of replicas) replica.kill();
    await cluster.advance(ms);
    expect(cluster.replicasOf(orphan!)).not.toEqual([]);
  });

  test('lets a replica leave its demoted primary', async () => {
    const cluster = await startTestCluster({ replicas: 0, clock: 'manual' });
    const demoted = await cluster.addNode();
    const replica = await cluster.addNode({ replicaOf: demoted });
    const { id } = cluster.nodes[0]!;
    await demoted.command('CLUSTER', 'REPLICATE', id);
    await cluster.advance(60_000);
    expect(await replica.command('CLUSTER', 'NODES')).toContain(`myself,slave ${id}`);
  });

  /** What the running nodes report, without IDs, ports and the ages of links. */
  async function observe({ nodes }: Cluster): Promise<unknown[]> {
    const FIELDS =
      /^(role|master_link_status|connected_slaves|repl_backlog_active|sync_full|db0|cluster_slots_\w+):\w+(=\d+)?/gm;
    const seen: unknown[] = [];
    for (const node of nodes.filter(({ state }) => state !== 'down')) {
      const info = `${await node.command('INFO')}${await node.command('CLUSTER', 'INFO')}`;
      const lines = String(await node.command('CLUSTER', 'NODES')).split('\n');
      const flags = nodes.map(({ id }) => lines.find((line) => line.startsWith(id))!.split(' ')[2]);
      const ttl = await node.command('PTTL', 'long').catch((error) => error.message.split(' ')[0]);
      seen.push([node.state, info.match(FIELDS), flags, ttl]);
    }
    return seen;
  }

  test.for([
    ['a partition', 'quorum'],
    ['a lost shard', 'async'],
  ] as const)('has the result of single steps with %s and durability %s', async ([fault, durability]) => {
    const results: unknown[] = [];
    for (const count of [1, 6]) {
      const cluster = await startTestCluster({
        replicas: 1,
        clock: 'manual',
        config: { 'repl-backlog-ttl': 380 },
        ...(durability === 'quorum' && { durability }),
      });
      await cluster.command('SET', 'short', 'v', 'EX', 400);
      await cluster.command('SET', 'long', 'v', 'EX', 1000);
      await cluster.advance(1000);
      await FAULTS[fault]!(cluster);
      for (let i = 0; i < count; i++) await cluster.advance(450_000 / count);
      results.push(await observe(cluster));
      await cluster.close();
    }
    expect(results[0]).toEqual(results[1]);
  });

  test.for([
    [3_590_000, 1],
    [3_610_000, 0],
  ] as const)('after %i ms without its replica, a primary has %i backlog', async ([ms, count]) => {
    const cluster = await startTestCluster({ primaries: 1, replicas: 1, clock: 'manual' });
    cluster.nodes[1]!.kill();
    await cluster.advance(ms);
    expect(await cluster.nodes[0]!.command('INFO', 'replication')).toContain(`repl_backlog_active:${count}`);
  });

  test.for([
    ['an isolated primary', true, (group) => group.partition([group.primary])],
    [
      'a primary that is isolated with a sentinel',
      true,
      (group) => group.partition([group.primary, group.sentinels[2]!]),
    ],
    ['an isolated sentinel', false, (group) => group.partition([group.sentinels[2]!])],
    ['no quorum', false, (group) => [group.primary, ...group.sentinels.slice(1)].map((each) => each.kill())],
  ] as [string, boolean, (group: SentinelDeployment) => unknown][])(
    'sentinels take few steps with %s',
    async ([, failsOver, fault]) => {
      const group = await startSentinel({ replicas: 1, clock: 'manual' });
      onTestFinished(() => group.close());
      const [replica] = group.replicas;
      fault(group);
      // Sentinels tick at random times, and each split vote adds 400 steps. Exact steps throughout would be 8,700.
      expect(await stepsOf(group, DAY_MS)).toBeLessThan(failsOver ? 4000 : 2100);
      expect(await replica!.command('INFO', 'replication')).toContain(failsOver ? 'role:master' : 'role:slave');
    },
  );

  test('does not skip a timeout, a pause or a save point', async () => {
    const config = { 'cluster-node-timeout': 20_000 };
    for (const [command, done] of [
      ['BLPOP none 1200', 'blocked_clients:0'],
      ['CLIENT PAUSE 1200000 WRITE', 'paused_actions:none'],
      ['CONFIG SET timeout 1200', 'connected_clients:1\r'],
      ['CONFIG,SET,save,1200 1', 'rdb_changes_since_last_save:0'],
    ] as const) {
      const cluster = await startTestCluster({
        primaries: 1,
        clock: 'manual',
        config: { ...config, compat: 'valkey-9' },
      });
      const [node] = cluster.nodes;
      await node!.command('SET', 'k', 'v');
      const [name = '', ...args] = command.split(/,/.test(command) ? ',' : ' ');
      const client = ioredis(node!, { retryStrategy: () => null });
      const reply = client.call(name, ...args);
      await (name === 'BLPOP' ? untilInfo(node!, 'blocked_clients:1') : reply);
      expect(await node!.command('INFO'), command).not.toContain(done);
      await cluster.advance(DAY_MS);
      expect(await node!.command('INFO'), command).toContain(done);
      await cluster.close();
    }
  });
});

describe('a clock function', () => {
  const clock = (): number => Date.now();

  test('one advanceTimersByTime() expires a key and times out a blocked client', async () => {
    vi.useFakeTimers({ now: 1_000_000 });
    const server = await startTestServer({ clock });
    const popped = ioredis(server).blpop('none', 60);
    await untilInfo(server, 'blocked_clients:1');
    await server.command('SET', 'k', 'v', 'EX', 60);
    expect(await server.command('PEXPIRETIME', 'k')).toBe(1_060_000);
    vi.advanceTimersByTime(60_000);
    expect(await server.command('GET', 'k')).toBeNull();
    expect(await popped).toBeNull();
  });

  test('the server follows the clock backwards', async () => {
    const server = await startTestServer({ clock });
    vi.useFakeTimers({ now: 5000 });
    expect(await serverTimeMs(server)).toBe(5000);
  });

  test('a cluster stays up across a jump, and one jump causes the failover of a dead primary', async () => {
    vi.useFakeTimers();
    const cluster = await startTestCluster({ replicas: 1, clock });
    await cluster.command('SET', 'k', 'v', 'EX', 20);
    vi.advanceTimersByTime(20_000);
    expect(await cluster.command('GET', 'k')).toBeNull();
    const [replica] = cluster.replicasOf(cluster.primaryOf('k'));
    cluster.primaryOf('k').kill();
    vi.advanceTimersByTime(300_000);
    await untilInfo(replica!, 'role:master');
  });
});

test('MEMORY PURGE returns sparse memory to the process while the clock stands still', async () => {
  const server = await startTestServer({ clock: 'manual' });
  await server.command('EVAL', "for i = 1, 1600 do redis.call('SETRANGE', i, 100000, 'x') end", '0');
  await server.command('EVAL', "for i = 1, 1600 do if i % 50 > 0 then redis.call('DEL', i) end end", '0');
  const before = process.memoryUsage().arrayBuffers;
  await server.command('MEMORY', 'PURGE');
  await expect.poll(() => before - process.memoryUsage().arrayBuffers).toBeGreaterThan(80e6);
});

test('on a manual clock, a primary that resumes after half the node timeout serves without an advance', async () => {
  const cluster = await startTestCluster({ replicas: 0, clock: 'manual', config: { 'cluster-node-timeout': 2000 } });
  const owner = cluster.primaryOf('k');
  owner.pause();
  await cluster.advance(1300);
  owner.resume();
  expect(await owner.command('SET', 'k', 'v')).toBe('OK');
});

test('on a manual clock, settle() ends the doubt of a primary that resumes without links', async () => {
  const cluster = await startTestCluster({ replicas: 0, clock: 'manual', config: { 'cluster-node-timeout': 2000 } });
  const owner = cluster.primaryOf('k');
  owner.pause();
  await cluster.advance(1100);
  cluster.partition([owner]);
  owner.resume();
  const reply = owner.command('SET', 'k', 'v');
  cluster.heal();
  await cluster.settle();
  expect(await reply).toBe('OK');
});

/**
 * Which node follows which with `cluster-allow-replica-migration no`. Valkey decides by shard ID, and Redis by the
 * slots. The expected roles are those of Valkey 9.1 and Redis 8.8 in the same steps.
 */
import { describe, expect, test } from 'vitest';
import type { Machine } from '../../src/sim/simulation/machine.js';
import { idOf, run, smallCluster } from './small-cluster.js';

describe.each([
  ['valkey-9', true],
  ['redis-8', false],
])('%s', (profile, usesShardIds) => {
  function start(replicasEach: number) {
    const cluster = smallCluster(replicasEach, `compat ${profile}`, 'cluster-allow-replica-migration no');
    const { sim, machines, until } = cluster;
    const primaryOf = (machine: Machine) => sim.machineOf(machine.node!.clusterApi!.shardPrimaryId)!.index;
    /** Gives the slots to `to` without telling their owner. */
    const take = (to: Machine, from: number, last: number) => {
      for (const machine of machines) machine.command('CLUSTER', 'DELSLOTSRANGE', String(from), String(last));
      expect(run(to, `CLUSTER ADDSLOTSRANGE ${from} ${last}`)).toBe('+OK');
      until(() => machines.every(({ node }) => node === null || node.clusterApi!.slots.ownerOf(from) === idOf(to)));
    };
    return { ...cluster, primaryOf, take };
  }

  test(`a restarted primary ${usesShardIds ? 'follows' : 'does not follow'} a successor with more slots`, () => {
    const { sim, machines, until, primaryOf, take } = start(1);
    const [first, , , successor] = machines;
    first.kill('a fault');
    until(() => !successor.node!.isReplica);
    take(successor, 6000, 6000);
    first.boot();
    sim.pass(3000);
    expect(primaryOf(first)).toBe(usesShardIds ? 3 : 0);
  });

  test(`a shard ${usesShardIds ? 'stays' : 'is dissolved'} if an empty primary takes its only slot`, () => {
    const { sim, machines, primaryOf, take } = start(1);
    const [first, second, third, replica] = machines;
    take(third, 1, 10_921);
    run(second, `CLUSTER SETSLOT 0 NODE ${idOf(second)}`);
    sim.pass(100);
    run(second, 'CLUSTER BUMPEPOCH');
    sim.pass(3000);
    expect([first, replica].map(primaryOf)).toEqual(usesShardIds ? [0, 0] : [1, 1]);
  });

  test(`a shard without slots ${usesShardIds ? 'fails over' : 'does not fail over'}`, () => {
    const { sim, machines, primaryOf, take } = start(2);
    const shard = [0, 3, 6].map((i) => machines[i]);
    take(machines[1], 0, 5460);
    expect(run(shard[1], 'CLUSTER FAILOVER')).toBe('+OK');
    sim.pass(3000);
    expect(shard.map(primaryOf)).toEqual(usesShardIds ? [3, 3, 3] : [0, 0, 0]);
    if (!usesShardIds) return;
    shard[1].kill('a fault');
    sim.pass(6000);
    shard[1].boot();
    sim.pass(3000);
    expect([
      [0, 0, 0],
      [6, 6, 6],
    ]).toContainEqual(shard.map(primaryOf));
  });

  test('CLUSTER RESET SOFT on a primary, and CLUSTER MEET with a wrong port', () => {
    const { sim, machines } = start(0);
    const [first] = machines;
    const invalid = '-ERR Invalid node address specified: 127.0.0.1:';
    expect([run(first, 'CLUSTER MEET 127.0.0.1 70000'), run(first, 'CLUSTER MEET 127.0.0.1 7 70000')]).toEqual(
      usesShardIds
        ? ['-ERR Port number is out of range', '-ERR Cluster bus port number is out of range']
        : [`${invalid}70000`, `${invalid}7`],
    );
    const shardId = run(first, 'CLUSTER MYSHARDID');
    run(first, 'CLUSTER RESET SOFT');
    sim.pass(100); // the node waits for its disk
    expect(run(first, 'CLUSTER MYSHARDID') !== shardId).toBe(usesShardIds);
  });
});

test('valkey-9: a shard without slots does not follow a replica that has left it', () => {
  const { sim, machines } = smallCluster(1, 'compat valkey-9', 'cluster-allow-replica-migration no');
  const [first, , , replica] = machines;
  for (const machine of machines) run(machine, 'CLUSTER DELSLOTSRANGE 0 5460');
  expect(run(replica, 'CLUSTER REPLICATE NO ONE')).toBe('+OK');
  sim.pass(3000);
  expect([first, replica].map(({ node }) => node!.isReplica)).toEqual([false, false]);
});

/** Elections, failure reports and role changes in the valkey-9 profile. */

import { describe, expect, test } from 'vitest';
import { PROFILES } from '../../../src/base/profiles.js';
import { FLAG } from '../../../src/gossip/bus/packet-layout.js';
import { candidacy } from '../../../src/gossip/failover/candidate.js';
import { bitmapOf } from '../../../src/slots/slot-set.js';
import {
  accept,
  agree,
  assignSlots,
  FEW_SEEDS,
  follow,
  healthOf,
  knows,
  meetInAChain,
  NODE_TIMEOUT,
  numberEpochs,
  PRIMARIES,
  traceOf,
} from '../stage/fixtures.js';
import { GossipSim } from '../stage/gossip-sim.js';
import { idOf } from '../stage/lone-node.js';
import { deliver, heartbeatOf } from '../stage/packets.js';

const ALL = [...PRIMARIES, 7004, 7005];
const SURVIVORS = ALL.slice(1);

/** Three primaries with slots. The given nodes replicate 7001, and the others are primaries without slots. */
function start(seed: number, replicas = [7004, 7005]): GossipSim {
  const sim = new GossipSim(seed, { nodeTimeoutMs: NODE_TIMEOUT });
  for (const port of ALL) sim.addNode(port, { profile: PROFILES['valkey-9'] });
  assignSlots(sim);
  numberEpochs(sim, ALL);
  meetInAChain(sim, ALL);
  expect(sim.runUntil(() => ALL.every((port) => knows(sim, port, ALL.length)), 10_000)).toBe(true);
  for (const port of replicas) follow(sim, port, 7001);
  expect(sim.runUntil(() => agree(sim, ALL), 10_000)).toBe(true);
  sim.writeKey(7001, 'k');
  sim.run(NODE_TIMEOUT);
  sim.trace.length = 0;
  return sim;
}

function untilPrimary(sim: GossipSim, port: number, ports: number[], limitMs = 10_000): void {
  expect(sim.runUntil(() => sim.cluster(port).role === 'primary' && agree(sim, ports), limitMs)).toBe(true);
}

describe.each(FEW_SEEDS)('seed %i', (seed) => {
  test('the only replica starts its election without a delay', () => {
    const sim = start(seed, [7004]);
    sim.kill(7001);
    untilPrimary(sim, 7004, SURVIVORS);
    expect(traceOf(sim)).toContain('7004  Start of election delayed for 0 milliseconds (rank #0, primary rank #0');
  });

  test('the node ID decides between replicas with equal offsets, so there is one election', () => {
    const sim = start(seed);
    sim.kill(7001);
    untilPrimary(sim, 7004, SURVIVORS);
    expect(traceOf(sim)).toMatch(/7005 {2}Start of election .*rank #1/);
    expect(traceOf(sim)).toMatch(/7004 .*best ranked replica/);
    expect(traceOf(sim).match(/Starting a failover/g)).toHaveLength(1);
    expect(traceOf(sim)).toContain('Cluster is currently down: At least one hash slot is not served');
  });

  test('manual failovers can follow each other without a pause', () => {
    const sim = start(seed);
    for (const port of [7004, 7001, 7004]) {
      accept(sim.admin(port, { name: 'FAILOVER', how: 'agreed' }));
      untilPrimary(sim, port, ALL, 1000);
      sim.run(200);
    }
  });

  test('nodes that cannot reach the promoted replica learn of the failover from the old primary', () => {
    const sim = start(seed);
    sim.partition([7004], [7002, 7003, 7005]);
    accept(sim.admin(7004, { name: 'FAILOVER', how: 'takeover' }));
    sim.run(300);
    expect(sim.cluster(7002).slots.ownerOf(0)).toBe(idOf(7004));
    expect(sim.cluster(7005).shardPrimaryId).toBe(idOf(7004));
    expect(traceOf(sim)).not.toContain('Cluster state changed: fail');
  });

  test('primaries without slots do not count towards the quorum for FAIL', () => {
    const sim = start(seed, []);
    sim.kill(7001);
    sim.kill(7002);
    sim.run(4 * NODE_TIMEOUT);
    expect(healthOf(sim, 7003, 7001)).toBe('suspected');
    expect(traceOf(sim)).toContain('Cluster is currently down: I am part of a minority partition.');
  });
});

/** Delivers a forged PING. `gossip` maps ports to the flags that the sender reports for them. */
function ping(sim, from, to, header, gossip = {}) {
  const packet = heartbeatOf(from, 'PING', { currentEpoch: sim.view(to).currentEpoch, ...header });
  for (const [port, flags] of Object.entries(gossip)) {
    const { id, address } = sim.cluster(to).node(idOf(Number(port)));
    packet.body.entries.push({ nodeId: id, ...address, flags, pingSentSec: 0, pongReceivedSec: 0 });
  }
  deliver(sim, to, packet);
}

const replicaOf = (port) => ({ primaryId: idOf(port), flags: FLAG.replica });

test('the second replica waits three to four thirtieths of the node timeout', () => {
  const sim = start(0);
  sim.kill(7001);
  untilPrimary(sim, 7004, SURVIVORS);
  const delayMs = Number(/7005 {2}Start of election delayed for (\d+)/.exec(traceOf(sim))[1]);
  expect(Math.floor((30 * delayMs) / NODE_TIMEOUT)).toBe(3);
});

test('a candidate starts again as soon as a primary has taken the epoch of its election', () => {
  const sim = start(0);
  sim.partition([7004], PRIMARIES);
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'force' }));
  sim.run(200);
  const { epoch } = sim.cluster(7004).view.election;
  ping(sim, 7002, 7004, { configEpoch: epoch });
  sim.run(200);
  expect(sim.cluster(7004).view.election.epoch).toBe(epoch + 1);
});

test('of two failed primaries, the one with the smaller shard ID is replaced first', () => {
  const sim = start(0, [7004]);
  follow(sim, 7005, 7002);
  sim.run(NODE_TIMEOUT);
  const cluster = sim.cluster(7004);
  Object.assign(cluster.node(idOf(7001)), { health: 'failed', shardId: 'b'.repeat(40) });
  Object.assign(cluster.node(idOf(7002)), { health: 'failed', shardId: 'a'.repeat(40) });
  expect(candidacy(cluster.view, sim.clocks().nowMs).ahead).toBe(1);
});

test('a report about a node that is marked FAIL is not recorded', () => {
  const sim = start(0);
  const about = Object.assign(sim.cluster(7003).node(idOf(7005)), { health: 'failed' });
  ping(sim, 7002, 7003, {}, { 7005: FLAG.failed });
  expect(about.failReports.size).toBe(0);
});

test('a primary that has become a replica withdraws its failure report', () => {
  const sim = start(0);
  const { failReports } = sim.cluster(7003).node(idOf(7005));
  ping(sim, 7002, 7003, {}, { 7005: FLAG.suspected });
  expect(failReports.size).toBe(1);
  ping(sim, 7002, 7003, replicaOf(7001), { 7005: 0 });
  expect(failReports.size).toBe(0);
});

test('a replica that follows its primary into another shard has no data of that shard', () => {
  const sim = start(0);
  ping(sim, 7001, 7004, replicaOf(7002));
  expect([sim.cluster(7004).shardPrimaryId, sim.cluster(7004).view.data]).toEqual([idOf(7002), 'none']);
});

test('an outdated claim gets an UPDATE if it comes from a primary, but not from a replica', () => {
  const sim = start(0);
  const claim = { configEpoch: 1, slots: bitmapOf([6000]) };
  ping(sim, 7004, 7003, { ...claim, ...replicaOf(7001) });
  expect(traceOf(sim)).not.toContain('UPDATE');
  ping(sim, 7001, 7003, claim);
  expect(traceOf(sim)).toContain('UPDATE');
});

test('CLUSTER REPLICATE with the current primary leaves the replica synced', () => {
  const sim = start(0);
  follow(sim, 7004, 7001);
  expect(sim.cluster(7004).view.data).toBe('synced');
});

test("a replica's wrong shard ID in nodes.conf is corrected at startup", () => {
  const sim = start(0);
  const auxOf = (port) => sim.saved(7002).nodes.find(({ id }) => id === idOf(port)).aux;
  sim.kill(7002);
  auxOf(7004).find(([name]) => name === 'shard-id')[1] = 'f'.repeat(40);
  sim.restart(7002);
  expect(new Map(auxOf(7004)).get('shard-id')).toBe(new Map(auxOf(7001)).get('shard-id'));
});

describe('a slow replica with the most data', () => {
  /** Kills the primary after a write that only 7005 has. 7005 stalls at the first log line that `isDue` accepts. */
  function failWithStall(stallMs: number, isDue: (port: number, log: string) => boolean): GossipSim {
    const sim = start(0);
    for (const port of ALL) sim.configure(port, { allowReplicaMigration: false });
    sim.data(7004).held = true;
    sim.writeKey(7001, 'confirmed');
    sim.run(200);
    sim.onStep = (port, effects) => {
      if (!effects.some((effect) => effect.kind === 'Log' && isDue(port, effect.text))) return;
      sim.onStep = () => {};
      sim.stop(7005);
      sim.later(stallMs, () => sim.resume(7005));
    };
    sim.kill(7001);
    return sim;
  }
  const atFail = (_, log) => log.includes(' to FAIL (');
  const atRequest = (port, log) => port === 7005 && log.startsWith('Starting a failover');

  test.each([
    ['before it learns of the failure', 0.9, atFail],
    ['after its vote request', 0.9, atRequest],
    ['after its vote request, until it is marked as failing', 1.9, atRequest],
  ])('is the only winner if it stalls %s', (_, nodeTimeouts, isDue) => {
    const sim = failWithStall(nodeTimeouts * NODE_TIMEOUT, isDue);
    sim.run(5 * NODE_TIMEOUT);
    expect(traceOf(sim).match(/\d+(?= {2}Failover election won)/g)).toEqual(['7005']);
    expect(sim.data(7005).writes).toContain('confirmed');
  });

  test.each([atFail, atRequest])('is passed over if it never returns (%#)', (isDue) => {
    const sim = failWithStall(100 * NODE_TIMEOUT, isDue);
    expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 8 * NODE_TIMEOUT)).toBe(true);
  });

  test('is awaited if its last known offset may be older than the last write', () => {
    const sim = start(0);
    const cluster = sim.cluster(7004);
    const primary = Object.assign(cluster.node(idOf(7001)), { health: 'failed', failedAt: sim.now });
    expect(candidacy(cluster.view, sim.now).awaitedSibling).toBeNull();
    primary.failedAt += NODE_TIMEOUT + 1;
    expect(candidacy(cluster.view, primary.failedAt).awaitedSibling).toBe(idOf(7005));
  });
});

/** Elections, failure reports and role changes in the valkey-9 profile. */

import { describe, expect, test } from 'vitest';
import { PROFILES } from '../../../src/base/profiles.js';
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
    expect(traceOf(sim).match(/Starting a failover election/g)).toHaveLength(1);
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

  test('a node repeats the MEET to a sender that has dropped its side of the handshake', () => {
    const sim = new GossipSim(seed, { nodeTimeoutMs: NODE_TIMEOUT });
    for (const port of [7001, 7002]) sim.addNode(port, { profile: PROFILES['valkey-9'] });
    sim.meet(7001, 7002);
    expect(sim.runUntil(() => sim.view(7002).nodes.length === 2, NODE_TIMEOUT)).toBe(true);
    accept(sim.admin(7001, { name: 'RESET', hard: false, holdsKeys: false })); // drops 7002, as a timeout does
    expect(sim.runUntil(() => knows(sim, 7001, 2) && knows(sim, 7002, 2), 4 * NODE_TIMEOUT)).toBe(true);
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

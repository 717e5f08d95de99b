/** The replies of CLUSTER EXPLAIN. */

import { expect, test } from 'vitest';
import type { ExplainSubject, ExplainValue } from '../../src/gossip/operator/explain.js';
import { idOf } from './stage/lone-node.js';
import type { GossipSim } from './stage/gossip-sim.js';
import { accept, follow, healthOf, sixNodes, threePrimaries } from './stage/fixtures.js';

/** Converts Maps to objects, which are easier to compare. */
function plain(reply: ExplainValue): unknown {
  if (reply instanceof Map) return Object.fromEntries([...reply].map(([name, value]) => [name, plain(value)]));
  return Array.isArray(reply) ? reply.map(plain) : reply;
}

const ask = (sim: GossipSim, port: number, subject: ExplainSubject = { kind: 'cluster' }): unknown =>
  plain(sim.cluster(port).explainSubject(subject, sim.clocks()));
const node = (port: number): ExplainSubject => ({ kind: 'node', id: idOf(port) });

/** 7001 is marked FAIL. Its replicas are 7004 and 7005, and 7004 has more data. The other voters are 7002 and 7003. */
function failing(seed: number): GossipSim {
  const sim = sixNodes(seed);
  follow(sim, 7005, 7001);
  for (const key of 'abc') sim.writeKey(7001, key);
  sim.run(2000);
  sim.data(7005).held = true;
  sim.writeKey(7001, 'd');
  sim.run(1000);
  sim.kill(7001);
  expect(sim.runUntil(() => [7002, 7004, 7005].every((port) => healthOf(sim, port, 7001) === 'failed'), 6000)).toBe(
    true,
  );
  return sim;
}

test('CLUSTER EXPLAIN reports that a healthy cluster serves requests and lists no unhealthy nodes', () => {
  expect(ask(threePrimaries(1), 7001)).toMatchObject({
    node: idOf(7001),
    role: 'primary',
    state: 'ok',
    reason: 'served',
    ailing: [],
    failover: null,
    migration: null,
    votes: [],
  });
});

test('CLUSTER EXPLAIN reports why the cluster is down and names the failed node', () => {
  const reply = ask(failing(2), 7002);
  expect(reply).toMatchObject({
    state: 'fail',
    reason: 'slot-owner-failed',
    ailing: [{ node: idOf(7001), health: 'failed' }],
  });
  expect(JSON.stringify(reply)).toMatch(
    /FAIL for \d+ ms: (reported by a quorum of primaries|announced by 7\d{39}); silent for \d+ ms/,
  );
});

test('CLUSTER EXPLAIN on a replica reports the election delay and the replica rank before the election', () => {
  const sim = failing(2);
  sim.run(200);
  expect(ask(sim, 7004)).toMatchObject({
    failover: { next: 'wait', reason: 'waiting-for-delay', rank: 0, data: 'synced' },
  });
  expect(ask(sim, 7005)).toMatchObject({
    failover: { next: 'wait', reason: 'waiting-for-delay', rank: 1, offset: 42 },
  });
});

test('CLUSTER EXPLAIN on a candidate lists the votes granted, and a reason for each missing vote', () => {
  const sim = failing(3);
  sim.kill(7002);
  sim.runUntil(() => healthOf(sim, 7004, 7002) === 'suspected', 8000);
  sim.runUntil(
    () => (ask(sim, 7004) as { failover: { reason: string } }).failover.reason === 'waiting-for-votes',
    8000,
  );
  sim.run(100);
  expect(ask(sim, 7004)).toMatchObject({
    failover: {
      reason: 'waiting-for-votes',
      quorum: 2,
      'granted-by': [idOf(7003)],
      silent: expect.arrayContaining([
        expect.objectContaining({ node: idOf(7001), reason: 'voter-failed' }),
        expect.objectContaining({ node: idOf(7002), reason: expect.stringMatching(/^voter-/) }),
      ]),
    },
  });
  expect(ask(sim, 7003)).toMatchObject({
    votes: expect.arrayContaining([
      expect.objectContaining({ candidate: idOf(7004), verdict: 'granted', words: 'this node granted its vote' }),
    ]),
  });
});

test('CLUSTER EXPLAIN on a voter reports a refused vote with the reason', () => {
  const sim = sixNodes(4);
  follow(sim, 7005, 7001);
  sim.run(2000);
  sim.partition([7004], [7001, 7002]);
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'forced' }));
  sim.run(500); // only 7003 receives the request
  accept(sim.admin(7005, { name: 'FAILOVER', how: 'forced' }));
  sim.run(100);
  const [first, second] = (ask(sim, 7003) as { votes: unknown[] }).votes;
  expect(first).toMatchObject({ candidate: idOf(7004), verdict: 'granted' });
  expect(second).toMatchObject({ candidate: idOf(7005), verdict: 'refused', reason: 'voted-recently' });
  expect(ask(sim, 7003, node(7005))).toMatchObject({ vote: { verdict: 'refused', reason: 'voted-recently' } });
});

test("CLUSTER EXPLAIN <node-id> reports the node's health and whether its replicas can be promoted", () => {
  const sim = failing(5);
  sim.configure(7004, { noFailover: true });
  sim.run(100);
  sim.plug(7003, false);
  expect(sim.runUntil(() => healthOf(sim, 7002, 7003) === 'suspected', 8000)).toBe(true);
  expect(ask(sim, 7002, node(7003))).toMatchObject({ health: 'suspected', reason: 'silent', 'reports-needed': 2 });
  expect(ask(sim, 7002, node(7001))).toMatchObject({
    role: 'primary',
    health: 'failed',
    slots: 5461,
    replicas: [
      { node: idOf(7004), rank: 0, offset: 56, reason: 'failover-switched-off' },
      { node: idOf(7005), rank: 0, offset: 42, reason: 'candidate' },
    ],
  });
  expect(ask(sim, 7004, node(7004))).toMatchObject({
    reason: 'myself',
    failover: { reason: 'failover-switched-off' },
  });
});

test('CLUSTER EXPLAIN omits an expired failure report but does not delete it', () => {
  const sim = threePrimaries(7);
  const reply = sim.cluster(7001).node(idOf(7003))!.failReports;
  reply.set(idOf(7002), Number.NEGATIVE_INFINITY);
  expect(ask(sim, 7001, node(7003))).toMatchObject({ reports: [] });
  expect(reply.size).toBe(1);
});

test("CLUSTER EXPLAIN <slot> reports the slot's owner, or the reason why the slot is not served", () => {
  const sim = threePrimaries(6);
  const slot = (n: number): ExplainSubject => ({ kind: 'slot', slot: n });
  expect(ask(sim, 7001, slot(0))).toMatchObject({ slot: 0, owner: idOf(7001), reason: 'served', 'config-epoch': 1 });
  expect(ask(sim, 7001, slot(16_000))).toMatchObject({ owner: idOf(7003), reason: 'moved' });
  accept(sim.admin(7001, { name: 'SETSLOT', slot: 1, move: { to: 'migrating', nodeId: idOf(7002) } }));
  expect(ask(sim, 7001, slot(1))).toMatchObject({ reason: 'migrating', 'migrating-to': idOf(7002) });
  accept(sim.admin(7001, { name: 'DELSLOTS', slots: [2] }));
  expect(ask(sim, 7001, slot(2))).toMatchObject({ owner: null, reason: 'slot-unbound', 'config-epoch': null });
  expect(ask(sim, 7001, slot(0))).toMatchObject({
    reason: 'cluster-down',
    words: expect.stringContaining('unassigned slots: 1'),
  });
});

test('explainSubject() returns null for an unknown node ID', () => {
  expect(ask(threePrimaries(7), 7001, { kind: 'node', id: 'f'.repeat(40) })).toBeNull();
});

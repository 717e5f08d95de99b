/** Membership changes: FORGET, address changes, hostnames, RESET and restarts. */

import { expect, test } from 'vitest';
import { idOf } from './stage/lone-node.js';
import {
  accept,
  agree,
  isOk,
  knows,
  PRIMARIES,
  SEEDS,
  SIX,
  sixNodes,
  traceOf,
  threePrimaries,
} from './stage/fixtures.js';

test('trace 7: a node that only some nodes forget is added again after a minute', async () => {
  const sim = sixNodes(7);
  const nodeId = idOf(7006);
  for (const port of [7001, 7002]) accept(sim.admin(port, { name: 'FORGET', nodeId }));
  sim.note(7001, 'and 7002 forget ‹7006›, the others do not');
  sim.run(59_000);
  expect([7001, 7002, 7003].map((port) => knows(sim, port, 6))).toEqual([false, false, true]);
  sim.run(6000);
  expect(SIX.every((port) => knows(sim, port, 6))).toBe(true);
  await expect(traceOf(sim)).toMatchFileSnapshot('./traces/07-a-forgotten-node.txt');
});

test.each(SEEDS)('seed %i: a node that all nodes forget within a minute is removed permanently', (seed) => {
  const sim = sixNodes(seed);
  const rest = SIX.filter((port) => port !== 7006);
  sim.kill(7006);
  for (const port of rest) {
    sim.run(1000);
    accept(sim.admin(port, { name: 'FORGET', nodeId: idOf(7006) }));
  }
  sim.run(90_000);
  expect(rest.every((port) => knows(sim, port, 5))).toBe(true);
  expect(agree(sim, rest)).toBe(true);
});

test('CLUSTER FORGET is refused for the node itself, its primary and an unknown node', () => {
  const sim = sixNodes(1);
  const forget = (port: number, nodeId: string) => {
    const answer = sim.admin(port, { name: 'FORGET', nodeId });
    return answer.ok ? 'forgotten' : answer.refusal.why;
  };
  expect(forget(7001, idOf(7001))).toBe('forget-myself');
  expect(forget(7004, idOf(7001))).toBe('forget-my-primary');
  expect(forget(7004, idOf(9999))).toBe('node-unknown');
});

test('trace 8: a node rejoins the cluster after it restarts on another port', async () => {
  const sim = threePrimaries(7);
  sim.kill(7003);
  sim.run(1000);
  sim.restart(7003, { port: 7103, busPort: 17103 });
  sim.run(4000);
  await expect(traceOf(sim)).toMatchFileSnapshot('./traces/08-another-address.txt');
});

test.each(SEEDS)('seed %i: all nodes learn the new port of a restarted node', (seed) => {
  const sim = threePrimaries(seed);
  sim.kill(7003);
  sim.run(1000 + seed * 100); // the downtime varies by seed: before PFAIL, during it, or after FAIL
  sim.restart(7003, { port: 7103, busPort: 17103 });
  expect(sim.runUntil(() => agree(sim, [7001, 7002, 7103]), 15_000)).toBe(true);
  for (const port of [7001, 7002]) {
    const found = sim.view(port).nodes.find((node) => node.id === idOf(7003));
    expect(found?.address).toMatchObject({ port: 7103, busPort: 17103 });
  }
});

test('a replica reconnects to the new address of its primary after the primary restarts on another port', () => {
  const sim = sixNodes(3);
  sim.kill(7001);
  sim.restart(7001, { port: 7101, busPort: 17101 });
  sim.run(3000);
  expect(traceOf(sim)).toContain('7004  ROLE replica of 7101');
});

test('a node is flagged noaddr when another node takes its address', () => {
  const sim = threePrimaries(4);
  sim.kill(7003);
  sim.addNode(7009, { port: 7003, busPort: 17003 }); // an unknown node at the old address
  sim.run(1500);
  const lost = sim.view(7001).nodes.find((node) => node.id === idOf(7003));
  expect(lost).toMatchObject({ noAddress: true, address: { ip: '', port: 0, busPort: 0 } });
  expect(sim.view(7001).nodes).toHaveLength(3); // the unknown node was not added
});

test('heartbeats propagate a hostname and its removal', () => {
  const sim = threePrimaries(5);
  const nameAt = (observer: number) => sim.view(observer).nodes.find((node) => node.id === idOf(7002))?.hostname;
  sim.configure(7002, { hostname: 'two.example.org' });
  sim.run(3000);
  expect([nameAt(7001), nameAt(7003)]).toEqual(['two.example.org', 'two.example.org']);
  sim.configure(7002, { hostname: '' });
  sim.run(3000);
  expect([nameAt(7001), nameAt(7003)]).toEqual(['', '']);
});

test('other nodes use the address set with cluster-announce-ip', () => {
  const sim = threePrimaries(5);
  sim.configure(7002, { announceIp: '10.9.8.7' });
  sim.run(3000);
  expect(sim.view(7001).nodes.find((node) => node.id === idOf(7002))?.address.ip).toBe('10.9.8.7');
});

test('CLUSTER RESET forgets all nodes, and HARD also resets the node ID and the epochs', () => {
  const sim = sixNodes(6);
  accept(sim.admin(7004, { name: 'RESET', hard: false, holdsKeys: true }));
  expect(sim.view(7004)).toMatchObject({ myId: idOf(7004), nodes: [{ role: 'primary', slots: [] }] });
  expect(traceOf(sim)).toContain('7004  ROLE primary');

  accept(sim.admin(7005, { name: 'RESET', hard: true, holdsKeys: true }));
  const reborn = sim.view(7005);
  expect(reborn).toMatchObject({ currentEpoch: 0, lastVoteEpoch: 0, nodes: [{ role: 'primary', configEpoch: 0 }] });
  expect(reborn.myId).not.toBe(idOf(7005));
  expect(traceOf(sim)).toContain(`After the hard reset, the ID of this node is ${reborn.myId}`);

  const refused = sim.admin(7001, { name: 'RESET', hard: true, holdsKeys: true });
  expect(refused).toEqual({ ok: false, refusal: { why: 'reset-with-keys' } });
});

test('a restarted primary and replica rejoin with their saved roles', () => {
  const sim = sixNodes(8);
  sim.kill(7001);
  sim.kill(7005);
  sim.restart(7001);
  sim.restart(7005);
  expect(isOk(sim, 7001)).toBe(false);
  expect(sim.runUntil(() => agree(sim, SIX), 15_000)).toBe(true);
  expect(sim.cluster(7001).role).toBe('primary');
  expect(sim.cluster(7005).role).toBe('replica');
});

test('a node in handshake is not saved to nodes.conf', () => {
  const sim = threePrimaries(9);
  sim.meet(7001, 7001);
  accept(sim.admin(7001, { name: 'SAVECONFIG' }));
  expect(
    sim
      .saved(7001)
      ?.nodes.map((node) => node.id)
      .sort(),
  ).toEqual(PRIMARIES.map(idOf));
});

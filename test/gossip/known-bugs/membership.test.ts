/**
 * Regression tests for Redis and Valkey bugs in cluster membership and clock handling. Each title starts with the
 * number of the bug.
 */

import { expect, test } from 'vitest';
import { Cluster } from '../../../src/gossip/cluster.js';
import { decodePacket, encodePacket, type Packet } from '../../../src/gossip/bus/packet-codec.js';
import { FLAG } from '../../../src/gossip/bus/packet-layout.js';
import { emptyBitmap } from '../../../src/slots/slot-set.js';
import { defaultOptions, idOf, loneNode } from '../stage/lone-node.js';
import type { GossipSim } from '../stage/gossip-sim.js';
import {
  accept,
  agree,
  FEW_SEEDS,
  knows,
  PRIMARIES,
  sixNodes,
  SIX,
  traceOf,
  threePrimaries,
} from '../stage/fixtures.js';

const namesAt = (sim: GossipSim, port: number) =>
  sim
    .view(port)
    .nodes.filter((node) => !node.inHandshake)
    .map(({ id }) => id.slice(0, 4))
    .sort();

test.each(FEW_SEEDS)(
  'seed %i: a node of another cluster at a known address does not merge the clusters (redis #6174, #2472)',
  (seed) => {
    const sim = threePrimaries(seed);
    for (const port of [7101, 7102]) sim.addNode(port);
    sim.meet(7101, 7102);
    sim.run(2000);
    sim.kill(7003);
    sim.kill(7102);
    sim.restart(7102, { port: 7003, busPort: 17003 }); // takes the address of 7003
    sim.run(15_000);
    for (const port of [7001, 7002]) expect(namesAt(sim, port)).toEqual(['7001', '7002', '7003']);
    for (const port of [7101, 7003]) expect(namesAt(sim, port)).toEqual(['7101', '7102']);
  },
);

test.each(FEW_SEEDS)(
  'seed %i: CLUSTER FORGET bans a node for a minute, and removes it if run on all nodes (redis #3948)',
  (seed) => {
    const sim = sixNodes(seed);
    sim.kill(7006);
    accept(sim.admin(7001, { name: 'FORGET', nodeId: idOf(7006) }));
    sim.run(59_000); // the other nodes keep gossiping about it
    expect(namesAt(sim, 7001)).not.toContain('7006');
    const others = SIX.filter((port) => port !== 7006);
    for (const port of others) sim.admin(port, { name: 'FORGET', nodeId: idOf(7006) });
    sim.run(90_000);
    for (const port of others) expect(namesAt(sim, port)).not.toContain('7006');
  },
);

test('a running node that only one node forgot is added again after a minute, as in Redis 7.0.15', () => {
  const sim = threePrimaries(1);
  accept(sim.admin(7001, { name: 'FORGET', nodeId: idOf(7003) }));
  sim.run(50_000);
  expect(namesAt(sim, 7001)).not.toContain('7003');
  sim.run(20_000);
  expect(namesAt(sim, 7001)).toContain('7003');
});

test('CLUSTER FORGET works again after CLUSTER MEET re-adds a forgotten node (redis #12701)', () => {
  const sim = threePrimaries(2);
  const forget = () => sim.admin(7001, { name: 'FORGET', nodeId: idOf(7003) });
  accept(forget());
  expect(forget()).toEqual({ ok: false, refusal: { why: 'node-unknown', nodeId: idOf(7003) } });
  sim.meet(7001, 7003);
  expect(sim.runUntil(() => knows(sim, 7001, 3), 3000)).toBe(true); // CLUSTER MEET overrides the ban
  accept(forget());
  sim.run(1000);
  expect(namesAt(sim, 7001)).toEqual(['7001', '7002']);
});

test('a wall clock jump of an hour does not change the cluster state (redis #6416)', () => {
  let nowMs = 10_000;
  let wallMs = 1_700_000_000_000;
  const clocks = () => ({ nowMs, wallMs });
  const node = new Cluster(defaultOptions(7001, 2000), loneNode(7001), () => 0.5, clocks());
  node.step({ kind: 'Start' }, clocks());
  const slots = Array.from({ length: 16_384 }, (_, i) => i);
  node.step({ kind: 'AdminCommand', command: { name: 'ADDSLOTS', slots } }, clocks());
  const pass = (ms: number) => {
    for (let i = 0; i < ms; i += 100) {
      nowMs += 100;
      wallMs += 100;
      node.step({ kind: 'Tick' }, clocks());
    }
  };
  pass(3000);
  expect(node.health.state).toBe('ok');
  wallMs -= 3_600_000;
  pass(3000);
  expect(node.health.state).toBe('ok');
  wallMs += 7_200_000;
  pass(3000);
  expect(node.health.state).toBe('ok');
});

test.each(FEW_SEEDS)(
  'seed %i: once the sender of a MEET over unreliable links knows its target, all nodes know each other (valkey #461)',
  (seed) => {
    const sim = threePrimaries(seed);
    sim.addNode(7009);
    sim.linkBreakRate = 0.6;
    for (let i = 0; i < 500 && !knows(sim, 7001, 4); i++) {
      sim.meet(7001, 7009);
      sim.run(3000);
    }
    expect(knows(sim, 7001, 4)).toBe(true);
    sim.linkBreakRate = 0;
    expect(sim.runUntil(() => [...PRIMARIES, 7009].every((port) => knows(sim, port, 4)), 15_000)).toBe(true);
  },
);

test('a forgotten-node extension that names its own sender is ignored (valkey #4675)', () => {
  const sim = threePrimaries(4);
  const forgottenNode = {
    kind: 'unknown',
    type: 2,
    bytes: Buffer.from(`${idOf(7002)}\0\0\0\0\0\0\0\x3c`, 'latin1'),
  } as const;
  const packet: Packet = {
    type: 'PING',
    sender: {
      ip: '',
      port: 7002,
      plainPort: 0,
      busPort: 17002,
      senderId: idOf(7002),
      primaryId: '',
      flags: FLAG.primary,
      currentEpoch: 3,
      configEpoch: 2,
      slots: emptyBitmap(),
      replOffset: 0,
      clusterState: 0,
      messageFlags: 4,
    },
    body: { kind: 'gossip', entries: [], extensions: [forgottenNode] },
  };
  const decoded = decodePacket(encodePacket(packet));
  if (!decoded.ok) throw new Error(decoded.malformed.why);
  const link = sim
    .cluster(7001)
    .describeLinks()
    .find(({ nodeId, direction }) => {
      return nodeId === idOf(7002) && direction === 'from';
    });
  sim.inject(7001, { kind: 'Received', link: link!.link, packet: decoded.packet, byteCount: 2400 });
  expect(traceOf(sim)).toContain('Received unknown extension type 2');
  expect(namesAt(sim, 7001)).toEqual(['7001', '7002', '7003']);
  expect(sim.runUntil(() => agree(sim, PRIMARIES), 5000)).toBe(true);
});

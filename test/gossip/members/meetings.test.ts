/** A retry may complete CLUSTER MEET, but never undoes a later CLUSTER RESET or FORGET. 7001 meets 7002. */
import { describe, expect, test } from 'vitest';
import { PROFILES } from '../../../src/base/profiles.js';
import type { Packet } from '../../../src/gossip/bus/packet-codec.js';
import { FLAG, MESSAGE_FLAG } from '../../../src/gossip/bus/packet-layout.js';
import { accept, knows, NODE_TIMEOUT, traceOf } from '../stage/fixtures.js';
import { GossipSim } from '../stage/gossip-sim.js';
import { idOf } from '../stage/lone-node.js';
import { receive, runningView } from '../stage/one-view.js';
import { heartbeatOf } from '../stage/packets.js';

const RESET = { name: 'RESET', hard: false, holdsKeys: false } as const;
const forget = (port: number) => ({ name: 'FORGET', nodeId: idOf(port) }) as const;
/** Longer than any retry, and shorter than a ban. */
const LATER_MS = 10 * NODE_TIMEOUT;

const sizeOf = (sim: GossipSim, port: number): number => sim.view(port).nodes.length;

function start(profile: string): GossipSim {
  const sim = new GossipSim(1, { nodeTimeoutMs: NODE_TIMEOUT });
  for (const port of [7001, 7002]) sim.addNode(port, { profile: PROFILES[profile] });
  sim.meet(7001, 7002);
  return sim;
}

function stepUntil(sim: GossipSim, condition: () => boolean): void {
  for (let ms = 0; ms < LATER_MS && !condition(); ms++) sim.run(1);
  expect(condition()).toBe(true);
}

/** Separates the nodes until their open handshakes have timed out. */
function timeOut(sim: GossipSim): void {
  sim.partition([7001], [7002]);
  sim.run(NODE_TIMEOUT + 200);
  sim.heal();
  expect(sizeOf(sim, 7002)).toBe(1);
}

/** 7001 knows 7002, whose own handshake has timed out. */
function halfConnected(profile: string): GossipSim {
  const sim = start(profile);
  stepUntil(sim, () => knows(sim, 7001, 2));
  timeOut(sim);
  return sim;
}

function deliverOnNewLink(sim: GossipSim, packet: Packet): void {
  sim.inject(7002, { kind: 'LinkAccepted', link: -99, remoteIp: '127.0.0.1', localIp: '127.0.0.1' });
  sim.inject(7002, { kind: 'Received', link: -99, packet, byteCount: 2256 });
}

describe.each(Object.keys(PROFILES))('%s', (profile) => {
  describe.each([
    ['RESET', 7002, RESET],
    ['RESET', 7001, RESET],
    ['FORGET', 7002, forget(7001)],
    ['FORGET', 7001, forget(7002)],
  ])('%s at %i', (_, port, command) => {
    test.each([0, NODE_TIMEOUT, 3 * NODE_TIMEOUT])('lasts if it comes %i ms after the handshake', (ms) => {
      const sim = start(profile);
      stepUntil(sim, () => knows(sim, 7001, 2) && knows(sim, 7002, 2));
      sim.run(ms);
      accept(sim.admin(port, command));
      sim.run(LATER_MS);
      expect(sizeOf(sim, port)).toBe(1);
    });
  });

  test('a node resumes a handshake that has timed out, because its peer pings it', () => {
    const sim = halfConnected(profile);
    expect(sim.runUntil(() => knows(sim, 7002, 2), LATER_MS)).toBe(true);
    expect(traceOf(sim)).toContain('7002  Resuming the handshake with ‹7001›');
  });

  describe.each([
    ['RESET', RESET],
    ['FORGET', forget(7001)],
  ])('%s', (_, command) => {
    test.each([
      ['has timed out', 1],
      ['has been resumed', 2],
    ])('cancels a handshake that %s', (_, size) => {
      const sim = halfConnected(profile);
      stepUntil(sim, () => sizeOf(sim, 7002) === size);
      sim.admin(7002, command);
      sim.run(LATER_MS);
      expect(sizeOf(sim, 7002)).toBe(1);
    });

    test.each([
      ['overrules a repeated MEET', MESSAGE_FLAG.repeated, 1],
      ['does not overrule a new MEET', 0, 2],
    ])('%s', (_, messageFlags, size) => {
      const sim = start(profile);
      stepUntil(sim, () => knows(sim, 7002, 2));
      accept(sim.admin(7002, command));
      deliverOnNewLink(sim, heartbeatOf(7001, 'MEET', { messageFlags }));
      expect(sizeOf(sim, 7002)).toBe(size);
    });
  });

  test('a resumed handshake does not add a node that has a new ID', () => {
    const sim = halfConnected(profile);
    stepUntil(sim, () => sizeOf(sim, 7002) === 2);
    accept(sim.admin(7001, { ...RESET, hard: true }));
    sim.run(LATER_MS);
    expect(sizeOf(sim, 7002)).toBe(1);
  });

  test('CLUSTER MEET sends its packet although a resumed handshake is open', () => {
    const sim = halfConnected(profile);
    stepUntil(sim, () => sizeOf(sim, 7002) === 2);
    accept(sim.admin(7001, RESET));
    sim.meet(7002, 7001);
    expect(sim.runUntil(() => knows(sim, 7001, 2), NODE_TIMEOUT)).toBe(true);
  });
});

test.each([
  ['redis-7.0', 1],
  ['valkey-9', 2],
])('under %s, a handshake that times out on both sides ends with %i known nodes', (profile, size) => {
  const sim = start(profile);
  stepUntil(sim, () => sizeOf(sim, 7002) === 2);
  timeOut(sim);
  expect(sizeOf(sim, 7001)).toBe(1);
  sim.run(LATER_MS);
  expect([sizeOf(sim, 7001), sizeOf(sim, 7002)]).toEqual([size, size]);
});

test('under valkey-9, a link gets its node as soon as that node is known', () => {
  const view = runningView('a');
  view.state.options.profile = PROFILES['valkey-9'];
  view.handle({ kind: 'LinkAccepted', link: -99, remoteIp: '127.0.0.1', localIp: '127.0.0.1' });
  view.state.links.get(-99).senderId = view.b.id;
  receive(view, 'PONG', 'b');
  expect(view.b.inboundLink).toBe(-99);
});

function threeNodes(profile: string): GossipSim {
  const sim = start(profile);
  sim.addNode(7003, { profile: PROFILES[profile] });
  sim.meet(7001, 7003);
  sim.run(LATER_MS);
  return sim;
}

test('a node does not learn its former ID from a MEET right after a hard reset', () => {
  const sim = threeNodes('redis-7.0');
  accept(sim.admin(7002, { ...RESET, hard: true }));
  const packet = heartbeatOf(7001, 'MEET', {});
  for (const port of [7002, 7003]) {
    const { id, address } = sim.cluster(7001).node(idOf(port));
    packet.body.entries.push({ nodeId: id, ...address, flags: FLAG.primary, pingSentSec: 0, pongReceivedSec: 0 });
  }
  deliverOnNewLink(sim, packet);
  expect([7002, 7003].map((port) => sim.cluster(7002).node(idOf(port)) !== null)).toEqual([false, true]);
});

test.each(['redis-8', 'valkey-9'])('under %s, a forgotten node does not follow a later FORGET', (profile) => {
  const sim = threeNodes(profile);
  for (const port of [7001, 7002]) accept(sim.admin(port, forget(7003)));
  accept(sim.admin(7001, forget(7002)));
  sim.run(LATER_MS);
  expect(sizeOf(sim, 7003)).toBe(3);
});

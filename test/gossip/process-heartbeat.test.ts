/** Tests how the core handles packets from unknown nodes, packets with its own node ID, and stale packets. */

import { expect, test } from 'vitest';
import { DEFAULT_PROFILE } from '../../src/base/profiles.js';
import { clusterInfoLines } from '../../src/commands/cluster/info.js';
import { BatchBuilder } from '../../src/gossip/bus/message-batch.js';
import { Request } from '../../src/resp/request.js';
import type { Cluster } from '../../src/gossip/cluster.js';
import type { GossipEntry, Packet, Sender } from '../../src/gossip/bus/packet-codec.js';
import { FLAG, MESSAGE_FLAG } from '../../src/gossip/bus/packet-layout.js';
import { formatNodesConf, parseNodesConf } from '../../src/gossip/nodes-conf.js';
import { snapshot } from '../../src/gossip/operator/views.js';
import { type Effect, type Event, StepContext } from '../../src/gossip/step.js';
import { bitmapOf, emptyBitmap } from '../../src/slots/slot-set.js';
import { idOf } from './stage/lone-node.js';
import type { GossipSim } from './stage/gossip-sim.js';
import { viewOf, sixNodes, slotsFrom } from './stage/fixtures.js';
import { headerOf } from './stage/packets.js';

const UNKNOWN_ID = 'f'.repeat(40);
const EMPTY = { kind: 'empty' } as const;

/** The header that the node at `port` sends in the `sixNodes` cluster. */
function header(port: number, changes: Partial<Sender> = {}): Sender {
  return headerOf(port, { currentEpoch: 6, configEpoch: port - 7000, slots: slots(port), ...changes });
}

function slots(port: number): Uint8Array {
  const shares = [slotsFrom(0, 5460), slotsFrom(5461, 10922), slotsFrom(10923, 16383)];
  return port < 7004 ? bitmapOf(shares[port - 7001]!) : emptyBitmap();
}

function ping(sender: Sender, entries: GossipEntry[] = []): Packet {
  return { type: 'PING', sender, body: { kind: 'gossip', entries, extensions: [] } };
}

function about(nodeId: string, changes: Partial<GossipEntry> = {}): GossipEntry {
  const times = { pingSentSec: 0, pongReceivedSec: 0 };
  return {
    nodeId,
    ip: '127.0.0.1',
    port: 7050,
    busPort: 17050,
    plainPort: 0,
    flags: FLAG.primary,
    ...times,
    ...changes,
  };
}

let links = -1000;

/** Delivers packets to 7001 on a new inbound link. */
function give(sim: GossipSim, ...packets: Packet[]): Effect[] {
  const link = --links;
  sim.inject(7001, { kind: 'LinkAccepted', link, remoteIp: '127.0.0.1', localIp: '127.0.0.1' });
  return packets.flatMap((packet) => sim.inject(7001, { kind: 'Received', link, packet, byteCount: 2256 }));
}

function observedState(cluster: Cluster, sim: GossipSim): string {
  return `${viewOf(sim, 7001)}\n${sim.view(7001).currentEpoch}\n${cluster.role}`;
}

const CLAIM_ALL = { slots: bitmapOf(slotsFrom(0, 16383)), configEpoch: 99, currentEpoch: 99 };
const SUSPECT_TWO = [about(idOf(7002), { flags: FLAG.primary | FLAG.failed })];

const fail = (sender: Sender, nodeId: string): Packet => ({ type: 'FAIL', sender, body: { kind: 'fail', nodeId } });
const bare = (type: 'FAILOVER_AUTH_REQUEST' | 'FAILOVER_AUTH_ACK' | 'MFSTART', sender: Sender): Packet => ({
  type,
  sender,
  body: EMPTY,
});
function update(sender: Sender, nodeId: string, configEpoch: number, claim: Uint8Array): Packet {
  return { type: 'UPDATE', sender, body: { kind: 'update', nodeId, configEpoch, slots: claim } };
}

const unknownSender = (changes: Partial<Sender> = {}): Sender => header(7050, { senderId: UNKNOWN_ID, ...changes });
const replica = (port: number, changes: Partial<Sender> = {}): Sender =>
  header(port, {
    primaryId: idOf(port - 3),
    flags: FLAG.replica,
    configEpoch: port - 7003,
    slots: slots(port - 3),
    ...changes,
  });
const demoted = about(idOf(7003), { flags: FLAG.replica, port: 7003, busPort: 17003 });
const noAddress = about(UNKNOWN_ID, { flags: FLAG.primary | FLAG.noAddress });

// biome-ignore format: a table
test.each<[string, Packet]>([
  // from unknown nodes
  ['a claim to all slots by an unknown node', ping(unknownSender(CLAIM_ALL))],
  ['a failure report from an unknown node',      ping(unknownSender(), SUSPECT_TWO)],
  ['a FAIL from an unknown node',                fail(unknownSender(), idOf(7002))],
  ['an UPDATE from an unknown node',             update(unknownSender(), idOf(7002), 99, slots(7001))],
  ['a vote request from an unknown node',        bare('FAILOVER_AUTH_REQUEST', unknownSender({ currentEpoch: 99 }))],
  // from or about this node: an echo or a forgery
  ['a PING with our ID and other slots',         ping(header(7001, CLAIM_ALL))],
  ['a PING with our ID as a replica',            ping(header(7001, { primaryId: idOf(7002), flags: FLAG.replica }))],
  ['a FAIL about this node',                     fail(header(7002), idOf(7001))],
  ['an UPDATE about this node',                  update(header(7002), idOf(7001), 99, emptyBitmap())],
  // from known nodes, with nothing that applies
  ['an UPDATE that is not newer',                update(header(7003), idOf(7002), 2, slots(7001))],
  ['an UPDATE about an unknown node',            update(header(7003), UNKNOWN_ID, 99, slots(7001))],
  ['a claim that is not newer',                  ping(header(7002, { slots: slots(7001), configEpoch: 1 }))],
  ['a claim by a replica',                       ping(replica(7004, { slots: slots(7002), configEpoch: 9 }))],
  ['gossip that names another role',             ping(header(7002), [demoted])],
  ['a failure report from a replica',            ping(replica(7006), SUSPECT_TWO)],
  ['gossip about a noaddr node',                 ping(header(7002), [noAddress])],
  ['an unrequested vote',                        bare('FAILOVER_AUTH_ACK', header(7002))],
  ['MFSTART from another shard',                 bare('MFSTART', replica(7005))],
])("%s does not change the receiver's view of the cluster", (_, packet) => {
  const sim = sixNodes(1);
  const before = observedState(sim.cluster(7001), sim);
  give(sim, packet);
  expect(observedState(sim.cluster(7001), sim)).toBe(before);
});

test('a node named in gossip is added directly, and a MEET from an unknown sender starts one handshake', () => {
  const sim = sixNodes(1);
  give(sim, ping(header(7002), [about(UNKNOWN_ID)]));
  expect(sim.cluster(7001).node(UNKNOWN_ID)).toMatchObject({ role: 'primary', address: { port: 7050 } });

  const met: Packet = { ...ping(header(7060, { senderId: 'e'.repeat(40) })), type: 'MEET' } as Packet;
  const effects = give(sim, met, met);
  expect(sim.view(7001).nodes.filter((node) => node.inHandshake)).toMatchObject([{ address: { port: 7060 } }]);
  expect(effects.filter((effect) => effect.kind === 'Send').map(({ packet }) => packet.type)).toEqual(['PONG', 'PONG']);
});

test('an UPDATE applies a claim that was discarded because it came on the link to another node', () => {
  const sim = sixNodes(1);
  const claim = bitmapOf([0, ...slotsFrom(5461, 10922)]);
  const pong = { ...ping(header(7002, { slots: claim, configEpoch: 9, currentEpoch: 9 })), type: 'PONG' } as Packet;
  const { link } = sim.cluster(7001).node(idOf(7003));
  sim.inject(7001, { kind: 'Received', link, packet: pong, byteCount: 2256 });
  expect(sim.cluster(7001).slots.ownerOf(0)).toBe(idOf(7001));
  give(sim, update(header(7004), idOf(7002), 9, claim));
  expect(sim.cluster(7001).slots.ownerOf(0)).toBe(idOf(7002));
});

test('a PING from an unknown node gets a PONG on the same link', () => {
  const sim = sixNodes(1);
  const [sent] = give(sim, ping(header(7050, { senderId: UNKNOWN_ID }))).filter((effect) => effect.kind === 'Send');
  expect(sent).toMatchObject({ links: [links], packet: { type: 'PONG', sender: { senderId: idOf(7001) } } });
});

test('a FAIL message from an unknown node is logged and ignored', () => {
  const sim = sixNodes(1);
  const sender = header(7050, { senderId: UNKNOWN_ID });
  const effects = give(sim, { type: 'FAIL', sender, body: { kind: 'fail', nodeId: idOf(7002) } });
  const text = `${UNKNOWN_ID} is not a member, so its FAIL about ${idOf(7002)} does not count`;
  expect(effects).toEqual([{ kind: 'Log', level: 'notice', text }]);
});

test('a stale heartbeat does not change roles or slots', () => {
  const sim = sixNodes(1);
  // 7004 announces its promotion in epoch 7. Its last heartbeat as a replica arrives afterwards.
  give(sim, ping(header(7004, { currentEpoch: 7, configEpoch: 7, slots: slots(7001) })));
  const after = viewOf(sim, 7001);
  expect(after).toContain('7004 primary - 7 ok 0-5460');
  give(sim, ping(header(7004, { primaryId: idOf(7001), flags: FLAG.replica, configEpoch: 1, slots: slots(7001) })));
  expect(viewOf(sim, 7001)).toBe(after);
});

test.each([
  ['a winner keeps its slots', true, 'primary'],
  ['a new replica, whose last packet as a primary was late, is a replica again', false, 'replica'],
])('if packets of one epoch cross, %s', (_, hasSlots, role) => {
  const sim = sixNodes(1);
  const asReplica = { primaryId: idOf(7001), flags: FLAG.replica, configEpoch: 1, slots: slots(7001) };
  give(sim, ping(header(7004, { currentEpoch: 7, configEpoch: 7, slots: hasSlots ? slots(7001) : emptyBitmap() })));
  expect(viewOf(sim, 7001)).toContain('7004 primary');
  give(sim, ping(header(7004, { ...asReplica, currentEpoch: 7 })));
  expect(viewOf(sim, 7001)).toContain(`7004 ${role}`);
});

test('a higher current epoch is adopted from known nodes only', () => {
  const sim = sixNodes(1);
  give(sim, ping(header(7050, { senderId: UNKNOWN_ID, currentEpoch: 50 })));
  expect(sim.view(7001).currentEpoch).toBe(6);
  give(sim, ping(header(7002, { currentEpoch: 50 })));
  expect(sim.view(7001).currentEpoch).toBe(50);
});

test('a PFAIL node is marked FAIL once reports reach the quorum, and a report can be withdrawn', () => {
  const sim = sixNodes(1);
  const down = [about(idOf(7003), { flags: FLAG.primary | FLAG.suspected, port: 7003, busPort: 17003 })];
  const well = [about(idOf(7003), { port: 7003, busPort: 17003 })];
  const reports = () => sim.cluster(7001).failureReportCount(idOf(7003), sim.clocks());
  sim.plug(7001, false); // 7003 becomes unreachable for 7001
  sim.runUntil(() => sim.view(7001).nodes.some(({ id, health }) => id === idOf(7003) && health === 'suspected'), 5000);
  give(sim, ping(header(7002), down), ping(header(7002), down));
  expect(sim.cluster(7001).node(idOf(7003))?.health).toBe('failed'); // our own PFAIL plus one report

  const other = sixNodes(1);
  give(other, ping(header(7002), down));
  expect(other.cluster(7001).failureReportCount(idOf(7003), other.clocks())).toBe(1);
  give(other, ping(header(7002), well));
  expect(other.cluster(7001).failureReportCount(idOf(7003), other.clocks())).toBe(0);
  expect(reports()).toBe(1);
});

test('a packet on a closed link is ignored', () => {
  const sim = sixNodes(1);
  const packet = ping(header(7002, { currentEpoch: 50 }));
  expect(sim.inject(7001, { kind: 'Received', link: -12345, packet, byteCount: 2256 })).toEqual([]);
});

test('granted and denied votes are logged with the same messages as in Redis', () => {
  const sim = sixNodes(1);
  const asks = (sender: Sender) => bare('FAILOVER_AUTH_REQUEST', sender);
  const texts = (...packets: Packet[]) =>
    give(sim, ...packets).flatMap((effect) => (effect.kind === 'Log' && effect.level === 'warning' ? effect.text : []));
  expect(texts(asks(header(7002, { currentEpoch: 7 })))).toEqual([
    `Failover auth denied to ${idOf(7002)}: it is a master node`,
  ]);
  expect(texts(asks(replica(7005, { currentEpoch: 7 })))).toEqual([
    `Failover auth denied to ${idOf(7005)}: its master is up`,
  ]);
  const forced = asks(replica(7005, { currentEpoch: 7, messageFlags: MESSAGE_FLAG.forceAck }));
  expect(texts(forced, forced)).toEqual([
    `Failover auth granted: ${idOf(7005)} gets the vote of epoch 7`,
    `Failover auth denied to ${idOf(7005)}: already voted for epoch 7`,
  ]);
});

test('a link over the send buffer limit is closed, counted and reopened', () => {
  const sim = sixNodes(1);
  const [link] = sim.cluster(7001).describeLinks();
  const effects = sim.inject(7001, { kind: 'LinkCongested', link: link!.link, queuedBytes: 5_000_000 });
  expect(effects).toMatchObject([
    {
      text:
        `Closing a bus link (to node ${link!.nodeId}, ` +
        '5000000 bytes unsent) that exceeds cluster-link-sendbuf-limit.',
    },
    { kind: 'CloseLink', link: link!.link },
  ]);
  expect(sim.view(7001).linksOverLimit).toBe(1);
  sim.run(500);
  expect(sim.cluster(7001).describeLinks()).toHaveLength(10);
});

test('PUBLISH reaches all nodes, and SPUBLISH reaches only the nodes of the shard', () => {
  const sim = sixNodes(1);
  const heard: string[] = [];
  sim.onStep = (port, effects) => {
    for (const effect of effects) if (effect.kind === 'Published') heard.push(`${port} ${effect.sharded}`);
  };
  sim.inject(7001, { kind: 'Publish', batch: BatchBuilder.single('PUBLISH', Request.of('PUBLISH', 'c', 'm')) });
  sim.run(100);
  expect(heard.sort()).toEqual([7002, 7003, 7004, 7005, 7006].map((port) => `${port} false`));
  heard.length = 0;
  sim.inject(7001, { kind: 'Publish', batch: BatchBuilder.single('PUBLISHSHARD', Request.of('SPUBLISH', 'c', 'm')) });
  sim.run(100);
  expect(heard).toEqual(['7004 true']);
});

test('a new link gets full headers until its peer offers the light one, because Redis may have replaced it', () => {
  const sim = sixNodes(1);
  sim.run(10_000);
  const cluster = sim.cluster(7001);
  const step = (event: Event) => cluster.step(event, sim.clocks());
  const fullLinks = () =>
    step({ kind: 'Publish', batch: BatchBuilder.single('PUBLISH', Request.of('PUBLISH', 'c', 'm')) }).flatMap(
      (effect) => (effect.kind === 'SendMessages' && effect.sender !== null ? effect.links : []),
    );
  expect(fullLinks()).toEqual([]);
  const peer = cluster.node(sim.view(7002).myId)!;
  step({ kind: 'LinkDown', link: peer.link!, reason: 'closed' });
  step({ kind: 'Tick' });
  step({ kind: 'LinkUp', link: peer.link! });
  expect(fullLinks()).toEqual([peer.link]);
});

test('SPUBLISH reaches a new replica even before its primary has learned that the node is a replica', () => {
  const sim = sixNodes(1);
  sim.addNode(7007);
  sim.meet(7001, 7007);
  sim.run(5000);
  const received: number[] = [];
  sim.onStep = (port, effects) => {
    if (effects.some(({ kind }) => kind === 'Published')) received.push(port);
  };
  expect(sim.admin(7007, { name: 'REPLICATE', nodeId: sim.view(7001).myId, holdsKeys: false }).ok).toBe(true);
  sim.inject(7001, { kind: 'Publish', batch: BatchBuilder.single('PUBLISHSHARD', Request.of('SPUBLISH', 'c', 'm')) });
  sim.run(100);
  expect(received.sort()).toEqual([7004, 7007]);
});

test('packets are counted by type, with the names that CLUSTER INFO uses', () => {
  const lines = clusterInfoLines(sixNodes(1).view(7001), DEFAULT_PROFILE);
  expect(lines.match(/(?<=messages_)\w+(?=_sent:[1-9])/g)).toEqual(['ping', 'pong', 'meet']);
  expect(lines).toMatch(/messages_pong_received:[1-9]/);
});

test('nodes.conf stays readable if the wall clock steps back after gossip about a node that never answered', () => {
  const sim = sixNodes(1);
  const gossip = ping(header(7002), [about(UNKNOWN_ID)]);
  give(sim, gossip, gossip);
  const { nowMs, wallMs } = sim.clocks();
  const saved = snapshot(sim.cluster(7001).view, new StepContext({ nowMs, wallMs: wallMs - 2 }));
  expect(parseNodesConf(Buffer.from(formatNodesConf(saved)))).toMatchObject({ ok: true });
  expect(saved.nodes.find(({ id }) => id === UNKNOWN_ID)?.pongReceivedMs).toBe(0);
});

const WITH_SLOT_0 = bitmapOf([0, ...slotsFrom(10923, 16383)]);
const inEpoch7 = (changes = {}) => ping(header(7003, { currentEpoch: 7, configEpoch: 7, ...changes }));

test.each([
  ['an UPDATE has overtaken', [update(header(7002), idOf(7003), 7, WITH_SLOT_0), ping(header(7003))]],
  ['the next one corrects', [inEpoch7({ slots: WITH_SLOT_0 }), inEpoch7(), inEpoch7({ slots: WITH_SLOT_0 })]],
])('a heartbeat that %s does not let a replica win back a migrated slot', (_, packets) => {
  const sim = sixNodes(1);
  const candidate = replica(7004, { currentEpoch: 8, messageFlags: MESSAGE_FLAG.forceAck });
  give(sim, ...packets, bare('FAILOVER_AUTH_REQUEST', candidate));
  const { verdict } = sim.cluster(7001).view.verdicts.get(idOf(7004));
  expect(verdict).toMatchObject({ granted: false, refusal: { why: 'slot-claim-is-old', slot: 0 } });
});

const LATER = { currentEpoch: 9, configEpoch: 9 };
const inOtherShard = replica(7006, { ...LATER, senderId: idOf(7002) });
const withoutSlot = header(7002, { ...LATER, slots: bitmapOf(slotsFrom(5462, 10922)) });
const vote = (sender: Sender): Packet => bare('FAILOVER_AUTH_ACK', sender);
const nodeAt = (sim: GossipSim, port: number) => sim.view(7001).nodes.find(({ id }) => id === idOf(port))!;

/** Lets 7003 claim slot 5461 of 7002 in config epoch 8. */
function expectClaimToWin(sim: GossipSim): Effect[] {
  const claim = bitmapOf([5461, ...slotsFrom(10923, 16383)]);
  const effects = give(sim, ping(header(7003, { currentEpoch: 9, configEpoch: 8, slots: claim })));
  expect(effects.filter((effect) => effect.kind === 'Send' && effect.packet.type === 'UPDATE')).toEqual([]);
  expect(nodeAt(sim, 7003).slots).toContainEqual({ from: 5461, to: 5461 });
  return effects;
}

// biome-ignore format: a table
test.each<[string, Packet[]]>([
  ['an UPDATE from a node that has become a replica', [update(inOtherShard, idOf(7003), 3, slots(7003))]],
  ['a replica that announces the same slots',         [bare('MFSTART', { ...inOtherShard, slots: slots(7002) })]],
  ['a vote from a primary that has lost the slot',    [vote(withoutSlot)]],
  ['an overtaken heartbeat',                          [vote({ ...withoutSlot, currentEpoch: 10 }), ping(withoutSlot)]],
])("the config epoch of %s does not defend its sender's former slot", (_, packets) => {
  const sim = sixNodes();
  give(sim, ...packets);
  expectClaimToWin(sim);
});

test.each<[string, Packet]>([
  ['a vote that claims all known slots', vote(header(7002, LATER))],
  ['a heartbeat that lacks a slot', ping(withoutSlot)],
])("%s raises its sender's config epoch", (_, packet) => {
  const sim = sixNodes();
  give(sim, packet);
  expect(nodeAt(sim, 7002).configEpoch).toBe(9);
});

// biome-ignore format: a table
test.each<[string, Packet[]]>([
  ['a heartbeat',    [ping(withoutSlot)]],
  ['two heartbeats', [ping(withoutSlot), ping({ ...withoutSlot, currentEpoch: 10, configEpoch: 10 })]],
  ['an UPDATE',      [update(header(7003), idOf(7002), 9, withoutSlot.slots)]],
])('a slot that was abandoned in %s goes to its new owner after a restart', (_, packets) => {
  const sim = sixNodes();
  give(sim, ...packets);
  sim.restart(7001);
  expectClaimToWin(sim);
});

/** Gives 7001 slot 6000 of 7002 in config epoch 7. 7002 has reached epoch 9 unseen, and abandons slot 5461 too. */
function importBelowSourceEpoch(): GossipSim {
  const sim = sixNodes();
  sim.partition([7001], [7002, 7003, 7004, 7005, 7006]);
  sim.admin(7001, { name: 'SETSLOT', slot: 6000, move: { to: 'importing', nodeId: idOf(7002) } });
  sim.admin(7001, { name: 'SETSLOT', slot: 6000, move: { to: 'node', nodeId: idOf(7001), keysInSlot: 1 } });
  give(sim, ping({ ...withoutSlot, slots: bitmapOf([...slotsFrom(5462, 5999), ...slotsFrom(6001, 10922)]) }));
  return sim;
}

test('a restarted target ignores an UPDATE with the old claim of a source that has abandoned other slots', () => {
  const sim = importBelowSourceEpoch();
  sim.restart(7001);
  give(sim, update(header(7003), idOf(7002), 9, slots(7002)));
  sim.run(2000);
  expect(sim.cluster(7001).slots.ownerOf(6000)).toBe(idOf(7001));
});

test("a restarted target does not defend an abandoned slot with its source's newest config epoch", () => {
  const sim = importBelowSourceEpoch();
  sim.restart(7001);
  expectClaimToWin(sim);
});

test('an abandoned slot that is importing keeps its owner in a restart', () => {
  const sim = importBelowSourceEpoch();
  sim.admin(7001, { name: 'SETSLOT', slot: 5461, move: { to: 'importing', nodeId: idOf(7002) } });
  sim.restart(7001);
  expect(sim.cluster(7001).slots.ownerOf(5461)).toBe(idOf(7002));
});

test('nodes.conf has the newest config epoch once an abandoned slot has a new owner', () => {
  const sim = sixNodes();
  give(sim, ping(withoutSlot));
  const save = expectClaimToWin(sim).find((effect) => effect.kind === 'Save');
  expect(save?.state.nodes.find(({ id }) => id === idOf(7002))?.configEpoch).toBe(9);
});

test('nodes.conf has the newest config epoch once the owner claims an abandoned slot again', () => {
  const sim = sixNodes();
  give(sim, ping(withoutSlot));
  const save = give(sim, ping(header(7002, LATER))).find((effect) => effect.kind === 'Save');
  expect(save?.state.nodes.find(({ id }) => id === idOf(7002))?.configEpoch).toBe(9);
});

/** Restarts 7001, which then hears from 7003 that 7002 claims slot 0. */
function restartWithUpdate(): GossipSim {
  const sim = sixNodes();
  sim.partition([7001], [7002, 7003, 7004, 7005, 7006]);
  sim.restart(7001);
  give(sim, update(header(7003), idOf(7002), 9, bitmapOf([0, ...slotsFrom(5461, 10922)])));
  return sim;
}

test('a restarted primary keeps a slot if the node that an UPDATE names has released it', () => {
  const sim = restartWithUpdate();
  give(sim, ping(header(7002, LATER)));
  sim.run(2000);
  expect(sim.cluster(7001).slots.ownerOf(0)).toBe(idOf(7001));
});

test('a restarted primary applies an UPDATE about a silent node before its startup delay ends', () => {
  const sim = restartWithUpdate();
  sim.run(1500);
  expect(sim.cluster(7001).slots.ownerOf(0)).toBe(idOf(7002));
});

test('a restarted primary follows its promoted replica as soon as an UPDATE names it', () => {
  const sim = restartWithUpdate();
  give(sim, update(header(7003), idOf(7004), 10, slots(7001)));
  expect(sim.cluster(7001).view.me.primaryId).toBe(idOf(7004));
});

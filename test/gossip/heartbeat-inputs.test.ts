/** What one packet changes in a node's view of roles, slots, epochs and health. */
import { describe, expect, test } from 'vitest';
import { FLAG, MESSAGE_FLAG } from '../../src/gossip/bus/packet-layout.js';
import { NEVER } from '../../src/gossip/node-table.js';
import { bitmapOf, slotsIn } from '../../src/slots/slot-set.js';
import { entryAbout, FAILED, ID, NOW, receive, runningView, SUSPECTED, TIMEOUT } from './stage/one-view.js';

const PROMOTED = { primaryId: '', flags: FLAG.primary, configEpoch: 4 };
const following = (name, configEpoch) => ({ primaryId: ID[name], flags: FLAG.replica, configEpoch });
const update = (name, configEpoch, slots) => ({
  body: { kind: 'update', nodeId: ID[name], configEpoch, slots: bitmapOf(slots) },
});

test.each([
  ['nofailover', 'b1', {}, { flags: FLAG.replica | FLAG.noFailover }, { noFailover: true }],
  ['nofailover cleared', 'b1', { noFailover: true }, {}, { noFailover: false }],
  ['a failed primary', 'b1', {}, { flags: FLAG.replica | FLAG.primaryFailed }, { seesPrimaryFailed: true }],
  ['a recovered primary', 'b1', { seesPrimaryFailed: true }, {}, { seesPrimaryFailed: false }],
  ['a role that gossip has doubted', 'b1', { isReportedPromoted: true }, {}, { isReportedPromoted: false }],
  ['another primary', 'b1', {}, following('c', 3), { primaryId: ID.c }],
  ['an unknown primary', 'b1', {}, { primaryId: 'f'.repeat(40) }, { primaryId: ID.b }],
  ["a replica's offset", 'b1', { inheritedOffset: 50 }, { replOffset: 120 }, { replOffset: 120, inheritedOffset: 120 }],
  [
    "a primary's higher offset",
    'b',
    { inheritedOffset: 50 },
    { replOffset: 120 },
    { replOffset: 120, inheritedOffset: 50 },
  ],
  ["a primary's lower offset", 'b', { inheritedOffset: 50 }, { replOffset: 0 }, { replOffset: 0, inheritedOffset: 0 }],
  ['a higher epoch but no slots', 'b', {}, { configEpoch: 9, slots: [] }, { configEpoch: 9, fullClaimEpoch: 2 }],
  ['a lower config epoch', 'b', {}, { configEpoch: 1 }, { configEpoch: 2 }],
  [
    'a lower current epoch',
    'b',
    { heardEpoch: 4, heardAt: 0 },
    following('c', 3),
    { role: 'primary', heardEpoch: 4, heardAt: NOW },
  ],
  ['our own ping unanswered', 'b', { ...SUSPECTED, pingSentAt: 5 }, {}, { ...SUSPECTED, pingSentAt: 5 }],
])('the sender of a PING with %s', (_, name, before, header, after) => {
  const view = runningView('a').change({ [name]: before });
  receive(view, 'PING', name, header);
  expect(view[name]).toMatchObject(after);
});

test.each([
  ['its former primary', following('b', 2), TIMEOUT, ID.b1],
  ['its former primary, much later', following('b', 2), TIMEOUT + 1, null],
  ['its former primary, in the new epoch', following('b', 4), 0, null],
  ['another primary', following('c', 3), 0, null],
])("the owner of a promoted replica's slot after a packet in which it follows %s", (_, header, afterMs, owner) => {
  const view = runningView('a');
  receive(view, 'PING', 'b1', PROMOTED);
  view.now += afterMs;
  receive(view, 'PONG', 'b1', { ...header, currentEpoch: 4 });
  expect(view.state.slots.ownerOf(2)).toBe(owner);
});

test.each([
  [9, 9],
  [1, 3],
])('a PONG in epoch %i on the link to another node changes only the current epoch, to %i', (currentEpoch, expected) => {
  const view = runningView('a');
  receive(view, 'PONG', 'c', { link: view.b.link, currentEpoch, configEpoch: 9, slots: [1, 3] });
  expect([view.state.currentEpoch, view.c.configEpoch, view.state.slots.isMine(1)]).toEqual([expected, 3, true]);
});

test.each([
  ['the ID of a new node', 'f'.repeat(40), 'f'.repeat(40)],
  ['our own ID', ID.a, null],
])('a PONG that ends a handshake with %s', (_, senderId, owner) => {
  const view = runningView('a');
  view.handle({ kind: 'AdminCommand', command: { name: 'MEET', ip: '10.0.0.9', port: 7000, busPort: 17_000 } });
  const { link } = view.handle({ kind: 'Tick' }).find('Connect');
  expect(receive(view, 'PONG', 'empty', { link, senderId, configEpoch: 9, slots: [0] }).sent).toEqual({});
  expect([view.state.slots.ownerOf(0), view.state.currentEpoch]).toEqual([owner, owner ? 9 : 3]);
});

test.each([
  ['a new address', 'b', { remoteIp: '10.0.0.9' }, 'soon'],
  ['a demotion', 'empty', { primaryId: 'f'.repeat(40) }, 'soon'],
  ['another primary', 'b1', following('a', 1), 'soon'],
  ["a voter's new config epoch", 'b', { configEpoch: 4 }, 'durable'],
  ['the replacement of the receiver', 'a1', PROMOTED, 'durable'],
  ['no news', 'b1', {}, undefined],
])('nodes.conf after a PING with %s', (_, name, header, saved) => {
  const view = runningView('a');
  receive(view, 'PING', name);
  expect(receive(view, 'PING', name, header).saved).toBe(saved);
});

// The random sample begins with the first eligible node, and includes neither b nor b1.
test.each([
  ['a suspected node', { b: SUSPECTED }, 'b', FLAG.suspected],
  ['a suspected replica without a link', { b1: { ...SUSPECTED, link: null } }, 'b1', FLAG.suspected],
  ['a failed primary without a link', { empty: { link: null }, a: { ...FAILED, link: null } }, 'a', FLAG.failed],
  ['a failed node without an address', { empty: { ...FAILED, noAddress: true } }, 'empty', FLAG.noAddress],
])('a PONG tells of %s', (_, changes, name, flag) => {
  const view = runningView('c').change(changes);
  const { entries } = receive(view, 'PING', 'a1').find('Send').packet.body;
  const entry = entries.find(({ nodeId }) => nodeId === ID[name]);
  expect(entry).toMatchObject({ ...view[name].address, pongReceivedSec: NOW / 1000 });
  expect(entry.flags & flag).toBe(flag);
});

describe('a gossip entry', () => {
  // As in Redis' `clusterProcessGossipSection`. A time that is adopted wrongly postpones the ping to a dead primary.
  test.each([
    ['newer', {}, {}, 0, NOW],
    ['older', {}, { pongReceivedSec: 1 }, 0, 5000],
    ['500 ms ahead of our clock', {}, {}, 500, NOW],
    ['further ahead', {}, {}, 501, 5000],
    ['about a node that we have pinged', { pingSentAt: 6000 }, {}, 0, 5000],
    ['about a node with a failure report', { failReports: new Map([[ID.c, NOW]]) }, {}, 0, 5000],
    ['flagged PFAIL', {}, { flags: FLAG.suspected }, 0, 5000],
    ['missing', { pongReceivedAt: NEVER }, { pongReceivedSec: 0 }, 0, NEVER],
  ])('with a PONG time that is %s', (_, b, fields, aheadMs, expected) => {
    const view = runningView('a').change({ b: { pongReceivedAt: 5000, ...b } });
    view.now -= aheadMs;
    receive(view, 'PING', 'c1', { entries: [entryAbout(view.b, { pongReceivedSec: NOW / 1000, ...fields })] });
    expect(view.b.pongReceivedAt).toBe(expected);
  });

  test.each([
    ['redis-7.0', 'c', 'b', FLAG.suspected, 0, 1],
    ['redis-7.0', 'c', 'b', FLAG.failed, 0, 1],
    ['redis-7.0', 'c', 'a', FLAG.failed, 0, 0],
    ['redis-7.0', 'c', 'b', FLAG.primary, 1, 0],
    ['redis-7.0', 'c1', 'b', FLAG.primary, 1, 1],
    ['valkey-9', 'c1', 'b', FLAG.primary, 1, 0],
  ])('%s: from %s about %s with flags %i turns %i reports into %i', (profile, sender, about, flags, before, after) => {
    const view = runningView('a', profile);
    if (before > 0) view[about].failReports.set(ID[sender], NOW);
    receive(view, 'PING', sender, { entries: [entryAbout(view[about], { flags })] });
    expect(view[about].failReports.size).toBe(after);
  });

  test.each([
    ['b1', FLAG.primary, true],
    ['b1', FLAG.replica, false],
    ['b', FLAG.primary, false],
  ])('about %s with flags %i reports a promotion: %s', (name, flags, expected) => {
    const view = runningView('a');
    receive(view, 'PING', 'c', { entries: [entryAbout(view[name], { flags })] });
    expect(view[name].isReportedPromoted).toBe(expected);
  });

  const nodeId = 'e'.repeat(40);
  const STRANGER = { senderId: 'f'.repeat(40) };
  test.each([
    [
      'a primary',
      'PING',
      {},
      FLAG.primary,
      { role: 'primary', address: { ip: '127.0.0.1', busPort: 17_002 }, health: 'ok', noFailover: false },
    ],
    ['a replica', 'PING', {}, FLAG.replica | FLAG.noFailover, { role: 'replica', noFailover: true }],
    ['a suspected node', 'PING', {}, FLAG.suspected, SUSPECTED],
    ['a failed node', 'PING', {}, FLAG.failed, FAILED],
    ['a node in handshake', 'PING', {}, FLAG.handshake, null],
    ['a node of another cluster', 'PING', STRANGER, FLAG.primary, null],
    ['a node of a cluster that meets us', 'MEET', STRANGER, FLAG.primary, { role: 'primary' }],
  ])('that introduces %s', (_, type, header, flags, node) => {
    const view = runningView('a');
    receive(view, type, 'c', { ...header, entries: [entryAbout(view.b), entryAbout(view.b, { nodeId, flags })] });
    expect({ node: view.state.table.get(nodeId) }).toMatchObject({ node });
  });
});

// As in Redis' `clusterUpdateSlotsConfigWith`.
describe.each([
  ['a heartbeat', (view, name, slots) => receive(view, 'PING', name, { ...PROMOTED, slots })],
  ['an UPDATE', (view, name, slots) => receive(view, 'UPDATE', 'a1', update(name, 4, slots))],
])('if b has the slots 2 and 16383, a newer claim in %s', (_, claim) => {
  test.each([
    // receiver, claimant, claim, replica migration, the receiver's new primary, its data, the slots that it deletes
    ['b', 'b1', [2, 16383], true, 'b1', 'of-shard', undefined],
    ['b', 'b1', [2, 16383], false, 'b1', 'of-shard', undefined],
    ['b2', 'b1', [2, 16383], true, 'b1', 'of-shard', undefined],
    ['b2', 'b1', [2, 16383], false, 'b1', 'of-shard', undefined],
    ['b', 'c', [2, 3, 16383], true, 'c', 'none', undefined],
    ['b2', 'c', [2, 3, 16383], true, 'c', 'none', undefined],
    ['b', 'c', [2, 3, 16383], false, null, 'synced', [2, 16383]],
    ['b2', 'c', [2, 3, 16383], false, null, 'synced', undefined],
    ['b', 'c', [1, 3, 16383], true, null, 'synced', [16383]],
    ['b2', 'c', [3, 16383], true, null, 'synced', undefined],
    ['c1', 'b1', [2, 16383], true, null, 'synced', undefined],
    ['empty', 'b1', [2, 16383], true, null, 'synced', undefined],
  ])(
    'reaches %s from %s for %j, with replica migration %s',
    (me, name, slots, allowReplicaMigration, primary, data, lost) => {
      const view = runningView(me).change({ options: { allowReplicaMigration } });
      view.state.assignSlot(16383, view.b);
      const { find } = claim(view, name, slots);
      expect([view[name].role, view[name].configEpoch, view.state.slots.slotsOf(ID[name])]).toEqual([
        'primary',
        4,
        slots,
      ]);
      expect([find('RoleChanged')?.primary.id, view.state.data, find('SlotsLost')?.slots]).toEqual([
        ID[primary],
        data,
        lost,
      ]);
    },
  );
});

test.each([
  ['redis-7.0', 'a primary', 'b', { slots: [2, 3] }, [], [3, 4]],
  ['valkey-9', 'a primary', 'b', { slots: [2, 3] }, [], [3, 4]],
  ['redis-7.0', 'a replica', 'b1', { slots: [2, 3] }, [], [3, 4]],
  ['valkey-9', 'a replica', 'b1', { slots: [2, 3] }, [], undefined],
  ['redis-7.0', 'a primary in the same epoch', 'b', { slots: [2, 3], configEpoch: 3 }, [], undefined],
  ['redis-7.0', 'a primary, beside an abandoned slot', 'b', { slots: [2, 3] }, [4], [3]],
  ['redis-7.0', 'a replica, to an abandoned slot', 'b1', { slots: [2, 3] }, [3], undefined],
])('%s: the UPDATE for a losing claim of %s', (profile, _, name, header, abandoned, expected) => {
  const view = runningView('a', profile);
  view.state.assignSlot(4, view.c);
  const { effects } = receive(view.change({ state: { abandoned: new Set(abandoned) } }), 'PING', name, header);
  const body = effects.find(({ packet }) => packet?.type === 'UPDATE')?.packet.body;
  expect(body && [body.nodeId, body.configEpoch, [...slotsIn(body.slots)]]).toEqual(expected && [ID.c, 3, expected]);
  expect(view.state.slots.ownerOf(3)).toBe(ID.c);
});

test.each([
  ['redis-7.0', 'a larger ID', 'c', {}, 8],
  ['redis-7.0', 'a smaller ID', 'a', {}, 3],
  ['redis-7.0', 'a larger ID, after a restart', 'c', { startedAt: NOW }, 8],
  ['valkey-9', 'a larger ID, after a restart', 'c', { startedAt: NOW - 1999 }, 3],
  ['valkey-9', 'a larger ID', 'c', { startedAt: NOW - 2000 }, 8],
])('%s: the config epoch after a collision with %s', (profile, _, name, state, expected) => {
  const view = runningView('b', profile).change({ b: { configEpoch: 3 }, state: { currentEpoch: 7, ...state } });
  const { saved } = receive(view, 'PING', name, { configEpoch: 3 });
  expect(view.b.configEpoch).toBe(expected);
  if (expected === 8) expect([saved, view.state.currentEpoch]).toEqual(['durable', 8]);
});

// biome-ignore format: a table
test.each([
  ['redis-7.0', 'its replica',                  following('b1', 4), null,  'b',  'synced'],
  ['valkey-9',  'its replica',                  following('b1', 4), ID.b1, 'b1', 'of-shard'],
  ['valkey-9',  'its replica, in an old epoch', following('b1', 1), null,  'b',  'synced'],
  ['valkey-9',  'the receiver',                 following('b2', 4), null,  'b',  'synced'],
  ['valkey-9',  'another shard',                following('c', 3),  null,  'c',  'none'],
])('%s: a replica hears that its primary follows %s', (profile, _, header, owner, primary, data) => {
  const view = runningView('b2', profile);
  receive(view, 'PING', 'b', header);
  expect([view.state.slots.ownerOf(2), view.state.following.id, view.state.data]).toEqual([owner, ID[primary], data]);
});

test.each([
  ['its owner claims it again', 'b', [2], ID.b],
  ['its owner claims it with another slot', 'b', [2, 4], ID.b],
  ['its owner claims only another slot', 'b', [4], ID.a],
  ["its owner's replica still announces it", 'b1', [2], ID.a],
])('an older claim meets an abandoned slot after %s', (_, name, slots, owner) => {
  const view = runningView('c');
  receive(view, 'PING', 'b', { slots: [] });
  receive(view, 'PING', name, { slots });
  receive(view, 'PING', 'a', { slots: [1, 2] });
  expect(view.state.slots.ownerOf(2)).toBe(owner);
});

test('a restarted primary applies the newest of the UPDATE messages that it has held back', () => {
  const view = runningView('a').change({ state: { startedAt: NOW, health: { state: 'fail' } } });
  for (const epoch of [5, 6, 4]) receive(view, 'UPDATE', 'c', update('b', epoch, [1, 2]));
  view.handle({ kind: 'Tick' });
  expect(view.state.slots.ownerOf(1)).toBe(ID.a);
  view.now += 1000;
  view.handle({ kind: 'Tick' });
  expect([view.state.slots.ownerOf(1), view.b.configEpoch]).toEqual([ID.b, 6]);
});

test('a primary that has yielded resolves no collision until every working slot owner has answered', () => {
  const view = runningView('b', 'redis-8').change({ a: FAILED });
  view.state.assignSlot(4, view.b);
  const header = { ...PROMOTED, configEpoch: 2 };
  receive(view, 'PING', 'b1', header);
  view.handle({ kind: 'Handoff', handoff: { step: 'probe' } });
  receive(view, 'PONG', 'b1', header);
  receive(view, 'PING', 'b1', header);
  expect(view.b.configEpoch).toBe(2);
  receive(view, 'PONG', 'c');
  receive(view, 'PING', 'b1', header);
  expect(view.b.configEpoch).toBe(4);
});

test('valkey-9: an inferred failover defends only the slots that the former primary still announces', () => {
  const view = runningView('a', 'valkey-9');
  view.state.assignSlot(4, view.b);
  receive(view, 'PING', 'b', following('b1', 4));
  receive(view, 'PING', 'c', { slots: [2, 3, 4] });
  expect([2, 4].map((slot) => view.state.slots.ownerOf(slot))).toEqual([ID.b1, ID.c]);
});

test.each([
  ['valkey-9', 'b1', { ...PROMOTED, slots: [] }, ID.b1],
  ['valkey-9', 'b1', { ...PROMOTED, configEpoch: 2 }, ID.b1],
  ['valkey-9', 'b1', { ...PROMOTED, configEpoch: 2, slots: [] }, null],
  ['valkey-9', 'b1', { ...PROMOTED, configEpoch: 1 }, null],
  ['valkey-9', 'b1', { configEpoch: 4 }, null],
  ['valkey-9', 'c', {}, null],
  ['redis-8', 'b1', { ...PROMOTED, slots: [] }, null],
])('%s: whom a primary without slots follows after a PING of %s with %j', (profile, name, header, primaryId) => {
  const view = runningView('b', profile).change({ b: { shardId: 'b' } });
  view.state.unassignSlots(view.b);
  receive(view, 'PING', name, header);
  expect(view.b.primaryId).toBe(primaryId);
});

test.each([
  ['redis-8', 'its replica in the same epoch', 'b1', {}, 2, 'b1'],
  ['redis-8', 'its replica in an older epoch', 'b1', {}, 1, 'b'],
  ['redis-8', 'its replica from before a demotion', 'b1', { demotionEpoch: 2 }, 2, 'b'],
  ['redis-8', "another primary's replica", 'a1', {}, 2, 'b'],
  ['redis-7.0', 'its replica in the same epoch', 'b1', {}, 2, 'b'],
])('%s: a primary keeps an imported slot, and judges a claim of %s', (profile, _, name, fields, configEpoch, owner) => {
  const view = runningView('b', profile).change({ [name]: fields });
  view.state.assignSlot(4, view.b);
  receive(view, 'PING', name, { ...PROMOTED, configEpoch, slots: [2] });
  expect([view.state.slots.ownerOf(2), view.state.isUnclaimed(4)]).toEqual([ID[owner], false]);
});

test('a replica follows its primary into another shard after one second', () => {
  const view = runningView('b2');
  receive(view, 'PING', 'b', following('c', 3));
  const primaries = [0, 250, 250, 250, 249, 1].map((ms) => {
    view.now += ms;
    view.handle({ kind: 'Tick' });
    return view.state.following.id;
  });
  expect(primaries).toEqual([ID.b, ID.b, ID.b, ID.b, ID.b, ID.c]);
});

test('a primary sets the paused flag only after it has read its final offset', () => {
  const view = runningView('b');
  const isPaused = ({ find }) => (find('Send').packet.sender.messageFlags & MESSAGE_FLAG.paused) !== 0;
  receive(view, 'MFSTART', 'b1');
  expect(isPaused(receive(view, 'PING', 'b1'))).toBe(false);
  expect(isPaused(view.handle({ kind: 'Replicated', offset: 120, ageMs: 0, synced: true, keysHeld: 1 }))).toBe(true);
  expect(isPaused(view.handle({ kind: 'Tick' }))).toBe(true);
});

test('a replica records the offset in the PING of its paused primary', () => {
  const view = runningView('b1');
  view.handle({ kind: 'AdminCommand', command: { name: 'FAILOVER', how: 'agreed' } });
  receive(view, 'PING', 'b', { replOffset: 120, messageFlags: MESSAGE_FLAG.paused });
  expect(view.state.manualFailover).toMatchObject({ primaryOffset: 120, agreed: false });
});

describe('a promoted replica', () => {
  const takeOver = (view) => view.handle({ kind: 'AdminCommand', command: { name: 'FAILOVER', how: 'takeover' } });
  const setSlot = (view, slot, to, name) => {
    const command = { name: 'SETSLOT', slot, move: { to, nodeId: ID[name], keysInSlot: 1 }, how: 'from-primary' };
    view.handle({ kind: 'AdminCommand', command });
  };
  const ping = (name, header) => (view) => receive(view, 'PING', name, header);

  test.each([
    ['it has caught up', 1001, ping('b'), undefined],
    ['the offset may predate the deletion', 1000, ping('b'), [4]],
    ['it lags', 1001, ping('b', { replOffset: 101 }), [4]],
    ['it is not synced', 1001, (view) => ping('b')(view.change({ state: { data: 'of-shard' } })), [4]],
    ['the primary still claims it', 1001, ping('b', { slots: [2, 4] }), [4]],
    ['only another primary has spoken', 1001, ping('a'), [4]],
    ['the primary has won it back', 0, ping('b', { slots: [2, 4], configEpoch: 5 }), undefined],
    [
      'it was seen empty',
      0,
      (view) => view.handle({ kind: 'Replicated', offset: 100, ageMs: 0, synced: true, emptySlots: [4] }),
      undefined,
    ],
    ['it is importing again', 0, (view) => setSlot(view, 4, 'importing', 'c'), undefined],
  ])('decides whether to delete the keys of a lost slot if %s', (_, afterMs, event, deleted) => {
    const view = runningView('b1', 'valkey-9');
    view.state.assignSlot(4, view.b);
    receive(view, 'PING', 'c', { slots: [3, 4, 5] });
    view.now += afterMs;
    event(view);
    expect(takeOver(view).find('SlotsLost')?.slots).toEqual(deleted);
  });

  test.each([
    ['has not claimed it', ping('b'), ID.c, undefined],
    ['has claimed it', ping('b', { slots: [2, 3] }), null, [3]],
    ['has closed another slot', (view) => setSlot(view, 1, 'stable'), ID.c, undefined],
    ['has closed it', (view) => setSlot(view, 3, 'stable'), null, [3]],
  ])('decides whether to reopen an import that the source took back if the primary %s', (_, event, source, deleted) => {
    const view = runningView('b1', 'valkey-9');
    setSlot(view, 3, 'importing', 'c');
    setSlot(view, 3, 'node', 'b');
    event(view);
    receive(view, 'PING', 'c');
    expect([takeOver(view).find('SlotsLost')?.slots, view.state.moves.importingFrom(3)]).toEqual([deleted, source]);
  });
});

test.each([
  ['its primary', 'b', 'b', null],
  ['a third node', 'a', 'c', 'c'],
])('a replica that has missed the end of an import hears the claim of %s', (_, claimant, owner, source) => {
  const view = runningView('b1', 'valkey-9');
  const command = { name: 'SETSLOT', slot: 3, move: { to: 'importing', nodeId: ID.c }, how: 'from-primary' };
  view.handle({ kind: 'AdminCommand', command });
  receive(view, 'PING', claimant, { slots: [claimant === 'a' ? 1 : 2, 3], configEpoch: 4 });
  expect([view.state.ownerOf(3).id, view.state.moves.importingFrom(3)]).toEqual([ID[owner], source && ID[source]]);
  view.handle({ kind: 'AdminCommand', command: { name: 'FAILOVER', how: 'takeover' } });
  expect(view.state.slots.isMine(3)).toBe(claimant === 'b');
});

test.each(['PING', 'PONG', 'MEET'])("a %s tells a node's plain port, and keeps the link", (type) => {
  const view = runningView('a');
  const { link } = view.b;
  receive(view, type, 'b', { plainPort: 6002 });
  expect([view.b.address.plainPort, view.b.link]).toEqual([6002, link]);
});

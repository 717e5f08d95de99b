/** What a restart, a command, a replication report or a timer changes in one node's view. */
import { describe, expect, test } from 'vitest';
import { advanceElection } from '../../src/gossip/failover/candidate.js';
import { NEVER } from '../../src/gossip/node-table.js';
import { beginProbe, hasQuorum } from '../../src/gossip/slot-handoff.js';
import { FAILED, ID, NOW, receive, restarted, runningView, SUSPECTED, TIMEOUT } from './stage/one-view.js';

const TICK = { kind: 'Tick' };
const silentFor = (ms) => ({ pingSentAt: NOW - ms, heardAt: NOW - ms });
const admin = (view, command) => view.handle({ kind: 'AdminCommand', command });
const setSlot = (view, slot, to, name, how = undefined) =>
  admin(view, { name: 'SETSLOT', slot, move: { to, nodeId: ID[name], keysInSlot: 0 }, how });
const replicate = (name, holdsKeys = false) => ({ name: 'REPLICATE', nodeId: ID[name], holdsKeys });

describe.each(['redis-7.0', 'valkey-9'])('%s: a restart', (profile) => {
  test.each([
    ['b', FAILED],
    ['b', SUSPECTED],
    ['a', { address: { ip: '10.0.0.9', port: 7001, busPort: 17_001, plainPort: 0 } }],
    ['empty', { role: 'replica', primaryId: ID.c }],
    ['b', { configEpoch: 2, canBeOrphaned: true, hostname: 'b.example' }],
    ['b', { address: { ip: 'fd00::2', port: 7102, busPort: 27_102, plainPort: 0 }, noAddress: false }],
    ['b', { noAddress: true }],
    ['b1', { role: 'replica', primaryId: ID.b, noFailover: true }],
  ])('keeps that %s has %j', (name, fields) => {
    expect(restarted(runningView('a', profile).change({ [name]: fields })).table.get(ID[name])).toMatchObject(fields);
  });

  test('keeps the epochs, a halt at offset 0 and the open slots', () => {
    const state = { currentEpoch: 9, lastVoteEpoch: 8, emptiedEpoch: 1, halt: { offset: 0 } };
    const view = runningView('a', profile).change({ state });
    setSlot(view, 1, 'migrating', 'b');
    setSlot(view, 3, 'importing', 'c');
    const after = restarted(view);
    expect(after).toMatchObject(state);
    expect([after.moves.migratingTo(1), after.moves.importingFrom(3)]).toEqual([ID.b, ID.c]);
  });

  test('prefers the configuration to its own line in nodes.conf', () => {
    const view = runningView('a1', profile);
    receive(view, 'PING', 'a');
    const { me } = restarted(view, { announceIp: '10.0.0.9', port: 7104, hostname: 'new', noFailover: true });
    expect(me).toMatchObject({ address: { ip: '10.0.0.9', port: 7104 }, hostname: 'new', noFailover: true });
  });
});

test.each([
  [false, false, 7002, 8002],
  [true, true, 7002, 8002],
  [false, true, 8002, 7002],
  [true, false, 8002, 7002],
])('valkey-9: a restart from tls-cluster %s to %s reaches a peer at %i', (before, usesTls, port, plainPort) => {
  const view = runningView('a', 'valkey-9').change({ options: { usesTls: before } });
  receive(view, 'PING', 'b', { plainPort: 8002 });
  expect(restarted(view, { usesTls }).table.get(ID.b).address).toMatchObject({ port, plainPort });
});

describe('a command', () => {
  const AGREED = { name: 'FAILOVER', how: 'agreed' };
  test.each([
    ['REPLICATE with keys but no slots', 'empty', {}, replicate('b', true), 'replicate-with-data'],
    ['FAILOVER with a link to a failed primary', 'b1', FAILED, AGREED, 'failover-primary-down'],
    ['FAILOVER without a link to the primary', 'b1', { link: null }, AGREED, 'failover-primary-down'],
    ['FAILOVER with a suspected primary', 'b1', SUSPECTED, AGREED, undefined],
    ['FAILOVER FORCE with a failed primary', 'b1', FAILED, { ...AGREED, how: 'forced' }, undefined],
  ])('is accepted or refused as in Redis: %s', (_, me, b, command, why) => {
    expect(admin(runningView(me).change({ b }), command).find('Reply').reply.refusal?.why).toBe(why);
  });

  test.each([
    ['the highest config epoch', {}, 3],
    ['a higher current epoch', { state: { currentEpoch: 7 } }, 8],
    [
      'epoch 0 everywhere',
      { a: { configEpoch: 0 }, b: { configEpoch: 0 }, c: { configEpoch: 0 }, state: { currentEpoch: 0 } },
      1,
    ],
  ])('ends an import with %s', (_, changes, configEpoch) => {
    const view = runningView('c').change(changes);
    setSlot(view, 1, 'importing', 'a');
    expect(setSlot(view, 1, 'node', 'c').sent.PONG).toHaveLength(8);
    expect([view.c.configEpoch, view.state.moves.isEmpty]).toEqual([configEpoch, true]);
  });

  test.each([
    ['b', 2, true, 'c'],
    ['b', 2, false, null],
    ['b1', 2, true, 'c'],
    ['b1', 2, false, null],
    ['b1', 1, true, null],
    ['empty', 2, true, null],
  ])(
    'tells %s that c has slot %i: with replica migration %s, it follows %s',
    (me, slot, allowReplicaMigration, name) => {
      const view = runningView(me, 'valkey-9').change({ options: { allowReplicaMigration } });
      const how = me === 'b1' ? 'from-primary' : undefined;
      setSlot(view, slot, 'migrating', 'c', how);
      expect(setSlot(view, slot, 'node', 'c', how).find('RoleChanged')?.primary.id).toBe(ID[name]);
      expect([view.state.slots.ownerOf(slot), view.state.moves.isEmpty]).toEqual([ID.c, true]);
    },
  );

  const keep = (keysInSlot) => ({ name: 'SETSLOT', slot: 1, move: { to: 'node', nodeId: ID.a, keysInSlot } });
  test.each([
    ['SETSLOT NODE to the source, with keys', true, keep(1)],
    ['SETSLOT NODE to the source, without keys', false, keep(0)],
  ])('%s leaves a migration open: %s', (_, isOpen, command) => {
    const view = runningView('a');
    setSlot(view, 1, 'migrating', 'b');
    admin(view, command);
    expect(view.state.moves.isMoving(1)).toBe(isOpen);
  });

  test.each([
    [{ name: 'ADDSLOTS', slots: [4] }, [ID.a, ID.b, ID.a], [2]],
    [{ name: 'DELSLOTS', slots: [2] }, [ID.a, null, null], [4]],
    [{ name: 'FLUSHSLOTS', holdsKeys: false }, [null, ID.b, null], [2, 4]],
    [{ name: 'RESET', hard: false }, [null, null, null], []],
  ])('%j changes only its own slots and imports', (command, owners, imports) => {
    const view = runningView('a');
    const { slots, moves } = view.state;
    for (const slot of [2, 4]) setSlot(view, slot, 'importing', 'b');
    admin(view, command);
    expect([1, 2, 4].map((slot) => slots.ownerOf(slot))).toEqual(owners);
    expect(moves.imports().map(({ slot }) => slot)).toEqual(imports);
  });

  test('REPLICATE NO ONE ends the imports of the former shard', () => {
    const view = runningView('b1', 'valkey-9');
    setSlot(view, 1, 'importing', 'a', 'from-primary');
    admin(view, { name: 'REPLICATE NO ONE' });
    expect(view.state.moves.isEmpty).toBe(true);
  });

  test("FORGET removes the node's failure reports and slots, and frees only its replicas", () => {
    const view = runningView('a').change({ b: { failReports: new Map([[ID.c, NOW]]) } });
    admin(view, { name: 'FORGET', nodeId: ID.c });
    expect([view.b.failReports.size, view.state.slots.ownerOf(3)]).toEqual([0, null]);
    expect([view.c1.primaryId, view.b1.primaryId]).toEqual([null, ID.b]);
  });

  test.each([
    [replicate('c'), { data: 'none', syncedWith: null, dataEpoch: 2, following: { id: ID.c } }],
    [
      { name: 'RESET', hard: false },
      { following: null, currentEpoch: 4, lastVoteEpoch: 3 },
    ],
    [
      { name: 'RESET', hard: true },
      { following: null, currentEpoch: 0, lastVoteEpoch: 0 },
    ],
  ])('%j ends every failover of the former primary', (command, expected) => {
    const view = runningView('b1').change({ state: { rescue: { dataAt: NOW }, syncedWith: ID.b, lastVoteEpoch: 3 } });
    admin(view, { name: 'FAILOVER', how: 'forced' });
    admin(view, command);
    expect(view.state).toMatchObject({ election: null, rescue: null, manualFailover: null, ...expected });
  });
});

test.each([
  ['redis-7.0', 'b1', false],
  ['valkey-9', 'b1', true],
  ['valkey-9', 'c', false],
])('%s: a primary that %s replaces keeps its open slots: %s', (profile, name, keeps) => {
  const view = runningView('b', profile);
  setSlot(view, 1, 'importing', 'a');
  receive(view, 'PING', name, { primaryId: '', configEpoch: 4, slots: [2] });
  expect([view.state.following.id, view.state.moves.isMoving(1)]).toEqual([ID[name], keeps]);
});

test("a replica without data gets none from its sibling's promotion", () => {
  const view = runningView('b2').change({ state: { data: 'none' } });
  receive(view, 'PING', 'b1', { primaryId: '', configEpoch: 4 });
  expect(view.state).toMatchObject({ following: { id: ID.b1 }, data: 'none' });
});

test('a demoted primary remembers the epoch and the age of its data, in case its successor restarts empty', () => {
  const view = runningView('b').change({ state: { emptiedEpoch: 1 } });
  receive(view, 'PING', 'b1', { primaryId: '', configEpoch: 4 });
  expect(view.state).toMatchObject({ dataEpoch: 2, demotedAt: NOW, emptiedEpoch: 0 });
});

const HALT = { offset: 5 };
test.each([
  [
    'a completed sync',
    { data: 'none', halt: HALT },
    { synced: true },
    { data: 'synced', syncedWith: ID.b, halt: null, replicatedAt: NOW - 7 },
    100,
  ],
  ['an earlier sync', { halt: HALT }, {}, { data: 'of-shard', syncedWith: null, halt: HALT }, 49],
  ['little earlier data', {}, { offset: 20 }, { data: 'of-shard', isLoadingSnapshot: false }, 20],
  ['a load', {}, { offset: 0, isLoading: true }, { data: 'none', isLoadingSnapshot: true }, 0],
  ["another shard's data", { data: 'none' }, {}, { data: 'none' }, 0],
  [
    'a sync before it follows',
    { following: null, halt: HALT },
    { synced: true },
    { halt: HALT, replicatedAt: NEVER },
    100,
  ],
])('the data and the announced offset of a replica that reports %s', (_, state, report, expected, offset) => {
  const view = runningView('b1').change({ state, b: { inheritedOffset: 50 } });
  view.handle({ kind: 'Replicated', offset: 100, ageMs: 7, synced: false, keysHeld: 1, ...report });
  expect(view.state).toMatchObject(expected);
  expect(receive(view, 'PING', 'a').find('Send').packet.sender.replOffset).toBe(offset);
});

describe('half of four primaries', () => {
  function amongFour(me, changes = {}) {
    const view = runningView(me).change(changes);
    view.state.assignSlot(0, view.empty);
    return view;
  }

  test('cannot elect a replica', () => {
    const view = amongFour('b1', { b: FAILED, state: { manualFailover: { agreed: true, by: null } } });
    view.step(advanceElection);
    const vote = (name) => receive(view, 'FAILOVER_AUTH_ACK', name, { currentEpoch: 4 }).kinds.includes('RoleChanged');
    expect(['a', 'c', 'empty'].map(vote)).toEqual([false, false, true]);
  });

  test.each([
    [{ b: SUSPECTED, c: FAILED }, 'fail'],
    [{ b: SUSPECTED, b1: FAILED, c1: FAILED }, 'ok'],
  ])('cannot serve: with %j the state is %s', (changes, expected) => {
    const view = amongFour('a', { ...changes, state: { healthIsStale: true } });
    view.handle(TICK);
    expect(view.state.health.state).toBe(expected);
  });

  test('cannot confirm a handoff, even with replicas and PONGs to earlier pings', () => {
    const view = amongFour('a', { c: { pingCount: 1, unanswered: 1 } });
    const probe = beginProbe(view.state);
    view.handle({ kind: 'Handoff', handoff: { step: 'probe' } });
    const confirmed = ['b', 'b1', 'c', 'c'].map((name) => {
      receive(view, 'PONG', name);
      return hasQuorum(view.state, probe);
    });
    expect(confirmed).toEqual([false, false, false, true]);
  });
});

test('a primary stops serving as soon as it suspects the majority, or hears of a failed slot owner', () => {
  const isolated = runningView('a').change({ b: silentFor(TIMEOUT + 1), c: silentFor(TIMEOUT + 1) });
  expect(isolated.handle(TICK).find('StateChanged').state).toBe('fail');
  const view = runningView('a').change({ options: { requireFullCoverage: true } });
  view.state.assignSlot(0, view.a);
  view.state.slots.assignFree({ from: 4, to: 16383 }, ID.a);
  receive(view, 'FAIL', 'c', { body: { kind: 'fail', nodeId: ID.b1 } });
  expect(view.state.health.state).toBe('ok');
  receive(view, 'FAIL', 'c', { body: { kind: 'fail', nodeId: ID.b } });
  expect(view.state.health.state).toBe('fail');
});

test.each([
  [SUSPECTED, [0, 2], 'ok'],
  [SUSPECTED, [2, 3], 'fail'],
  [FAILED, [0, 2], 'fail'],
  [{ role: 'replica' }, [0, 2], 'fail'],
])('if the owner of slots 0 and 2 has failed, a successor with %j to %j gives %s', (empty, slots, expected) => {
  const view = runningView('a').change({ options: { requireFullCoverage: true }, b: FAILED, empty });
  view.state.assignSlot(0, view.b);
  view.change({ state: { successors: new Map(slots.map((slot) => [slot, ID.empty])), healthIsStale: true } });
  view.state.slots.assignFree({ from: 4, to: 16383 }, ID.a);
  view.handle(TICK);
  expect(view.state.health.state).toBe(expected);
});

test.each([
  ['a recent PONG', { pongReceivedAt: NOW - TIMEOUT / 2 }, { pingSentAt: NEVER }],
  ['an old PONG', { pongReceivedAt: NOW - TIMEOUT / 2 - 1 }, { pingSentAt: NOW }],
  ['half a timeout of silence', silentFor(TIMEOUT / 2), { link: 3 }],
  ['a longer silence', silentFor(TIMEOUT / 2 + 1), { link: null }],
  ['a silent link that is new', { ...silentFor(TIMEOUT), linkCreatedAt: NOW - TIMEOUT }, { link: 3, health: 'ok' }],
  ['more than a timeout of silence', silentFor(TIMEOUT + 1), SUSPECTED],
  ['other packets but no PONG', { pingSentAt: 0 }, { link: 3, health: 'ok' }],
])('a tick checks a node with %s', (_, b, expected) => {
  const view = runningView('a').change({ b });
  view.handle(TICK);
  expect(view.b).toMatchObject(expected);
});

test.each(['LinkDown', 'LinkUp'])('%s starts the timer of a ping, but does not restart it', (kind) => {
  const view = runningView('a').change({ b: { pingSentAt: 5 } });
  for (const { link } of [view.b, view.c]) view.handle({ kind, link, reason: 'closed' });
  expect([view.b.pingSentAt, view.c.pingSentAt]).toEqual([5, NOW]);
});

const CLAIM = { step: 'claim', ranges: [{ from: 1, to: 2 }] };
test.each([
  ['a claim in a minority', CLAIM, {}, 3, [1, 2, 3]],
  ['a claim in a majority', CLAIM, { a: { heardEpoch: 3 } }, 4, [1, 2, 3]],
  ['a claim in a minority with a newer epoch', CLAIM, { state: { currentEpoch: 7 } }, 8, [1, 2, 3]],
  ['a fence', { step: 'fence' }, { state: { currentEpoch: 7 } }, 10, [3]],
])('the config epoch and the slots that a handoff saves for %s', (_, handoff, changes, epoch, slots) => {
  const { handle, state, c } = runningView('c', 'redis-8').change(changes);
  expect(handle({ kind: 'Handoff', handoff }).saved).toMatch(/durable|confirmed/);
  expect([c.configEpoch, state.slots.slotsOf(c.id)]).toEqual([epoch, slots]);
});

test.each([
  ['redis-7.0', 'b', 'migrating', 'c', true],
  ['valkey-9', 'b', 'migrating', 'c', false],
  ['valkey-9', 'b1', 'migrating', 'c', false],
  ['valkey-9', 'b1', 'importing', 'b', false],
  ['valkey-9', 'b1', 'importing', 'a', true],
])('%s: a slot that %s is %s with c, and that %s wins, stays open: %s', (profile, me, to, winner, isOpen) => {
  const view = runningView(me, profile);
  if (to === 'migrating') view.state.assignSlot(4, view.b);
  setSlot(view, 4, to, 'c', me === 'b1' ? 'from-primary' : undefined);
  receive(view, 'PING', winner, { slots: [4] });
  expect([view.state.slots.ownerOf(4), view.state.moves.isMoving(4)]).toEqual([ID[winner], isOpen]);
});

describe('an import from b', () => {
  const wait = (ms) => (view) => (view.now += ms);
  const pong = (name) => (view) => receive(view, 'PONG', name);
  const ping = (view) => view.handle({ kind: 'Handoff', handoff: { step: 'probe' } });
  const claim = (name, slots) => (view) => receive(view, 'PING', name, { slots });
  const grant = (view) => view.handle({ kind: 'Handoff', handoff: { step: 'grant', ranges: [{ from: 2, to: 2 }] } });

  test.each([
    ['the source, which has not answered', [pong('c'), wait(TIMEOUT)], 'b', 'a'],
    ['the source, soon after its PONG', [pong('b'), wait(TIMEOUT - 1)], 'b', 'a'],
    ['the source, a timeout after its first PONG', [pong('b'), wait(1), pong('b'), wait(TIMEOUT - 1)], 'b', 'b'],
    ['the source, which has fallen silent', [pong('b'), ping, wait(TIMEOUT)], 'b', 'a'],
    ['the source, after an overdue PONG', [pong('b'), ping, wait(TIMEOUT), pong('b')], 'b', 'a'],
    ['the source, as the new target', [(view) => setSlot(view, 2, 'migrating', 'b')], 'b', 'b'],
    ['the source, as the target of a handoff', [grant], 'b', 'b'],
    ['a third node', [], 'c', 'c'],
  ])('that has ended meets a newer claim of %s', (_, events, claimant, owner) => {
    const view = runningView('a');
    setSlot(view, 2, 'importing', 'b');
    setSlot(view, 2, 'node', 'a');
    for (const event of events) event(view);
    receive(view, 'PING', claimant, { configEpoch: 9, slots: [2] });
    expect(view.state.slots.ownerOf(2)).toBe(ID[owner]);
  });

  test.each([
    ['valkey-9', 'after a ping', [ping], 'a'],
    ['valkey-9', 'perhaps before the import', [], 'b'],
    ['valkey-9', 'to a third node', [ping, claim('c', [2, 3])], 'b'],
    ['valkey-9', 'after a withdrawn claim', [ping, claim('c', [2, 3]), claim('c', [3, 4])], 'a'],
    ['valkey-9', 'after an older claim', [ping, claim('empty', [2])], 'a'],
    ['valkey-9', 'after SETSLOT STABLE', [ping, (view) => setSlot(view, 2, 'stable')], 'b'],
    ['redis-7.0', 'after a ping', [ping], 'b'],
  ])('%s: has a source that releases the slot %s', (profile, _, events, owner) => {
    const view = runningView('a', profile);
    setSlot(view, 2, 'importing', 'b');
    for (const event of events) event(view);
    receive(view, 'PONG', 'b', { slots: [] });
    expect(view.state.slots.ownerOf(2)).toBe(ID[owner]);
  });

  test.each([
    ['valkey-9', 'b1', { primaryId: '', configEpoch: 4 }, 'b1'],
    ['valkey-9', 'b1', { primaryId: '', configEpoch: 2 }, 'b'],
    ['valkey-9', 'b', { primaryId: ID.b1, configEpoch: 4 }, 'b1'],
    ['redis-7.0', 'b1', { primaryId: '', configEpoch: 4 }, 'b'],
  ])('%s: after a PING of %s with %j continues with %s', (profile, sender, header, peer) => {
    const view = runningView('a', profile).change({ b: { shardId: 'b' } });
    const { moves, slots } = view.state;
    setSlot(view, 1, 'migrating', 'b');
    setSlot(view, 2, 'importing', 'b');
    receive(view, 'PING', sender, header);
    expect([moves.migratingTo(1), moves.importingFrom(2), slots.ownerOf(2)]).toEqual(Array(3).fill(ID[peer]));
  });
});

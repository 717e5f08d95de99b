/** What the replica b2 collects for `judgeCandidacy` after its primary has failed, and which votes it counts. */
import { describe, expect, test } from 'vitest';
import { MESSAGE_FLAG } from '../../../src/gossip/bus/packet-layout.js';
import { advanceElection, candidacy, onVote } from '../../../src/gossip/failover/candidate.js';
import { FAILED, ID, NOW, SUSPECTED, TIMEOUT, viewFrom } from '../stage/one-view.js';

const candidate = (changes = {}, profile = undefined) => viewFrom('b2', profile).change({ b: FAILED }).change(changes);
const AHEAD = { replOffset: 101 };
const UNSYNCED = { data: 'none' };
const FORCED = { manualFailover: { agreed: true, by: null } };
const RESCUE = { rescue: { since: NOW - 7, dataAt: NOW - 9 } };
const BEST = { b1: { replOffset: 99, seesPrimaryFailed: true }, b3: { seesPrimaryFailed: true } };

// biome-ignore format: a table
test.each([
  ['nothing else', {}, { rank: 0, ahead: 0, quorum: 2, manual: 'none', rescue: false, delayScale: 1 }],
  ['the default validity factor', {}, { dataAgeLimitMs: 10_000 + 10 * TIMEOUT }],
  ['a validity factor of 0', { options: { replicaValidityFactor: 0 } }, { dataAgeLimitMs: Infinity }],
  ['one node timeout of silence', { state: { replicatedAt: NOW - TIMEOUT } }, { dataAgeMs: TIMEOUT }],
  ['a longer silence', { state: { replicatedAt: NOW - TIMEOUT - 1 } }, { dataAgeMs: 1 }],
  ['a rescue', { state: RESCUE }, { rescue: true, dataAgeMs: 9 }],
  ['a forced failover', { state: FORCED }, { manual: 'agreed' }],
  ['a manual failover that waits', { state: { manualFailover: { agreed: false } } }, { manual: 'wanted' }],
  ['two siblings ahead', { b1: AHEAD, b3: AHEAD }, { rank: 2, betterSibling: null, awaitedSibling: null }],
  ['a sibling ahead that never fails over', { b1: { ...AHEAD, noFailover: true } }, { rank: 0 }],
  ['a replica of another shard ahead', { a1: AHEAD }, { rank: 0 }],
  ['final offsets', BEST, { isBestRanked: false }],
  ['no data', { state: UNSYNCED, b: { failedAt: NOW - 5 } }, { rank: 2, betterSibling: { id: ID.b1, failedForMs: 5 } }],
  ['no data in a rescue', { state: { ...UNSYNCED, ...RESCUE } }, { betterSibling: { failedForMs: 7 } }],
  ['no data and a suspected sibling', { state: UNSYNCED, b1: SUSPECTED }, { betterSibling: { id: ID.b3 } }],
  ['no data anywhere', { state: UNSYNCED, b1: { replOffset: 0 }, b3: { noFailover: true } }, { betterSibling: null }],
  ['a suspected primary with a smaller ID', { a: SUSPECTED }, { ahead: 1 }],
  ['a failed primary with a larger ID', { c: { ...FAILED, shardId: '0' } }, { ahead: 0 }],
  ['a failed shard', { a: FAILED, a1: SUSPECTED }, { ahead: 0 }],
  ['a failed primary with one working replica', { a: FAILED, a1: FAILED, c1: { primaryId: ID.a } }, { ahead: 1 }],
  ['a failed primary that cannot be replaced', { a: FAILED, a1: { noFailover: true } }, { ahead: 0 }],
  ['a failed primary without slots', { empty: FAILED, a1: { primaryId: ID.empty } }, { ahead: 0 }],
  ['an epoch that a primary has', { state: { election: { epoch: 3 } } }, { isOutbid: false }],
])("Redis' candidacy with %s", (_, changes, expected) => {
  expect(candidacy(candidate(changes).state, NOW)).toMatchObject(expected);
});

// biome-ignore format: a table
test.each([
  ['the best offset', {}, { rank: 0, isBestRanked: true, awaitedSibling: null, isOutbid: false, delayScale: 0.2 }],
  ['a long node timeout', { options: { nodeTimeoutMs: 60_000 } }, { delayScale: 1 }],
  ['a tie with a smaller ID', { b1: { replOffset: 100 } }, { rank: 1, isBestRanked: false, awaitedSibling: ID.b1 }],
  ['a suspected sibling ahead', { b3: { ...AHEAD, ...SUSPECTED } }, { rank: 1, awaitedSibling: null }],
  ['a sibling ahead that never fails over', { b3: { ...AHEAD, noFailover: true } }, { awaitedSibling: null }],
  ['a final offset of a sibling', { b3: { heardAt: NOW - TIMEOUT } }, { awaitedSibling: null }],
  ['an older offset of a sibling', { b3: { heardAt: NOW - TIMEOUT - 1 } }, { awaitedSibling: ID.b3 }],
  ['a sibling that has not seen the failure', { b3: { seesPrimaryFailed: false } }, { isBestRanked: false }],
  ['a primary that is only suspected', { b: SUSPECTED }, { isBestRanked: false }],
  ['a manual failover', { state: FORCED }, { isBestRanked: false }],
  ['another failover ahead', { a: FAILED }, { isBestRanked: false }],
  ['a failed primary with a smaller shard ID', { c: { ...FAILED, shardId: '0' } }, { ahead: 1 }],
  ['older data', { state: { data: 'of-shard' }, b: { inheritedOffset: 200 } }, { rank: 0, isBestRanked: false }],
  ['offset 0', { b1: { noFailover: true }, b2: { replOffset: 0 }, b3: { replOffset: 0 } }, { isBestRanked: false }],
  ['an epoch that a primary has', { state: { election: { epoch: 3 } } }, { isOutbid: true }],
  ['a higher epoch', { state: { election: { epoch: 4 } } }, { isOutbid: false }],
])("Valkey's candidacy with %s", (_, changes, expected) => {
  expect(candidacy(candidate(BEST, 'valkey-9').change(changes).state, NOW)).toMatchObject(expected);
});

/** Schedules an election, and returns the step that requests the votes. */
function campaign(view) {
  const scheduled = view.step(advanceElection);
  if (view.state.election.startsAt === view.now) return scheduled;
  view.now = view.state.election.startsAt;
  return view.step(advanceElection);
}

describe('an election', () => {
  test.each([
    ['after FAIL', {}, 'redis-7.0', 500, 0],
    ['of a rescue', { state: RESCUE }, 'redis-7.0', 500, MESSAGE_FLAG.forceAck],
    ['of a manual failover', { state: FORCED, b1: AHEAD }, 'redis-7.0', 0, MESSAGE_FLAG.forceAck],
    ['of the best replica', BEST, 'valkey-9', 0, MESSAGE_FLAG.forceAck],
  ])('%s saves a new epoch, and asks each node once', (_, changes, profile, delayMs, messageFlags) => {
    const view = candidate(changes, profile);
    const { effects, saved, sent } = campaign(view);
    expect([saved, view.now - NOW, sent.FAILOVER_AUTH_REQUEST.length]).toEqual(['durable', delayMs, 8]);
    expect(effects.at(-1).packet.sender).toMatchObject({ currentEpoch: 4, configEpoch: 2, messageFlags });
    expect(view.step(advanceElection).sent).toEqual({});
  });

  test('announces its offset to the siblings, and starts later if one of them is ahead', () => {
    const { step, change, state } = candidate();
    expect(step(advanceElection).sent).toEqual({ PONG: ['b1', 'b3'] });
    change({ b1: AHEAD }).step(advanceElection);
    expect(state.election).toMatchObject({ rank: 1, startsAt: NOW + 1500 });
  });

  test('records progress only when fewer failovers are ahead', () => {
    const view = candidate({ a: FAILED });
    const progress = ['failed', 'failed', 'ok', 'ok'].map((health) => {
      view.change({ a: { health } }).step(advanceElection);
      view.now++;
      return view.state.election.progressAt - NOW;
    });
    expect(progress).toEqual([0, 0, 2, 2]);
  });

  test.each([
    ['a delayed vote from the first election', 'c', 4],
    ['a vote from a later epoch', 'c', 6],
    ['a repeated vote', 'a', 5],
    ["a replica's vote", 'c1', 5],
    ['the vote of a primary without slots', 'empty', 5],
  ])('that is repeated does not count %s', (_, voter, epoch) => {
    const view = candidate();
    campaign(view);
    view.step(onVote, view.b, 4);
    view.now += 4 * TIMEOUT + 1;
    campaign(view);
    view.step(onVote, view.a, 5);
    view.step(onVote, view[voter], epoch);
    expect(view.b2.role).toBe('replica');
    view.step(onVote, view.c, 5);
    expect(view.b2).toMatchObject({ role: 'primary', configEpoch: 5 });
  });

  test.each([
    ['synced', 'taken'],
    ['of-shard', 'unproven'],
  ])('that is won with %s data saves and announces the slots', (data, inheritance) => {
    const view = candidate({ state: { ...FORCED, ...RESCUE, data } });
    campaign(view);
    view.step(onVote, view.a, 4);
    const { saved, sent, kinds } = view.step(onVote, view.c, 4);
    expect([saved, sent.PONG.length, view.state.ownerOf(2).id]).toEqual(['durable', 8, ID.b2]);
    expect(kinds).toContain('RoleChanged');
    const ended = { election: null, rescue: null, manualFailover: null };
    expect(view.state).toMatchObject({ ...ended, lastVoteEpoch: 4, data: 'synced', inheritance });
  });
});

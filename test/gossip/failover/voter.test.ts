/** What the primary a collects for `decideVote` when b2 asks for its vote, and what it does with the verdict. */
import { expect, test } from 'vitest';
import { MESSAGE_FLAG } from '../../../src/gossip/bus/packet-layout.js';
import { onVoteRequest } from '../../../src/gossip/failover/voter.js';
import { buildHeader } from '../../../src/gossip/heartbeat.js';
import { FAILED, ID, NOW, SUSPECTED, TIMEOUT, viewFrom } from '../stage/one-view.js';

const FORCED = { messageFlags: MESSAGE_FLAG.forceAck };
const voter = (profile = undefined) => viewFrom('a', profile).change({ b: FAILED, state: { currentEpoch: 4 } });
const votedFor = (name, agoMs = 1) => ({ b: { votedFor: ID[name], votedAt: NOW - agoMs } });

function ask(view, header = {}) {
  const sender = { ...buildHeader(viewFrom('b2').state), currentEpoch: 4, ...header };
  const result = view.step(onVoteRequest, view.b2, { sender });
  return { ...result, answer: view.state.verdicts.get(ID.b2).verdict.refusal?.why ?? 'granted' };
}

// biome-ignore format: a table
test.each([
  ['redis-7.0', 'a suspected primary', { b: SUSPECTED }, {}, 'primary-is-up'],
  ['redis-7.0', 'a forced request', { b: SUSPECTED }, FORCED, 'granted'],
  ['redis-7.0', 'an earlier epoch', {}, { currentEpoch: 3 }, 'request-is-old'],
  ['redis-7.0', 'an old claim to an abandoned slot', { state: { abandoned: new Set([2]) } }, { configEpoch: 1 }, 'granted'],
  ['redis-7.0', 'a recent vote', votedFor('b3', 2 * TIMEOUT - 1), {}, 'voted-recently'],
  ['redis-7.0', 'an older vote', votedFor('b3', 2 * TIMEOUT), {}, 'granted'],
  ['valkey-9', 'a vote for a worse sibling', votedFor('b3'), {}, 'granted'],
  ['valkey-9', 'a vote for a better sibling', votedFor('b1'), {}, 'voted-recently'],
  ['valkey-9', 'a forced request after that vote', votedFor('b1'), FORCED, 'granted'],
  ['valkey-9', 'a vote for a replica that has left the shard', votedFor('a1'), {}, 'granted'],
])('%s: the answer with %s', (profile, _, changes, header, expected) => {
  const { answer, sent } = ask(voter(profile).change(changes), header);
  expect([answer, sent]).toEqual([expected, expected === 'granted' ? { FAILOVER_AUTH_ACK: ['b2'] } : {}]);
});

test('a vote is saved durably, and is the only one of its epoch', () => {
  const view = voter();
  expect(ask(view)).toMatchObject({ answer: 'granted', saved: 'durable' });
  expect(view.b).toMatchObject({ votedAt: NOW, votedFor: ID.b2 });
  expect(ask(view).answer).toBe('already-voted');
});

test('an outdated claim gets an UPDATE instead of a vote', () => {
  expect(ask(voter(), { configEpoch: 1 }).sent).toEqual({ UPDATE: ['b2'] });
});

test.each([
  ['c1', NOW],
  ['b1', 0],
])('the replica %s stays silent, and takes only the request of another shard as progress', (name, progressAt) => {
  const view = viewFrom(name).change({ state: { election: { progressAt: 0 } } });
  expect(ask(view).effects).toEqual([]);
  expect(view.state.election).toEqual({ progressAt });
});

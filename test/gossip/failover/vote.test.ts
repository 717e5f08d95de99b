/** Truth table for `decideVote`. */

import { expect, test } from 'vitest';
import { NEVER } from '../../../src/gossip/node-table.js';
import { type Ballot, decideVote, describeRefusal, type VoteRefusal } from '../../../src/gossip/failover/vote.js';

/** A vote request that is granted. Each row of the table changes some of its inputs. */
const BASE: Ballot = {
  voter: { role: 'primary', slotCount: 5461, currentEpoch: 7, lastVoteEpoch: 6 },
  candidate: { id: 'c'.repeat(40), role: 'replica' },
  primary: { failed: true, votedAgoMs: 60_000 },
  request: { currentEpoch: 7, configEpoch: 3, forced: false },
  newerOwner: null,
  nodeTimeoutMs: 5000,
  pausesAfterVote: true,
};
const but = (change: Partial<Ballot>): Ballot => ({ ...BASE, ...change });
const voter = (change: Partial<Ballot['voter']>) => ({ voter: { ...BASE.voter, ...change } });
const request = (change: Partial<Ballot['request']>) => ({ request: { ...BASE.request, ...change } });
const primary = (failed: boolean, votedAgoMs: number) => ({ primary: { failed, votedAgoMs } });
const candidate = (role: Ballot['candidate']['role']) => ({ candidate: { ...BASE.candidate, role } });

// biome-ignore format: a table
test.each<[string, Ballot, string]>([
  // case                              ballot                                              verdict
  ['a valid request',                  BASE,                                               'granted'],
  ['a recent vote, without the pause', but({ ...primary(true, 0), pausesAfterVote: false }), 'granted'],
  ['the voter is a replica',           but(voter({ role: 'replica' })),                    'voter-has-no-vote'],
  ['the voter serves no slots',        but(voter({ slotCount: 0 })),                       'voter-has-no-vote'],
  ['a request from a past epoch',      but(request({ currentEpoch: 6 })),                  'request-is-old'],
  ['a second request in the same epoch', but(voter({ lastVoteEpoch: 7 })),                   'already-voted'],
  ['the last vote was in a later epoch', but(voter({ lastVoteEpoch: 8 })),                   'already-voted'],
  ['the candidate is a primary',       but(candidate('primary')),                          'candidate-is-primary'],
  ['the primary is unknown',           but({ primary: null }),                             'primary-unknown'],
  ['the candidate has no known role',  but({ ...candidate('unknown'), primary: null }),    'primary-unknown'],
  ['the primary is up',                but(primary(false, 60_000)),                        'primary-is-up'],
  ['a forced request, primary is up',  but({ ...primary(false, 60_000), ...request({ forced: true }) }), 'granted'],
  ['voted for a sibling 9.999 s ago',  but(primary(true, 9_999)),                          'voted-recently'],
  ['voted for a sibling 10 s ago',     but(primary(true, 10_000)),                         'granted'],
  ['never voted for a sibling',        but(primary(true, -NEVER)),                         'granted'],
  ['a slot has a newer owner',         but({ newerOwner: { slot: 42, configEpoch: 5 } }),  'slot-claim-is-old'],
  // precedence when several reasons apply
  ['already voted, and primary up',    but({ ...voter({ lastVoteEpoch: 7 }), ...primary(false, 0) }), 'already-voted'],
  ['primary up, and voted recently',   but(primary(false, 0)),                             'primary-is-up'],
])('decideVote() returns the expected verdict: %s', (_, ballot, expected) => {
  const verdict = decideVote(ballot);
  expect(verdict.granted ? 'granted' : verdict.refusal.why).toBe(expected);
});

// biome-ignore format: a table
test.each<[VoteRefusal, string]>([
  [{ why: 'request-is-old', requestEpoch: 6, currentEpoch: 7 },               'reqEpoch (6) < curEpoch(7)'],
  [{ why: 'already-voted', epoch: 7 },                                        'already voted for epoch 7'],
  [{ why: 'candidate-is-primary' },                                           'it is a master node'],
  [{ why: 'primary-unknown' },                                                "I don't know its master"],
  [{ why: 'primary-is-up' },                                                  'its master is up'],
  [{ why: 'voted-recently', waitMs: 312 },        "a recent vote for the same shard blocks another for 312 ms"],
  [{ why: 'slot-claim-is-old', slot: 42, ownerEpoch: 5, requestEpoch: 3 },    'slot 42 epoch (5) > reqEpoch (3)'],
])("describeRefusal(%o) returns Redis' log text", (refusal, words) => {
  expect(describeRefusal(refusal)).toBe(words);
});

/** The count of a leader election among five sentinels, in epoch 7. This sentinel has voted for itself. */
import { expect, test } from 'vitest';
import { tally } from '../../src/sentinel/failover/election.js';

// biome-ignore format: a table
test.each([
  ['a majority that reaches the quorum',  2, 'me:7 me:7',      'won'],
  ['a quorum without a majority',         2, 'me:7',           'open'],
  ['a majority without the quorum',       4, 'me:7 me:7',      'open'],
  ['a quorum that exceeds the majority',  4, 'me:7 me:7 me:7', 'won'],
  ['a majority with an earlier vote',     2, 'me:7 me:6',      'open'],
  ['votes that give nobody a majority',   2, 'a:7 b:7 c:7',    'split'],
])('%s (quorum %i, votes %s) leaves the election %s', (_, quorum, votes, outcome) => {
  const peers = Array.from({ length: 4 }, (_, at) => {
    const [leader, epoch] = votes.split(' ')[at]?.split(':') ?? [null, 0];
    return { leader, leaderEpoch: BigInt(epoch) };
  });
  const primary = { quorum, peers, vote: { leader: 'me', epoch: 7n, isSaved: true } };
  expect(tally(primary, 'me', 7n).outcome).toBe(outcome);
});

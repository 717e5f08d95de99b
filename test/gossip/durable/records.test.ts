import { expect, test } from 'vitest';
import { formatMessage, formatSavedShards, parseMessage, parseSavedShards } from '../../../src/gossip/durable/codec.js';
import { judgeVote } from '../../../src/gossip/durable/election.js';

const [A, B, C, S] = ['a', 'b', 'c', '5'].map((letter) => letter.repeat(40));
const RECORD = {
  ...{ shard: S, term: 2, version: 7, primary: A, slotEpoch: 3, inSync: [{ node: A, copy: C }], voters: [A, B] },
  slots: [{ from: 0, to: 99 }],
  transfers: [
    { id: B, job: C, state: 'given', cause: { shard: A, term: 1, version: 4 }, slots: [{ from: 100, to: 100 }] },
  ],
};
const TEXT = `${S} 2 7 ${A} 3 1 ${A} ${C} 2 ${A} ${B} 1 0 99 1 ${B} ${C} given ${A} 1 4 1 100 100`;

test('the shard records in nodes.conf keep their format', () => {
  const saved = { shardId: S, shards: [{ promised: 5, record: RECORD, committed: RECORD }] };
  const line = `1 ${S} 1 5 ${TEXT} 1 ${TEXT}`;
  expect(formatSavedShards(saved)).toBe(line);
  expect(parseSavedShards(line.split(' '))).toEqual(saved);
});

test('a message with a missing, extra or damaged word is rejected', () => {
  const message = { kind: 'ask', record: RECORD, term: 3, isPreVote: true, isForced: false };
  const words = formatMessage(message).split(' ');
  expect(parseMessage(words.join(' '))).toEqual(message);
  expect(parseMessage([...words, '1'].join(' '))).toBeNull();
  for (const i of words.keys()) {
    expect(parseMessage(words.slice(0, i).join(' '))).toBeNull();
    for (const word of ['', '-1', '1.5', 'NaN', '1e+30'])
      expect(parseMessage(words.with(i, word).join(' '))).toBeNull();
  }
});

// biome-ignore format: a table
test.each([
  // term, the candidate's record, pre-vote, forced, the primary is reachable
  [4, [2, 7], false, false, true,  'granted'],
  [3, [2, 7], false, true,  false, 'term-used'],
  [4, [2, 6], false, true,  false, 'record-outdated'],
  [4, [1, 9], false, true,  false, 'record-outdated'],
  [4, [3, 1], true,  false, false, 'granted'],
  [4, [2, 7], true,  false, true,  'primary-reachable'],
  [4, [2, 7], true,  true,  true,  'granted'],
])('a voter that promised term 3 judges term %i with record %j (%s, %s, %s): %s', (term, at, isPreVote, isForced, isUp, verdict) => {
  const request = { term, record: { ...RECORD, term: at[0], version: at[1] }, isPreVote, isForced };
  expect(judgeVote(request, { promised: 3, record: RECORD, committed: null }, isUp)).toBe(verdict);
});

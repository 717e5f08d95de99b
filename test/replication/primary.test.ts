/** The primary's decisions about its replicas: when to start a full sync, timeouts, and ACK counts. */
import { describe, expect, test } from 'vitest';
import {
  countAcks,
  countGood,
  ReplicaState,
  checkTimeout,
  decideFullSync,
  lowestSendOffset,
  type SyncOptions,
} from '../../src/replication/primary.js';

const NOW = 100_000;
const OPTIONS: SyncOptions = { diskless: true, delayMs: 5000, maxReplicas: 0 };

function feed(parts: Partial<ReplicaState> = {}): ReplicaState {
  return Object.assign(new ReplicaState(), { stage: 'waiting', supportsEofMark: true, requestedAt: NOW - 6000 }, parts);
}

const NO_KEYS = { withoutKeys: true, withoutFunctions: false };

describe('decideFullSync', () => {
  // biome-ignore format: a table
  test.each<[string, ReplicaState[], Partial<SyncOptions>, string]>([
    ['no replica is waiting',                [],                                         {},                'none-waiting'],
    ['the delay has passed',                 [feed()],                                   {},                '1 to sockets'],
    ['the delay has not passed',             [feed({ requestedAt: NOW - 4999 })],            {},                'delayed'],
    ['one of two replicas has waited enough', [feed({ requestedAt: NOW }), feed()],           {},                '2 to sockets'],
    ['max-replicas is reached',              [feed({ requestedAt: NOW })],                   { maxReplicas: 1 },     '1 to sockets'],
    ['max-replicas is not reached',          [feed({ requestedAt: NOW })],                   { maxReplicas: 2 },     'delayed'],
    ['the delay is 0',                       [feed({ requestedAt: NOW })],                   { delayMs: 0 },    '1 to sockets'],
    ['diskless sync is off',                 [feed({ requestedAt: NOW })],                   { diskless: false }, '1 to disk'],
    ['one replica lacks EOF support',        [feed({ supportsEofMark: false }), feed()], {},                '2 to disk'],
    ['a new replica lacks EOF support',      [feed({ supportsEofMark: false, requestedAt: NOW })], {},          '1 to disk'],
    ['replicas have different filters',      [feed(), feed({ filter: NO_KEYS })],  {},     '1 to sockets'],
    ['a filter requires a diskless sync',    [feed({ filter: NO_KEYS })],           { diskless: false }, '1 to sockets'],
    ['all replicas have their RDB',          [feed({ stage: 'online' }), feed({ stage: 'sent' })], {}, 'none-waiting'],
  ])('decides whether and how to start a full sync when %s', (_, feeds, options, expected) => {
    const verdict = decideFullSync(feeds, { ...OPTIONS, ...options }, NOW);
    expect(verdict.start ? `${verdict.replicas.length} to ${verdict.target}` : verdict.why).toBe(expected);
  });
});

describe('checkTimeout', () => {
  // biome-ignore format: a table
  test.each<[string, Partial<ReplicaState>, string | null]>([
    ['online, ACK just in time',        { stage: 'online', ackedAt: NOW - 60_000 },                 null],
    ['online, ACK too late',            { stage: 'online', ackedAt: NOW - 60_001 },                 'streaming sync'],
    ['online via SYNC, without ACKs', { stage: 'online', ackedAt: 0, isPrePsync: true },            null],
    ['RDB sent, no ACK since',          { stage: 'sent', ackedAt: NOW - 60_001 },                   'streaming sync'],
    ['loading, making progress',        { stage: 'loading', progressAt: NOW - 60_000 },                null],
    ['loading, stalled',                { stage: 'loading', progressAt: NOW - 60_001 },                'full sync'],
    ['receiving an RDB file',           { stage: 'sending', ackedAt: 0, progressAt: 0, requestedAt: 0 },   null],
    ['waiting for a snapshot',          { stage: 'waiting', ackedAt: 0, progressAt: 0, requestedAt: 0 },   null],
  ])('returns the phase that timed out, or null: %s', (_, parts, expected) =>
    expect(checkTimeout(feed(parts), 60_000, NOW)).toBe(expected),
  );
});

test('countAcks counts only online replicas, and an acknowledged offset never decreases', () => {
  const one = feed({ stage: 'online' });
  const other = feed({ stage: 'online' });
  one.acked(100, NOW);
  one.acked(50, NOW);
  other.acked(80, NOW);
  const all = [one, other, feed({ stage: 'sent', ackedOffset: 1000 })];
  expect([80, 81, 100, 101].map((offset) => countAcks(all, offset))).toEqual([2, 1, 1, 0]);
});

test('countGood counts replicas that sent an ACK within the maximum lag, in whole seconds', () => {
  const all = [0, 9999, 10_000, 10_999, 11_000].map((ms) => feed({ stage: 'online', ackedAt: NOW - ms }));
  expect(countGood(all, 10_000, NOW)).toBe(4);
  const early = (['waiting', 'sending', 'sent'] as const).map((stage) => feed({ stage, ackedAt: NOW }));
  expect(countGood(early, 10_000, NOW)).toBe(1);
});

test('lowestSendOffset returns the offset of the slowest replica', () => {
  expect(lowestSendOffset([feed({ sendOffset: 70 }), feed({ sendOffset: null }), feed({ sendOffset: 50 })], 100)).toBe(
    50,
  );
  expect(lowestSendOffset([], 100)).toBe(100);
});

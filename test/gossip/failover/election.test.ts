/** Truth table for `judgeCandidacy`. Each row varies a replica whose primary has just failed. */

import { expect, test } from 'vitest';
import {
  type Candidacy,
  cantFailoverMessage,
  type Election,
  electionDelay,
  judgeCandidacy,
} from '../../../src/gossip/failover/election.js';
import type { Health } from '../../../src/gossip/node-table.js';

const NOW = 100_000;
const FRESH: Candidacy = {
  role: 'replica',
  noFailover: false,
  primary: { health: 'failed', slotCount: 5461, configEpoch: 3 },
  electsWithoutSlots: false,
  rescue: false,
  data: 'synced',
  halt: null,
  isLoadingSnapshot: false,
  betterSibling: null,
  awaitedSibling: null,
  ahead: 0,
  currentEpoch: 8,
  manual: 'none',
  dataAgeMs: 1000,
  dataAgeLimitMs: 60_000,
  election: null,
  rank: 0,
  delayScale: 1,
  isBestRanked: false,
  isOutbid: false,
  quorum: 2,
  nodeTimeoutMs: 5000,
};
const but = (change: Partial<Candidacy>): Candidacy => ({ ...FRESH, ...change });

/** An election whose delay ended `agoMs` ago. */
function since(agoMs: number, epoch: number | null = null, voters: string[] = []): { election: Election } {
  return {
    election: {
      startsAt: NOW - agoMs,
      rank: 0,
      ahead: 0,
      progressAt: NOW - agoMs,
      epoch,
      claimEpoch: 3,
      votes: new Set(voters),
    },
  };
}
const primary = (health: Health, slotCount: number, configEpoch = 3) => ({
  primary: { health, slotCount, configEpoch },
});
const sibling = (failedForMs: number) => ({ id: 'f', offset: 42, failedForMs });
const JUST_NOW = { election: { ...since(1000).election, progressAt: NOW } };
const SIBLING = 'fellow-has-data';
const AWAITS = { awaitedSibling: 'f' };
const HALT = { command: 'hsetex', error: 'ERR unknown command', offset: 7 };
const ANY_AGE = { dataAgeMs: 1e9, dataAgeLimitMs: Number.POSITIVE_INFINITY };
const UP = primary('ok', 5461);
const SHORT = { nodeTimeoutMs: 100 };

// biome-ignore format: a table
test.each<[string, Candidacy, string]>([
  // case                                    candidacy                                          next step
  ['the primary has just failed',            FRESH,                                             'schedule'],
  ['this node is a primary',                 but({ role: 'primary' }),                          'not-a-replica'],
  ['the primary is unknown',                 but({ primary: null }),                            'primary-unknown'],
  ['the primary is up',                      but(UP),                                           'primary-is-up'],
  ['the primary is only PFAIL',              but(primary('suspected', 1)),                      'primary-is-up'],
  ['the primary has no slots',               but(primary('failed', 0)),                         'primary-has-no-slots'],
  ['automatic failover is disabled',         but({ noFailover: true }),                         'failover-switched-off'],
  ['the replica data is too old',            but({ dataAgeMs: 60_001 }),                        'data-too-old'],
  ['data age exactly at the limit',          but({ dataAgeMs: 60_000 }),                        'schedule'],
  ['the election delay is running',          but(since(-1)),                                    'waiting-for-delay'],
  ['the election delay has elapsed',         but(since(0)),                                     'ask'],
  ['a sibling replica has more data',        but({ ...since(-1), rank: 1 }),                    'yield'],
  ['the rank worsens after the request',     but({ ...since(100, 8), rank: 1 }),                'waiting-for-votes'],
  ['one of two required votes arrived',      but(since(100, 8, ['a'])),                         'waiting-for-votes'],
  ['both required votes arrived',            but(since(100, 8, ['a', 'b'])),                    'promote'],
  ['the votes arrived too late',             but(since(10_001, 8, ['a', 'b'])),                 'election-expired'],
  ['the retry delay has elapsed',            but(since(20_001, 8, ['a'])),                      'schedule'],
  ['short node timeout, 2 s after the delay', but({ ...since(2000, 8, ['a', 'b']), ...SHORT }),     'promote'],
  ['short node timeout, 2.001 s after',      but({ ...since(2001, 8, ['a', 'b']), ...SHORT }),      'election-expired'],
  // a write that could not be applied
  ['the replica loads a snapshot',           but({ isLoadingSnapshot: true, data: 'none' }),    'loading-snapshot'],
  ['it loads a snapshot, with FORCE',        but({ isLoadingSnapshot: true, manual: 'agreed' }), 'loading-snapshot'],
  ['the replica failed to apply a write',    but({ halt: HALT }),                               'replication-halted'],
  ['halted, with no data age limit',         but({ halt: HALT, ...ANY_AGE }),                   'replication-halted'],
  ['halted, and the failover is forced',     but({ halt: HALT, manual: 'agreed' }),             'schedule'],
  // data that is not synced
  ['the replica never synced',               but({ data: 'none' }),                             'never-synced'],
  ['never synced, with no data age limit',   but({ data: 'none', ...ANY_AGE }),                 'schedule'],
  ['data from the previous primary',         but({ data: 'of-shard' }),                         'schedule'],
  ['old data, and a synced sibling',         but({ data: 'of-shard', betterSibling: sibling(0) }), 'fellow-has-data'],
  ['a synced sibling, no data age limit',    but({ ...ANY_AGE, data: 'none', betterSibling: sibling(1) }), SIBLING],
  ['the synced sibling timed out',           but({ data: 'of-shard', betterSibling: sibling(20_000) }), 'schedule'],
  // a sibling that may have more data
  ['the sibling has not won yet',            but({ ...since(9999), ...AWAITS }),                'sibling-goes-first'],
  ['it has had an election timeout',         but({ ...since(10_000), ...AWAITS }),              'ask'],
  ['our data has half its maximum age',      but({ ...since(0), ...AWAITS, dataAgeMs: 30_000 }), 'ask'],
  ['the operator has chosen this replica',   but({ ...since(0), ...AWAITS, manual: 'agreed' }), 'ask'],
  // several primaries failed
  ['two other shards fail over first',       but({ ...since(0), ahead: 2 }),                    'others-go-first'],
  ['earlier failovers stalled for 1 s',      but({ ...since(1000), ahead: 2 }),                 'ask'],
  ['earlier failovers are progressing',      but({ ...JUST_NOW, ahead: 2 }),                    'others-go-first'],
  ['no earlier failover is pending',         but({ ...since(10), ahead: 0 }),                   'ask'],
  ['the current epoch increased',            but({ ...since(100, 8, ['a']), currentEpoch: 9 }), 'election-overtaken'],
  ['a newer epoch, but a quorum of votes',   but({ ...since(100, 8, ['a', 'b']), currentEpoch: 9 }), 'promote'],
  ['a newer epoch, after the timeout',       but({ ...since(10_001, 8, ['a']), currentEpoch: 9 }), 'schedule'],
  ['the claimed config epoch was outdated',  but({ ...since(100, 8), ...primary('failed', 1, 4) }), 'ask-again'],
  // the primary is up but empty
  ['the primary restarted empty',            but({ ...UP, rescue: true }),                      'schedule'],
  ['rescue, with failover disabled',         but({ ...UP, rescue: true, noFailover: true }),    'failover-switched-off'],
  // Valkey's elections
  ['best ranked during the delay',           but({ ...since(-100), isBestRanked: true }),       'ask'],
  ['outbid without a quorum',                but({ ...since(1, 8, ['a']), isOutbid: true }),    'schedule'],
  ['outbid with a quorum',                   but({ ...since(1, 8, ['a', 'b']), isOutbid: true }), 'promote'],
  // manual failover
  ['manual, and the primary is up',          but({ ...UP, manual: 'agreed' }),                  'schedule'],
  ['manual, but not caught up yet',          but({ ...UP, manual: 'wanted' }),                  'primary-is-up'],
  ['manual, with failover disabled',         but({ manual: 'agreed', noFailover: true }),       'schedule'],
  ['manual, with data that is too old',      but({ manual: 'agreed', dataAgeMs: 60_001 }),      'schedule'],
  ['manual, and never synced',               but({ manual: 'agreed', data: 'none' }),           'schedule'],
  ['manual, with failed primaries ahead',    but({ ...since(0), manual: 'agreed', ahead: 9 }),  'ask'],
  ['manual, with a worse rank',              but({ ...since(0), manual: 'agreed', rank: 1 }),   'ask'],
])('judgeCandidacy() returns the expected step: %s', (_, candidacy, expected) => {
  const judgement = judgeCandidacy(candidacy, NOW);
  expect(judgement.next === 'wait' ? judgement.because.why : judgement.next).toBe(expected);
});

test('the election delay grows by one second per replica rank', () => {
  expect(judgeCandidacy(but({ ...since(-1), rank: 2 }), NOW)).toEqual({ next: 'yield', rank: 2, delayMs: 2000 });
});

// biome-ignore format: a table
test.each<[string, Candidacy, number]>([
  ['rank 0',                FRESH,                               750],
  ['rank 2',                but({ rank: 2 }),                    2750],
  ['a short node timeout',  but({ rank: 2, delayScale: 0.2 }),   550],
  ['the best ranked',       but({ isBestRanked: true }),         0],
  ['a manual failover',     but({ rank: 2, manual: 'agreed' }),  0],
])('electionDelay() returns the delay for %s', (_, candidacy, expected) => {
  expect(electionDelay(candidacy, 0.5)).toBe(expected);
});

test('cantFailoverMessage() returns the text that Redis logs, or null', () => {
  expect(cantFailoverMessage({ why: 'election-expired', votes: 1, quorum: 2, retryInMs: 10 })).toBe(
    'Failover attempt expired.',
  );
  expect(cantFailoverMessage({ why: 'primary-is-up' })).toBeNull();
});

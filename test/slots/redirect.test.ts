/**
 * Truth tables for redirection. Each row changes some properties of a request that the node would otherwise execute.
 * Rows that combine several conditions verify the order of the checks.
 */

import { describe, expect, test } from 'vitest';
import type { Endpoint } from '../../src/slots/endpoint.js';
import {
  decideBlockedRedirect,
  decideRedirect,
  describeRedirect,
  type KeyedRequest,
  type SlotView,
} from '../../src/slots/redirect.js';

const SLOT = 7;

/** This node is the primary A. It owns slot 7, B owns slot 8, and slot 9 is unassigned. */
const PRIMARY: SlotView<string> = {
  me: 'A',
  primary: null,
  state: 'ok',
  allowReadsWhenDown: false,
  allowShardChannelsWhenDown: true,
  ownerOf: (slot) => (slot === SLOT ? 'A' : slot === 8 ? 'B' : null),
  migratingTo: () => null,
  importingFrom: () => null,
};
/** This node is R, a replica of A. */
const REPLICA: SlotView<string> = { ...PRIMARY, me: 'R', primary: 'A' };
const DOWN = { ...PRIMARY, state: 'fail' } as const;
const READS_WHEN_DOWN = { ...DOWN, allowReadsWhenDown: true };
const MIGRATING = { ...PRIMARY, migratingTo: () => 'B' };
const TO_MYSELF = { ...PRIMARY, migratingTo: () => PRIMARY.me };
/** This node is importing slot 8 from B. */
const IMPORTING = { ...PRIMARY, importingFrom: () => 'B' };
/** Valkey replicates SETSLOT, so its replicas have open slots too. */
const OPEN_REPLICA = { ...REPLICA, migratingTo: () => 'B', importingFrom: () => 'B' };

const READ: KeyedRequest = {
  slot: SLOT,
  otherSlot: null,
  severalKeys: false,
  countKeys: () => ({ here: 1, missing: 0 }),
  kind: 'ordinary',
  writes: false,
  writesAnything: false,
  asking: false,
  readsFromReplicas: false,
};
const WRITE = { ...READ, writes: true, writesAnything: true };
const ELSEWHERE = { ...READ, slot: 8 };
const UNBOUND = { ...READ, slot: 9 };
const ACROSS = { ...READ, otherSlot: 8, severalKeys: true };
const ASKING = { ...ELSEWHERE, asking: true };
const GONE = { ...READ, countKeys: () => ({ here: 0, missing: 1 }) };
const HALF_GONE = { ...READ, severalKeys: true, countKeys: () => ({ here: 1, missing: 1 }) };
const CHANNEL = { ...READ, kind: 'shard-channel', countKeys: mustNotCount } as const;
const EXEC_WITH_WRITE = { ...READ, writesAnything: true };

function mustNotCount(): never {
  throw new Error('channels are not keys');
}

// biome-ignore format: a table
const CASES: [string, KeyedRequest, SlotView<string>, string][] = [
  ['a read',                                   READ,                                 PRIMARY,         'serve'],
  ['a write',                                  WRITE,                                PRIMARY,         'serve'],
  ['a command without keys',                   { ...READ, slot: null },              DOWN,            'serve'],
  ['a slot of node B',                         ELSEWHERE,                            PRIMARY,         'moved 8 B'],
  ['ASKING for a slot that is not importing',  ASKING,                               PRIMARY,         'moved 8 B'],
  ['an unassigned slot',                       UNBOUND,                              PRIMARY,         'slot-unbound'],
  ['unassigned slot, keys across slots',       { ...UNBOUND, otherSlot: 8 },         PRIMARY,         'slot-unbound'],
  ['keys across slots',                        ACROSS,                               PRIMARY,         'cross-slot 7 8'],
  ['keys across slots, first slot owned by B', { ...ACROSS, slot: 8, otherSlot: 7 }, PRIMARY,         'cross-slot 8 7'],
  ['several keys in one slot',                 { ...READ, severalKeys: true },       PRIMARY,         'serve'],
  // ── the cluster is down ──────────────────────────────────────────────────
  ['cluster down',                             READ,                                 DOWN,            'cluster-down'],
  ['cluster down, a slot of node B',           ELSEWHERE,                            DOWN,            'cluster-down'],
  ['cluster down, keys across slots',          ACROSS,                               DOWN,            'cross-slot 7 8'],
  ['cluster down, unassigned slot',            UNBOUND,                              DOWN,            'slot-unbound'],
  ['cluster down, reads allowed: a read',      READ,                                 READS_WHEN_DOWN, 'serve'],
  ['cluster down, reads allowed: a slot of node B', ELSEWHERE,                            READS_WHEN_DOWN, 'moved 8 B'],
  ['cluster down, reads allowed: a write', WRITE, READS_WHEN_DOWN, 'read-only-when-down'],
  ['cluster down, reads allowed: EXEC with a write', EXEC_WITH_WRITE,                      READS_WHEN_DOWN, 'serve'],
  ['cluster down, a shard channel',            CHANNEL,                              DOWN,            'serve'],
  ['cluster down, shard channels not allowed', CHANNEL, { ...DOWN, allowShardChannelsWhenDown: false }, 'cluster-down'],
  ['cluster down, only reads allowed: a channel',
    CHANNEL, { ...READS_WHEN_DOWN, allowShardChannelsWhenDown: false }, 'cluster-down'],
  // ── slot 7 is migrating to B ─────────────────────────────────────────────
  ['migrating, key exists',                    READ,                                 MIGRATING,       'serve'],
  ['migrating, key missing',                   GONE,                                 MIGRATING,       'ask 7 B'],
  ['migrating, key missing, after ASKING',     { ...GONE, asking: true },            MIGRATING,       'ask 7 B'],
  ['migrating, one of two keys missing',       HALF_GONE,                            MIGRATING,       'try-again 7'],
  ['migrating, both keys missing',             { ...GONE, severalKeys: true },       MIGRATING,       'ask 7 B'],
  ['migrating to itself, key missing',        GONE,                                 TO_MYSELF,       'serve'],
  ['migrating to itself, one of two missing', HALF_GONE,                            TO_MYSELF,       'try-again 7'],
  ['migrating, the MIGRATE command',           { ...HALF_GONE, kind: 'migrate' },    MIGRATING,       'serve'],
  ['migrating, a shard channel',               CHANNEL,                              MIGRATING,       'serve'],
  ['migrating, but a slot of node B',          { ...GONE, slot: 8 },                 MIGRATING,       'moved 8 B'],
  ['migrating, but the cluster is down',       GONE,               { ...MIGRATING, state: 'fail' },     'cluster-down'],
  // ── importing slot 8 from B ──────────────────────────────────────────────
  ['importing, without ASKING',                ELSEWHERE,                            IMPORTING,       'moved 8 B'],
  ['importing, ASKING',                        ASKING,                               IMPORTING,       'serve'],
  ['importing, ASKING, key missing',           { ...ASKING, ...missing(1, 1) },      IMPORTING,       'serve'],
  ['importing, ASKING, one of two keys missing', { ...ASKING, ...missing(2, 1) },      IMPORTING,       'try-again 8'],
  ['importing, ASKING, both keys missing',     { ...ASKING, ...missing(2, 2) },      IMPORTING,       'try-again 8'],
  ['importing, ASKING, both keys exist',       { ...ASKING, ...missing(2, 0) },      IMPORTING,       'serve'],
  ['importing, MIGRATE without ASKING',        { ...ELSEWHERE, kind: 'migrate' },    IMPORTING,       'serve'],
  ['MIGRATE, slot is not being migrated',      { ...ELSEWHERE, kind: 'migrate' },    PRIMARY,         'moved 8 B'],
  ['importing, a channel, ASKING',             { ...CHANNEL, slot: 8, asking: true }, IMPORTING,      'serve'],
  ['importing a slot that this node owns',     READ,                                 IMPORTING,       'serve'],
  // ── this node is a replica of A ──────────────────────────────────────────
  ['a read on a replica',                      READ,                                 REPLICA,         'moved 7 A'],
  ['replica after READONLY',                   readonly(READ),                       REPLICA,         'serve'],
  ['replica after READONLY, a write',          readonly(WRITE),                      REPLICA,         'moved 7 A'],
  ['replica after READONLY, EXEC with write',  readonly(EXEC_WITH_WRITE),            REPLICA,         'moved 7 A'],
  ['replica after READONLY, a slot of node B', readonly(ELSEWHERE),                  REPLICA,         'moved 8 B'],
  ['replica, a shard channel',                 CHANNEL,                              REPLICA,         'serve'],
  ['replica, a shard channel of B',            { ...CHANNEL, slot: 8 },              REPLICA,         'moved 8 B'],
  ['migrating replica, key missing',           GONE,                                 OPEN_REPLICA,    'moved 7 A'],
  ['migrating replica, READONLY, key missing', readonly(GONE),                       OPEN_REPLICA,    'ask 7 B'],
  ['migrating replica, READONLY, MIGRATE',     readonly({ ...WRITE, kind: 'migrate' }), OPEN_REPLICA, 'moved 7 A'],
  ['migrating replica, MIGRATE, key missing',
    readonly({ ...WRITE, ...missing(1, 1), kind: 'migrate' }), OPEN_REPLICA, 'ask 7 B'],
  ['importing replica, ASKING',                ASKING,                               OPEN_REPLICA,    'moved 8 B'],
  ['importing replica, READONLY, ASKING',      readonly(ASKING),                     OPEN_REPLICA,    'serve'],
  ['primary after READONLY',                   readonly(ELSEWHERE),                  PRIMARY,         'moved 8 B'],
];

function missing(keys: number, gone: number): Partial<KeyedRequest> {
  return { severalKeys: keys > 1, countKeys: () => ({ here: keys - gone, missing: gone }) };
}

function readonly(request: KeyedRequest): KeyedRequest {
  return { ...request, readsFromReplicas: true };
}

test.each(CASES)('decideRedirect() returns the expected decision: %s', (_, request, view, expected) => {
  const verdict = decideRedirect(request, view);
  const parts: (string | number)[] = [verdict.serve ? 'serve' : verdict.why];
  if (!verdict.serve && (verdict.why === 'moved' || verdict.why === 'ask')) parts.push(verdict.slot, verdict.to);
  if (!verdict.serve && verdict.why === 'cross-slot') parts.push(verdict.slot, verdict.otherSlot);
  if (!verdict.serve && verdict.why === 'try-again') parts.push(verdict.slot);
  expect(parts.join(' ')).toBe(expected);
});

// biome-ignore format: a table
test.each<[string, number, boolean, SlotView<string>, string]>([
  ['a slot of this node',                7, false, PRIMARY,   'serve'],
  ['a slot of node B',                   8, false, PRIMARY,   'moved'],
  ['a slot being imported',              8, false, IMPORTING, 'serve'],
  ['an unassigned slot',                 9, false, PRIMARY,   'slot-unbound'],
  ['an unassigned slot being imported',  9, false, IMPORTING, 'serve'],
  ['cluster down, although reads are allowed', 7, true,  READS_WHEN_DOWN, 'cluster-down'],
  ['replica, read-only client',          7, true,  REPLICA,   'serve'],
  ['read-only client, a slot of node B', 8, true,  REPLICA,   'moved'],
  ['read-only client, unassigned slot',  9, true,  PRIMARY,   'slot-unbound'],
  ['replica, client may write',          7, false, REPLICA,   'moved'],
])('decideBlockedRedirect() returns the expected decision for %s', (_, slot, canReadHere, view, expected) => {
  const verdict = decideBlockedRedirect(slot, canReadHere, view);
  expect(verdict.serve ? 'serve' : verdict.why).toBe(expected);
});

describe('describeRedirect', () => {
  const endpointOf = (owner: string): Endpoint => ({ host: owner === 'B' ? '10.0.0.2' : '', port: 7002 });

  // biome-ignore format: a table
  test.each<[KeyedRequest, SlotView<string>, string]>([
    [ELSEWHERE,       PRIMARY,         'MOVED 8 10.0.0.2:7002'],
    [READ,            REPLICA,         'MOVED 7 :7002'],
    [GONE,            MIGRATING,       'ASK 7 10.0.0.2:7002'],
    [HALF_GONE,       MIGRATING,       'TRYAGAIN Multiple keys request during rehashing of slot'],
    [ACROSS,          PRIMARY,         "CROSSSLOT Keys in request don't hash to the same slot"],
    [UNBOUND,         PRIMARY,         'CLUSTERDOWN Hash slot not served'],
    [READ,            DOWN,            'CLUSTERDOWN The cluster is down'],
    [WRITE,           READS_WHEN_DOWN, 'CLUSTERDOWN The cluster is down and only accepts read commands'],
  ])('returns the Redis error reply for case %#: %o', (request, view, text) => {
    const verdict = decideRedirect(request, view);
    expect(verdict.serve ? 'served' : describeRedirect(verdict, endpointOf)).toBe(text);
  });
});

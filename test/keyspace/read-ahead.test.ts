/** Prefetching stores the hash and slot of argument 1, and the hash of a collection member, in each request. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { Slice } from '../../src/base/slice.js';
import { NO_EXPIRY, NONE, SET_INTSET, SET_TABLE } from '../../src/keyspace/entry.js';
import { KEYED, ReadAhead } from '../../src/keyspace/read-ahead.js';
import { NO_SLOT, Request } from '../../src/resp/request.js';
import { keySlot } from '../../src/slots/key-slot.js';
import { tries } from '../support/tries.js';
import { newEngine } from './model.js';

const KEYED_BY_ID = Uint8Array.of(KEYED.no, KEYED.read, KEYED.create, KEYED.declared, KEYED.read, KEYED.create);
const STEPS_BY_ID = Uint8Array.of(0, 0, 0, 0, 1, 2);
const MGET = 4;
const MSET = 5;

function requestOf(command: number, args: string[]): Request {
  const request = Request.of(...args);
  request.command = command;
  return request;
}

test('ReadAhead.keys() stores the hash and slot of each key argument, including repeated keys', () => {
  const key = fc.constantFrom('a', 'b', '{a}b', 'key:000000000001', 'key:000000000002', '');
  const anyRequest = fc.tuple(fc.integer({ min: -1, max: 3 }), fc.array(key, { minLength: 1, maxLength: 5 }));
  const engine = newEngine(1);
  const { hasher } = engine;
  const ahead = new ReadAhead(engine);
  fc.assert(
    fc.property(fc.array(anyRequest, { maxLength: 12 }), (drawn) => {
      const batch = drawn.map(([command, args]) => requestOf(command, args));
      ahead.keys(batch, batch.length, KEYED_BY_ID, STEPS_BY_ID, engine.database(0));
      for (const { command, argc, hashed, hash, slot, buf, view, off, len } of batch) {
        expect(hashed).toBe((command === 1 || command === 2) && argc > 1);
        if (!hashed) continue;
        expect(hash).toBe(hasher.hash(buf, view, off[1]!, len[1]!));
        expect(slot).toBe(keySlot(buf, off[1]!, len[1]!));
      }
    }),
    { numRuns: tries(500) },
  );
});

test.each([
  [MGET, ['{a}1', '{a}2', 'a'], true],
  [MGET, ['{a}1', 'b', '{a}2'], false],
  [MSET, ['{a}1', 'b', '{a}2', 'c'], true],
  [MSET, ['{a}1', 'a', 'b'], false],
  [MGET, Array(64).fill('a'), true],
  [MGET, [...Array(64).fill('a'), 'b'], false],
  [MSET, [...Array(128).fill('a'), 'b', 'a'], false],
])('ReadAhead.keys() reports a common slot only if every key is in it (%#)', (command, args, isCommon) => {
  const engine = newEngine(1);
  const request = requestOf(command, ['NAME', ...args]);
  engine.ahead.keys([request], 1, KEYED_BY_ID, STEPS_BY_ID, engine.database(0));
  expect(request.commonSlot).toBe(isCommon ? keySlot(Buffer.from('a'), 0, 1) : NO_SLOT);
  request.restart();
  expect([request.commonSlot, request.hashIndexOf(1)]).toEqual([NO_SLOT, -1]);
});

test('every argument of a multi-key request finds its own key, however many keys were prefetched', () => {
  const engine = newEngine(1);
  const db = engine.database(0);
  const keys = Array.from({ length: 150 }, (_, i) => `{${i % 3}}${'k'.repeat(i * 2)}`);
  const entries = keys.map((key, i) =>
    i % 5 === 0 ? NONE : db.setString(db.find(Request.of('SET', key), 1), Request.of('SET', key), 1, 1, NO_EXPIRY),
  );
  const batch = Array.from({ length: 20 }, (_, k) => requestOf(k % 2 === 0 ? MGET : MSET, ['NAME', ...keys]));
  engine.ahead.keys(batch, batch.length, KEYED_BY_ID, STEPS_BY_ID, db);
  for (const request of batch)
    for (const from of [1, 129]) {
      engine.ahead.keysOf(request, from, STEPS_BY_ID[request.command]!, db);
      expect(request.hashIndexOf(from)).toBe(0);
      expect(keys.map((_, i) => db.peek(request, i + 1))).toEqual(entries);
    }
});

test('ReadAhead.members() precomputes the member hash only for collections that are hash tables', () => {
  const engine = newEngine(2);
  const { hasher, values } = engine;
  const db = engine.database(0);
  const ahead = new ReadAhead(engine);
  const requests = ['big', 'big', 'small', 'none', 'big'].map((key, i) => requestOf(2, ['SADD', key, `m${i}`, 'x']));
  const sets = new Map(['big', 'small'].map((key) => [key, db.create(Request.of('SADD', key), 1, SET_INTSET, 0)]));
  for (const member of ['1', 'a'.repeat(65)]) values.sets.add(sets.get('big')!, Slice.of(member));
  values.sets.add(sets.get('small')!, Slice.of('1'));
  expect(db.kind(sets.get('big')!)).toBe(SET_TABLE);
  ahead.keys(requests, 5, KEYED_BY_ID, STEPS_BY_ID, db);
  ahead.members(requests, 5, Uint8Array.of(0, 0, 2), db);
  expect(requests.map(({ memberArg }) => memberArg)).toEqual([2, 2, 0, 0, 2]);
  for (const { memberArg, memberHash, buf, view, off, len } of requests)
    if (memberArg !== 0) expect(memberHash).toBe(hasher.hash(buf, view, off[2]!, len[2]!));
  requests[0]!.restart();
  expect([requests[0]!.argc, requests[0]!.hashed, requests[0]!.memberArg]).toEqual([0, false, 0]);
});

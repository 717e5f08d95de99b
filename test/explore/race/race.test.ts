import { expect, test } from 'vitest';
import { selectorOf } from '../../../src/explore/race/response.js';
import { mayConflict } from '../../../src/explore/pairs/conflicts.js';
import { judge } from '../../../src/explore/pairs/rule.js';
import { parseBody } from '../../../src/explore/pairs/pattern.js';
import { mismatchOf, SerialOrder } from '../../../src/explore/pairs/serial.js';

const ok = (body, status = 200) => ({ status, body });

/** Judges an action that races itself. */
function verdictOf(runs, raced, alone = [], isStrict = false) {
  const [first, ...others] = runs.map((each) => ({ state: 0, results: [0, 0], ...each }));
  const serial = new SerialOrder(['a', 'a'], first, false);
  for (const each of others) serial.learn(each);
  const expected = { pair: ['a', 'a'], serial: [serial], alone, hasRemoval: false, isStrict };
  return String(judge(expected, { ...first, ...raced }).map(({ outcome }) => outcome));
}

test.each([
  [ok('x'), ok('', 404), 'second winner'],
  [ok({ secret: 'x' }), ok({ secret: null }), 'second winner'],
  [ok({ ok: true }), ok({ ok: false }), 'second winner'],
  [ok({ job: 'job-1' }), ok({ job: 'job-2' }), 'second winner'],
  [ok({ invoiceNumber: 7 }), ok({ invoiceNumber: 8 }), 'second winner'],
  [ok({ messages: ['a'] }), ok({ messages: [] }), 'second winner'],
  [ok({ granted: 100 }), ok({ granted: 0 }), 'second winner'],
  [ok('Welcome'), ok('Sorry, this link was used'), 'second winner'],
  [undefined, 'error: sold out', 'second winner'],
  [1, 0, 'second winner'],
  [ok('x', 201), ok('x'), 'odd reply'],
  [ok({ views: 1, remaining: 1 }), ok({ views: 2, remaining: 0 }), 'odd reply'],
  [ok('Seen 1 times'), ok('Seen 2 times'), 'odd reply'],
  [ok({ price: 1, source: 'db' }), ok({ price: 1, source: 'cache' }), 'odd reply'],
  [ok({ cart: ['a'] }), ok({ cart: ['a', 'a'] }), 'odd reply'],
  [ok({ previous: null }), ok({ previous: 'a' }), 'odd reply'],
  [{}, { n: '1' }, 'odd reply'],
  [ok('x', 201), ok('', 500), 'odd reply'],
])('both callers get %j, and serially the second gets %j: %s', (first, second, verdict) => {
  expect(verdictOf([{ results: [first, second] }], { results: [first, first] })).toBe(verdict);
});

test.each(['ticket', 'invoice', 'remaining', 'cached', 'hits', 'stats'])(
  'a strict verdict ignores the name %s',
  (name) => {
    const strict = (serial, raced) => verdictOf([serial], raced, [], true);
    for (const [first, second] of [
      [7, 8],
      [1, 0],
      [false, true],
      ['db', 'cache'],
    ]) {
      const [a, b] = [ok({ [name]: first }), ok({ [name]: second })];
      expect(strict({ results: [a, b] }, { results: [a, a] })).toBe('second winner');
      expect(strict({ state: a }, { state: b })).toBe('wrong state');
    }
    const stored = (size) => ({ stored: [{ name, type: 'list', size }] });
    expect(strict(stored(1), stored(2))).toBe('wrong count');
  },
);

test.each([
  [{ secret: 'x', remaining: 8 }, 'second winner'],
  [{ secret: null, remaining: 8 }, 'odd reply'],
  [{ busy: true }, 'odd reply'],
])('the second caller gets %j instead of a 404: %s', (body, verdict) => {
  const first = ok({ secret: 'x', remaining: 9 });
  expect(verdictOf([{ results: [first, ok('', 404)] }], { results: [first, ok(body)] })).toBe(verdict);
});

test.each([
  [[201, 201], [201, 409], 'odd reply'],
  [[201, 201], [201, 503], 'odd reply'],
  [[201, 201], [201, 429], 'odd reply'],
  [[401, 401], [401, 429], 'odd reply'],
  [[201, 201], [503, 503], 'status 503,status 503'],
  [[201, 201], [201, 500], 'status 500'],
  [[201, 201], [201, 201], 'wrong state'],
  [[401, 423], [401, 401], 'wrong state'],
])('only one call has an effect, and %j becomes %j: %s', (serial, raced, verdict) => {
  const outcome = (statuses, state) => ({ state, results: statuses.map((status) => ({ status })) });
  const alone = new SerialOrder(['a'], outcome([serial[0]], 1), false);
  expect(verdictOf([outcome(serial, 2)], outcome(raced, 1), [alone, alone])).toBe(verdict);
});

test.each([
  ['random IDs that look like words', ['link:abc', 'link:x7y'], 'link:def', ''],
  ['a second key', ['link:abc', 'link:x7y'], 'link:def link:g8h', 'wrong count'],
  ['a count that varies serially', ['link:1', 'link:1 link:2'], 'link:1 link:2 link:3', ''],
])('stored keys: %s', (_, serial, raced, verdict) => {
  const outcome = (names) => ({ stored: names.split(' ').map((name) => ({ name, type: 'string', size: 1 })) });
  expect(verdictOf(serial.map(outcome), outcome(raced))).toBe(verdict);
});

test.each([
  ['GET a', 'GET a', false],
  ['SET a', 'GET b', false],
  ['EXPIRE a 60', 'EXPIRE a 60', false],
  ['SET a', 'GET a', true],
  ['EXPIRE a 0', 'GET a', true],
  ['EVAL a', 'GET b', true],
  ['KEYS', 'SET b', true],
  ['delete from posts', 'select * from users', false],
  ['delete from users', 'select * from "Posts"', true],
  ['delete from posts', 'select * from users, feed', true],
  ['select pg_advisory_lock(id) from posts', 'select * from users', true],
])('%s and %s may conflict: %s', (a, b, conflicts) => {
  const commands = [a, b].map((text, actor) => {
    const [name, key] = text.toLowerCase().split(' ');
    return /^[a-z]/.test(text)
      ? { actor, statement: text }
      : { actor, name, text, keys: key ? [key] : [], mayWrite: name !== 'get' };
  });
  const tables = new Map(Object.entries({ users: ['users', 'posts'], posts: ['posts'], feed: null }));
  expect(mayConflict(commands, tables)).toBe(conflicts);
});

test.each([
  ['cookies.XSRF-TOKEN', 'a='],
  ["body.//input[@name='csrf']/@value", 'b+&'],
  ['body.//meta[@name="csrf"]/@content', 'c'],
  ["body.//input[@name='other']/@value", undefined],
])('%s selects %s', (part, expected) => {
  const headers = { 'set-cookie': ['s=1', 'XSRF-TOKEN=a%3D; Path=/'] };
  const html = `<meta name=csrf content='c'><input name="q" value="x"><input\n value="b&#x2B;&amp;" name="csrf" />`;
  expect(selectorOf(part)({ status: 200, headers, text: html })).toBe(expected);
});

test.each([
  ['IDs that skip', [1, 2], [4, 2], 9, true],
  ['a wrong count beside them', [1, 2], [4, 2], 8, false],
  ['one ID for two rows', [1, 2], [2, 2], 9, false],
  ['two IDs for one row', [1, 1], [1, 2], 9, false],
])('a sequence is told from other numbers: %s', (_, serialIds, racedIds, stock, passes) => {
  const outcome = (ids, state, gap = 0) => ({ state, results: ids.map((id) => ({ location: `/v1/a/${id + gap}` })) });
  const serial = new SerialOrder(['a', 'a'], outcome(serialIds, 9), false);
  serial.learnIds(outcome(serialIds, 9, 101), 101);
  expect(mismatchOf(['a', 'a'], [serial], outcome(racedIds, stock)) === null).toBe(passes);
});

test('truncated JSON of 1 MB stays text, and an unquoted 64-bit ID becomes a string', () => {
  const truncated = `{"a":"${'\\"'.repeat(500_000)}`;
  expect(parseBody(truncated) === truncated).toBe(true);
  expect(parseBody('["\\"1234567890123456789", 1234567890123456789]')).toEqual([
    '"1234567890123456789',
    '1234567890123456789',
  ]);
});

import { expect, test } from 'vitest';
import { selectorOf } from '../../src/cli/race/response.js';
import { recounted } from '../../src/cli/race/tolerance.js';
import { mismatchOf, SerialOrder } from '../../src/embed/explore/pairs/serial.js';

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

test('only the count of a list may come from the other serial order', () => {
  const page = (items, total, balance = items.length) => ({ body: { items, meta: { total }, balance } });
  const serial = [page([], 0), page(['a'], 1)];
  expect(recounted(page([], 1), serial)).toContainEqual(serial[0]);
  expect(recounted(page(['a'], 0), serial)).toContainEqual(serial[1]);
  for (const wrong of [page([], 2), page([], 0, 1)]) expect(recounted(wrong, serial)).not.toContainEqual(serial[0]);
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

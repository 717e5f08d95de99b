/** The replies to particular paths are in test/golden/replies/json.txt. These tests cover any path, and the limits. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { parsePath } from '../../../src/modules/json/document/path-parser.js';
import { tries } from '../../support/tries.js';
import { JsonFixture } from './fixture.js';

const fixture = new JsonFixture();
const document = fixture.parse('{"a":[1,2.5,{"a":"text","b":[null,true]}],"b":{"a":{"a":1}},"1":""}');

test('any sequence of path tokens gives matches or a syntax error inside the path', () => {
  const tokens = [...'$@.[]()*?,:"\' -\\1ab', '..', '.a', '[?(', ')]', '[0]', '==', '=~', '<', '&&', '||', '"a"', 'é'];
  const property = fc.property(fc.array(fc.constantFrom(...tokens), { maxLength: 10 }), (parts) => {
    const result = fixture.query(document, parts.join(''));
    if (typeof result !== 'string') return;
    const [, position, before] = /^Error occurred on position (\d+), "(.*) (?:---->>>>|<<<<----)/s.exec(result) ?? [];
    expect(before).toHaveLength(Number(position));
    expect(result).toMatch(/expected one of the following: .+\.$/);
  });
  fc.assert(property, { numRuns: tries(200_000, 2000) });
});

test('the path to any value finds exactly that value', () => {
  const property = fc.property(fc.jsonValue({ stringUnit: 'binary' }), fc.infiniteStream(fc.nat()), (root, choices) => {
    let value: unknown = JSON.parse(JSON.stringify(root));
    let path = '$';
    while (typeof value === 'object' && value !== null && Object.keys(value).length > 0) {
      const entries = Object.entries(value);
      const [name, child] = entries[choices.next().value % entries.length];
      path += Array.isArray(value) ? `[${name}]` : `['${name.replace(/['\\]/g, '\\$&')}']`;
      value = child;
    }
    const s = fixture.parse(JSON.stringify(root));
    expect((fixture.query(s, path) as string[]).map((text) => JSON.parse(text))).toEqual([value]);
    fixture.json.trees.release(s);
  });
  fc.assert(property, { numRuns: tries(20_000, 300) });
});

test.each([
  ['256 selectors', (n: number) => `$${'.a'.repeat(n)}`, 256],
  ['8 nested filters', (n: number) => `$${'[?@'.repeat(n)}${']'.repeat(n)}`, 8],
  ['64 nested parentheses', (n: number) => `$[?${'('.repeat(n)}@${')'.repeat(n)}]`, 64],
])('a path may have %s', (limit, pathOf, count) => {
  expect(parsePath(pathOf(count)).error).toBeNull();
  for (const n of [count + 1, 10_000]) expect(parsePath(pathOf(n)).error).toBe(`ERR the path has more than ${limit}`);
});

test('a path may have 64 KiB', () => {
  expect(fixture.query(document, `$.${'a'.repeat(65_534)}`)).toEqual([]);
  expect(fixture.query(document, `$.${'a'.repeat(65_535)}`)).toBe('ERR the path is longer than 65536 bytes');
});

test('the deepest path on the deepest document does not overflow the stack', () => {
  const deep = fixture.parse(`${'['.repeat(126)}{"x":1}${']'.repeat(126)}`);
  const descend = `..x${'[?1]'.repeat(25)}`;
  expect(fixture.query(deep, `$${`${descend}[?$`.repeat(8)}..x${']'.repeat(8)}`)).toEqual(['1']);
});

test('a path that needs exponential work is refused, and the next query is not affected', () => {
  const deep = fixture.parse(`${'['.repeat(100)}${']'.repeat(100)}`);
  expect(fixture.query(deep, `$${'..*'.repeat(20)}.x`)).toBe('ERR the path needs too many steps for this document');
  expect(fixture.query(deep, `$${'[0]'.repeat(99)}`)).toEqual(['[]']);
});

test('a pattern that makes a backtracking engine run for years ends at once', () => {
  const s = fixture.parse(`["${'a'.repeat(200)}!","aaa"]`);
  expect(fixture.query(s, '$[?(@ =~ "^(a+)+$")]')).toEqual(['"aaa"']);
});

test('a regular expression sees characters, not bytes, and can use backslashes', () => {
  const s = fixture.parse('["é","ab","x7"]');
  expect(fixture.query(s, '$[?(@ =~ "^.$")]')).toEqual(['"é"']);
  expect(fixture.query(s, '$[?(@ =~ "\\\\d")]')).toEqual(['"x7"']);
});

test.each(['a'.repeat(1025), 'a{1000}'.repeat(11)])('a huge regular expression is refused (%#)', (pattern) => {
  expect(fixture.query(document, `$..[?(@ =~ "${pattern}")]`)).toMatch(/^ERR the regular expression has more than/);
});

/** The cost of `=~` filters: how often a pattern is compiled, and what it adds to the steps of a query. */
import { createRequire } from 'node:module';
import { afterEach, expect, test, vi } from 'vitest';
import { regexCompiler } from '../../../src/server/regex-engine.js';
import { JsonFixture } from './fixture.js';

const TOO_COMPLEX = 'ERR the path needs too many steps for this document';
const anyOf = (count: number, patternOf: (i: number) => string) =>
  `$[?(${Array.from({ length: count }, (_, i) => `@ =~ "${patternOf(i)}"`).join(' || ')})]`;

function counting() {
  const compile = vi.fn(regexCompiler());
  return { compile, fixture: new JsonFixture(compile) };
}

afterEach(() => vi.restoreAllMocks());

test.each([1, 17, 200])('a query compiles each of %i patterns once, however much text it searches', (count) => {
  const { compile, fixture } = counting();
  const texts = Array.from({ length: Math.ceil(1000 / count) }, () => 'some text '.repeat(10));
  const s = fixture.parse(JSON.stringify([...texts, 'x0y']));
  const path = anyOf(count, (i) => `x${i}[yz]`);
  expect(fixture.query(s, path)).toEqual(['"x0y"']);
  expect(fixture.query(s, path)).toEqual(['"x0y"']);
  expect(compile).toHaveBeenCalledTimes(count);
});

test('compiling counts toward the step limit, also if an earlier query compiled the pattern', () => {
  const fixture = new JsonFixture();
  const s = fixture.parse('["b"]');
  const large = (i: number) => `${i}${'a{1000}'.repeat(9)}`;
  expect(fixture.query(s, anyOf(13, large))).toEqual([]);
  expect(fixture.query(s, anyOf(14, large))).toBe(TOO_COMPLEX);
  expect(fixture.query(s, anyOf(14, large))).toBe(TOO_COMPLEX);
});

test('a pattern from the document is charged once', () => {
  const fixture = new JsonFixture();
  const s = fixture.parse(JSON.stringify(Array.from({ length: 500 }, () => ({ text: 'b', pattern: 'a{1000}' }))));
  expect(fixture.query(s, '$[?(@.text =~ @.pattern)]')).toEqual([]);
});

test("a long search drops the automaton's states, which re2js would keep on the heap", () => {
  const compile = vi.spyOn(createRequire(import.meta.url)('re2js').RE2JS, 'compile');
  const fixture = new JsonFixture();
  const statesAfter = (text: string) => {
    fixture.query(fixture.parse(`["${text}"]`), '$[?(@ =~ "[ab]*a[ab]{4}[cd]")]');
    return compile.mock.results[0].value.re2Input.dfa.stateCount;
  };
  expect(statesAfter('abbabaaabbc')).toBeGreaterThan(0);
  expect(statesAfter('abbabaaabb'.repeat(4000))).toBe(0);
});

/**
 * Checks the lab's table of rules against the source and docs/learn/EXPLAIN.md. The compiler checks that it is
 * complete.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { readDeciders } from '../../../scripts/rule-code.mjs';
import { DECIDERS, RULES, type Rule } from '../../../src/learn/lab/rules/reasons.js';

const rows = Object.entries(RULES).flatMap(([subject, rules]) =>
  Object.entries(rules as Record<string, Rule>).map(([reason, rule]) => ({ subject, reason, rule })),
);
const code = await readDeciders();

test('every decision function exists in its file and is used by a rule', () => {
  for (const name of Object.keys(DECIDERS)) expect(code[name]?.text).toMatch(new RegExp(`function ${name}[(<]`));
  expect([...new Set(rows.map(({ rule }) => rule[0]))].sort()).toEqual(Object.keys(DECIDERS).sort());
});

test('the extracted source of a function starts at its doc comment and has the right line number', () => {
  const { file, line, text } = code.decideVote!;
  expect(text).toMatch(/^\/\*\*\n( \*.*\n)+export function decideVote\([\s\S]*\n}$/);
  expect(
    readFileSync(file, 'utf8')
      .split('\n')
      .slice(line - 1)
      .join('\n')
      .startsWith(text),
  ).toBe(true);
});

describe('the source of the decision function contains the reason code', () => {
  const judged = rows.filter(({ subject }) => ['candidacy', 'vote', 'migration'].includes(subject));
  test.each(judged)('$subject: $reason', ({ reason, rule }) => expect(code[rule[0]]?.text).toContain(reason));
});

test('docs/learn/EXPLAIN.md lists every reason code', () => {
  const manual = readFileSync('docs/learn/EXPLAIN.md', 'utf8');
  expect(rows.map(({ reason }) => reason).filter((reason) => !manual.includes(`\`${reason}\``))).toEqual([]);
});

import { readFileSync } from 'node:fs';
import { assert, describe, expect, it } from 'vitest';
import { ANSWER_TYPES } from '../../../src/learn/exercises/answer-types.js';
import { EXERCISES } from '../../../src/learn/exercises/catalogue.js';
import { compile } from '../../../src/learn/exercises/compile.js';
import { grade } from '../../../src/learn/exercises/grade.js';
import { SITUATIONS } from '../../../src/learn/exercises/situations/table.js';
import { EXERCISE_NAMES } from '../../../src/learn/exercises/types.js';
import { LESSONS } from '../../../src/learn/lessons/table.js';
import { sourceOf } from './answers.js';
import { expectReplay, open } from './replay.js';

describe('the catalogue', () => {
  it('lists every exercise in the order of its lesson', () => {
    const inCourse = LESSONS.flatMap(({ name }) => EXERCISES.filter(({ lesson }) => lesson === name));
    expect(inCourse).toEqual(EXERCISES);
    expect(inCourse.map(({ name }) => name)).toEqual(EXERCISE_NAMES);
  });

  it.each(EXERCISES)('has a link to $name in TEACHING.md', ({ name, title, lesson }) => {
    const at = LESSONS.findIndex((one) => one.name === lesson);
    expect(readFileSync(new URL('../../../docs/learn/TEACHING.md', import.meta.url), 'utf8')).toContain(
      `[${title}](http://127.0.0.1:8379/#exercise=${name}) | ${at + 1}. ${LESSONS[at]!.title} |`,
    );
  });

  it.each(EXERCISE_NAMES)('has distinct titles for the situations of %s', (name) => {
    expect(new Set(SITUATIONS[name].map(({ title }) => title)).size).toBe(SITUATIONS[name].length);
  });
});

describe('compile', () => {
  it.each([
    'const seven = () => 7;\nconst keySlot = () => seven() // no newline',
    '\ufeffexport function keySlot() {\r\n  return 7;\r\n}\r\n',
    'export default function keySlot() { return 7; }',
    'const keySlot = () => 7;\nexport { keySlot };',
    '#!/usr/bin/env node\nfunction keySlot() { return 7; }\nmodule.exports = { keySlot };',
  ])('accepts %j', (source) => {
    const rule = compile('slot', source);
    assert(typeof rule === 'function');
    expect(rule({})).toBe(7);
  });
});

describe('grade', () => {
  it('passes a rule that differs from ours, with progress and the differences', () => {
    const seen = new Set<string>();
    const verdict = grade('collision', sourceOf('collision', 'myId > otherId'), {
      onProgress: ({ situations }) => seen.add(situations.map(({ status }) => status).join()),
    });
    assert(verdict.outcome === 'passed');
    expect(verdict.differences).toContainEqual({
      question: expect.stringContaining('myId'),
      yours: 'true',
      ours: 'false',
    });
    expect([...seen].slice(1)).toEqual(['running,not-run,not-run', 'passed,running,not-run', 'passed,passed,running']);
  });

  it('starts with the requested situation, and replays even random answers', () => {
    const verdict = grade('slot', sourceOf('slot', 'Math.floor(Math.random() * 5000)'), { startWith: 'Empty tags' });
    assert(verdict.outcome === 'failed');
    expect(verdict.situations[0]).toEqual({ title: 'Empty tags', status: 'failed' });
    expect(verdict.link).not.toContain('random');
    expectReplay(verdict);
  });

  it.each([
    ['function keySlot() {', 'syntax', /brackets are paired/],
    ['', 'no-function', /named keySlot/],
    ['throw "\\x1b[2J"', 'exception', /threw '\\u\{1b\}\[2J' while/],
    ['function keySlot() {\n  return kye;\n}', 'exception', /kye is not defined" on line 2 for \{ key: 'a' \}/],
    ['const keySlot = () => keySlot()', 'exception', /call stack/],
    ['const keySlot = ({ crc16 }) => crc16(1)', 'exception', /crc16 takes a string, not 1" on line 1/],
    ['function keySlot() {}', 'return-type', /returned undefined .* an integer from 0 to 16383/],
    ['const keySlot = () => 16384', 'return-type', /returned 16384/],
    ['const keySlot = async () => 1', 'return-type', /returned a promise/],
  ])('explains the fault in %j', (source, kind, message) => {
    expect(grade('slot', source)).toMatchObject({ outcome: 'error', kind, message: expect.stringMatching(message) });
  });

  it.each([
    ['slot', 'function keySlot(key, crc16) { return crc16(key); }', true],
    ['slot', 'const keySlot = key => key.length', true],
    ['collision', 'const shouldBump = (a, b) => false', true],
    ['slot', 'function keySlot(inputs) { return inputs.key.length; }', false],
    ['slot', 'function keySlot({ key }, unused) { return Number(key); }', false],
    ['slot', 'const keySlot = () => Number(key)', false],
  ])('in %s, the verdict on %j has a hint about the signature: %s', (name, source, hasHint) => {
    const { functionName } = EXERCISES.find((exercise) => exercise.name === name);
    const { message, harm = message } = grade(name, source.replace('shouldBump', functionName));
    expect(harm.includes(`need braces: ${functionName}({ `)).toBe(hasHint);
  });

  it.each([
    ['8000', '50'],
    ['8000', '1000'],
    ['30001', '250'],
  ])('passes a client that gives up after %s ms and waits %s ms between attempts', (limit, wait) => {
    const source = sourceOf('client', ['15000', limit]).replace(/waitMs: \d+/, `waitMs: ${wait}`);
    expect(grade('client', source)).toMatchObject({ outcome: 'passed' });
  });

  it('reports an exception inside a node', () => {
    expect(grade('collision', sourceOf('collision', 'null.id'))).toMatchObject({ kind: 'exception' });
  });

  it.each(['retry', { action: 'again' }, { action: 'retry', wait: 1 }, { action: 'retry', waitMs: -1 }])(
    'rejects the client step %j',
    (step) => expect(ANSWER_TYPES.client.encode(step)).toBeNull(),
  );
});

describe('the link of a failed run', () => {
  it('keeps its answers after a new action, and CLUSTER EXPLAIN names the refusal', () => {
    const verdict = grade('vote', sourceOf('vote', 'false'));
    assert(verdict.outcome === 'failed');
    const { playback } = open(verdict.link);
    playback.act(100, { kind: 'kill', node: '7006' });
    expect(JSON.stringify(playback.ask(4000, { about: 'node', node: '7002', other: '7004' }))).toContain(
      'exercise-rule',
    );
  });

  it.each([
    ['exercise=constructor', 'there is no exercise'],
    ['answers=1:1', 'must name its exercise'],
    ['exercise=vote/answers=1:2', '2 is not an answer'],
    ['exercise=vote/answers=1:0,1:1', 'two answers'],
    ['exercise=vote/answers=1:true', 'is not the number of a question'],
    ['exercise=vote/proxy=yes', 'no lesson, sentinels or proxy'],
  ])('is refused with %s', (fields, message) => {
    expect(() => open(`v1/seed=1/primaries=3/${fields}/atMs=0`)).toThrow(message);
  });
});

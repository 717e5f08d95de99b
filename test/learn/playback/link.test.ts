/** Tests that every scenario can be encoded as a lab link and decoded again, and that malformed links are rejected. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { linkOf, readLink } from '../../../src/learn/playback/link.js';
import type { Action, Scenario } from '../../../src/learn/playback/types.js';
import { tries } from '../../support/tries.js';

const SCENARIO: Scenario = {
  seed: 4711,
  primaries: 3,
  replicasEach: 1,
  loners: 0,
  clients: 2,
  conf: [],
  lesson: null,
  steps: [],
};

const node = fc.integer({ min: 7000, max: 7099 }).map(String);
const nodes = fc.array(node, { maxLength: 5 });
const moment = fc.double({ min: 0, max: 86_400_000, noNaN: true }).map((ms) => ms + 0);
const visible = fc
  .string({ unit: 'grapheme', maxLength: 30 })
  .filter((line) => !/\p{Cc}/u.test(line) && line.normalize() !== '');
const slots = fc.tuple(fc.nat(16_383), fc.nat(16_383)).map(([a, b]) => [Math.min(a, b), Math.max(a, b)] as const);

const action: fc.Arbitrary<Action> = fc.oneof(
  fc.record({ kind: fc.constantFrom('kill', 'start', 'pause', 'resume'), node }),
  fc.record({ kind: fc.constantFrom('cut', 'mend'), from: nodes, to: nodes }),
  fc.record({ kind: fc.constant('delay'), from: node, to: node, ms: moment }),
  fc.record({ kind: fc.constant('lose'), from: node, to: node, share: fc.double({ min: 0, max: 1, noNaN: true }) }),
  fc.record({ kind: fc.constant('clock'), node, byMs: fc.integer({ min: -9_999_999, max: 9_999_999 }) }),
  fc.record({ kind: fc.constant('disk'), node, isFull: fc.boolean() }),
  fc.constant({ kind: 'add' } as const),
  fc.record({ kind: fc.constant('move'), from: node, to: node, slots }),
  fc.record({ kind: fc.constant('failover'), node, how: fc.constantFrom('PLAIN', 'FORCE', 'TAKEOVER') }),
  fc.record({ kind: fc.constantFrom('type', 'visit'), node, line: visible }),
  fc.record({ kind: fc.constant('clients'), count: fc.nat(100) }),
);

const scenario: fc.Arbitrary<Scenario> = fc.record({
  seed: fc.nat(0xffff_ffff),
  primaries: fc.nat(5),
  replicasEach: fc.nat(2),
  loners: fc.nat(5),
  clients: fc.nat(100),
  conf: fc.array(visible, { maxLength: 3 }),
  lesson: fc.option(fc.constantFrom('failover', 'split-brain')),
  steps: fc
    .array(fc.record({ atMs: moment, action: action }), { maxLength: 10 })
    .map((steps) => steps.sort((a, b) => a.atMs - b.atMs)),
});

/**
 * Matches a link that needs no escaping in a shell, a URL fragment or a chat message, and does not end in punctuation.
 */
const PLAIN = /^[\w%.:,/=+-]*\w$/;

describe('lab links', () => {
  test('readLink() restores any scenario that linkOf() encoded', () => {
    fc.assert(
      fc.property(scenario, moment, (sent, atMs) => {
        const link = linkOf(sent, atMs);
        expect(link).toMatch(PLAIN);
        expect(readLink(link)).toEqual({ scenario: sent, atMs });
        expect(readLink(new URL(`http://127.0.0.1:8000/?a#${link}`).href)).toEqual({ scenario: sent, atMs });
      }),
      { numRuns: tries(200) },
    );
  });

  test('linkOf() produces the documented human-readable format', () => {
    const steps: Scenario['steps'] = [
      { atMs: 5000, action: { kind: 'kill', node: '7001' } },
      { atMs: 9000, action: { kind: 'cut', from: ['7002', '7005'], to: ['7003'] } },
      { atMs: 9500.5, action: { kind: 'type', node: '7002', line: 'SET user:1 "x_y"' } },
    ];
    expect(linkOf({ ...SCENARIO, lesson: 'failover', conf: ['maxmemory 10mb'], steps }, 12_500)).toBe(
      'v1/seed=4711/primaries=3/replicasEach=1/clients=2/conf=maxmemory_10mb/lesson=failover/' +
        'steps=5000:kill:7001,9000:cut:7002+7005:7003,9500.5:type:7002:SET_user%3A1_%22x%5Fy%22/atMs=12500',
    );
  });

  test('a lone surrogate is encoded as U+FFFD', () => {
    const steps: Scenario['steps'] = [{ atMs: 0, action: { kind: 'visit', node: '7001', line: 'GET \ud800' } }];
    expect(readLink(linkOf({ ...SCENARIO, steps }, 0))).toMatchObject({
      scenario: { steps: [{ action: { line: 'GET \ufffd' } }] },
    });
  });

  // biome-ignore format: a table
  test.each([
    // link                                                expected error
    ['',                                                   'it does not begin with v1/'],
    ['http://127.0.0.1:8000/',                             'it does not begin with v1/'],
    ['v2/seed=1/primaries=3/atMs=0',                       'it was created by another version of sextet'],
    ['v1/primaries=3/atMs=0',                              'the field seed is missing'],
    ['v1/seed=1/primaries=3',                              'the field atMs is missing'],
    ['v1/seed=1/seed=1/primaries=3/atMs=0',                'the field "seed" is unknown or repeated'],
    ['v1/seed=1/constructor=3/atMs=0',                     'the field "constructor" is unknown or repeated'],
    ['v1/seed=4294967296/primaries=3/atMs=0',              'seed: "4294967296" is not an integer from 0 to 4294967295'],
    ['v1/seed=1=2/primaries=3/atMs=0',                     'seed: "1=2" is not an integer from 0 to 4294967295'],
    ['v1/seed=/primaries=3/atMs=0',                        'seed: "" is not an integer from 0 to 4294967295'],
    ['v1/seed=1/primaries=16/replicasEach=1/atMs=0',       'it has more than 30 nodes'],
    ['v1/seed=1/primaries=30/steps=0:add/atMs=0',          'it has more than 30 nodes'],
    ['v1/seed=1/primaries=3/atMs=86400001',                'atMs: "86400001" is not a number from 0 to 86400000'],
    ['v1/seed=1/primaries=3/atMs=-1',                      'atMs: "-1" is not a number from 0 to 86400000'],
    ['v1/seed=1/primaries=3/conf=%/atMs=0',                'conf: "%" is not a line of text'],
    ['v1/seed=1/primaries=3/conf=%FF/atMs=0',              'conf: "%FF" is not a line of text'],
    ['v1/seed=1/primaries=3/conf=%1B%5B2J/atMs=0',         'conf: "%1B%5B2J" is not a line of text'],
    ['v1/seed=1/primaries=3/conf=<b>/atMs=0',              'it contains invalid characters'],
    ['v1/seed=1/primaries=3/lesson=/atMs=0',               'lesson: "" is not a name'],
    ['v1/seed=1/primaries=3/steps=5:kill/atMs=0',          'steps: "5:kill" is not a valid step: kill takes 1 argument(s)'],
    ['v1/seed=1/primaries=3/steps=5:toString:7001/atMs=0', /^steps: "toString" is not one of kill, start, /],
    ['v1/seed=1/primaries=3/steps=x:kill:7001/atMs=0',     'steps: "x" is not a number from 0 to 86400000'],
    ['v1/seed=1/primaries=3/steps=5:disk:7001:1/atMs=0',   'steps: "1" is not yes or no'],
    ['v1/seed=1/primaries=3/steps=5:move:1:2:9-3/atMs=0',  'steps: "9-3" is not a range of slots'],
    ['v1/seed=1/primaries=3/steps=5:add,4:add/atMs=0',     'its steps are not in chronological order'],
  ])('readLink() rejects "%s"', (link, text) => {
    const { wrong } = { wrong: '', ...readLink(link) };
    const start = 'Invalid link: ';
    expect(wrong.slice(0, start.length)).toBe(start);
    expect(wrong.slice(start.length, -1)).toMatch(typeof text === 'string' ? exactly(text) : text);
  });

  test('readLink() rejects a link that is too long', () => {
    const wrong = 'Invalid link: it is longer than 60000 characters.';
    expect(readLink(`v1/seed=1/conf=${'a'.repeat(60_000)}`)).toEqual({ wrong });
  });

  test('readLink() either parses arbitrary input or returns a printable error message', () => {
    const valid = fc.tuple(scenario, moment).map(([one, atMs]) => linkOf(one, atMs));
    const mutated = fc
      .tuple(valid, fc.nat(), fc.nat(5), fc.constantFrom('', '%', '=', '/', ',', ':', '-', '9', '\0'))
      .map(
        ([link, at, gone, extra]) => link.slice(0, at % link.length) + extra + link.slice((at % link.length) + gone),
      );
    fc.assert(
      fc.property(fc.oneof(mutated, fc.string(), fc.string({ unit: 'binary' })), (text) => {
        const read = readLink(text);
        if ('wrong' in read) expect(read.wrong).toMatch(/^Invalid link: [^\p{Cc}]+\.$/u);
        else expect(readLink(linkOf(read.scenario, read.atMs))).toEqual(read);
      }),
      { numRuns: tries(400) },
    );
  });
});

function exactly(text: string): RegExp {
  return new RegExp(`^${text.replace(/[.*+?^$()[\]\\|]/g, '\\$&')}$`);
}

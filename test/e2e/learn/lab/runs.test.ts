/**
 * Runs seeded failovers and commands of each group in a browser. The browser has a different Buffer
 * implementation, but the nodes must send the same bytes at the same times as under Node.
 */
import type { Page } from 'playwright-core';
import { beforeAll, expect, test } from 'vitest';
import { THREE_PRIMARIES } from '../../../../src/learn/lessons/helpers.js';
import { linkOf } from '../../../../src/learn/playback/link.js';
import type { Scenario, Step } from '../../../../src/learn/playback/types.js';
import { seeds } from '../../../support/tries.js';
import { expectSameUnderNode, follow, inBrowser, moment, press, underNode } from './gestures.js';

const SIX: Scenario = { ...THREE_PRIMARIES, replicasEach: 1, clients: 2, lesson: null, steps: [] };

const FAULTS: readonly Step[] = [
  { atMs: 200, action: { kind: 'lose', from: '7002', to: '7003', share: 0.1 } },
  { atMs: 1000, action: { kind: 'kill', node: '7001' } },
  { atMs: 7000, action: { kind: 'start', node: '7001' } },
];

/** Few enough that the console shows all of them. */
const LINES = [
  'SET {b}s grüß',
  'GET {b}s',
  'INCRBYFLOAT {b}f 1.5e3',
  'HSET {b}h a 1',
  'RPUSH {b}l 3 1 2',
  'SORT {b}l',
  'ZINCRBY {b}z 0.1 a',
  'XADD {b}x * a 1',
  'PFADD {b}p a b c',
  'GEOADD {b}g 13.4 52.5 Berlin',
  'BITFIELD {b}b INCRBY i64 0 -5',
  'DUMP {b}x',
  `EVAL "return cjson.encode({redis.call('incr', KEYS[1])})" 1 {b}n`,
  `FUNCTION LOAD "#!lua name=l\\nredis.register_function('f', function() return 7 end)"`,
  'FCALL f 0',
  'ACL SETUSER ada on >secret',
  'CONFIG SET appendonly yes',
  'COMMAND DOCS SET',
  'CLUSTER SHARDS',
];

inBrowser('runs in the browser', (lab) => {
  let page: Page;
  beforeAll(async () => {
    page = await lab().open();
  });

  test.each(seeds(10, 2))('seed %i gives the same checksum as in Node.js', async (seed) => {
    const scenario = { ...SIX, seed, steps: FAULTS };
    const atMs = 10_000 + seed; // a distinct time shows that this run has replaced the last one
    await follow(page, linkOf(scenario, atMs));
    await moment(page, `${(atMs / 1000).toFixed(3)} s`).waitFor();
    expect(await expectSameUnderNode(page)).toEqual(scenario);
  });

  test('commands from every group, including scripts, get the same replies in the browser and Node.js', async () => {
    const scenario: Scenario = {
      ...SIX,
      steps: LINES.map((line) => ({ atMs: 0, action: { kind: 'type', node: '7001', line } })),
    };
    const answers = underNode(scenario)
      .view(999)
      .marks.flatMap(({ kind, text }) => (kind === 'answer' ? [text] : []));
    expect(answers.filter((text) => !text.startsWith('(error)'))).toHaveLength(LINES.length);
    await follow(page, linkOf(scenario, 999));
    await page.getByText('7001> CLUSTER SHARDS').waitFor();
    await press(page, '1');
    await page.getByRole('log').waitFor();
    expect(await page.getByRole('log').locator('.answer').allTextContents()).toEqual(answers);
    await expectSameUnderNode(page);
  });
});

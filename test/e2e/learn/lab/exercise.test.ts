/** Solves exercises in the page, as `sextet lab` serves it and as a static site does. */
import type { Locator, Page } from 'playwright-core';
import { preview } from 'vite';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { MAX_CALL_MS } from '../../../../src/learn/lab/grader.js';
import { EXERCISES } from '../../../../src/learn/exercises/catalogue.js';
import { SOLUTIONS } from '../../../../src/learn/exercises/solutions.js';
import { delayFormation } from '../../../learn/exercises/answers.js';
import { SYNTAX_ERRORS } from '../../../learn/exercises/syntax-errors.js';
import { codeIn, editor, replaceCode, verdict } from './editor.js';
import { button, expectSameUnderNode, inBrowser, moment, node, press } from './gestures.js';

const THREE = '#v1/seed=1/primaries=3';
const PAUSED = `${THREE}/atMs=0`;
const ENTRY = 'Exercise: Vote in an election';

const graders = (page: Page): number => page.workers().filter((worker) => worker.url().includes('grader')).length;

/** Fails if the Tab key cannot reach the element. */
async function tabTo(target: Locator): Promise<void> {
  await target.waitFor();
  const isTyping = (await target.page().locator('.cm-content:focus').count()) > 0;
  if (isTyping) await press(target.page(), 'Escape');
  for (let presses = 0; presses < 60; presses++) {
    if (await target.evaluate((element) => element.matches(':focus'))) return;
    await press(target.page(), 'Tab');
  }
  throw new Error(`Tab does not reach ${target}.`);
}

async function activate(page: Page, name: string): Promise<void> {
  await tabTo(button(page, name));
  await press(page, 'Enter');
}

async function submit(page: Page, source: string): Promise<void> {
  await tabTo(editor(page));
  await replaceCode(page, source);
  await press(page, 'Control+Enter');
}

/**
 * Submits an endless loop, and keeps the grader from ending it until `action` is done. A busy machine can need longer
 * than the grader's limit for one click.
 */
async function whileLooping(page: Page, source: string, action: () => Promise<void>): Promise<void> {
  // The limit's timer repeats until it may fire. `clearTimeout` also cancels an interval.
  await page.evaluate(`{
    const real = (window.realSetTimeout = setTimeout);
    window.setTimeout = (callback, ms, ...args) =>
      ms === ${MAX_CALL_MS} ? setInterval(() => setTimeout === real && callback(), ms) : real(callback, ms, ...args);
    null;
  }`);
  await submit(page, source);
  await action();
  await page.evaluate('void (window.setTimeout = realSetTimeout)');
}

inBrowser('exercises', (lab) => {
  afterEach(() => lab().closePages());

  test('the keyboard alone leads through an endless loop and a failing run to a pass', async () => {
    const page = await lab().open(lab().address + PAUSED);
    await press(page, 'l');
    await tabTo(button(page, ENTRY));
    expect(graders(page)).toBe(0);
    await Promise.all([page.waitForEvent('worker'), press(page, 'Enter')]);

    await whileLooping(page, 'function grantVote() { for (;;); }', async () => {
      await page.getByText(/^Situation 1 of/).waitFor();
      await activate(page, 'Show hint 1 of 4');
    });
    expect(await page.getByRole('region', { name: 'Hints' }).getByRole('listitem').count()).toBe(1);
    expect(await verdict(page)).toContain('endless loop');

    const refusal = 'function grantVote() { return false; }';
    await submit(page, refusal);
    const failure = await verdict(page);
    await activate(page, 'Play the run');
    const replay = page.getByRole('region', { name: 'Replay' });
    expect(`Not yet. ${await replay.getByRole('heading').innerText()}`).toBe(failure);
    await page.locator('.tick.decision').first().waitFor();
    await press(page, ...'++++');
    await moment(page, /harm at ([\d.]+ s)/.exec(await replay.innerText())![1]!).waitFor();
    expect(await page.locator('.journal').innerText()).toContain('your function returns false');
    expect(JSON.stringify(await expectSameUnderNode(page))).not.toContain('grantVote');
    await node(page, '7003').press('Enter');
    await press(page, 'p');
    await replay.getByText('inputs without a recorded answer get sextet’s rule').waitFor();
    await activate(page, 'Back to your code');
    expect(await codeIn(page)).toBe(refusal);
    expect(await page.locator('.cm-content:focus').count()).toBe(1);

    await submit(page, SOLUTIONS.vote.source);
    expect(await verdict(page)).toMatch(/^Passed/);
    expect(await page.locator('.solution').textContent()).toBe(SOLUTIONS.vote.source);
    expect(await page.getByRole('link').getAttribute('href')).toBe(SOLUTIONS.vote.specification.url);

    await page.waitForURL(/#exercise=vote$/);
    await press(page, 'Escape', 'Escape');
    await page.waitForURL(/answers=/);
    await page.reload();
    await button(page, 'Open the exercise').waitFor();
    expect(graders(page)).toBe(0);
    await press(page, 'Escape', 'l');
    await activate(page, `${ENTRY} Solved`);
    expect(await codeIn(page)).toBe(SOLUTIONS.vote.source);
    expect(await verdict(page)).toMatch(/^Solved/);
  }, 300_000);

  test('a lesson offers its exercise, which reports mistakes on a static site without storage', async () => {
    const site = await preview({
      configFile: false,
      base: '/course/lab/',
      build: { outDir: lab().dir },
      preview: { host: '127.0.0.1', port: 0 },
    });
    onTestFinished(() => site.close());
    const page = await lab().open(`${site.resolvedUrls!.local[0]}${THREE}/lesson=slots/atMs=20000`);
    await page.evaluate(`void Object.defineProperty(window, 'localStorage', { get() { throw new Error('Denied'); } })`);
    await button(page, 'Exercise').click();
    await page.getByText('This browser refuses to store your code.').waitFor();

    await whileLooping(page, 'for (;;);', () => button(page, 'Stop').click());
    expect(await verdict(page)).toContain('You stopped');
    for (const [source, message] of [
      [' '.repeat(100_001), 'longer than the limit'],
      ['postMessage(null);\nthrow new Error("<b>bold</b>");', '<b>bold</b>" on line 2'],
      ['function keySlot() {}', 'returned undefined'],
      ...SYNTAX_ERRORS,
      ['function keySlot() {', 'not valid JavaScript'],
    ] as const) {
      await submit(page, source);
      expect(await verdict(page)).toContain(message);
    }
    await press(page, 'Enter', 'k', 'Escape', 'Escape');
    await button(page, 'Exercise').click();
    expect(await codeIn(page)).toBe('function keySlot() {\n  k');
  });

  test('a link opens the editor of its exercise, with the saved answer', async () => {
    const page = await lab().open(`${lab().address}#exercise=vote`);
    await replaceCode(page, '// mine');
    await page.reload();
    for (const { name, title, starter } of EXERCISES) {
      await page.goto(`${lab().address}#exercise=${name}`);
      await page.getByRole('dialog', { name: title }).waitFor();
      expect(await codeIn(page)).toBe(name === 'vote' ? '// mine' : starter);
    }
    await page.goto(`${lab().address}#exercise=voting`);
    expect(await page.getByRole('alert').innerText()).toContain('the exercises are slot, failure');
    expect(await page.getByRole('dialog').count()).toBe(0);
  }, 300_000);

  test('a right answer passes although forming the cluster takes 15 seconds', async () => {
    const page = await lab().open(`${lab().address}#exercise=slot`);
    await submit(page, delayFormation(15_000) + SOLUTIONS.slot.source);
    expect(await verdict(page)).toMatch(/^Passed/);
    expect(lab().errors.splice(0)).toEqual(['log: delayed']);
  }, 300_000);

  test('console output is shown as text, is bounded, and belongs to one run', async () => {
    const page = await lab().open(`${lab().address}#exercise=vote`);
    const output = () => page.getByRole('textbox', { name: 'Console output' }).inputValue();
    await whileLooping(page, 'for (let i = 1; ; i++) console.log(i);', async () => {
      await expect.poll(output, { timeout: 120_000 }).toMatch(/\n500\n\(further output is omitted\)\n$/);
      await button(page, 'Stop').click();
    });
    await submit(page, "console.error('x'.repeat(60_000)); console.log('more');");
    await verdict(page);
    expect(await output()).toBe(`${'x'.repeat(50_000)}\n(further output is omitted)\n`);
    await submit(
      page,
      "function grantVote(inputs) {\n  console.log('<b>É\\x1b', new Set([1]), inputs);\n  return false;\n}",
    );
    await verdict(page);
    expect(await output()).toMatch(/^<b>É\\u\{1b\} \[1\] \{ \w+: [^…]+$/);
    if (process.env.SEXTET_SCREENSHOTS) await page.screenshot({ path: `${process.env.SEXTET_SCREENSHOTS}/output.png` });
    expect(
      lab()
        .errors.splice(0)
        .filter((text) => !/^(log: |error: x)/.test(text)),
    ).toEqual([]);
  }, 300_000);

  test("a replay does not call the student's client redis-cli", async () => {
    const page = await lab().open(`${lab().address}#exercise=client`);
    for (const name of ['Run', 'Play the run', 'Go to the harm']) await button(page, name).click();
    await page.locator('.client').getByText('your client').waitFor();
    await page.locator('.journal').getByText('◆ your client').first().waitFor();
    expect(await page.locator('.room').innerText()).not.toContain('redis-cli');
  }, 300_000);

  test.each([
    ['shown in an ordinary run', '', true],
    ['hidden in the run of an exercise', '/exercise=vote', false],
  ])('"Rule" is %s', async (_, field, isShown) => {
    const page = await lab().open(`${lab().address}${THREE}${field}/atMs=0`);
    await node(page, '7002').click();
    await page.locator('.why select').selectOption('7001');
    await page.locator('.why .answer').waitFor();
    expect(await page.locator('button.rule').first().isVisible()).toBe(isShown);
  });

  test('a grader that cannot be downloaded gets a message, and the next run tries again', async () => {
    const page = await lab().open(lab().address + PAUSED);
    await page.route('**/grader-*', (route) => route.abort());
    await button(page, 'Lessons').click();
    await button(page, ENTRY).click();
    await submit(page, '// nothing');
    expect(await verdict(page)).toContain('Cannot load the grader');
    await page.unrouteAll();
    await button(page, 'Run').click();
    expect(await verdict(page)).toContain('must define a function named grantVote');
  });
});

/** Students who are wrong at first, in a browser. test/learn/lab/every-answer.test.ts tries all answers without one. */
import type { Page } from 'playwright-core';
import { afterEach, expect, test } from 'vitest';
import { LESSONS } from '../../../../src/learn/lessons/table.js';
import { linkOf } from '../../../../src/learn/playback/link.js';
import { LessonDriver } from '../../../learn/lessons/lesson-driver.js';
import { button, inBrowser, node, press } from './gestures.js';

const said = (page: Page, text: string | RegExp): Promise<void> => page.locator('.story').getByText(text).waitFor();
const focused = (page: Page): Promise<string> => page.evaluate('document.activeElement.tagName');

async function enter(page: Page, name: string, line: string): Promise<void> {
  await node(page, name).click();
  await page.getByLabel(`Command for ${name}`).fill(line);
  await press(page, 'Enter');
}

inBrowser('wrong answers in the browser', (lab) => {
  afterEach(() => lab().closePages());

  /** Opens a lesson at a time, or at its question. */
  function open(name: string, atMs = new LessonDriver(name).atMs): Promise<Page> {
    const { setup } = LESSONS.find((lesson) => lesson.name === name)!;
    return lab().open(`${lab().address}#${linkOf({ ...setup, lesson: name, steps: [] }, atMs)}`);
  }

  test('each wrong answer gets a verdict and can be taken back, and then the right one is correct', async () => {
    const page = await open('atomic');
    await node(page, '7002').click();
    await button(page, 'Kill').click();
    await said(page, 'Checking…');
    await press(page, '+', '+', '+');
    await said(page, /^7002 is down\..* The question still asks for one command that moves slot 3216/);
    await button(page, 'Try again').click();
    await node(page, '7002', 'primary').waitFor();
    expect(await focused(page)).toBe('H2');
    await page.getByLabel('To', { exact: true }).selectOption('7003');
    await button(page, 'Move').click();
    await said(page, /^The Move control migrates key by key/);
    await button(page, 'Back').click();
    await button(page, 'Continue').click();
    await said(page, /your turn/);
    await enter(page, '7003', 'CLUSTER MIGRATION IMPORT 3216 3216');
    await said(page, /^Correct\.$/);
  });

  test('the Move form selects a slot in the middle of a range', async () => {
    const page = await open('ask');
    await node(page, '7002').click();
    await button(page, 'Move').click();
    await said(page, /^The slot goes to 7001/);
    await node(page, '7001', '5461 slots').click();
    await page.getByLabel('Number of slots').fill('1');
    await page.getByLabel('First slot').fill('3216');
    await page.getByLabel('To', { exact: true }).selectOption('7003');
    await button(page, 'Move').click();
    await said(page, /^Correct\.$/);
  });

  test('a broken scene has a notice, and restarts with its node alive', async () => {
    const page = await open('ask', 2500);
    await press(page, '1', 'k');
    await said(page, 'Your action has changed the scene: 7001 is killed.');
    await button(page, 'Restart scene').click();
    await node(page, '7001', 'primary').waitFor();
    await said(page, /^For a key that it does not have/);
  });

  test('a double click on Hint shows only the hint', async () => {
    const page = await open('slots');
    await button(page, 'Hint').dblclick({ delay: 50 });
    await said(page, 'Both keys need the same hash tag.');
    await enter(page, '7001', 'PING');
    await page.waitForURL(/steps=\d+:type:7001:PING\//);
  });

  test('a reload between a correct answer and its verdict keeps the solved mark', async () => {
    const page = await open('election');
    await press(page, '5', 'k');
    await said(page, 'Checking…');
    await page.waitForURL(/steps=/);
    await page.reload();
    await said(page, 'Press Play for the verdict.');
    await press(page, '+', '+', '+', '+', '+', ' ');
    await said(page, /^Correct\.$/);
    await button(page, 'Lessons').click();
    expect(await page.locator('.course span').innerText()).toMatch(/^1 of/);
  });

  test('the heading has the focus when a lesson starts and when it asks its question', async () => {
    const page = await lab().open();
    await press(page, '+', '+', '+', 'l');
    await page.getByRole('button', { name: /^A primary restarts empty / }).press('Enter');
    await said(page, /step 1 of 4/);
    expect(await focused(page)).toBe('H2');
    for (const { text } of LESSONS.find(({ name }) => name === 'empty')!.scenes) {
      await said(page, text);
      await button(page, 'Continue').press('Enter');
    }
    await said(page, /your turn/);
    expect(await focused(page)).toBe('H2');
  });

  test('a reload during playback keeps the actions, and Restore ends every fault of a link', async () => {
    const page = await lab().open();
    await press(page, '1');
    await button(page, 'Select').click();
    await button(page, 'Delay up to 1 s').click();
    await page.waitForURL(/delay:7002:7001/);
    await page.locator('footer').getByRole('button', { name: 'Pause' }).waitFor();
    await page.reload();
    await page.getByRole('heading', { name: 'Active faults' }).waitFor();
    await press(page, '1');
    await button(page, 'Select').click();
    await button(page, 'Restore').click();
    await page.getByRole('heading', { name: 'Active faults' }).waitFor({ state: 'detached' });
  });
});

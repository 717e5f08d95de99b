/** Plays every lesson in a browser, answers its question, and compares the run with the same run under Node.js. */
import type { Page } from 'playwright-core';
import { beforeAll, expect, test } from 'vitest';
import { labSizes } from '../../../../scripts/lab-sizes.mjs';
import type { Action } from '../../../../src/learn/playback/types.js';
import { LESSONS } from '../../../../src/learn/lessons/table.js';
import { LessonDriver } from '../../../learn/lessons/lesson-driver.js';
import { button, expectSameUnderNode, inBrowser, node, press } from './gestures.js';
import { CLIPPED, OVERLAPS } from './measurements.js';

const MAX_DOWNLOAD_BYTES = 680 * 1024; // the build prints its sizes in the same unit
const BUTTONS = { kill: 'Kill', pause: 'Pause' } as const;

/**
 * Performs a single action with the controls of a node. "Show me" performs any other solution, because the clock runs
 * between two gestures and the result would depend on the speed of the machine.
 */
async function answer(page: Page, [action, ...more]: readonly Action[]): Promise<void> {
  if (more.length > 0 || (action?.kind !== 'kill' && action?.kind !== 'pause' && action?.kind !== 'type')) {
    await button(page, 'Hint').press('Enter');
    return button(page, 'Show me').press('Enter');
  }
  await node(page, action.node).press('Enter');
  if (action.kind !== 'type')
    return page.locator('.controls').getByRole('button', { name: BUTTONS[action.kind], exact: true }).press('Enter');
  const input = page.getByRole('textbox', { name: `Command for ${action.node}` });
  await input.fill(action.line);
  await input.press('Enter');
  await input.blur();
}

test('the files that the lessons need stay within the download limit', () => {
  const { initial, onDemand } = labSizes();
  expect(initial + onDemand.sentinel + onDemand.proxy + onDemand.docs).toBeLessThan(MAX_DOWNLOAD_BYTES);
});

inBrowser('lessons in the browser', (lab) => {
  let page: Page;
  const downloads: string[] = [];
  beforeAll(async () => {
    page = await lab().open(lab().address, { viewport: { width: 1440, height: 900 } });
    page.on('request', (request) => downloads.push(request.url()));
    await press(page, ...'++++++');
  });

  test('a short link starts its lesson', async () => {
    const linked = await lab().open(`${lab().address}#lesson=backlog`);
    await linked.getByRole('region', { name: 'Lesson: Offsets and the backlog' }).waitFor();
    await linked.waitForURL(/#v1.*repl-backlog-size.*lesson=backlog\/atMs=[1-9]/);
    await linked.close();
  });

  test.each(LESSONS)('lesson $name pauses at each scene and accepts the answer to its question', async (lesson) => {
    await press(page, 'Escape', 'l');
    await button(page, `${lesson.title} ${lesson.summary}`).press('Enter');
    const story = page.getByRole('region', { name: `Lesson: ${lesson.title}` });
    for (const { text } of lesson.scenes) {
      await story.getByRole('heading', { name: text }).waitFor();
      await button(page, 'Continue').waitFor();
      expect(await page.evaluate(OVERLAPS)).toEqual([]);
      expect(await page.evaluate(CLIPPED)).toEqual([]);
      if (lesson.comparison)
        await page.getByRole('columnheader', { name: lesson.comparison.counterpart.title }).waitFor();
      await button(page, 'Continue').press('Enter');
    }
    await story.getByRole('heading', { name: lesson.question.text }).waitFor();

    const driver = new LessonDriver(lesson.name);
    const solution = lesson.question.solution(driver.picture);
    const verdict = driver.answer(...solution);
    expect(verdict?.kind).toBe('correct');
    await answer(page, solution);
    await story.getByText(verdict!.text).waitFor();
    const { steps } = await expectSameUnderNode(page);
    expect(steps.map(({ action }) => action)).toEqual(solution);
    expect(downloads.filter((url) => /\/lua-|\.wasm$/.test(url))).toEqual([]);
  });
});

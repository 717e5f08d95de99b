/**
 * Confirms with real fonts and styles what test/learn/lab/scenes.test.ts computes: no step of a lesson has an overlap.
 */
import { afterEach, describe, expect, test } from 'vitest';
import { askedAt } from '../../../../src/learn/lab/page/story/progress.js';
import { LESSONS } from '../../../../src/learn/lessons/table.js';
import { linkOf } from '../../../../src/learn/playback/link.js';
import { LAPTOP, PHONE, stageSizesOf, stepsOf } from '../../../learn/lab/lesson-steps.js';
import { some } from '../../../support/tries.js';
import { button, inBrowser, press } from './gestures.js';
import { CLIPPED, FLOATING, OVERLAPS, STAGE_SIZE } from './measurements.js';

inBrowser('the layout', (lab) => {
  afterEach(() => lab().closePages());

  // lessons.test.ts looks for overlaps in every lesson, on one screen.
  describe.each(some(LESSONS, LESSONS.length))('of lesson $name', (lesson) => {
    test.each([LAPTOP, PHONE])('at $width × $height has no overlap and no clipped text', async (screen) => {
      const { outcomes, marks } = stepsOf(lesson);
      const link = linkOf({ ...lesson.setup, lesson: lesson.name, steps: [] }, outcomes[0].atMs);
      const { width, height } = screen;
      const page = await lab().open(`${lab().address}#${link}`, { viewport: { width, height } });
      await press(page, ...'++++++');
      for (const [step, { text }] of [...lesson.scenes, lesson.question].entries()) {
        const isScene = step < lesson.scenes.length;
        await page.getByRole('heading', { name: text }).waitFor();
        // The headline follows the clock, and the snapshot for that time arrives from the worker later.
        await page.locator(`.stage[data-at-ms="${isScene ? outcomes[step].atMs : askedAt(lesson, marks)}"]`).waitFor();
        if (isScene && lesson.comparison) await page.locator('.figures').waitFor();
        const size = await (await page.waitForFunction(STAGE_SIZE)).jsonValue();
        if (process.env.SEXTET_SCREENSHOTS)
          await page.screenshot({ path: `${process.env.SEXTET_SCREENSHOTS}/${lesson.name}-${width}-${step + 1}.png` });
        expect.soft(await page.evaluate(OVERLAPS), text).toEqual([]);
        expect.soft(await page.evaluate(CLIPPED), text).toEqual([]);
        expect.soft(await page.evaluate(FLOATING), text).toEqual([]);
        // The computed check must not assume more room than the page gives.
        const [smallest] = stageSizesOf(screen, lesson, step);
        for (const axis of [0, 1]) expect.soft(size[axis], text).toBeGreaterThanOrEqual(smallest[axis] - 2);
        expect(await page.locator('.shard-record').isVisible()).toBe(outcomes[step].nodes.some((one) => one.records));
        if (isScene) await button(page, 'Continue').press('Enter');
      }
    });
  });
});

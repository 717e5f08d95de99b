/** Checks the course, a lesson and an exercise with axe-core, and that the console and the labels can be read. */
import axe from 'axe-core';
import { afterEach, describe, expect, test } from 'vitest';
import { editor, verdict } from './editor.js';
import { button, inBrowser, node } from './gestures.js';

const SIX = '#v1/seed=1/primaries=3/replicasEach=1/clients=2';

async function violationsIn(page) {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate('axe.run({ preload: false })');
  return violations.flatMap(({ id, nodes }) => nodes.map(({ html, failureSummary }) => [id, html, failureSummary]));
}

inBrowser('accessibility', (lab) => {
  afterEach(() => lab().closePages());

  describe.each(['light', 'dark'])('axe-core finds nothing in the %s theme', (colorScheme) => {
    test('of a lesson with a selected node, and of the course', async () => {
      const page = await lab().open(`${lab().address}${SIX}/lesson=election/atMs=4200`, { colorScheme });
      await node(page, '7001').click();
      expect(await violationsIn(page)).toEqual([]);
      await button(page, 'Lessons').click();
      expect(await violationsIn(page)).toEqual([]);
    });

    test('of an exercise with a verdict', async () => {
      const page = await lab().open(`${lab().address}#exercise=slot`, { colorScheme });
      await editor(page).press('Control+Enter');
      await verdict(page);
      expect(await violationsIn(page)).toEqual([]);
    });
  });

  test('at 1280 × 800 the console and its newest reply are in view, and Up recalls commands', async () => {
    const page = await lab().open(`${lab().address}${SIX}/atMs=0`, { viewport: { width: 1280, height: 800 } });
    const input = page.getByRole('textbox', { name: 'Command for 7001' });
    const isInPanel = async (part) => {
      const [inner, outer] = await Promise.all([part.boundingBox(), page.locator('.panels').boundingBox()]);
      return inner.y >= outer.y && inner.y + inner.height <= outer.y + outer.height + 1;
    };
    await node(page, '7001').click();
    expect(await isInPanel(input)).toBe(true);
    await button(page, 'Play').click();
    for (const [line, reply] of [
      ['CLUSTER INFO', /cluster_state:ok/],
      ['PING', /^PONG/],
    ]) {
      await input.fill(line);
      await input.press('Enter');
      await page.locator('.talk').getByText(reply).waitFor();
    }
    expect([await isInPanel(input), await isInPanel(page.locator('.talk pre').last())]).toEqual([true, true]);
    await input.fill('GE');
    const recalled = [];
    for (const key of ['ArrowUp', 'ArrowUp', 'ArrowUp', 'ArrowDown', 'ArrowDown']) {
      await input.press(key);
      recalled.push(await input.inputValue());
    }
    expect(recalled).toEqual(['PING', 'CLUSTER INFO', 'CLUSTER INFO', 'PING', 'GE']);
  });

  test('on a phone, no text of the diagram is smaller than 12 px', async () => {
    const address = `${lab().address}${SIX}/lesson=election/atMs=4200`;
    const page = await lab().open(address, { viewport: { width: 390, height: 844 } });
    const sizes = await page
      .locator('.overlay *, .key *')
      .evaluateAll((all) => all.map((element) => Number.parseFloat(getComputedStyle(element).fontSize)));
    expect(Math.min(...sizes)).toBe(12);
  });
});

/** Users who double-click, hold a key down, or enter a value that the lab refuses. */
import type { Page } from 'playwright-core';
import { afterEach, expect, test } from 'vitest';
import { readLink } from '../../../../src/learn/playback/link.js';
import { button, inBrowser, node, press, shared } from './gestures.js';

async function actionsOf(page: Page): Promise<string[]> {
  const link = readLink((await shared(page)).link);
  if ('wrong' in link) throw new Error(link.wrong);
  return link.scenario.steps.map(({ action }) => action.kind);
}

inBrowser('the controls of the simulated lab', (lab) => {
  afterEach(() => lab().closePages());

  test.for([
    ['Kill a primary', null, 'kill'],
    ['Add a node', null, 'add'],
    ['Send to', null, 'visit'],
    ['Kill', '7001', 'kill'],
    ['Clock + 1 min', '7001', 'clock'],
    ['Move', '7001', 'move'],
    ['Fail over', '7004', 'failover'],
  ] as const)('a double click on %s acts once', async ([name, selected, kind]) => {
    const page = await lab().open();
    if (selected) await node(page, selected).click();
    await button(page, name).dblclick({ delay: 100 });
    expect(await actionsOf(page)).toEqual([kind]);
  });

  test('a double click on Faster takes two steps', async () => {
    const page = await lab().open();
    await button(page, 'Faster').dblclick();
    await page.getByLabel('Speed').getByText('2').waitFor();
  });

  test.for(['Enter', 'k'])('a held %s key acts once', async (key) => {
    const page = await lab().open();
    await press(page, '1');
    await button(page, 'Kill a primary').focus();
    await page.keyboard.down(key);
    await page.getByRole('heading', { name: 'Active faults' }).waitFor();
    await page.keyboard.down(key);
    await page.keyboard.up(key);
    expect(await actionsOf(page)).toEqual(['kill']);
  });

  test('New run keeps its form and shows why it refuses a value, and then starts the corrected run', async () => {
    const page = await lab().open();
    await button(page, 'New run').click();
    await page.getByLabel(/^Primaries/).fill('4');
    await page.getByLabel(/redis.conf/).fill('port 1');
    await button(page, 'Start').click();
    await page.getByRole('alert').getByText('"port 1" cannot be set in the lab').waitFor();
    expect(await page.locator('dialog').getByRole('alert').count()).toBe(1);
    await page.getByLabel(/redis.conf/).fill('cluster-node-timeout 3000');
    await button(page, 'Start').click();
    await node(page, '7008').waitFor();
    await page.locator('dialog').waitFor({ state: 'detached' });
  });

  test('the keyboard partitions the network', async () => {
    const page = await lab().open();
    await page.getByText('Partition the network').press('Enter');
    for (const name of ['7001', '7004']) await page.getByRole('checkbox', { name }).press('Space');
    await button(page, 'Cut these off').press('Enter');
    await page.getByText('7001, 7004 are cut off from 7002, 7003, 7005, 7006').waitFor();
  });

  test('the console of a killed node replies', async () => {
    const page = await lab().open();
    await press(page, '1', 'k');
    await page.getByLabel('Command for 7001').fill('PING');
    await press(page, 'Enter');
    await page.locator('.journal').getByText('7001 is down').first().waitFor();
    expect(await page.getByRole('log').locator('pre').allTextContents()).toEqual([
      '7001> PING',
      'Could not connect: 7001 is down',
    ]);
  });
});

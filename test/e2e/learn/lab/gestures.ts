/**
 * Helpers for browser tests. Elements are located by ARIA role and name, and waits are for conditions, not for a fixed
 * time.
 */
import type { Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect } from 'vitest';
import { compileLua } from '../../../../src/server/lua-module.js';
import { LESSONS } from '../../../../src/learn/lessons/table.js';
import { readLink } from '../../../../src/learn/playback/link.js';
import { Playback } from '../../../../src/learn/playback/playback.js';
import { SERVICES } from '../../../../src/learn/playback/services/all.js';
import type { Scenario } from '../../../../src/learn/playback/types.js';
import { browserPath, LabBrowser } from './browser.js';

/** Defines a suite that shares one browser. A test fails if the page logs a message or an error. */
export function inBrowser(title: string, tests: (lab: () => LabBrowser) => void): void {
  const without = browserPath ? '' : ' (skipped: set SEXTET_BROWSER=1)';
  describe.skipIf(browserPath === undefined)(title + without, () => {
    let lab: LabBrowser;
    beforeAll(async () => {
      lab = await LabBrowser.start();
    });
    afterEach(() => expect(lab.errors.splice(0)).toEqual([]));
    afterAll(() => lab?.stop());
    tests(() => lab);
  });
}

export const node = (page: Page, name: string, text = ''): Locator =>
  page.getByRole('button', { name: new RegExp(`^Node ${name}: .*${text}`) });

export const button = (page: Page, name: string): Locator => page.getByRole('button', { name, exact: true });

export const moment = (page: Page, text: string): Locator => page.getByRole('timer').getByText(text, { exact: true });

export async function press(page: Page, ...keys: readonly string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
}

/** Sets the fragment from inside the page, because `page.goto` would race with the page's own URL updates. */
export async function follow(page: Page, link: string): Promise<void> {
  await page.evaluate(`location.hash = ${JSON.stringify(link)}`);
}

export async function shared(page: Page): Promise<{ link: string; checksum: string }> {
  await press(page, 'Escape', 's');
  const checksum = await page.getByLabel('Checksum').filter({ hasNotText: '…' }).innerText();
  const link = await page.getByRole('textbox', { name: 'Link' }).inputValue();
  await press(page, 'Escape');
  await page.locator('dialog').waitFor({ state: 'detached' });
  return { link, checksum };
}

export function underNode(scenario: Scenario): Playback {
  return new Playback(scenario, { lessons: LESSONS, lua: compileLua(), services: SERVICES });
}

/** Asserts that the page's link gives the same checksum under Node, and returns its scenario. */
export async function expectSameUnderNode(page: Page): Promise<Scenario> {
  const { link, checksum } = await shared(page);
  const read = readLink(link);
  if ('wrong' in read) throw new Error(read.wrong);
  expect(checksum).toMatch(/^[0-9a-f]{8}$/);
  expect(checksum, link).toBe(underNode(read.scenario).checksum(read.atMs));
  return read.scenario;
}

/** Helpers for the editor of an exercise. */
import type { Locator, Page } from 'playwright-core';

export const editor = (page: Page): Locator => page.getByRole('textbox', { name: 'Your code' });

export async function codeIn(page: Page): Promise<string> {
  await editor(page).waitFor();
  return (await editor(page).locator('.cm-line').allTextContents()).join('\n');
}

export async function replaceCode(page: Page, source: string): Promise<void> {
  await editor(page).press('ControlOrMeta+a');
  await page.keyboard.insertText(source);
}

export const verdict = (page: Page): Promise<string> =>
  page.getByRole('dialog').getByRole('status').filter({ hasText: /\w/, hasNotText: 'Running…' }).innerText();

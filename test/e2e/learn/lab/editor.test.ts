/** Edits an exercise's code in the ways in which people lose work. */
import { afterEach, expect, test } from 'vitest';
import { findExercise } from '../../../../src/learn/exercises/catalogue.js';
import { codeIn, editor, replaceCode, verdict } from './editor.js';
import { button, inBrowser, press } from './gestures.js';

const { starter } = findExercise('slot');
const WAIT = { timeout: 60_000 };

inBrowser('the editor', (lab) => {
  afterEach(() => lab().closePages());

  const open = () => lab().open(`${lab().address}#exercise=slot`);

  test('indents, outdents, highlights, matches brackets and locates a syntax error', async () => {
    const page = await open();
    await editor(page).press('ControlOrMeta+a');
    await page.keyboard.type('function f(a) {\nif (a) {\nreturn 1 +* 2;\n}\n}');
    expect(await codeIn(page)).toBe('function f(a) {\n  if (a) {\n    return 1 +* 2;\n  }\n}');
    await page.getByText('Syntax error at line 3, column 15.').waitFor();
    expect(await page.locator('.cm-lintRange-error').innerText()).toBe('*');
    expect(await page.locator('.cm-matchingBracket').allInnerTexts()).toEqual(['{', '}']);
    const colourOf = (part) => part.evaluate((element) => getComputedStyle(element).color);
    expect(await colourOf(editor(page).getByText('return'))).not.toBe(await colourOf(editor(page)));
  });

  test('Tab passes through it without a change, indents after typing, and Escape leaves it', async () => {
    const page = await open();
    await editor(page).focus();
    await press(page, 'Tab');
    expect([await page.locator('button:focus').innerText(), await codeIn(page)]).toEqual(['Run', starter]);
    await press(page, 'Shift+Tab', 'ArrowRight', 'Tab', 'Escape');
    expect([await page.locator('button:focus').innerText(), await codeIn(page)]).toEqual(['Run', `  ${starter}`]);
  });

  test('Undo takes back "Start over" after the dialog was closed and the page reloaded', async () => {
    const page = await open();
    await replaceCode(page, '// mine');
    page.once('dialog', (dialog) => dialog.accept());
    await button(page, 'Start over').click();
    expect(await codeIn(page)).toBe(starter);
    await button(page, 'Close').click();
    await page.goto(`${lab().address}#exercise=slot`);
    await page.reload();
    await editor(page).press('ControlOrMeta+z');
    expect(await codeIn(page)).toBe('// mine');
    await button(page, 'Undo').click();
    expect(await codeIn(page)).toBe(starter);
  });

  test('the address leaves the exercise as soon as its dialog closes', async () => {
    const page = await open();
    const close = `[...document.querySelectorAll('dialog button')].find((one) => /Close/.test(one.outerHTML)).click()`;
    expect(await page.evaluate(`${close}, location.hash`)).toMatch(/^#v1\//);
  });

  test('Undo takes back a huge paste over the code after a reload', async () => {
    const page = await open();
    await replaceCode(page, '// mine');
    await editor(page).press('ControlOrMeta+a');
    await editor(page).evaluate((element) => {
      const clipboardData = new DataTransfer();
      clipboardData.setData('text/plain', '// a line of the wrong file\n'.repeat(15_000));
      element.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
    });
    await page.reload();
    expect(await codeIn(page)).toContain('wrong file');
    await editor(page).press('ControlOrMeta+z');
    expect((await codeIn(page)).slice(0, 100)).toBe('// mine');
  });

  test('Close returns the focus to the button that opened a dialog', async () => {
    const page = await lab().open(lab().address);
    await button(page, 'Lessons').press('Enter');
    await button(page, 'Close').press('Enter');
    await page.locator('dialog').waitFor({ state: 'detached' });
    expect(await page.locator('button:focus').allInnerTexts()).toEqual(['Lessons']);
  });

  test('two tabs continue from each other’s code', async () => {
    const first = await open();
    const second = await first.context().newPage();
    await second.goto(first.url());
    await editor(second).waitFor();
    await replaceCode(first, '// first');
    await expect.poll(() => codeIn(second), WAIT).toBe('// first');
    await editor(second).press('ControlOrMeta+End');
    await second.keyboard.type(', second');
    await expect.poll(() => codeIn(first), WAIT).toBe('// first, second');
    await first.reload();
    expect(await codeIn(first)).toBe('// first, second');
  });

  test('a double click starts one run and shows one hint', async () => {
    const page = await open();
    await page.getByRole('button', { name: /^Show hint/ }).dblclick();
    expect(await page.getByRole('region', { name: 'Hints' }).getByRole('listitem').count()).toBe(1);
    await button(page, 'Run').dblclick({ delay: 50 });
    expect(await verdict(page)).toMatch(/^Not yet/);
  });

  test('is downloaded when an exercise opens, and the code stays visible if that fails', async () => {
    const page = await lab().open();
    expect(await page.evaluate('performance.getEntries().some(({ name }) => name.includes("editor"))')).toBe(false);
    await page.route('**/code-editor-*', (route) => route.abort());
    await page.evaluate('localStorage.setItem("sextet-lab-draft:slot", "// mine"); location.hash = "exercise=slot"');
    await page.getByText('Cannot load the editor').waitFor();
    expect(await page.locator('.work pre').innerText()).toBe('// mine');
    expect(lab().errors.splice(0).join()).toContain('Failed to load resource');
  });
});

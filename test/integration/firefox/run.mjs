/**
 * Takes a lesson and an exercise in Debian's Firefox. The other tests of the lab use Playwright, which needs its own
 * build of Firefox, so this one uses Puppeteer.
 *
 *   node --import tsx test/integration/firefox/run.mjs
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { needPrograms, pathOf } from '../../../scripts/apt.mjs';
import { fetchPackages, NPM_CALL } from '../../../scripts/fetch-packages.mjs';
import { PageServer } from '../../../src/learn/lab-server/page-server.js';
import { SOLUTIONS } from '../../../src/learn/exercises/solutions.js';
import { Checks, expectMatch, expectSame } from '../../support/checks.mjs';
import { PROJECT } from '../../support/programs.mjs';
import { until } from '../../support/until.mjs';

const PACKAGES = join(PROJECT, 'build/packages/firefox');
const WAIT = { timeoutMs: 180_000, intervalMs: 100 };

needPrograms('firefox-esr');
const pins = ['package.json', 'package-lock.json'].map((name) => join(import.meta.dirname, name));
fetchPackages(PACKAGES, pins, NPM_CALL);
const puppeteer = createRequire(join(PACKAGES, 'package.json'))('puppeteer-core');

const server = new PageServer(join(PROJECT, 'dist', 'lab'), null);
const address = await server.listen(0);
const browser = await puppeteer.launch({ browser: 'firefox', executablePath: pathOf('firefox-esr') });
const errors = [];

async function open(fragment) {
  const page = await browser.newPage();
  page.setDefaultTimeout(WAIT.timeoutMs);
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('console', (message) => message.type() === 'error' && errors.push(message.text()));
  await page.setViewport({ width: 1280, height: 800 });
  await page.goto(address + fragment);
  return page;
}

const textOf = (page, selector) => page.evaluate((css) => document.querySelector(css)?.innerText ?? '', selector);

/** Clicks the first button of the story that matches, if there is one, and returns its label. */
function clickInStory(page, pattern) {
  const click = (buttons, source) => {
    const button = buttons.find(({ innerText }) => new RegExp(source).test(innerText));
    const label = button?.innerText;
    button?.click();
    return label;
  };
  return page.$$eval('.story button', click, pattern.source);
}

async function pressWithControl(page, key) {
  await page.keyboard.down('Control');
  await page.keyboard.press(key);
  await page.keyboard.up('Control');
}

const checks = new Checks();

await checks.check('a lesson plays to its question, and its solution is correct', async () => {
  const page = await open('#lesson=election');
  await page.waitForSelector('.node');
  await page.keyboard.type('++++++');
  // Each click on "Show me" starts the attempt again, so the clicks must end with the first.
  await until(async () => (await clickInStory(page, /Continue|Hint|Show me/)) === 'Show me', WAIT);
  await until(async () => /\bCorrect\b/.test(await textOf(page, '.story')), WAIT);
});

await checks.check('an exercise locates errors, passes a right answer and keeps it', async () => {
  const page = await open('#exercise=slot');
  const editor = await page.waitForSelector('.editor >>> .cm-content');
  const right = SOLUTIONS.slot.source.replace(/^ +/gm, '');
  for (const [source, verdict] of [
    ['function keySlot() {\nreturn 1 +* 2;\n}', /not valid JavaScript.* on line 2/],
    ['function keySlot() {\nreturn kye;\n}', /kye is not defined" on line 2/],
    [right, /^Passed/],
  ]) {
    await editor.click();
    await pressWithControl(page, 'a');
    await page.keyboard.type(source);
    await pressWithControl(page, 'Enter');
    await until(async () => !/^(Running|\s*$)|changed the code/.test(await textOf(page, '.result')), WAIT);
    expectMatch(await textOf(page, '.result'), verdict, 'the verdict');
  }
  await page.reload();
  await page.waitForSelector('.editor >>> .cm-content');
  const lines = await page.$$eval('.editor >>> .cm-line', (all) => all.map((line) => line.textContent.trimStart()));
  expectSame(lines.join('\n'), right, 'the code after a reload');
});

await checks.check('the page reports no error', () => expectSame(errors, [], 'the errors'));

await browser.close();
server.close();
checks.printSummary();

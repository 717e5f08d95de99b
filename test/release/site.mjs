/**
 * Builds the site, which checks its links, and uses it in Chromium under a sub-path. Requests are answered from
 * build/site, and any request for something else fails the run.
 *
 *   node test/release/site.mjs [--built] [--screenshots DIR]      --built uses the existing build/site
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { chromium } from 'playwright-core';
import { needPrograms, pathOf } from '../../scripts/apt.mjs';
import { readManual } from '../../scripts/manual.mjs';
import { REDIRECTS } from '../../site/redirects.mjs';
import { Checks } from '../support/checks.mjs';
import { PROJECT } from '../support/programs.mjs';

const BASE = 'http://127.0.0.1/our%20team/v1.0/';
const { values } = parseArgs({ options: { built: { type: 'boolean' }, screenshots: { type: 'string' } } });

needPrograms('chromium');
if (!values.built) execFileSync(process.execPath, [join(PROJECT, 'site', 'build.mjs')], { stdio: 'inherit' });

const checks = new Checks();
const errors = [];
const browser = await chromium.launch({ executablePath: pathOf('chromium'), args: ['--no-sandbox'] });
const context = await browser.newContext({ viewport: { width: 1440, height: 900 }, reducedMotion: 'reduce' });
await context.route('**', (route) => {
  const url = route.request().url();
  const path = join(PROJECT, 'build', 'site', url.replace(/\/$/, '/index.html').slice(BASE.length));
  if (url.startsWith(BASE) && existsSync(path)) return route.fulfill({ path });
  errors.push(`not in the site: ${url}`);
  return route.abort();
});
const page = await context.newPage();
page.setDefaultTimeout(60_000);
page.on('pageerror', (error) => errors.push(error.message));
page.on('console', (message) => message.type() === 'error' && errors.push(message.text()));

const screenshot = (name) => values.screenshots && page.screenshot({ path: join(values.screenshots, `${name}.png`) });
const heading = (hasText) => page.locator('h1, h2', { hasText }).first().waitFor();

async function open(path) {
  await page.goto(BASE + path);
  await page.waitForFunction(() => document.querySelector('#app').__vue_app__ !== undefined);
}

await checks.check('the first page leads to the manual, which is grouped as in its index', async () => {
  await open('');
  await heading('Test a failover');
  await screenshot('desktop-home');
  await page.locator('.VPHero').getByText('Get started').click();
  await heading('Install and first steps');
  const groups = readManual().map(({ title }) => title);
  assert.deepEqual(await page.locator('.VPSidebar h2').allTextContents(), groups);
  await screenshot('desktop-page');
});

await checks.check('search leads to a section', async () => {
  await page.locator('#local-search button').click();
  await page.locator('#localsearch-input').fill('NOSCRIPT after a reset');
  await page.locator('.result.selected').waitFor();
  await screenshot('desktop-search');
  await page.keyboard.press('Enter');
  await heading('Common errors');
  assert.equal(page.url(), `${BASE}errors.html#noscript-after-a-reset`);
});

await checks.check('search finds names and error codes, and nothing that only resembles them', async () => {
  await page.locator('#local-search button').click();
  const search = async (text) => {
    await page.locator('#localsearch-input').fill('qqqq');
    await page.locator('.no-results').waitFor();
    await page.locator('#localsearch-input').fill(text);
    await page.locator('.result.selected').waitFor();
    return (await page.locator('.result').allTextContents()).join('\n');
  };
  assert.doesNotMatch(await search('spring'), /string/i);
  assert.doesNotMatch(await search('next.js'), /Next steps/);
  assert.match(await search('nextjs'), /Next\.js/);
  for (const [message, section] of [
    ['[ioredis] Unhandled error event: Error: connect ECONNREFUSED 127.0.0.1:6380', 'econnrefused'],
    ["ReplyError: ERR unknown command 'JSON.SET', with args beginning with: 'user:1'", 'unknown-command'],
  ]) {
    await search(message);
    const link = await page.locator('.result').first().getAttribute('href');
    assert.equal(link.split('/').at(-1), `errors.html#${section}`);
  }
});

await checks.check('the address of a merged page leads to its text', async () => {
  const cases = [
    ...Object.entries(REDIRECTS).map(([name, target]) => [`${name}.html`, target]),
    ['race-setup.html#spring-boot', 'http-races.html#spring-boot'],
    ['arrays.html#memory', 'modules.html#arrays'],
  ];
  for (const [from, to] of cases) {
    await page.goto(BASE + from, { waitUntil: 'commit' });
    await page.waitForURL(BASE + to);
    await page.locator(`#${to.split('#')[1]}`).waitFor();
  }
});

await checks.check('dark mode persists across page loads', async () => {
  await open('manual.html');
  await page.locator('.VPNavBarAppearance button').click();
  await open('platforms.html');
  await page.locator('html.dark').waitFor();
  await screenshot('desktop-dark');
});

await checks.check('on a phone, the menu works and the page fits', async () => {
  await page.setViewportSize({ width: 390, height: 844 });
  await screenshot('phone-table');
  await page.locator('.VPLocalNav .menu').click();
  await screenshot('phone-menu');
  await page.locator('.VPSidebar').getByText('Overview').click();
  await heading('Test a failover');
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
  await screenshot('phone-page');
});

await checks.check('an indented code block does not widen the page on a phone', async () => {
  await open('cli.html');
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
});

await checks.check('a table has a shadow only while it hides columns', async () => {
  await open('overview.html');
  const tables = page.locator('.vp-doc table');
  const table = tables.nth(await tables.evaluateAll((all) => all.findIndex((one) => one.scrollWidth > 450)));
  const hasShadow = async () =>
    !(await table.screenshot()).equals(await table.screenshot({ style: 'table { --shadow: transparent !important }' }));
  await page.setViewportSize({ width: 1440, height: 900 });
  assert.equal(await hasShadow(), false);
  await page.setViewportSize({ width: 390, height: 844 });
  assert.equal(await hasShadow(), true);
  await screenshot('phone-shadow');
});

await checks.check('the lab is one click from the first page, and links back', async () => {
  await open('index.html');
  await screenshot('phone-home');
  await page.locator('.VPHero').getByText('Open the lab').click();
  await page.locator('.node').first().waitFor();
  await screenshot('phone-lab');
  await page.getByRole('link', { name: 'sextet' }).click();
  await page.locator('.VPHero').waitFor();
});

await checks.check("a link in the teaching guide opens an exercise in the site's lab", async () => {
  await open('teaching.html');
  await page.getByRole('link', { name: 'Vote in an election' }).click();
  assert.match(await page.getByRole('textbox', { name: 'Your code' }).innerText(), /function grantVote/);
});

await checks.check('no script fails, and no request leaves the site', () => assert.deepEqual(errors, []));
await browser.close();
checks.printSummary();

/** One page in a browser watches a cluster through faults and changes, on sextet and on Redis. */
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { freePort } from '../../../support/launcher.mjs';
import { installedRedis, needProgram } from '../../../support/programs.mjs';
import { browserPath } from './browser.js';
import { agrees, failover, grow, loseMajority, removeSeed, restart, stall, Story, type Viewer } from './live-story.js';

/** Runs in the page. Like `READ`, it is a string because the tests are compiled without the types of the DOM. */
const RECORD = `
  window.seen = new Set();
  new MutationObserver(() => {
    seen.add(document.querySelector('.story h2')?.textContent);
    for (const node of document.querySelectorAll('button.node')) seen.add(node.ariaLabel);
  }).observe(document, { subtree: true, childList: true, characterData: true, attributes: true });`;

const READ = `(() => {
  const all = (selector, read = (element) => element.textContent) => [...document.querySelectorAll(selector)].map(read);
  return {
    headline: all('.story h2').join(),
    state: all('.status h2').join().replace('Status: ', ''),
    problems: all('.status li'),
    findings: all('.status details b'),
    nodes: all('button.node', (node) => node.ariaLabel),
    log: all('.journal .entry', (entry) => [...entry.children].map((part) => part.textContent).join(' ')).reverse(),
  };
})()`;

function viewerOf(page: Page): Viewer {
  return {
    shown: () => page.evaluate(READ),
    takeHistory: () => page.evaluate('[[...seen].join("\\n"), seen.clear()][0]'),
  };
}

describe.skipIf(browserPath === undefined)('the live page in a browser', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await chromium.launch({ executablePath: browserPath ?? '', args: ['--no-sandbox'] });
  });
  afterAll(() => browser.close());

  test.for(['sextet', 'Redis'])('agrees with status after each step, on %s', async (server, context) => {
    if (server === 'Redis') needProgram(context, 'redis-server');
    const story = new Story(server === 'Redis' ? installedRedis() : null);
    onTestFinished(() => story.end());
    await story.create();
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    onTestFinished(() => page.close());
    const errors: Error[] = [];
    page.on('pageerror', (error) => errors.push(error));
    await page.addInitScript(RECORD);
    const viewer = viewerOf(page);
    const pagePort = ['--page-port', String(await freePort())];
    await page.goto(await story.startLab(...pagePort));
    await agrees(story, viewer, 'ok');
    expect(await viewer.takeHistory()).not.toContain('Starting the nodes');

    for (const step of [failover, loseMajority, grow, removeSeed, stall]) await step(story, viewer);
    await restart(story, viewer, async () => {
      await page.reload();
      await agrees(story, viewer, 'down');
    });

    await story.stopLab();
    await page.getByRole('heading', { name: 'The page has no connection to sextet lab.' }).waitFor();
    // Only the fragment differs, so the browser does not load the page again by itself.
    await page.goto(await story.startLab(...pagePort));
    await agrees(story, viewer, 'ok');
    expect(errors).toEqual([]);
  });
});

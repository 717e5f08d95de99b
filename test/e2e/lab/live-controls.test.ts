/** A user acts on a cluster of `sextet up` from the live page in a browser. */
import type { Page, Route } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { button, inBrowser, node } from './gestures.js';
import { Story } from './live-story.js';

const PASSWORD = 'open-sesame';

/** Enters a line in the open console, and returns the next reply. */
async function enter(page: Page, line: string): Promise<string> {
  const replies = page.getByRole('log').locator('.answer');
  const count = await replies.count();
  await page.getByLabel(/^Command for/).fill(line);
  await page.keyboard.press('Enter');
  return replies.nth(count).innerText();
}

inBrowser('the controls of the live page', (lab) => {
  let story: Story;
  let address: string;
  beforeAll(async () => {
    story = new Story(null);
    await story.create('--password', PASSWORD);
    address = await story.startLabForDirectory();
  });
  afterEach(() => lab().closePages());
  afterAll(() => story.end());

  async function open(port?: number): Promise<Page> {
    const page = await lab().open(address);
    page.on('dialog', (dialog) => void dialog.accept());
    if (port !== undefined) await node(page, String(port)).click();
    return page;
  }

  const ownerOfSlotZero = async () => (await story.primaries()).find(({ slots }) => slots[0]![0] === 0)!;

  test('a console keeps its connection, and another page has its own', async () => {
    const { port } = await ownerOfSlotZero();
    const [page, other] = [await open(port), await open(port)];
    expect([await enter(page, 'MULTI'), await enter(page, 'SET {b}k 1')]).toEqual(['OK', 'QUEUED']);
    expect(await enter(other, 'GET {b}k')).toBe('(nil)');
    expect(await enter(page, 'EXEC')).toBe('1) OK');
  });

  test('the password of the cluster is not shown, and an ordinary key is', async () => {
    const page = await open((await ownerOfSlotZero()).port);
    expect(await enter(page, 'CONFIG GET requirepass')).toBe('1) "requirepass"\n2) "(redacted)"');
    await enter(page, 'GET auth:1');
    expect(await page.getByRole('log').innerText()).toContain('> GET auth:1');
    expect(await page.content()).not.toContain(PASSWORD);
  });

  test('a command to a killed node gets a reply', async () => {
    const { name, port } = (await story.status()).nodes.find(({ role }) => role === 'replica')!;
    await story.sextet('node', 'kill', name);
    try {
      expect(await enter(await open(port), 'PING')).toMatch(/^Could not connect: .* is unreachable/);
    } finally {
      await story.sextet('node', 'start', name);
    }
  });

  test('a line that the user does not confirm stays in its field', async () => {
    const page = await lab().open(address); // Playwright dismisses dialogs
    await page.getByLabel('Request').fill('GET mine');
    await button(page, 'Send to').click();
    expect(await page.locator('.cluster').count()).toBe(1);
    expect(await page.getByLabel('Request').inputValue()).toBe('GET mine');
    await page.keyboard.press('1');
    await page.getByLabel(/^Command for/).fill('GET yours');
    await page.keyboard.press('Enter');
    await expect.poll(() => page.getByLabel(/^Command for/).inputValue()).toBe('GET yours');
  });

  test('the page follows the cluster and takes a command while its own migration runs', async () => {
    const source = await ownerOfSlotZero();
    const page = await open(source.port);
    // The answer to the action is held back, so that the action lasts however fast the machine is.
    const held: Route[] = [];
    await page.route(/live\?key/, async (route) => {
      if (!route.request().postData()?.includes(':move:')) return route.fallback();
      held.push(route);
      await route.fetch({ headers: { ...route.request().headers(), origin: new URL(address).origin } });
    });
    await button(page, 'Move').click();
    await node(page, String(source.port), '5361 slots').waitFor();
    expect(await enter(page, 'PING')).toBe('PONG');
    expect(held).toHaveLength(1);
  });
});

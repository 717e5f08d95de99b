/** A user acts on a cluster of `sextet up` from the live page in a browser. */
import type { Locator, Page, Route } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { button, inBrowser, node, press } from './gestures.js';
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

/** Drags a line across the links from a node to its two neighbours on the ring, and so across all of its links. */
async function dragAround(page: Page, target: Locator): Promise<void> {
  const centreOf = async (locator: Locator) => {
    const { x, y, width, height } = (await locator.boundingBox())!;
    return { x: x + width / 2, y: y + height / 2 };
  };
  const own = await centreOf(target);
  const all = await Promise.all((await page.locator('button.node').all()).map(centreOf));
  const [x, y] = (['x', 'y'] as const).map((axis) => all.reduce((sum, one) => sum + one[axis], 0) / all.length);
  const ring = all.sort((a, b) => Math.atan2(a.y - y, a.x - x) - Math.atan2(b.y - y, b.x - x));
  const at = ring.findIndex((one) => one.x === own.x && one.y === own.y);
  const [left, right] = [ring.at(at - 1)!, ring[(at + 1) % ring.length]!];
  const beyond = (near: typeof own, far: typeof own) =>
    page.mouse.move((own.x + near.x) / 2 + (near.x - far.x) / 10, (own.y + near.y) / 2 + (near.y - far.y) / 10);
  await beyond(left, right);
  await page.mouse.down();
  await beyond(right, left);
  await page.mouse.up();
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

  const faults = async (): Promise<string[]> => JSON.parse(await story.sextet('fault', '--json'));
  const listed = (page: Page): Locator => page.locator('.troubles');

  test('a drag partitions the processes, and Restore heals them', async () => {
    const { name, port } = await ownerOfSlotZero();
    const page = await open();
    await dragAround(page, node(page, String(port)));
    await listed(page).getByText(`${port} is cut off from`).waitFor();
    expect(await faults()).toEqual([expect.stringContaining(`partition: ${name} |`)]);
    await page.locator('.journal').getByText('is elected primary').waitFor();
    await listed(page)
      .getByRole('button', { name: /^Restore/ })
      .click();
    await node(page, String(port), 'replica of').waitFor();
    expect(await faults()).toEqual([]);
  });

  test('the keyboard partitions, pauses, kills and starts processes', async () => {
    const { name, port } = (await story.status()).nodes.find(({ role }) => role === 'replica')!;
    const page = await open();
    await page.getByText('Partition the network').press('Enter');
    await page.getByRole('checkbox', { name: String(port) }).press('Space');
    await button(page, 'Cut these off').press('Enter');
    await expect.poll(faults).toEqual([expect.stringContaining(`partition: ${name} |`)]);
    await node(page, String(port)).press('Enter');
    for (const [key, label] of [
      ['p', 'Resume'],
      ['p', 'Pause'],
      ['k', 'Start'],
    ]) {
      await press(page, key);
      await button(page, label).waitFor();
    }
    await button(page, 'Clear all faults').press('Enter');
    await node(page, String(port), 'replica of').waitFor();
    expect(await faults()).toEqual([]);
  });

  test('the page shows and ends the faults of a terminal', async () => {
    const [one, two] = (await story.status()).nodes.filter(({ role }) => role === 'replica');
    const page = await open();
    await story.sextet('fault', 'disturb', 'GET', 'error', 'ERR <b>no', 'node', one!.name);
    await page.getByRole('heading', { name: 'Every slot has a primary, but a fault is in force.' }).waitFor();
    expect(await page.locator('.status h2').innerText()).toBe(`Status: ${(await story.status()).state}`);
    await story.sextet('fault', 'cut', one!.name, two!.name);
    await listed(page).getByText(`${one!.port} cannot send to ${two!.port}`).waitFor();
    await listed(page).getByText(`disturb GET error "ERR <b>no": ${one!.port}`).waitFor();
    await story.sextet('fault', 'unreachable', two!.name);
    await node(page, String(two!.port), 'unreachable').click();
    expect(await enter(page, 'PING')).toMatch(/^Could not connect/);
    await button(page, 'Clear all faults').click();
    await node(page, String(two!.port), 'replica of').waitFor();
    await listed(page).waitFor({ state: 'detached' });
    expect(await faults()).toEqual([]);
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

  test('a node that moves to another port keeps its position, and its panel closes', async () => {
    const { name, port } = (await story.status()).nodes.find(({ role }) => role === 'replica')!;
    const page = await open(port);
    const shown = () =>
      page.locator('button.node').evaluateAll((all) => all.map((one) => /\d+/.exec(one.ariaLabel!)![0]));
    const before = await shown();
    await story.sextet('node', 'restart', name, '--port', '0');
    const moved = String((await story.status()).nodes.find((one) => one.name === name)!.port);
    await node(page, moved, 'replica of').waitFor();
    expect(await shown()).toEqual(before.with(before.indexOf(String(port)), moved));
    expect(await button(page, 'Send to').count()).toBe(1);
  });
});

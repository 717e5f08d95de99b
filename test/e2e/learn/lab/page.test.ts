/**
 * Tests the lab's page with the mouse, the keyboard and links. The cluster runs on virtual time, so the page shows the
 * same state on every machine.
 */
import { readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { button, expectSameUnderNode, follow, inBrowser, moment, node, press, shared } from './gestures.js';

const SIX = 'v1/seed=1/primaries=3/replicasEach=1';

inBrowser('the page', (lab) => {
  afterEach(() => lab().closePages());

  const open = (rest: string): Promise<Page> => lab().open(`${lab().address}#${SIX}/${rest}`);

  test('the first screen runs by itself, hides details, and shows a failover within the shard', async () => {
    const page = await lab().open();
    await page.getByRole('heading', { name: /^This is a Redis Cluster/ }).waitFor();
    await moment(page, '0.000 s').waitFor({ state: 'detached' });
    expect(await page.locator('main').innerText()).not.toMatch(/epoch|offset|pong/);
    expect(await page.getByRole('heading', { level: 1 }).innerText()).toBe('sextet lab');
    const colourOf = async (name: string): Promise<string | undefined> =>
      /--shard-\d/.exec((await node(page, name).getAttribute('style')) ?? '')?.[0];
    expect(await Promise.all(['7001', '7004', '7002'].map(colourOf))).toEqual(['--shard-0', '--shard-0', '--shard-1']);
    await button(page, 'Kill a primary').click();
    await node(page, '7001', 'down').waitFor();
    await press(page, '+', '+', '+');
    await page.getByRole('heading', { name: /^7004 took over as primary/ }).waitFor();
    expect(await colourOf('7004')).toBe('--shard-0');
    await button(page, 'Start the tour').click();
    await page.getByText(/^Lesson 1: /).waitFor();
  });

  test('a link to a time after a failover puts the nodes where they started', async () => {
    const positions = async (page: Page): Promise<string[]> => {
      const labels = await page.locator('.node b').allInnerTexts();
      expect(labels).toHaveLength(6);
      return labels;
    };
    const later = await open('steps=0:kill:7001/atMs=6000');
    await node(later, '7004', 'primary').waitFor();
    expect(await positions(later)).toEqual(await positions(await open('atMs=0')));
  });

  test('"Show me" answers the closing question, and the verdict leads to the next lesson', async () => {
    const page = await lab().open(`${lab().address}#v1/seed=1/primaries=3/lesson=slots/atMs=20000`);
    await button(page, 'Hint').click();
    await page.getByText('Both keys need the same hash tag.').waitFor();
    await button(page, 'Show me').click();
    await page.getByText('Correct.', { exact: true }).waitFor();
    await button(page, 'Next lesson').click();
    await page.getByText(/^Lesson 3: /).waitFor();
    await button(page, 'Lessons').click();
    await page.getByRole('button', { name: /^Hash slots Answer shown/ }).waitFor();
    await page.getByText('0 of 17 solved').waitFor();
  });

  test('the hint follows a wrong answer, and the course remembers a right one', async () => {
    const page = await lab().open(`${lab().address}#v1/seed=1/primaries=3/lesson=slots/atMs=8000`);
    await button(page, 'Hint').waitFor();
    expect(await page.locator('.story').innerText()).not.toContain('hash tag');
    await node(page, '7002').click();
    const enter = async (line: string): Promise<void> => {
      await page.getByLabel('Command for 7002').fill(line);
      await press(page, 'Enter');
    };
    await enter('MSET cart full total 20');
    await page.getByText('Both keys need the same hash tag.').waitFor();
    const [entry, bar] = await Promise.all(
      ['.journal li', 'footer'].map((part) => page.locator(part).first().boundingBox()),
    );
    expect(entry!.y, 'the event log is in view').toBeLessThan(bar!.y - 20);
    await enter('MSET {user:1}:cart full {user:1}:total 20');
    await page.getByText('Correct.', { exact: true }).waitFor();
    await page.reload();
    await button(page, 'Lessons').click();
    await page.getByRole('heading', { name: 'The basics 1 of 3' }).waitFor();
  });

  test('on a phone, the diagram stays in view when a node is selected', async () => {
    const page = await lab().open(`${lab().address}#${SIX}/clients=1/atMs=0`, {
      viewport: { width: 390, height: 844 },
    });
    await node(page, '7001').click();
    await button(page, 'Kill').waitFor();
    const [stage, kill] = [await page.locator('.stage').boundingBox(), await button(page, 'Kill').boundingBox()];
    expect(stage!.y).toBeGreaterThan(0);
    expect(kill!.y).toBeGreaterThan(stage!.y + stage!.height);
  });

  test('on a laptop screen, a selected node shows epoch and offset, and a heartbeat can be inspected', async () => {
    const page = await lab().open(`${lab().address}#${SIX}/clients=1/atMs=0`, {
      viewport: { width: 1366, height: 768 },
    });
    expect(await page.getByRole('button', { name: /^Node \d+: primary, \d+ slots/ }).count()).toBe(3);
    await node(page, '7004').click();
    await node(page, '7004')
      .getByText(/^current epoch \d+/)
      .waitFor();
    expect(await node(page, '7004').innerText()).toMatch(/replica of 7001\s.*epoch \d+\s+0 keys\s+offset \d+/s);
    await button(page, 'Next heartbeat').click();
    await moment(page, '0.000 s').waitFor({ state: 'detached' });
    await page.getByText('Packets in flight', { exact: true }).click();
    await page
      .getByRole('button', { name: /^ping from/ })
      .first()
      .click();
    await button(page, 'signature RCmb').click();
    await page.locator('mark', { hasText: '52 43 6d 62' }).waitFor();
    const before = await page.getByRole('timer').innerText();
    await button(page, 'Next event').click();
    await moment(page, before).waitFor({ state: 'detached' });
  });

  test('rewinding to before a failover and killing the replica removes its election from the timeline', async () => {
    const page = await open('atMs=0');
    await node(page, '7001').click();
    await button(page, 'Kill').click();
    await press(page, 'ArrowRight', 'ArrowRight');
    await moment(page, '6.000 s').waitFor();
    await node(page, '7004', 'primary').waitFor();
    await page.getByRole('button', { name: /7004 requests votes/ }).click();
    await node(page, '7004', '0 of 2 votes').waitFor();
    await page.getByRole('slider', { name: 'Time' }).fill('100');
    await moment(page, '0.100 s').waitFor();
    await press(page, '4', 'k', 'ArrowRight', 'ArrowRight');
    await moment(page, '6.100 s').waitFor();
    await node(page, '7002', 'cluster down').waitFor();
    expect(await page.getByText('is elected').count()).toBe(0);
    await expectSameUnderNode(page);
  });

  test('opening the URL of a run in another window gives the same checksum', async () => {
    const page = await open('clients=1/atMs=0');
    await press(page, 'ArrowRight', '2', 'k', 'ArrowRight');
    await page.waitForURL(/3000:kill:7002\/atMs=6000$/);
    const other = await lab().open(page.url());
    await node(other, '7002', 'down').waitFor();
    expect(await shared(other)).toEqual(await shared(page));
  });

  test('an invalid link shows an error and falls back to the default cluster', async () => {
    const page = await open('lesson=none/atMs=0');
    await page.getByRole('alert').getByText('there is no lesson "none"').waitFor();
    await follow(page, 'v1/seed=<img>');
    await page.getByRole('alert').getByText('Invalid link').waitFor();
  });

  test('a link shows an error instead of waiting forever if the simulator cannot be downloaded', async () => {
    const page = await open('atMs=0');
    const { dir, errors } = lab();
    const worker = join(
      dir,
      readdirSync(dir, { recursive: true }).find((path) => /\bworker[\w-]*\.js$/.test(path)),
    );
    renameSync(worker, `${worker}.gone`);
    onTestFinished(() => renameSync(`${worker}.gone`, worker));
    await page.reload();
    await page.getByRole('alert').getByText('Cannot load the simulator').waitFor();
    expect(errors.splice(0).filter((text) => !text.includes('404'))).toEqual([]);
  });

  test('every node and link fault is listed and can be cleared from the list', async () => {
    const page = await open('atMs=0');
    const injectAndClear = async (inject: string, clear: string): Promise<void> => {
      await button(page, inject).press('Enter');
      await button(page, clear).press('Enter');
      await button(page, clear).waitFor({ state: 'detached' });
    };
    await press(page, '3');
    await injectAndClear('Pause', 'Resume: 7003 is paused');
    await injectAndClear('Clock + 1 min', 'Reset: 7003 has a clock 60 s ahead');
    await injectAndClear('Fill disk', 'Free: 7003 has a full disk');
    await injectAndClear('Isolate', 'Restore: 7003 is cut off from 7001, 7002, 7004, 7005, 7006');
    await injectAndClear('Kill', 'Start: 7003 is down');
    await button(page, 'Select').press('Enter');
    await injectAndClear('Cut', 'Restore: 7001 is cut off from 7003');
    await page.getByRole('radio', { name: 'from 7003 to 7001' }).check();
    await injectAndClear('Cut', 'Restore: 7003 cannot send to 7001');
    await injectAndClear('Delay up to 1 s', 'Restore: From 7003 to 7001: delay of up to 1000 ms');
    await injectAndClear('Lose 50%', 'Restore: From 7003 to 7001: 50% packet loss');
    await press(page, 'ArrowRight');
    await expectSameUnderNode(page);
  });

  test('clicking selects a link, and dragging partitions the network', async () => {
    const page = await open('atMs=0');
    await button(page, 'Packet legend').click();
    for (const look of ['ping', 'pong', 'stream']) await button(page, look).click();
    const [left, right, low] = await Promise.all(
      ['7006', '7001', '7002'].map((name) => node(page, name).boundingBox()),
    );
    const x = (left!.x + right!.x + right!.width) / 2;
    await page.mouse.click(x, left!.y + left!.height / 2);
    await page.getByRole('heading', { name: 'Link 7001 and 7006' }).waitFor();
    await page.mouse.move(x, left!.y);
    await page.mouse.down();
    await page.mouse.move(x, low!.y + low!.height);
    await page.mouse.up();
    await page.getByText('7001, 7002, 7004 are cut off from 7003, 7005, 7006').waitFor();
  });

  test('the controls add a node, migrate slots, fail over and run a command', async () => {
    const page = await open('atMs=0');
    await button(page, 'Add a node').click();
    await press(page, 'ArrowRight', 'ArrowRight', '1');
    await page.getByLabel('Number of slots').fill('2');
    await page.getByLabel('To', { exact: true }).selectOption('7007');
    await button(page, 'Move').click();
    await press(page, 'ArrowRight', 'ArrowRight', '5');
    await node(page, '7007', 'primary, 2 slots').waitFor();
    await button(page, 'Fail over').click();
    await press(page, 'ArrowRight', 'c');
    await node(page, '7002', 'replica of 7005').waitFor();
    await page.keyboard.insertText('CLUSTER KEYSLOT user');
    await press(page, 'Enter');
    await page.getByRole('log').getByText('(integer) 5474').waitFor();
    await expectSameUnderNode(page);
  });

  test('"Why?" explains a decision and links to the source and the specification', async () => {
    const page = await open('steps=0:kill:7001,0:kill:7002/atMs=6000');
    await press(page, '4');
    await page.getByLabel('Why?').selectOption('cluster');
    await page.getByText('the primary is not marked FAIL').waitFor();
    await button(page, 'Rule: in minority').click();
    expect(await page.getByRole('dialog').locator('mark').first().innerText()).toContain("'in-minority'");
    expect(await page.getByRole('link').getAttribute('href')).toMatch(/cluster-spec\/?#[a-z-]+$/);
    await button(page, 'Close').last().click();
    await page.getByLabel('Why?').selectOption('slot');
    await page.getByText('config epoch', { exact: true }).waitFor();
  });

  test('a lesson fits a phone screen and pauses on the state that its scene describes', async () => {
    const page = await lab().open(lab().address, { viewport: { width: 390, height: 844 }, reducedMotion: 'reduce' });
    await button(page, 'Lessons').click();
    await page.getByRole('button', { name: /^An election / }).click();
    await page.getByText('1 of 6').waitFor();
    for (let i = 0; i < 4; i++) await button(page, 'Faster').click();
    await button(page, 'Continue').click();
    await page.getByText('2 of 6').waitFor();
    await page.getByRole('heading', { name: /mark it FAIL/ }).waitFor();
    await button(page, 'Continue').waitFor();
    await node(page, '7002', 'down.*FAIL by').waitFor();
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
    expect(await page.locator('button.main').allInnerTexts()).toEqual(['Continue']);
    expect(await page.evaluate('getComputedStyle(document.querySelector(".steps")).fontSize')).not.toBe('0px');
    await button(page, 'Back').click();
    await page.getByText('1 of 6').waitFor();
    await button(page, 'Exit lesson').click();
    await page.getByText(/named after its port/).waitFor();
  });
});

/**
 * Tests the locks on names, ports and data directories, and what a second launcher receives.
 *
 * Releases are polled, because a child that is being spawned briefly holds copies of our sockets.
 */
import { mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { whoHolds } from '../../../src/tools/port-owner.js';
import { askTender, claimFolder } from '../../../src/tools/running/folder-claim.js';
import { hold, knock } from '../../../src/tools/running/hold.js';
import { PortClaims } from '../../../src/tools/running/port-claims.js';

const SOON = { timeout: 10_000 };
let above = '';
beforeEach(() => {
  above = mkdtempSync(join(tmpdir(), 'sextet-claims-'));
});
afterEach(() => rmSync(above, { recursive: true }));

test('a named lock is exclusive, accepts connections and can be released', async () => {
  const held = await hold(above, (caller) => caller.end('me'));
  expect(await hold(above, () => {})).toBeNull();
  const socket = await knock(above);
  const heard = await new Promise((resolve) => socket?.once('data', (bytes) => resolve(String(bytes))));
  expect(heard).toBe('me');
  held?.drop();
  await expect.poll(() => knock(above), SOON).toBeNull();
  (await hold(above, () => {}))?.drop();
});

test('a reservation blocks overlapping client and bus ports until it is released', async () => {
  const [first, second] = [new PortClaims(), new PortClaims()];
  expect(await first.take([21_903, 21_904])).toEqual([]);
  expect(await second.take([21_902, 21_903])).toEqual([21_903]);
  expect(await second.take([31_904])).toEqual([31_904]);
  expect(await whoHolds(21_904)).toBe(`another "sextet up" (pid ${process.pid})`);
  first.drop();
  await expect.poll(() => second.take([21_902, 21_903]), SOON).toEqual([]);
  second.drop();
});

test('a second launcher is served by the first, even through a symbolic link', async () => {
  const folder = join(above, 'not', 'there yet');
  const claim = await claimFolder(folder);
  symlinkSync(above, join(above, 'link'), 'junction');
  const sameFolder = join(above, 'link', 'not', 'there yet');
  expect(await claimFolder(sameFolder)).toBeNull();

  const pids: number[] = [];
  const asked = askTender(sameFolder, (pid) => pids.push(pid));
  claim?.serve(async () => ['node-3']);
  expect(await asked).toEqual({ pid: process.pid, broughtBack: ['node-3'], trouble: null });
  expect(pids).toEqual([process.pid]);
  claim?.drop();
  await expect.poll(() => askTender(folder, () => {}), SOON).toBeNull();
});

test('a second launcher gets an empty result if the first exits before its cluster is up', async () => {
  const claim = await claimFolder(above);
  const asked = askTender(above, () => claim?.drop());
  expect(await asked).toMatchObject({ broughtBack: null, trouble: null });
  (await claimFolder(above))?.drop();
});

test('invalid lines in a launcher response are ignored', async () => {
  const strange = await hold(`folder ${realpathSync(above)}`, (caller) => void caller.end('hello\n{"pid":7}\n[1'));
  const pids: number[] = [];
  expect(await askTender(above, (pid) => pids.push(pid))).toEqual({ pid: 7, broughtBack: null, trouble: null });
  expect(pids).toEqual([7]);
  strange?.drop();
});

test('a restart error of the first launcher is passed to the second', async () => {
  const claim = await claimFolder(above);
  claim?.serve(() => Promise.reject(new Error('the port is taken')));
  expect(await askTender(above, () => {})).toMatchObject({ trouble: 'the port is taken' });
  claim?.drop();
});

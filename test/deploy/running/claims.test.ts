/**
 * Tests the locks on names, ports and data directories, and the response that a second launcher gets from the first.
 *
 * The tests poll until a lock is released, because a child process that is being spawned briefly holds copies of this
 * process's sockets.
 */
import { mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { describePortOwner } from '../../../src/deploy/up/port-owner.js';
import { askLauncher, claimDirectory } from '../../../src/deploy/running/directory-claim.js';
import { acquireLock, connectToHolder } from '../../../src/system/named-lock.js';
import { PortClaims } from '../../../src/deploy/running/port-claims.js';
import { BUS_PORT_OFFSET, freePort } from '../../support/ports.mjs';

const SOON = { timeout: 10_000 };
let tempDir = '';
beforeEach(() => {
  tempDir = mkdtempSync(join(tmpdir(), 'sextet-claims-'));
});
afterEach(() => rmSync(tempDir, { recursive: true }));

test('a named lock is exclusive, accepts connections and can be released', async () => {
  const held = await acquireLock(tempDir, (caller) => caller.end('me'));
  expect(await acquireLock(tempDir, () => {})).toBeNull();
  const socket = await connectToHolder(tempDir);
  const received = await new Promise((resolve) => socket?.once('data', (bytes) => resolve(String(bytes))));
  expect(received).toBe('me');
  held?.drop();
  await expect.poll(() => connectToHolder(tempDir), SOON).toBeNull();
  (await acquireLock(tempDir, () => {}))?.drop();
});

test('a port reservation prevents others from reserving the same client or bus ports until it is released', async () => {
  const [first, second] = [new PortClaims(), new PortClaims()];
  const [a, b, c] = [await freePort(), await freePort(), await freePort()];
  expect(await first.take([b, c])).toEqual([]);
  expect(await second.take([a, b])).toEqual([b]);
  expect(await second.take([c + BUS_PORT_OFFSET])).toEqual([c + BUS_PORT_OFFSET]);
  expect(await describePortOwner(c)).toBe(`another "sextet up" (pid ${process.pid})`);
  first.drop();
  await expect.poll(() => second.take([a, b]), SOON).toEqual([]);
  second.drop();
});

test('a second launcher gets a response from the launcher that holds the directory, even through a symbolic link', async () => {
  const dir = join(tempDir, 'not', 'there yet');
  const claim = await claimDirectory(dir);
  symlinkSync(tempDir, join(tempDir, 'link'), 'junction');
  const sameFolder = join(tempDir, 'link', 'not', 'there yet');
  expect(await claimDirectory(sameFolder)).toBeNull();

  const pids: number[] = [];
  const asked = askLauncher(sameFolder, (pid) => pids.push(pid));
  claim?.serve(async () => ['node-3']);
  expect(await asked).toEqual({ pid: process.pid, broughtBack: ['node-3'], trouble: null });
  expect(pids).toEqual([process.pid]);
  claim?.drop();
  await expect.poll(() => askLauncher(dir, () => {}), SOON).toBeNull();
});

test('a second launcher gets an empty result if the first exits before its cluster is up', async () => {
  const claim = await claimDirectory(tempDir);
  const asked = askLauncher(tempDir, () => claim?.drop());
  expect(await asked).toMatchObject({ broughtBack: null, trouble: null });
  (await claimDirectory(tempDir))?.drop();
});

test('invalid lines in a launcher response are ignored', async () => {
  const strange = await acquireLock(
    `folder ${realpathSync(tempDir)}`,
    (caller) => void caller.end('hello\n{"pid":7}\n[1'),
  );
  const pids: number[] = [];
  expect(await askLauncher(tempDir, (pid) => pids.push(pid))).toEqual({ pid: 7, broughtBack: null, trouble: null });
  expect(pids).toEqual([7]);
  strange?.drop();
});

test('the second launcher receives the error if the first launcher fails to restart a node', async () => {
  const claim = await claimDirectory(tempDir);
  claim?.serve(() => Promise.reject(new Error('the port is taken')));
  expect(await askLauncher(tempDir, () => {})).toMatchObject({ trouble: 'the port is taken' });
  claim?.drop();
});

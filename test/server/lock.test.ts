/** Tests the lock on nodes.conf: flock() where available, otherwise an owner file. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { RealFiles } from '../../src/server/files.js';
import { lockByChild } from '../../src/server/lock/file-lock.js';
import { hasLivingOwner, takeOwnerFile } from '../../src/server/lock/owner-file.js';

const dir = mkdtempSync(join(tmpdir(), 'sextet-lock-'));
const hasFlock = process.platform === 'linux' && spawnSync('flock', ['--version']).status === 0;
const isFree = (path: string): boolean => spawnSync('flock', ['-n', path, 'true']).status === 0;

afterAll(() => rmSync(dir, { recursive: true, force: true }));

test.runIf(hasFlock)(
  'RealFiles.lock() takes an flock() lock that other processes see, and creates no separate lock file',
  () => {
    const path = join(dir, 'taken');
    expect(new RealFiles().lock(path)).toBe(true);
    expect(isFree(path)).toBe(false);
    expect(new RealFiles().lock(path)).toBe(false);
    expect(existsSync(`${path}.lock`)).toBe(false);
  },
);

test.runIf(hasFlock)('the lock is released when its holder is killed', async () => {
  const path = join(dir, 'inherited');
  const holder = spawn('flock', ['-n', path, 'sleep', '30'], { stdio: 'ignore', detached: true });
  while (!existsSync(path) || isFree(path)) await new Promise((resolve) => setTimeout(resolve, 5));
  expect(new RealFiles().lock(path)).toBe(false);
  process.kill(-(holder.pid ?? 0), 'SIGKILL');
  await once(holder, 'close');
  expect(new RealFiles().lock(path)).toBe(true);
});

test.runIf(hasFlock)('lockByChild() throws if the flock program is killed', () => {
  const { PATH } = process.env;
  writeFileSync(join(dir, 'flock'), '#!/bin/sh\nkill -9 $$\n', { mode: 0o755 });
  process.env.PATH = dir;
  try {
    expect(() => lockByChild(join(dir, 'slow'))).toThrow('the flock program did not complete (SIGKILL)');
    rmSync(join(dir, 'flock'));
    expect(lockByChild(join(dir, 'slow'))).toBe('unknown here');
  } finally {
    process.env.PATH = PATH;
  }
});

test('an owner file prevents locking only while the process that it names is running', () => {
  const path = join(dir, 'named');
  writeFileSync(`${path}.lock`, '999999999 1\n');
  expect(hasLivingOwner(path)).toBe(false);
  expect(takeOwnerFile(path)).toBe(true);
  expect(existsSync(`${path}.lock`)).toBe(true);
  writeFileSync(`${path}.lock`, `${process.ppid}\n`);
  expect(takeOwnerFile(path)).toBe(false);
  if (process.platform !== 'win32') expect(new RealFiles().lock(path), 'flock must respect an owner file').toBe(false);
});

test('an owner file from before the last boot is stale, although its pid is in use again', () => {
  const path = join(dir, 'rebooted');
  writeFileSync(`${path}.lock`, `${process.ppid}\n`);
  expect(hasLivingOwner(path)).toBe(true);
  utimesSync(`${path}.lock`, 1000, 1000);
  expect(hasLivingOwner(path)).toBe(false);
});

test.runIf(process.platform === 'linux')("an owner file is stale if another user's process has reused its pid", () => {
  const path = join(dir, 'reused');
  writeFileSync(`${path}.lock`, `${process.ppid} 999999999999\n`);
  const kill = vi.spyOn(process, 'kill').mockImplementation(() => {
    throw Object.assign(new Error('kill EPERM'), { code: 'EPERM' });
  });
  const isHeld = hasLivingOwner(path);
  kill.mockRestore();
  expect(isHeld).toBe(false);
});

test('RealFiles.lock() throws if the directory does not exist', () => {
  expect(() => new RealFiles().lock(join(dir, 'none', 'nodes.conf'))).toThrow('No such file or directory');
});

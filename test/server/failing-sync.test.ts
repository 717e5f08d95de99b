/**
 * Tests sync failures on real files. The OS reports a writeback error only once, so the file must remain failed after
 * the first error.
 */
import { spawnSync } from 'node:child_process';
import fs, { closeSync, constants, mkdtempSync, openSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import type { FileError, WriterResult } from '../../src/base/host.js';
import { RealFiles } from '../../src/server/files.js';
import { startWriter } from '../../src/server/file-writer.js';

const { fdatasyncSync } = fs;

function setSync(sync: typeof fdatasyncSync): void {
  fs.fdatasyncSync = sync;
  syncBuiltinESMExports();
}

function failOnce(): void {
  setSync(() => {
    setSync(fdatasyncSync);
    throw Object.assign(new Error('EIO: i/o error, fdatasync'), { code: 'EIO' });
  });
}

const dir = mkdtempSync(join(tmpdir(), 'sextet-sync-'));
afterEach(() => rmSync(dir, { recursive: true, force: true }));

test('after one fsync fails, every later fsync of the same file also fails', async () => {
  const log = new RealFiles().openForAppend(join(dir, 'log'), 'new');
  log.append(Buffer.from('what may be lost'));
  failOnce();
  expect(() => log.sync()).toThrow('Input/output error');
  expect(() => log.sync()).toThrow('Input/output error');
  const error = await new Promise<FileError | null>((done) => log.syncInBackground(done));
  expect(error?.code).toBe('EIO');
  log.close();
});

/** Syncing a FIFO always fails, which simulates a disk failure during the write. */
test.skipIf(process.platform === 'win32').each([
  ['a child process', true],
  ['threads', false],
])('a background writer that uses %s fails as soon as an incremental sync fails', async (_, forks) => {
  const pipe = join(mkdtempSync(join(tmpdir(), 'sextet-sync-')), 'pipe');
  spawnSync('mkfifo', [pipe]);
  const reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  const end = await new Promise<WriterResult>((ended) => {
    startWriter({ nameOf: () => pipe, syncsIncrementally: true }, ended, forks)?.write(new Uint8Array(8 * 1024 * 1024));
  });
  closeSync(reader);
  rmSync(join(pipe, '..'), { recursive: true });
  expect(end).toEqual({ kind: 'failed', step: 'write', reason: 'Invalid argument' });
});

/** Tests the log destination with rotation, a full disk, and slow or missing readers. */
import { spawnSync } from 'node:child_process';
import {
  closeSync,
  constants,
  mkdtempSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  truncateSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Destination } from '../../src/server/log/destination.js';

const FULL = '/dev/full';

let dir = '';
const at = (name: string): string => join(dir, name);
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'sextet-log-'))));
afterEach(() => rmSync(dir, { recursive: true }));

test('a new log file is created after the old one is renamed', () => {
  const log = new Destination(at('log'));
  log.write('1\n');
  renameSync(at('log'), at('log.1'));
  log.write('2\n');
  log.write('3\n');
  expect([readFileSync(at('log.1'), 'utf8'), readFileSync(at('log'), 'utf8')]).toEqual(['1\n', '2\n3\n']);
});

test('writing continues at the start of a truncated log file', () => {
  const log = new Destination(at('log'));
  log.write('1\n');
  truncateSync(at('log'));
  log.write('2\n');
  expect(readFileSync(at('log'), 'utf8')).toBe('2\n');
});

test.skipIf(process.platform !== 'linux')('Destination.write() does not throw if the disk is full', () => {
  expect(() => new Destination(FULL).write('1\n')).not.toThrow();
});

test('Destination.write() does not throw if the log directory is missing', () => {
  expect(() => new Destination(at('gone/log')).write('1\n')).not.toThrow();
});

describe.skipIf(process.platform === 'win32')('logging to a FIFO', () => {
  const LINES = Array.from({ length: 3000 }, (_, i) => `${i} ${'x'.repeat(100)}\n`);

  /** Creates a FIFO whose reader has not started reading. */
  function pipe(): { reader: number; log: Destination } {
    spawnSync('mkfifo', [at('pipe')]);
    return {
      reader: openSync(at('pipe'), constants.O_RDONLY | constants.O_NONBLOCK),
      log: new Destination(at('pipe')),
    };
  }

  function readSome(reader: number): string {
    const bytes = Buffer.alloc(1024 * 1024);
    try {
      return bytes.toString('latin1', 0, readSync(reader, bytes));
    } catch {
      return ''; // no data yet
    }
  }

  test('a slow reader receives every line in order', async () => {
    const { reader, log } = pipe();
    for (const line of LINES) log.write(line);
    let received = '';
    await vi.waitFor(() => {
      received += readSome(reader);
      expect(received.length).toBe(LINES.join('').length);
    }, 5000);
    expect(received).toBe(LINES.join(''));
    closeSync(reader);
  });

  test('write() does not block or throw after the reader has closed the FIFO', () => {
    const { reader, log } = pipe();
    closeSync(reader);
    expect(() => log.write('1\n')).not.toThrow();
  });
});

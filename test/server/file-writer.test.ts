/** Tests the background file writer, both with a child process and with the thread pool. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { FileWriter, WriterResult } from '../../src/base/host.js';
import { startWriter } from '../../src/server/file-writer.js';

const dir = mkdtempSync(join(tmpdir(), 'sextet-writer-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const nameOf = (pid: number): string => join(dir, `temp-${pid}.rdb`);
const PARTS = Array.from({ length: 100 }, (_, i) => new Uint8Array(i % 2 === 0 ? 30_000 : 100_000).fill(i));

function started(forks: boolean, ended: (end: WriterResult) => void): FileWriter {
  const writer = startWriter({ nameOf, syncsIncrementally: true }, ended, forks);
  if (writer === null) throw new Error('startWriter returned null');
  return writer;
}

describe.each<[string, boolean]>([
  ['a child process', true],
  ['threads', false],
])('a background file writer that uses %s', (_, forks) => {
  test.skipIf(forks && process.platform === 'win32')('the file contains all chunks in order', async () => {
    let path = '';
    const end = await new Promise<WriterResult>((ended) => {
      const writer = started(forks, ended);
      path = writer.path;
      expect(writer.pid === process.pid).toBe(!forks);
      if (forks) process.kill(writer.pid, 'SIGSTOP'); // a child that keeps up would leave nothing queued
      const lent = Buffer.alloc(100_000); // reused for every write
      for (const part of PARTS) {
        lent.set(part);
        writer.write(lent.subarray(0, part.length));
      }
      const queued = writer.queuedBytes();
      if (forks) process.kill(writer.pid, 'SIGCONT');
      expect(queued).toBeGreaterThan(0);
      writer.finish();
    });
    expect(end).toEqual({ kind: 'done' });
    expect(Buffer.compare(readFileSync(path), Buffer.concat(PARTS))).toBe(0);
  });

  test.skipIf(process.platform !== 'linux')('a full disk fails the write with the strerror() text', async () => {
    const end = await new Promise<WriterResult>((ended) => {
      const writer = startWriter({ nameOf: () => '/dev/full', syncsIncrementally: false }, ended, forks);
      for (const part of PARTS) writer?.write(part);
      writer?.finish();
    });
    expect(end).toEqual({ kind: 'failed', step: 'write', reason: 'No space left on device' });
  });

  test.skipIf(forks && process.platform === 'win32')(
    'a writer that was stopped with kill() does not call its completion callback',
    async () => {
      const received: WriterResult[] = [];
      const writer = started(forks, (end) => received.push(end));
      for (const part of PARTS) writer.write(part);
      writer.kill();
      rmSync(writer.path);
      await new Promise<void>((ended) => {
        const next = started(forks, () => ended());
        next.finish();
      });
      expect(received).toEqual([]);
    },
  );
});

test('startWriter() throws an error with the strerror() text if the file cannot be created', () => {
  writeFileSync(join(dir, 'file'), '');
  const order = { nameOf: () => join(dir, 'file', 'below'), syncsIncrementally: false };
  expect(() => startWriter(order, () => {}, false)).toThrow(
    process.platform === 'win32' ? 'No such file or directory' : 'Not a directory',
  );
});

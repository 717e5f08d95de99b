/**
 * Files that are written beside us: by a process, and by threads where we are too big to start one.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { FileWriter, WriterResult } from '../../src/base/host.js';
import { startWriter } from '../../src/server/file-writer.js';

const folder = mkdtempSync(join(tmpdir(), 'sextet-writer-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const nameOf = (pid: number): string => join(folder, `temp-${pid}.rdb`);
const PARTS = Array.from({ length: 100 }, (_, i) => new Uint8Array(i % 2 === 0 ? 30_000 : 100_000).fill(i));

function started(forks: boolean, ended: (end: WriterResult) => void): FileWriter {
  const writer = startWriter({ nameOf, syncsIncrementally: true }, ended, forks);
  if (writer === null) throw new Error('nobody writes');
  return writer;
}

describe.each<[string, boolean]>([
  ['a process', true],
  ['threads', false],
])('%s', (_, forks) => {
  test.skipIf(forks && process.platform === 'win32')('all that was written is there, in its order', async () => {
    let path = '';
    const end = await new Promise<WriterResult>((ended) => {
      const writer = started(forks, ended);
      path = writer.path;
      expect(writer.pid === process.pid).toBe(!forks);
      const lent = Buffer.alloc(100_000); // which the caller uses again
      for (const part of PARTS) {
        lent.set(part);
        writer.write(lent.subarray(0, part.length));
      }
      expect(writer.queuedBytes()).toBeGreaterThan(0);
      writer.finish();
    });
    expect(end).toEqual({ kind: 'done' });
    expect(Buffer.compare(readFileSync(path), Buffer.concat(PARTS))).toBe(0);
  });

  test.skipIf(process.platform !== 'linux')('a full disk ends it, in the words of C', async () => {
    const end = await new Promise<WriterResult>((ended) => {
      const writer = startWriter({ nameOf: () => '/dev/full', syncsIncrementally: false }, ended, forks);
      for (const part of PARTS) writer?.write(part);
      writer?.finish();
    });
    expect(end).toEqual({ kind: 'failed', step: 'write', reason: 'No space left on device' });
  });

  test.skipIf(forks && process.platform === 'win32')('one that is not wanted any more says nothing', async () => {
    const heard: WriterResult[] = [];
    const writer = started(forks, (end) => heard.push(end));
    for (const part of PARTS) writer.write(part);
    writer.kill();
    rmSync(writer.path);
    await new Promise<void>((ended) => {
      const next = started(forks, () => ended());
      next.finish();
    });
    expect(heard).toEqual([]);
  });
});

test('where the file cannot be made, the error has the words of C', () => {
  writeFileSync(join(folder, 'file'), '');
  const order = { nameOf: () => join(folder, 'file', 'below'), syncsIncrementally: false };
  expect(() => startWriter(order, () => {}, false)).toThrow(
    process.platform === 'win32' ? 'No such file or directory' : 'Not a directory',
  );
});

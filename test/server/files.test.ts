/** Tests `RealFiles`. Every operation must convert OS errors to a `FileError` with the strerror() text. */
import fs, { mkdtempSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { FileError, type Files } from '../../src/base/host.js';
import { RealFiles } from '../../src/server/files.js';

const TOO_LONG = 'x'.repeat(300);
const NOTHING = new Uint8Array(0);

// Windows reports a name that is too long as a missing file.
test.skipIf(process.platform === 'win32').each<[string, (files: Files) => unknown]>([
  ['read', (files) => files.read(TOO_LONG)],
  ['readPart', (files) => files.readPart(TOO_LONG, 0, 1)],
  ['size', (files) => files.size(TOO_LONG)],
  ['write', (files) => files.write(TOO_LONG, NOTHING)],
  ['append', (files) => files.append(TOO_LONG, NOTHING)],
  ['overwrite', (files) => files.overwrite(TOO_LONG, NOTHING)],
  ['modifiedAt', (files) => files.modifiedAt(TOO_LONG)],
  ['sync', (files) => files.sync(TOO_LONG)],
  ['rename', (files) => files.rename(TOO_LONG, 'y')],
  ['truncate', (files) => files.truncate(TOO_LONG, 0)],
  ['openForAppend', (files) => files.openForAppend(TOO_LONG, 'new')],
  ['hasDirectory', (files) => files.hasDirectory(TOO_LONG)],
  ['makeDirectory', (files) => files.makeDirectory(TOO_LONG)],
  ['syncDirectory', (files) => files.syncDirectory(TOO_LONG)],
  ['remove', (files) => files.remove(TOO_LONG)],
])('%s throws a FileError for a name that is too long', (_, call) => {
  let thrown: unknown = null;
  try {
    call(new RealFiles());
  } catch (error) {
    thrown = error;
  }
  expect(thrown).toEqual(new FileError('ENAMETOOLONG', 'File name too long'));
});

test.skipIf(process.platform !== 'linux')(
  'syncDirectory warns once and succeeds if the file system does not support it',
  () => {
    const notes: string[] = [];
    const files = new RealFiles((text) => void notes.push(text));
    files.syncDirectory('/proc');
    files.syncDirectory('/proc');
    expect(notes).toEqual([expect.stringContaining('/proc does not support fsync on directories (Invalid argument)')]);
  },
);

test.skipIf(process.platform === 'win32')(
  'append() can write 2 GiB, which is more than Node accepts in a single write',
  () => {
    const log = new RealFiles().openForAppend('/dev/null', 'append');
    expect(log.append(new Uint8Array(2 ** 31))).toBe(2 ** 31);
    log.close();
  },
);

test.skipIf(process.platform !== 'linux')(
  'rename() and remove() free the disk space of the old file through an asynchronous close',
  () => {
    const files = new RealFiles();
    const dir = mkdtempSync(join(tmpdir(), 'sextet-files-'));
    const [old, fresh] = [join(dir, 'old'), join(dir, 'fresh')];
    files.write(old, Buffer.from('old'));
    files.write(fresh, Buffer.from('fresh'));
    const closed: string[] = [];
    const { close } = fs;
    fs.close = Object.assign((file: number) => {
      closed.push(readlinkSync(`/proc/self/fd/${file}`));
      fs.closeSync(file);
    }, close);
    syncBuiltinESMExports();
    files.rename(fresh, old);
    const left = readFileSync(old, 'utf8');
    files.remove(old);
    fs.close = close;
    syncBuiltinESMExports();
    rmSync(dir, { recursive: true });
    expect([left, ...closed]).toEqual(['fresh', `${old} (deleted)`, `${old} (deleted)`]);
  },
);

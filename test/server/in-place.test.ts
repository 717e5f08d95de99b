/** Tests that `overwrite` keeps the same inode, so that links, bind mounts and locks stay valid. */
import { linkSync, mkdtempSync, readFileSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { RealFiles } from '../../src/server/files.js';

const dir = mkdtempSync(join(tmpdir(), 'sextet-in-place-'));
const files = new RealFiles();

afterAll(() => rmSync(dir, { recursive: true, force: true }));

test.each([
  ['longer content', 'a\n', 'one\ntwo\nthree\n'],
  ['shorter content', 'one\ntwo\nthree\n', 'a\n'],
  ['first write', '', 'one\n'],
  ['empty content', 'one\n', ''],
])('overwrite() keeps the inode, so a hard link shows the new content (%s)', (name, before, after) => {
  const path = join(dir, name);
  writeFileSync(path, before);
  linkSync(path, `${path} too`);
  const file = files.overwrite(path, Buffer.from(after));
  file.sync();
  file.close();
  expect(readFileSync(`${path} too`, 'latin1')).toBe(after);
});

test.skipIf(process.platform === 'win32')(
  'overwrite() writes to the target of a symbolic link and does not replace the link',
  () => {
    const link = join(dir, 'link');
    symlinkSync('volume.conf', link);
    files.overwrite(link, Buffer.from('one\n')).close();
    expect(readlinkSync(link)).toBe('volume.conf');
    expect(readFileSync(join(dir, 'volume.conf'), 'latin1')).toBe('one\n');
  },
);

/**
 * The files of a node under the rules of Windows, which Wine does not enforce (libuv's src/win/fs.c):
 *
 * - A descriptor with O_APPEND cannot be truncated.
 * - A read-only descriptor cannot be synced.
 * - A file that is open cannot be replaced by a rename.
 */
import fs, { constants, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { replaceFile } from '../../src/base/host.js';
import { StateLog } from '../../src/node/cluster/state-log.js';
import { RealFiles } from '../../src/server/files.js';

const real = { ...fs };
const descriptors = new Map<number, { path: string; flags: number }>();
/** Number of renames that fail because a virus scanner has the file open. */
let scans = 0;

function refuseIf(isRefused: boolean): void {
  if (isRefused) throw Object.assign(new Error('EPERM: operation not permitted, call'), { code: 'EPERM' });
}

const strict = {
  openSync(path: string, flags: number | string, mode?: number): number {
    const fd = real.openSync(path, flags, mode);
    if (typeof flags === 'number') descriptors.set(fd, { path, flags });
    return fd;
  },
  closeSync(fd: number): void {
    descriptors.delete(fd);
    real.closeSync(fd);
  },
  ftruncateSync(fd: number, length: number): void {
    refuseIf(((descriptors.get(fd)?.flags ?? 0) & constants.O_APPEND) !== 0);
    real.ftruncateSync(fd, length);
  },
  fsyncSync(fd: number): void {
    refuseIf(descriptors.get(fd)?.flags === constants.O_RDONLY);
    real.fsyncSync(fd);
  },
  renameSync(from: string, to: string): void {
    refuseIf(scans-- > 0 || [...descriptors.values()].some(({ path }) => path === to));
    real.renameSync(from, to);
    for (const descriptor of descriptors.values()) if (descriptor.path === from) descriptor.path = to;
  },
};

const files = new RealFiles(() => {}, true);
let directory = '';
let path = '';

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'sextet-windows-'));
  path = join(directory, 'file');
  Object.assign(fs, strict);
  syncBuiltinESMExports();
});

afterEach(() => {
  for (const name of Object.keys(strict)) Reflect.set(fs, name, Reflect.get(real, name));
  syncBuiltinESMExports();
  descriptors.clear();
  scans = 0;
  rmSync(directory, { recursive: true });
});

test('the Windows mock refuses to truncate a file that was opened with O_APPEND', () => {
  const log = new RealFiles(() => {}, false).openForAppend(path, 'new');
  expect(() => log.truncate(0)).toThrow('Operation not permitted');
  log.close();
});

test.each([
  ['new', 'abcxy'],
  ['append', 'oldxy'],
] as const)(
  'an append-only file opened in "%s" mode can be truncated, and later writes go to its new end',
  (how, content) => {
    writeFileSync(path, 'old');
    const log = files.openForAppend(path, how);
    log.append(Buffer.from('abcdef'));
    log.truncate(3);
    log.append(Buffer.from('x'));
    log.append(Buffer.from('y'));
    log.close();
    files.sync(path);
    expect(readFileSync(path, 'latin1')).toBe(content);
  },
);

test('StateLog.clear() truncates nodes.conf.log under the Windows file rules', () => {
  const host = { files, after: () => ({ cancel() {} }), endOfIteration() {} };
  const log = new StateLog(host, path, directory, { synced() {}, failed() {} });
  log.add(Buffer.from('state\n'));
  log.syncNow();
  log.clear();
  expect(files.size(`${path}.log`)).toBe(0);
  log.remove();
});

test('a file can be replaced twice in one event-loop iteration', () => {
  for (const text of ['first', 'second']) expect(replaceFile(files, path, `${path}.new`, Buffer.from(text))).toBeNull();
  expect(readFileSync(path, 'latin1')).toBe('second');
});

test('a rename is retried while a virus scanner has the file open, and fails if the file stays open', () => {
  scans = 2;
  expect(replaceFile(files, path, `${path}.new`, Buffer.from('first'))).toBeNull();
  scans = Number.POSITIVE_INFINITY;
  expect(replaceFile(files, path, `${path}.new`, Buffer.from('second'))).toBe('Operation not permitted');
  expect(readFileSync(path, 'latin1')).toBe('first');
});

/** What last-run.json has on disk at the moments when a power failure would make the next start rely on it. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { serverCommand } from '../../../src/deploy/spawn.js';
import { fingerprintOf } from '../../../src/server/start/last-run.js';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';
import { shutDown, startNode, whenReady } from '../../../src/deploy/up/launch.js';
import { freePort } from '../../support/ports.mjs';

/** Copies the record at each of its syncs, and that copy when dump.rdb is replaced. */
const PRELOAD = `const fs = require('node:fs');
const { fsyncSync, renameSync } = fs;
fs.fsyncSync = (file) => {
  const record = fs.statSync('last-run.json', { throwIfNoEntry: false });
  if (fs.fstatSync(file).ino === record?.ino) fs.copyFileSync('last-run.json', 'synced');
  fsyncSync(file);
};
fs.renameSync = (from, to) => {
  if (String(to).endsWith('dump.rdb')) fs.copyFileSync('synced', 'synced-at-rename');
  renameSync(from, to);
};`;

test('the record is synced before the first write, before a save replaces the dump, and at the stop', async () => {
  const dir = new ClusterDirectory(mkdtempSync(join(tmpdir(), 'sextet-record-')));
  onTestFinished(() => rmSync(dir.path, { recursive: true }));
  const member = { name: 'node-1', port: await freePort() };
  await dir.prepare({ replicas: 0, standalone: true, members: [member] }, []);
  writeFileSync(join(dir.path, 'preload.cjs'), PRELOAD);
  const { program, args } = serverCommand(join(import.meta.dirname, '../../..'), {});
  const node = startNode(dir, member, { program, args: ['--require', join(dir.path, 'preload.cjs'), ...args] });
  const read = (name: string) => JSON.parse(readFileSync(join(node.home, name), 'utf8'));
  const connection = await whenReady(node, null);
  try {
    expect(read('synced')).toMatchObject({ event: 'start', usesAof: true, dump: null });
    await connection.call('SAVE');
    const dump = fingerprintOf([join(node.home, 'dump.rdb')]);
    expect(read('synced-at-rename')).toMatchObject({ dump: null, nextDump: dump });
    expect(read('synced')).toMatchObject({ dump });
  } finally {
    await shutDown(connection);
    await node.ended;
  }
  expect(read('synced').event).toBe('stop');
});

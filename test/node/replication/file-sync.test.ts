/** Disk-based full syncs that are slow, aborted or fail: what happens to the file and to the waiting replicas. */
import { describe, expect, test } from 'vitest';
import { FileError, type Files, type AppendFile } from '../../../src/base/host.js';
import { expectSame, field, fillNextLink, follow, standaloneNodes } from '../../support/replication.js';
import type { PeerNode } from '../../support/test-network.js';
import { ServerWithFiles } from '../persistence/server-with-files.js';

const DISK = ['repl-diskless-sync no', 'save 3600 1'];

const filesOf = (node: PeerNode): string[] => [...node.host.pages.keys()].filter((name) => name.includes('rdb'));

/** Starts a slow full sync from the first node to the second. */
function copying(count: number, ...conf: readonly string[]) {
  const all = standaloneNodes(count, ...DISK, ...conf);
  const [primary, replica, other] = all.nodes as [PeerNode, PeerNode, PeerNode];
  for (let i = 0; i < 200; i++) primary.run('SET', `key:${i}`, 'x'.repeat(i));
  primary.run('CONFIG', 'SET', 'rdb-key-save-delay', '20000');
  follow(replica, primary);
  all.advance(20);
  expect(field(replica, 'master_sync_in_progress')).toBe('1');
  expect(filesOf(primary)).toHaveLength(1);
  return { all, primary, replica, other };
}

test('INFO reports an unknown sync size before the RDB header arrives', () => {
  const { replica } = copying(2);
  const stats = () =>
    ['total_bytes', 'read_bytes', 'left_bytes', 'perc'].map((name) => field(replica, `master_sync_${name}`));
  expect(stats()).toEqual(['-1', '0', '-1', '-0.00']);
});

test('INFO reports a total size of 0 for a diskless sync', () => {
  const all = standaloneNodes(2, 'repl-diskless-sync yes');
  const [primary, replica] = all.nodes as [PeerNode, PeerNode];
  for (let i = 0; i < 200; i++) primary.run('SET', `key:${i}`, 'x'.repeat(1000));
  primary.run('CONFIG', 'SET', 'rdb-key-save-delay', '20000');
  follow(replica, primary);
  all.advance(500);
  expect(field(replica, 'master_sync_total_bytes')).toBe('0');
  expect(field(replica, 'master_sync_perc')).toBe('0.00');
  const read = Number(field(replica, 'master_sync_read_bytes'));
  expect(read).toBeGreaterThan(0);
  expect(field(replica, 'master_sync_left_bytes')).toBe(String(-read));
});

test.each([
  ['disabled', ['dump.rdb']],
  ['swapdb', []],
])('a primary that becomes a replica aborts the snapshot of its old data: repl-diskless-load %s', (mode, files) => {
  const { all, primary, replica, other } = copying(3, `repl-diskless-load ${mode}`);
  replica.isUp = false;
  other.run('SET', 'fresh', 'x');
  follow(primary, other);
  all.advance(5000);
  expectSame(other, primary);
  expect(filesOf(primary)).toEqual(files);
  if (files.length > 0) expect(new ServerWithFiles(primary.host.pages).cmd('EXISTS fresh')).toBe(':1\r\n');
  replica.isUp = true;
  all.advance(1500);
  expectSame(other, replica);
});

test('replicas sync again after a failed SHUTDOWN', () => {
  const { all, primary, replica } = copying(2);
  const { files } = primary.host;
  const { openForAppend } = files;
  files.openForAppend = () => {
    throw new FileError('ENOSPC', 'No space left on device');
  };
  primary.run('CONFIG', 'SET', 'rdb-key-save-delay', '0');
  expect(primary.run('SHUTDOWN', 'NOW')).toMatch(/^-ERR Errors trying to SHUTDOWN/);
  files.openForAppend = openForAppend;
  all.advance(3000);
  expectSame(primary, replica);
});

describe('while an RDB file is being sent to a slow replica', () => {
  /** Starts a sync whose socket is full. The returned `unblock` releases it. */
  function sending() {
    const all = standaloneNodes(3, ...DISK);
    const [primary, slow, other] = all.nodes as [PeerNode, PeerNode, PeerNode];
    for (let i = 0; i < 200; i++) primary.run('SET', `key:${i}`, 'x'.repeat(i));
    const unblock = fillNextLink(primary);
    follow(slow, primary);
    all.advance(20);
    expect(field(primary, 'slave0')).toContain('state=send_bulk');
    primary.run('SET', 'later', 'x');
    return { all, primary, slow, other, letGo: unblock };
  }

  const expectSaved = (primary: PeerNode): void => {
    expect(field(primary, 'rdb_changes_since_last_save')).toBe('0');
    expect(filesOf(primary)).toEqual(['dump.rdb']);
    expect(new ServerWithFiles(primary.host.pages).cmd('EXISTS later')).toBe(':1\r\n');
  };

  test('a second replica syncs from a new RDB file without waiting for the slow replica', () => {
    const { all, primary, slow, other, letGo: unblock } = sending();
    primary.run('CONFIG', 'SET', 'rdb-key-save-delay', '10000'); // only the second replica gets keepalives meanwhile
    follow(other, primary);
    all.advance(3000);
    expectSame(primary, other);
    expect(field(primary, 'slave0')).toContain('state=send_bulk');
    unblock();
    all.advance(50);
    expectSame(primary, slow);
    expectSaved(primary);
  });

  test('with a second slow replica, the newer file becomes dump.rdb', () => {
    const { all, primary, slow, other, letGo: unblock } = sending();
    const unblockOther = fillNextLink(primary);
    follow(other, primary);
    all.advance(50);
    expect(filesOf(primary)).toHaveLength(2);
    unblock();
    all.advance(50);
    expectSame(primary, slow);
    expect(field(primary, 'rdb_changes_since_last_save')).toBe('1');
    unblockOther();
    all.advance(50);
    expectSame(primary, other);
    expectSaved(primary);
  });

  test('aborting all syncs deletes their RDB files', () => {
    const { all, primary, other } = sending();
    fillNextLink(primary);
    follow(other, primary);
    all.advance(50);
    primary.node.replication.scheduler.abortAll();
    expect(filesOf(primary)).toEqual([]);
    expect(field(primary, 'connected_slaves')).toBe('0');
  });

  test('a concurrent BGSAVE leaves rdb_changes_since_last_save correct', () => {
    const { all, primary, slow, letGo: unblock } = sending();
    primary.run('CONFIG', 'SET', 'rdb-key-save-delay', '1000');
    primary.run('BGSAVE');
    unblock();
    all.advance(50);
    expectSame(primary, slow);
    expect(field(primary, 'rdb_bgsave_in_progress')).toBe('1');
    expect(field(primary, 'rdb_changes_since_last_save')).toBe('1');
    all.advance(1000);
    expect(field(primary, 'rdb_bgsave_in_progress')).toBe('0');
    expectSaved(primary);
  });
});

describe('an unreadable RDB file on the primary', () => {
  test.each(['size', 'readPart'] as const)(
    'if files.%s() fails, the RDB file is deleted and the replica syncs again',
    (call) => {
      const { all, primary, replica } = copying(2);
      const { files } = primary.host;
      const before = files[call];
      const broken = (): never => {
        throw new FileError('EIO', 'Input/output error');
      };
      Object.assign(files, { [call]: broken });
      primary.run('CONFIG', 'SET', 'rdb-key-save-delay', '0');
      all.advance(30);
      expect(primary.log).toContain('warning: SYNC failed. Input/output error');
      expect(filesOf(primary)).not.toContain('dump.rdb');
      Object.assign(files, { [call]: before });
      all.advance(3000);
      expectSame(primary, replica);
      expect(filesOf(primary)).toEqual(['dump.rdb']);
    },
  );
});

describe('a disk error on the replica', () => {
  const broken = (): never => {
    throw new FileError('EIO', 'Input/output error');
  };
  const logThat = (files: Files, parts: Partial<AppendFile>): Partial<Files> => {
    const { openForAppend } = files;
    return { openForAppend: (path, how) => Object.assign(openForAppend.call(files, path, how), parts) };
  };
  const syncFails: AppendFile['syncInBackground'] = (done) => done(new FileError('EIO', 'Input/output error'));
  const SNAPSHOT = "the primary's snapshot";

  // biome-ignore format: a table
  test.each<[string, string, (files: Files) => Partial<Files>]>([
    ['opened',  `Can't create a file for ${SNAPSHOT}`,                () => ({ openForAppend: broken })],
    ['written', `Can't write the file with ${SNAPSHOT}`, (files) => logThat(files, { append: broken })],
    ['synced',  `Can't fsync ${SNAPSHOT}`,
      (files) => logThat(files, { syncInBackground: syncFails })],
    ['read',    `Read error on the file with ${SNAPSHOT}`,                         () => ({ readPart: broken })],
  ])('if the temp file cannot be %s, the error is reported and the sync is retried', (_, text, failing) => {
    const all = standaloneNodes(2, ...DISK);
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    primary.run('SET', 'k', 'v');
    replica.run('SET', 'old', 'v');
    const { files } = replica.host;
    const before = { openForAppend: files.openForAppend.bind(files), readPart: files.readPart.bind(files) };
    Object.assign(files, failing(files));
    follow(replica, primary);
    all.advance(30);
    expect(replica.log).toContain(`warning: ${text}: Input/output error`);
    expect(field(replica, 'master_link_error')).toBe(`${text}: Input/output error`);
    expect(replica.run('EXISTS', 'old')).toBe(':1\r\n');
    Object.assign(files, before);
    all.advance(2500); // a back-off of one second, and the next tick
    expectSame(primary, replica);
    expect(filesOf(replica)).toEqual(['dump.rdb']);
  });

  test('if the temp file cannot be renamed, the sync still succeeds', () => {
    const all = standaloneNodes(2, ...DISK);
    const [primary, replica] = all.nodes as [PeerNode, PeerNode];
    primary.run('SET', 'k', 'v');
    replica.host.files.rename = broken;
    follow(replica, primary);
    all.advance(30);
    const text = `Failed trying to rename the temp DB into dump.rdb`;
    expect(replica.log).toContain(`warning: ${text}: Input/output error`);
    expectSame(primary, replica);
    expect(filesOf(replica)).toEqual([]);
  });
});

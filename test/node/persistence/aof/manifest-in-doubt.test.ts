/** After a failed fsync of the AOF directory, a restart may find the old or the new manifest. */
import { expect, test, vi } from 'vitest';
import { FileError } from '../../../../src/base/host.js';
import { Random } from '../../../../src/sim/random.js';
import { Disk } from '../../../../src/sim/simulation/disk.js';
import { follow, standaloneNodes } from '../../../support/replication.js';
import { ServerWithFiles } from '../server-with-files.js';
import { MANIFEST, serverWithAof, textOf } from './aof-server.js';

const IO_ERROR = new FileError('EIO', 'Input/output error');
const ONE = '$1\r\n1\r\n';

/** The first rewrite has renamed its manifest and then failed. Its incremental file has `INCR n`. */
function inDoubt() {
  const disk = new Disk(new Random(1, 1));
  const faults = { fails: (step: string) => step === 'sync the directory of' && textOf(disk, MANIFEST) !== '' };
  const server = serverWithAof(['appendonly no', 'appendfsync always', 'rdb-key-save-delay 1000'], disk, (step) => {
    if (faults.fails(step)) throw IO_ERROR;
  });
  for (const line of ['DEBUG POPULATE 9', 'CONFIG SET appendonly yes', 'INCR n']) server.cmd(line);
  for (let ms = 0; ms < 1000 && textOf(disk, MANIFEST) === ''; ms++) server.pass(1);
  expect(server.field('aof_last_bgrewrite_status')).toBe('err');
  return { server, disk, faults };
}

test.each(['yes', 'no'])('no crash during the next rewrite repeats or loses a write (appendonly %s)', (appendonly) => {
  for (let steps = 0, left = -1; left < 0; steps++) {
    const { server, disk, faults } = inDoubt();
    server.cmd(`CONFIG SET appendonly ${appendonly}`);
    left = steps;
    faults.fails = () => --left < 0;
    server.cmd('BGREWRITEAOF');
    server.pass(100);
    const next = serverWithAof([], disk);
    expect([next.exits, next.cmd('GET n')], `after ${steps} steps`).toEqual([[], ONE]);
  }
});

test('the manifest stays while the next rewrite cannot write its base file', () => {
  const { server, disk, faults } = inDoubt();
  faults.fails = () => server.steps.at(-1)!.includes('temp-rewriteaof');
  server.pass(1000);
  expect(serverWithAof([], disk).cmd('GET n')).toBe(ONE);
});

test('the manifest of a first rewrite stays while the directory fsync keeps failing', () => {
  const { server, disk, faults } = inDoubt();
  faults.fails = (step) => step === 'sync the directory of';
  server.pass(1000);
  expect(Number(server.field('aof_rewrites'))).toBeGreaterThan(2);
  expect(disk.paths().filter((path) => path.includes('.base.'))).toHaveLength(1);
  expect(serverWithAof([], disk).cmd('GET n')).toBe(ONE);
});

test('the files of the previous manifest stay until the new one is synced', () => {
  const disk = new Disk(new Random(1, 1));
  let isFailing = true;
  const server = serverWithAof(['appendfsync always'], disk, (step) => {
    if (isFailing && step === 'sync the directory of' && textOf(disk, MANIFEST).includes('2.base')) throw IO_ERROR;
  });
  const hasOldBase = () => disk.paths().some((path) => path.includes('1.base'));
  for (const line of ['INCR n', 'BGREWRITEAOF']) server.cmd(line);
  server.pass(100);
  for (const value of ['yes', 'no']) server.cmd(`CONFIG SET aof-disable-auto-gc ${value}`);
  expect(hasOldBase()).toBe(true);
  isFailing = false;
  server.cmd('BGREWRITEAOF');
  server.pass(100);
  expect(hasOldBase()).toBe(false);
  expect(serverWithAof([], disk).cmd('GET n')).toBe(ONE);
});

test('a torn incremental file loads if the manifest lists only an empty one after it', () => {
  const disk = new Disk(new Random(1, 1));
  const server = serverWithAof(['appendfsync always'], disk, (step) => {
    if (step === 'sync the directory of' && textOf(disk, MANIFEST).includes('2.incr')) throw IO_ERROR;
  });
  expect(server.cmd('BGREWRITEAOF')).toMatch(/^-ERR/);
  server.cmd('INCR n');
  disk.append('appendonlydir/appendonly.aof.1.incr.aof', Buffer.from('*2\r\n$4\r\nIN'));
  const next = serverWithAof([], disk);
  expect([next.exits, next.cmd('INCR n')]).toEqual([[], ':2\r\n']);
  next.pass(100);
  expect(serverWithAof([], disk).cmd('GET n')).toBe('$1\r\n2\r\n');
});

test('full syncs neither remove nor replace the base file of a manifest in doubt', () => {
  const conf = ['compat valkey-9', 'appendonly yes', 'save ""'];
  const all = standaloneNodes(2, ...conf);
  const [primary, replica] = all.nodes;
  const { files, pages } = replica.host;
  const afterStart = () => new ServerWithFiles(new Map(pages), { conf }).cmd('GET n');
  // The rewrite that follows a full sync must not end before the check.
  replica.run('CONFIG', 'SET', 'rdb-key-save-delay', '10000000');
  const sync = vi.spyOn(files, 'syncDirectory').mockImplementation((path) => {
    if (path === 'appendonlydir') throw IO_ERROR;
  });
  for (let round = 0; round < 2; round++) {
    replica.run('REPLICAOF', 'NO', 'ONE');
    primary.run('INCR', 'n');
    follow(replica, primary);
    all.advance(500);
    expect(replica.run('GET', 'n')).toBe(primary.run('GET', 'n'));
    expect(afterStart()).toBe(ONE);
  }
  sync.mockRestore();
  all.advance(11_000);
  expect(afterStart()).toBe('$1\r\n2\r\n');
});

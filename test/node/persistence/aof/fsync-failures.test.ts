/** Handling and recovery of failed AOF fsyncs. */
import { describe, expect, test, vi } from 'vitest';
import { FileError } from '../../../../src/base/host.js';
import { Random } from '../../../../src/sim/random.js';
import { Disk } from '../../../../src/sim/simulation/disk.js';
import { ServerWithFiles } from '../server-with-files.js';
import { INCR, MANIFEST, serverWithAof, textOf, written } from './aof-server.js';

const MISCONF = '-MISCONF Errors writing to the AOF file: Input/output error\r\n';
const FAILED = 'warning: Fail to fsync the AOF file: Input/output error';

/** Creates a server whose disk fails the next `faults` operations whose names start with `only`. */
function serverOn(...conf: readonly string[]) {
  const disk = { faults: 0, only: 'sync' };
  const server = new ServerWithFiles(new Map(), {
    conf: ['appendonly yes', 'save ""', ...conf],
    fails: (step) => step.startsWith(disk.only) && disk.faults-- > 0,
    error: new FileError('EIO', 'Input/output error'),
  });
  server.cmd('DEBUG POPULATE 9');
  server.pass(2000);
  return { server, disk };
}

test('with appendfsync always, a failed fsync makes the process exit', () => {
  const { server, disk } = serverOn('appendfsync always');
  disk.faults = Number.POSITIVE_INFINITY;
  server.cmd('SET k 1');
  expect(server.exits).toEqual([1]);
  expect(server.log.at(-1)).toBe(
    "warning: An fsync that 'appendfsync always' requires has failed: Input/output error. Exiting...",
  );
});

describe('with appendfsync everysec, a failed fsync', () => {
  /** Fails one fsync of the AOF. The OS reports such an error only once. */
  function withFailedFsync() {
    const all = serverOn('appendfsync everysec', 'rdb-key-save-delay 50000'); // a rewrite takes half a second
    const { server, disk } = all;
    disk.faults = 1;
    expect(server.cmd('SET k 1')).toBe('+OK\r\n');
    while (disk.faults > 0) server.pass(1);
    return all;
  }

  const states = (server: ServerWithFiles): (string | undefined)[] =>
    ['aof_last_write_status', 'aof_last_bgrewrite_status', 'aof_rewrite_in_progress'].map((name) => server.field(name));
  const count = (server: ServerWithFiles, text: string): number =>
    server.log.filter((line) => line.includes(text)).length;

  test('starts a rewrite and denies writes until it completes', () => {
    const { server } = withFailedFsync();
    expect(server.cmd('SET k 2')).toBe(MISCONF);
    server.pass(100);
    expect(states(server)).toEqual(['err', 'ok', '1']);
    expect(server.cmd('SET k 2')).toBe(MISCONF);
    server.pass(1000);
    expect(states(server)).toEqual(['ok', 'ok', '0']);
    expect(server.cmd('SET k 2')).toBe('+OK\r\n');
    expect(count(server, FAILED)).toBe(1);
    expect([...server.pages.keys()].sort()).toEqual([
      'appendonlydir/appendonly.aof.2.base.rdb',
      'appendonlydir/appendonly.aof.2.incr.aof',
      'appendonlydir/appendonly.aof.manifest',
    ]);
  });

  test('triggers rewrites with delays of 1, 2, 4 … 60 seconds while the disk keeps failing', () => {
    const { server, disk } = withFailedFsync();
    disk.faults = Number.POSITIVE_INFINITY;
    const tries: number[] = [];
    for (let second = 0; second < 250; second++) {
      const before = count(server, 'Rewriting the AOF,');
      server.pass(1000);
      if (count(server, 'Rewriting the AOF,') > before) tries.push(second);
    }
    expect(tries).toEqual([0, 1, 3, 7, 15, 31, 63, 123, 183, 243]);
    expect(count(server, FAILED)).toBe(1);
    expect(states(server)).toEqual(['err', 'err', '0']);
    disk.faults = 0;
    server.pass(61_000);
    expect(states(server)).toEqual(['ok', 'ok', '0']);
  });

  test('does not leave a new incremental file behind for each failed recovery rewrite', () => {
    const { server, disk } = withFailedFsync();
    disk.only = 'sync temp-rewriteaof';
    disk.faults = Number.POSITIVE_INFINITY;
    server.pass(40_000);
    expect(server.field('aof_rewrites_consecutive_failures')).toBe('6');
    expect([...server.pages.keys()].filter((path) => path.includes('incr'))).toHaveLength(2);
    expect(server.cmd('SET k 2')).toBe(MISCONF);
    disk.faults = 0;
    server.pass(40_000);
    expect(server.cmd('SET k 2')).toBe('+OK\r\n');
    const next = new ServerWithFiles(server.pages, { conf: ['appendonly yes'] });
    next.pass(1);
    expect(next.cmd('GET k')).toBe('$1\r\n2\r\n');
  });

  test.each([
    ['1', 'the running rewrite', '1'],
    ['2', 'the next rewrite', '2'],
  ])('of incremental file %s during a rewrite is repaired by %s', (file, _, rewrites) => {
    const { server, disk } = serverOn('appendfsync everysec', 'rdb-key-save-delay 200000');
    server.cmd('SET k 1');
    server.cmd('BGREWRITEAOF');
    server.cmd('SET k 2');
    disk.only = `sync beside appendonlydir/appendonly.aof.${file}.incr`;
    disk.faults = 1;
    server.pass(1500);
    expect(states(server)).toEqual(['err', 'ok', '1']);
    server.pass(5000);
    expect(states(server)).toEqual(['ok', 'ok', '0']);
    expect(server.field('aof_rewrites')).toBe(rewrites);
  });

  test('is ignored after the AOF is turned off and on again', () => {
    const { server } = withFailedFsync();
    server.cmd('CONFIG SET appendonly no');
    expect(server.cmd('SET k 2')).toBe('+OK\r\n');
    server.pass(5000);
    expect(server.field('aof_rewrites')).toBe('0');
    server.cmd('CONFIG SET appendonly yes');
    expect(server.log).toContain('warning: The earlier fsync failure does not apply to the new AOF.');
    expect(server.cmd('SET k 2')).toBe('+OK\r\n');
    server.pass(5000);
    expect(states(server)).toEqual(['ok', 'ok', '0']);
  });

  test('does not make the process exit after a switch to appendfsync always', () => {
    const { server } = withFailedFsync();
    server.cmd('CONFIG SET appendfsync always');
    server.pass(1000);
    expect(server.exits).toEqual([]);
    expect(server.cmd('SET k 2')).toBe('+OK\r\n');
  });

  test('is logged again at shutdown', () => {
    const { server } = withFailedFsync();
    server.cmd('SHUTDOWN');
    expect(server.exits).toEqual([0]);
    expect(server.log).toContain(`${FAILED}.`);
  });
});

test('after recovery from a failed fsync, earlier writes survive a power failure', () => {
  for (let seed = 0; seed < 20; seed++) {
    let isBroken = false;
    const disk = new Disk(new Random(seed, 1));
    const server = serverWithAof(['appendfsync everysec'], disk, (step) => {
      if (isBroken && step === 'sync the log') throw new FileError('EIO', 'Input/output error');
    });
    server.pass(2000);
    isBroken = true;
    server.cmd('SET before 1');
    server.pass(1100);
    isBroken = false;
    server.pass(3000);
    expect(server.cmd('SET after 1')).toBe('+OK\r\n');
    server.pass(2000);
    disk.losePower();
    const next = serverWithAof([], disk);
    expect(next.cmd('EXISTS before after')).toBe(':2\r\n');
  }
});

test('with appendfsync always, the bytes of a failed fsync are not left for the next process', () => {
  let isBroken = false;
  const server = serverWithAof(['appendfsync always'], undefined, (step) => {
    if (isBroken && step === 'sync the log') throw new FileError('EIO', 'Input/output error');
  });
  server.cmd('SET k 1');
  const synced = textOf(server.disk, INCR);
  isBroken = true;
  server.cmd('SET k 2');
  expect(textOf(server.disk, INCR)).toBe(synced);
});

test.each([
  ['BGREWRITEAOF', 'appendonly yes', '2.base'],
  ['CONFIG SET appendonly yes', 'appendonly no', '1.base'],
])('the AOF can be loaded after %s has failed to sync the renamed manifest', (command, conf, base) => {
  const disk = new Disk(new Random(1, 1));
  const server = serverWithAof([conf], disk, (step) => {
    if (step === 'sync the directory of' && textOf(disk, MANIFEST).includes(base))
      throw new FileError('ENOSPC', 'No space left on device');
  });
  server.cmd('SET k 1');
  server.cmd(command);
  server.pass(2000);
  expect(server.field('aof_last_bgrewrite_status')).toBe('err');
  const next = serverWithAof([], disk);
  expect([next.exits, next.cmd('GET k')]).toEqual([[], '$1\r\n1\r\n']);
});

describe('the exit after a failed fsync keeps acknowledged writes', () => {
  test.each([
    ['a restart', '', []],
    ['a truncated command', '*2\r\n$4\r\nIN', []],
    ['a truncated transaction', written('MULTI') + written('INCR n'), []],
    ['a rewrite', '', ['BGREWRITEAOF']],
    ['a timestamp', '', ['CONFIG SET aof-timestamp-enabled yes']],
  ])('after %s', (_, tail, commands) => {
    const first = serverWithAof();
    first.cmd('INCR n');
    first.disk.append(INCR, Buffer.from(tail));
    const { server, failFsync } = restarted(first.disk);
    for (const command of [...commands, 'INCR n']) server.cmd(command);
    server.pass(2000);
    server.cmd('CONFIG SET appendfsync always');
    failFsync('INCR n');
    expect(serverWithAof([], server.disk).cmd('GET n')).toBe('$1\r\n2\r\n');
  });

  test.each([{ syncMs: 5000 }, { isFull: true }])('that everysec had left in the buffer (%o)', (fault) => {
    const { server, failFsync } = restarted();
    server.pass(2000);
    server.disk.syncMs = fault.syncMs ?? 0;
    server.cmd('INCR n');
    server.pass(1);
    Object.assign(server.disk, fault);
    expect(server.cmd('INCR n')).toBe(':2\r\n');
    server.disk.isFull = false;
    failFsync('CONFIG SET appendfsync always');
    expect(serverWithAof([], server.disk).cmd('GET n')).toBe('$1\r\n2\r\n');
  });

  function restarted(disk?: Disk) {
    let isBroken = false;
    const server = serverWithAof([], disk, (step) => {
      if (isBroken && step === 'sync the log') throw new FileError('EIO', 'Input/output error');
    });
    const failFsync = (command: string) => {
      isBroken = true;
      server.cmd(command);
      for (let ms = 0; ms < 2000 && server.exits.length === 0; ms++) server.pass(1);
      expect(server.exits).toContain(1);
    };
    return { server, failFsync };
  }
});

test('startup fails if the size of the open AOF is unknown, because a truncation depends on it', () => {
  const { disk } = serverWithAof();
  const open = vi.spyOn(disk, 'open');
  const inode = disk.inode.bind(disk);
  disk.inode = (path) => (open.mock.calls.length > 0 ? null : inode(path));
  expect(serverWithAof([], disk).exits).toEqual([1]);
});

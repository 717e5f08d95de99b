/**
 * A disk that fails to sync the append-only file: what is done then, and how it ends.
 */
import { describe, expect, test } from 'vitest';
import { FileError } from '../../../../src/base/host.js';
import { Random } from '../../../../src/sim/random.js';
import { Disk } from '../../../../src/sim/simulation/disk.js';
import { ServerOn } from '../server-on.js';
import { serverWithLog } from './aof-server.js';

const MISCONF = '-MISCONF Errors writing to the AOF file: Input/output error\r\n';
const FAILED = 'warning: Fail to fsync the AOF file: Input/output error';

/** Its disk fails so many times, at steps that begin with `only`. */
function serverOn(...conf: readonly string[]) {
  const disk = { faults: 0, only: 'sync' };
  const server = new ServerOn(new Map(), {
    conf: ['appendonly yes', 'save ""', ...conf],
    fails: (step) => step.startsWith(disk.only) && disk.faults-- > 0,
    error: new FileError('EIO', 'Input/output error'),
  });
  server.say('DEBUG POPULATE 9');
  server.pass(2000);
  return { server, disk };
}

test('always: the process ends', () => {
  const { server, disk } = serverOn('appendfsync always');
  disk.faults = Number.POSITIVE_INFINITY;
  server.say('SET k 1');
  expect(server.exits).toEqual([1]);
  expect(server.log.at(-1)).toBe(
    "warning: Can't persist AOF for fsync error when the AOF fsync policy is 'always': Input/output error. Exiting...",
  );
});

describe('everysec: a sync that failed', () => {
  /** One sync of the log fails, as the system tells it: once. */
  function troubled() {
    const all = serverOn('appendfsync everysec', 'rdb-key-save-delay 50000'); // a base takes half a second
    const { server, disk } = all;
    disk.faults = 1;
    expect(server.say('SET k 1')).toBe('+OK\r\n');
    while (disk.faults > 0) server.pass(1);
    return all;
  }

  const states = (server: ServerOn): (string | undefined)[] =>
    ['aof_last_write_status', 'aof_last_bgrewrite_status', 'aof_rewrite_in_progress'].map((name) => server.field(name));
  const count = (server: ServerOn, text: string): number => server.log.filter((line) => line.includes(text)).length;

  test('keeps clients from writing until a new base is there, which is begun at once', () => {
    const { server } = troubled();
    expect(server.say('SET k 2')).toBe(MISCONF);
    server.pass(100);
    expect(states(server)).toEqual(['err', 'ok', '1']);
    expect(server.say('SET k 2')).toBe(MISCONF);
    server.pass(1000);
    expect(states(server)).toEqual(['ok', 'ok', '0']);
    expect(server.say('SET k 2')).toBe('+OK\r\n');
    expect(count(server, FAILED)).toBe(1);
    expect([...server.pages.keys()].sort()).toEqual([
      'appendonlydir/appendonly.aof.2.base.rdb',
      'appendonlydir/appendonly.aof.2.incr.aof',
      'appendonlydir/appendonly.aof.manifest',
    ]);
  });

  test('is tried to be mended after 1, 2, 4 … 60 seconds, as long as the disk fails', () => {
    const { server, disk } = troubled();
    disk.faults = Number.POSITIVE_INFINITY;
    const tries: number[] = [];
    for (let second = 0; second < 250; second++) {
      const before = count(server, 'Starting automatic rewriting');
      server.pass(1000);
      if (count(server, 'Starting automatic rewriting') > before) tries.push(second);
    }
    expect(tries).toEqual([0, 1, 3, 7, 15, 31, 63, 123, 183, 243]);
    expect(count(server, FAILED)).toBe(1);
    expect(states(server)).toEqual(['err', 'err', '0']);
    disk.faults = 0;
    server.pass(61_000);
    expect(states(server)).toEqual(['ok', 'ok', '0']);
  });

  test('leaves no file for each base that came to nothing', () => {
    const { server, disk } = troubled();
    disk.only = 'sync temp-rewriteaof';
    disk.faults = Number.POSITIVE_INFINITY;
    server.pass(40_000);
    expect(server.field('aof_rewrites_consecutive_failures')).toBe('6');
    expect([...server.pages.keys()].filter((path) => path.includes('incr'))).toHaveLength(2);
    expect(server.say('SET k 2')).toBe(MISCONF);
    disk.faults = 0;
    server.pass(40_000);
    expect(server.say('SET k 2')).toBe('+OK\r\n');
    const next = new ServerOn(server.pages, { conf: ['appendonly yes'] });
    next.pass(1);
    expect(next.say('GET k')).toBe('$1\r\n2\r\n');
  });

  test.each([
    ['1', 'before it: that base mends it', '1'],
    ['2', 'that it was begun with: the next base mends it', '2'],
  ])('while a base is written, in file %s, %s', (file, _, rewrites) => {
    const { server, disk } = serverOn('appendfsync everysec', 'rdb-key-save-delay 200000');
    server.say('SET k 1');
    server.say('BGREWRITEAOF');
    server.say('SET k 2');
    disk.only = `sync beside appendonlydir/appendonly.aof.${file}.incr`;
    disk.faults = 1;
    server.pass(1500);
    expect(states(server)).toEqual(['err', 'ok', '1']);
    server.pass(5000);
    expect(states(server)).toEqual(['ok', 'ok', '0']);
    expect(server.field('aof_rewrites')).toBe(rewrites);
  });

  test('is of no interest when the log is turned off, or begun anew', () => {
    const { server } = troubled();
    server.say('CONFIG SET appendonly no');
    expect(server.say('SET k 2')).toBe('+OK\r\n');
    server.pass(5000);
    expect(server.field('aof_rewrites')).toBe('0');
    server.say('CONFIG SET appendonly yes');
    expect(server.log).toContain('warning: AOF reopen, just ignore the AOF fsync error in bio job');
    expect(server.say('SET k 2')).toBe('+OK\r\n');
    server.pass(5000);
    expect(states(server)).toEqual(['ok', 'ok', '0']);
  });

  test('does not end the process when every command is to be synced from now on', () => {
    const { server } = troubled();
    server.say('CONFIG SET appendfsync always');
    server.pass(1000);
    expect(server.exits).toEqual([]);
    expect(server.say('SET k 2')).toBe('+OK\r\n');
  });

  test('is told again at the end', () => {
    const { server } = troubled();
    server.say('SHUTDOWN');
    expect(server.exits).toEqual([0]);
    expect(server.log).toContain(`${FAILED}.`);
  });
});

test('once writes are taken again, all that was ever answered outlives a power failure', () => {
  for (let seed = 0; seed < 20; seed++) {
    let isBroken = false;
    const disk = new Disk(new Random(seed, 1));
    const server = serverWithLog(['appendfsync everysec'], disk, (step) => {
      if (isBroken && step === 'sync the log') throw new FileError('EIO', 'Input/output error');
    });
    server.pass(2000);
    isBroken = true;
    server.say('SET before 1');
    server.pass(1100);
    isBroken = false;
    server.pass(3000);
    expect(server.say('SET after 1')).toBe('+OK\r\n');
    server.pass(2000);
    disk.losePower();
    const next = serverWithLog([], disk);
    expect(next.say('EXISTS before after')).toBe(':2\r\n');
  }
});

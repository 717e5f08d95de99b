/** AOF rewrites: their files, their statistics and their failures. */
import { describe, expect, test } from 'vitest';
import type { FileWriter, WriterResult, WriterOptions } from '../../../../src/base/host.js';
import { RewriteLimit } from '../../../../src/node/persistence/aof/rewrite-limit.js';
import { INCR, type AofServer, MANIFEST, serverWithAof, textOf, written } from './aof-server.js';

const AOF_DIR = 'appendonlydir/';
const SECOND = `${AOF_DIR}appendonly.aof.2.incr.aof`;
const STARTED = '+Background append only file rewriting started\r\n';
const SCHEDULED = '+Background append only file rewriting scheduled\r\n';

const manifestOf = (server: AofServer): string[] => textOf(server.disk, MANIFEST).trimEnd().split('\n');

/** Checks that a restart loads the same data. */
function expectSameAfterStart(server: AofServer): void {
  server.pass(10);
  const next = serverWithAof([], server.disk);
  expect(next.exits).toEqual([]);
  expect(next.cmd('DEBUG DIGEST')).toBe(server.cmd('DEBUG DIGEST'));
}

function filled(conf: readonly string[] = []): AofServer {
  const server = serverWithAof(conf);
  const lines = ['SET s 1', 'RPUSH l a b c', 'SADD t x y', 'ZADD z 1 a', 'HSET h f v', 'SET dies 1 PX 500000'];
  for (const line of lines) server.cmd(line);
  server.pass(10);
  return server;
}

describe('BGREWRITEAOF', () => {
  test.each(['yes', 'no'])(
    'replaces the base file and deletes the history files (aof-use-rdb-preamble %s)',
    (preamble) => {
      const server = filled([`aof-use-rdb-preamble ${preamble}`]);
      const form = preamble === 'yes' ? 'rdb' : 'aof';
      expect(server.cmd('BGREWRITEAOF')).toBe(STARTED);
      server.pass(200);
      expect(manifestOf(server)).toEqual([
        `file appendonly.aof.2.base.${form} seq 2 type b`,
        'file appendonly.aof.2.incr.aof seq 2 type i',
      ]);
      expect(server.disk.paths().sort()).toEqual([`${AOF_DIR}appendonly.aof.2.base.${form}`, SECOND, MANIFEST]);
      expect(textOf(server.disk, `${AOF_DIR}appendonly.aof.2.base.${form}`).startsWith('REDIS')).toBe(form === 'rdb');
      const temp = 'temp-rewriteaof-bg-4711.aof';
      expect(server.log.slice(-6)).toEqual([
        `notice: Wrote the new base file to ${temp}`,
        'notice: The snapshot for the AOF rewrite is complete',
        `notice: Renamed the temporary AOF base file ${temp} to appendonly.aof.2.base.${form}`,
        'notice: Deleting appendonly.aof.1.incr.aof, which a newer base file replaces',
        `notice: Deleting appendonly.aof.1.base.${form}, which a newer base file replaces`,
        'notice: Background AOF rewrite finished successfully',
      ]);
      expectSameAfterStart(server);
    },
  );

  test('appends writes made during the rewrite only to the new incremental file', () => {
    const server = filled(['rdb-key-save-delay 20000', 'appendfsync no']);
    expect(server.cmd('BGREWRITEAOF')).toBe(STARTED);
    expect(server.field('aof_rewrite_in_progress')).toBe('1');
    expect(server.cmd('BGREWRITEAOF')).toMatch(/^-ERR Background append only file rewriting already in progress/);
    expect(server.cmd('BGSAVE')).toMatch(/^-ERR Another child process is active \(AOF\?\): can't BGSAVE right now\./);
    expect(server.cmd('BGSAVE SCHEDULE')).toBe('+Background saving scheduled\r\n');
    expect(server.cmd('SAVE')).toBe('+OK\r\n'); // SAVE writes a different file and needs no snapshot
    const before = textOf(server.disk, INCR);
    server.cmd('SET during 1');
    server.cmd('DEL s');
    expect(textOf(server.disk, INCR)).toBe(before);
    expect(textOf(server.disk, SECOND)).toBe(written('SELECT 0') + written('SET during 1') + written('DEL s'));
    server.pass(1000);
    expect(server.field('aof_rewrite_in_progress')).toBe('0');
    expectSameAfterStart(server);
  });

  test('is scheduled for later when it is called during a BGSAVE or in a transaction', () => {
    const server = filled(['rdb-key-save-delay 20000']);
    server.cmd('BGSAVE');
    expect(server.cmd('BGREWRITEAOF')).toBe(SCHEDULED);
    expect(server.field('aof_rewrite_scheduled')).toBe('1');
    server.pass(1000);
    expect(server.field('aof_rewrites')).toBe('1');
    const client = server.connect();
    client.cmd('MULTI');
    client.cmd('BGREWRITEAOF');
    expect(client.cmd('EXEC')).toBe(`*1\r\n${SCHEDULED}`);
    server.pass(1000);
    expect(server.field('aof_rewrites')).toBe('2');
  });

  test('writes a base file even with appendonly no', () => {
    const server = serverWithAof(['appendonly no']);
    server.cmd('SET k 1');
    server.cmd('BGREWRITEAOF');
    server.pass(200);
    expect(manifestOf(server)).toEqual(['file appendonly.aof.1.base.rdb seq 1 type b']);
    expect(server.cmd('DEBUG LOADAOF')).toBe('+OK\r\n');
    expect(server.cmd('GET k')).toBe('$1\r\n1\r\n');
  });

  test('keeps history files with aof-disable-auto-gc', () => {
    const server = filled(['aof-disable-auto-gc yes']);
    server.cmd('BGREWRITEAOF');
    server.pass(200);
    expect(manifestOf(server)).toEqual([
      'file appendonly.aof.2.base.rdb seq 2 type b',
      'file appendonly.aof.1.incr.aof seq 1 type h',
      'file appendonly.aof.1.base.rdb seq 1 type h',
      'file appendonly.aof.2.incr.aof seq 2 type i',
    ]);
    server.cmd('CONFIG SET aof-disable-auto-gc no');
    expect(manifestOf(server)).toHaveLength(2);
    expect(server.disk.inode(INCR)).toBeNull();
  });
});

describe('an automatic AOF rewrite', () => {
  test('starts when the AOF has grown by the configured percentage', () => {
    const server = serverWithAof(['auto-aof-rewrite-min-size 100', 'auto-aof-rewrite-percentage 100']);
    for (let i = 0; i < 20; i++) server.cmd('INCR n');
    server.pass(300);
    expect(server.field('aof_rewrites')).toBe('1');
    expect(server.log.some((line) => /Rewriting the AOF, which has grown by \d+%/.test(line))).toBe(true);
    expect(server.field('aof_base_size')).toBe(server.field('aof_current_size'));
    server.pass(1000);
    expect(server.field('aof_rewrites')).toBe('1');
  });

  test('does not start while the previous base file is being fsynced', () => {
    const server = serverWithAof(['auto-aof-rewrite-min-size 1', 'auto-aof-rewrite-percentage 1', 'appendfsync no']);
    const { host, disk } = server;
    const path = 'temp-rewriteaof-bg-99.aof';
    Object.assign(host, {
      startWriter: (_order: WriterOptions, ended: (end: WriterResult) => void): FileWriter => ({
        pid: 99,
        path,
        write: (bytes) => disk.append(path, bytes),
        queuedBytes: () => 0,
        finish: () => void host.after(2000, () => ended({ kind: 'done' })),
        kill: () => {},
      }),
    });
    for (let i = 0; i < 30; i++) {
      for (let n = 0; n < 10; n++) server.cmd('INCR n');
      server.pass(100);
    }
    expect(Number(server.field('aof_rewrites'))).toBeLessThan(3);
    const next = serverWithAof([], disk);
    expect(next.cmd('GET n')).toBe('$3\r\n300\r\n');
  });

  test.each(['auto-aof-rewrite-min-size 1mb', 'auto-aof-rewrite-percentage 0'])('does not start with %s', (line) => {
    const server = serverWithAof(['auto-aof-rewrite-min-size 100', line]);
    for (let i = 0; i < 20; i++) server.cmd('INCR n');
    server.pass(1000);
    expect(server.field('aof_rewrites')).toBe('0');
  });
});

describe('CONFIG SET appendonly', () => {
  test('enabling the AOF sends writes to a temporary incremental file until the base file is ready', () => {
    const server = serverWithAof(['appendonly no', 'rdb-key-save-delay 20000', 'appendfsync no']);
    for (const key of ['a', 'b', 'c']) server.cmd(`SET ${key} 1`);
    expect(server.cmd('CONFIG SET appendonly yes')).toBe('+OK\r\n');
    expect(server.field('aof_enabled')).toBe('1');
    server.cmd('SET d 1');
    expect(textOf(server.disk, `${AOF_DIR}temp-appendonly.aof.incr`)).toBe(written('SELECT 0') + written('SET d 1'));
    expect(server.disk.inode(MANIFEST)).toBeNull();
    server.pass(1000);
    expect(manifestOf(server)).toHaveLength(2);
    expect(textOf(server.disk, INCR)).toBe(written('SELECT 0') + written('SET d 1'));
    expectSameAfterStart(server);
  });

  test('disabling the AOF stops appending and aborts a running rewrite', () => {
    const server = filled(['rdb-key-save-delay 20000', 'appendfsync no']);
    server.cmd('BGREWRITEAOF');
    expect(server.cmd('CONFIG SET appendonly no')).toBe('+OK\r\n');
    const before = textOf(server.disk, SECOND);
    server.cmd('SET late 1');
    server.pass(1000);
    expect(textOf(server.disk, SECOND)).toBe(before);
    expect(server.disk.paths().filter((path) => path.startsWith('temp'))).toEqual([]);
    expect(server.field('aof_enabled')).toBe('0');
    expect(server.log).toContain('notice: Killing running AOF rewrite child: 4711');
  });

  test.each<[string, readonly string[], string]>([
    ['in a transaction', ['MULTI', 'CONFIG SET appendonly yes', 'EXEC'], 'during a transaction'],
    ['during a BGSAVE', ['BGSAVE', 'CONFIG SET appendonly yes'], 'while a snapshot is running'],
    ['during a rewrite', ['BGREWRITEAOF', 'CONFIG SET appendonly yes'], 'during a rewrite, which lacks'],
  ])('enabling the AOF %s starts the first rewrite as soon as possible', (_, lines, why) => {
    const server = serverWithAof(['appendonly no', 'rdb-key-save-delay 20000', 'appendfsync no']);
    for (const key of ['a', 'b', 'c']) server.cmd(`SET ${key} 1`);
    const client = server.connect();
    for (const line of lines) client.cmd(line);
    expect(server.log.some((line) => line.startsWith(`warning: AOF was enabled ${why}`))).toBe(true);
    expect(server.field('aof_enabled')).toBe('1');
    server.cmd('INCR n');
    server.pass(1000);
    server.cmd('INCR n');
    expectSameAfterStart(server);
  });

  test('if the initial AOF rewrite fails, the next rewrite includes the writes made in between', () => {
    const server = serverWithAof(['appendonly no', 'rdb-key-save-delay 20000', 'appendfsync no']);
    for (const key of ['a', 'b', 'c']) server.cmd(`SET ${key} 1`);
    const { files } = server.host;
    const rename = files.rename.bind(files);
    files.rename = (from, to) => (to.includes('base') ? files.sync('no such file') : rename(from, to));
    server.cmd('CONFIG SET appendonly yes');
    server.cmd('INCR n');
    server.pass(150);
    expect(server.log).toContain('notice: Removing the temp incr aof file temp-appendonly.aof.incr in the background');
    files.rename = rename;
    server.cmd('INCR n');
    server.pass(1000);
    server.cmd('INCR n');
    expect(manifestOf(server)).toHaveLength(2);
    expectSameAfterStart(server);
  });

  test('enabling the AOF returns an error if the AOF directory cannot be created', () => {
    const server = serverWithAof(['appendonly no']);
    const { files } = server.host;
    files.hasDirectory = () => false;
    files.makeDirectory = () => files.readPart('no such file', 0, 1);
    expect(server.cmd('CONFIG SET appendonly yes')).toBe(
      "-ERR CONFIG SET failed (possibly related to argument 'appendonly') - Unable to turn on AOF. Check server logs.\r\n",
    );
    expect(server.cmd('CONFIG GET appendonly')).toContain('no');
    expect(server.field('aof_enabled')).toBe('0');
  });
});

test.each<[string, string]>([
  ['BGREWRITEAOF', SCHEDULED],
  ['CONFIG SET appendonly yes', '+OK\r\n'],
])('%s replies without waiting when the cleanup of an aborted rewrite is slow', (line, expected) => {
  const server = serverWithAof(['rdb-key-save-delay 1000', 'appendfsync no']);
  server.cmd('DEBUG POPULATE 20000');
  server.cmd('BGREWRITEAOF');
  server.pass(50);
  const { node, host } = server;
  const connection = server.connect();
  const bytes = Buffer.from(written('CONFIG SET appendonly no') + written(line)); // both in one iteration
  host.clockReadMicros = 200_000; // simulates a slow machine
  if (connection.client !== null) node.received(connection.client, bytes.copy(node.requestHandler.readBuffer));
  expect(node.engine.mustSweep).toBe(true);
  host.clockReadMicros = 0;
  host.finishIteration();
  expect(connection.take()).toBe(`+OK\r\n${expected}`);
  server.cmd('CONFIG SET rdb-key-save-delay 0');
  server.cmd('CONFIG SET appendonly yes');
  server.pass(1000);
  expect(server.log.filter((each) => each.startsWith('notice: Background append only file rewriting'))).toHaveLength(2);
  expectSameAfterStart(server);
});

describe('an AOF rewrite that fails', () => {
  test('BGREWRITEAOF fails while a failed AOF write is pending, so that no command is applied twice', () => {
    const server = serverWithAof(['auto-aof-rewrite-min-size 1', 'auto-aof-rewrite-percentage 1']);
    server.disk.freeBytes = 10;
    server.cmd('INCR n');
    expect(server.cmd('BGREWRITEAOF')).toMatch(/^-ERR Can't execute an AOF background rewriting\./);
    expect(server.log.at(-1)).toBe("warning: Can't rewrite the AOF while a failed write to it is still pending");
    expect(server.field('aof_last_bgrewrite_status')).toBe('err');
    const lines = server.log.length;
    server.pass(1000); // no automatic rewrite is attempted either
    expect([server.field('aof_rewrites'), server.log.length]).toEqual(['0', lines]);
    server.disk.freeBytes = null;
    server.pass(1100);
    expect(Number(server.field('aof_rewrites'))).toBeGreaterThan(0);
    expectSameAfterStart(server);
  });

  test('leaves a loadable AOF', () => {
    const server = filled();
    const { files } = server.host;
    const rename = files.rename.bind(files);
    files.rename = (from, to) => (to.includes('base') ? files.sync('no such file') : rename(from, to));
    server.cmd('BGREWRITEAOF');
    server.pass(200);
    expect(server.field('aof_last_bgrewrite_status')).toBe('err');
    expect(server.field('aof_rewrites_consecutive_failures')).toBe('1');
    expect(manifestOf(server)).toHaveLength(3);
    server.cmd('SET after 1');
    files.rename = rename;
    expectSameAfterStart(server);
    server.cmd('BGREWRITEAOF');
    server.pass(200);
    expect(server.field('aof_last_bgrewrite_status')).toBe('ok');
    expect(manifestOf(server)).toHaveLength(2);
    expectSameAfterStart(server);
  });

  test('is retried with exponential back-off after three consecutive failures', () => {
    const lines: string[] = [];
    const limit = new RewriteLimit((line) => lines.push(line));
    limit.failures = 2;
    expect(limit.isLimited(0)).toBe(false);
    limit.failures = 3;
    const waits: number[] = [];
    for (let now = 0, since = 0; waits.length < 8; now++) {
      if (limit.isLimited(now)) continue;
      waits.push((now - since) / 60);
      since = now + 1; // the attempt fails, and the next check is a second later
    }
    expect(waits).toEqual([1, 2, 4, 8, 16, 32, 60, 60]);
    expect(lines[0]).toBe(
      'Several failed AOF rewrites in a row triggered the limit: automatic rewrites pause for 1 min',
    );
    limit.failures = 0;
    expect(limit.isLimited(0)).toBe(false);
    limit.failures = 3;
    expect([limit.isLimited(0), lines.at(-1)]).toEqual([true, lines[0]]);
  });
});

describe('SHUTDOWN', () => {
  test('flushes and fsyncs the AOF', () => {
    const server = filled();
    server.disk.syncMs = 10_000;
    server.pass(1000);
    server.cmd('SET late 1');
    server.cmd('SET later 1');
    server.cmd('SHUTDOWN NOSAVE');
    expect(server.exits).toEqual([0]);
    expect(Buffer.from(server.disk.durable(INCR) ?? []).toString()).toContain('later');
    expect(server.log).toContain('notice: Calling fsync() on the AOF file.');
  });

  test('is rejected while the initial AOF is being written, unless FORCE is given', () => {
    const server = serverWithAof(['appendonly no', 'rdb-key-save-delay 20000']);
    for (const key of ['a', 'b', 'c']) server.cmd(`SET ${key} 1`);
    server.cmd('CONFIG SET appendonly yes');
    expect(server.cmd('SHUTDOWN NOSAVE')).toMatch(/^-ERR Errors trying to SHUTDOWN/);
    expect(server.log).toContain("warning: Writing initial AOF, can't exit.");
    server.cmd('SHUTDOWN NOSAVE FORCE');
    expect(server.exits).toEqual([0]);
  });
});

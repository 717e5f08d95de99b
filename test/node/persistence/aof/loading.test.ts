/**
 * Loading AOFs at startup, and the resulting log lines. Covers complete, truncated and corrupt files, and the
 * single-file format from before Redis 7.0.
 */
import { describe, expect, test } from 'vitest';
import { Random } from '../../../../src/sim/random.js';
import { Disk } from '../../../../src/sim/simulation/disk.js';
import { INCR, type AofServer, MANIFEST, serverWithAof, textOf, written } from './aof-server.js';

const SECOND = 'appendonlydir/appendonly.aof.2.incr.aof';
const TWO_INCRS = 'file appendonly.aof.1.incr.aof seq 1 type i\nfile appendonly.aof.2.incr.aof seq 2 type i\n';

function diskWith(pages: Readonly<Record<string, string>>): Disk {
  const disk = new Disk(new Random(1, 1));
  if (Object.keys(pages).some((path) => path.startsWith('appendonlydir/'))) disk.makeDirectory('appendonlydir');
  for (const [path, text] of Object.entries(pages)) disk.replace(path, Buffer.from(text, 'latin1'));
  return disk;
}

/** A disk with a manifest that lists one incremental file. */
function incrOnly(text: string): Disk {
  return diskWith({ [MANIFEST]: 'file appendonly.aof.1.incr.aof seq 1 type i\n', [INCR]: text });
}

const warnings = (server: AofServer): string[] => server.log.filter((line) => line.startsWith('warning'));
const SET_AB = written('SELECT 0') + written('SET a 1') + written('SET b 2');

test('the first start creates a base file, an incremental file and a manifest', () => {
  const server = serverWithAof();
  expect(server.disk.paths().sort()).toEqual(['appendonlydir/appendonly.aof.1.base.rdb', INCR, MANIFEST]);
  expect(textOf(server.disk, MANIFEST)).toBe(
    'file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n',
  );
  expect(server.log).toEqual([
    'notice: Started a new AOF with the base file appendonly.aof.1.base.rdb',
    'notice: Creating appendonly.aof.1.incr.aof for new writes',
  ]);
  expect(server.field('aof_enabled')).toBe('1');
});

test.each(['FLUSHALL', 'FLUSHALL ASYNC', 'MULTI,FLUSHALL,EXEC', 'FLUSHDB', 'SAVE', 'BGSAVE', 'BGREWRITEAOF'])(
  'replaying %s changes no file',
  (commands) => {
    const disk = incrOnly(commands.split(',').map(written).join('') + SET_AB);
    disk.replace('dump.rdb', Buffer.from('a later snapshot'));
    const contents = () => Object.fromEntries(disk.paths().map((path) => [path, textOf(disk, path)]));
    const before = contents();
    const server = serverWithAof(['save 3600 1'], disk);
    server.pass(500);
    expect(server.isReady).toBe(true);
    expect(contents()).toEqual(before);
  },
);

test('a restart restores the data with its TTLs and omits expired keys', () => {
  const server = serverWithAof();
  for (const line of ['SET a 1', 'PEXPIRE a 100000', 'SET soon 1', 'PEXPIRE soon 5', 'SELECT 3', 'RPUSH l x y'])
    server.connect().cmd(line);
  const client = server.connect();
  for (const line of ['SELECT 3', 'RPUSH l x y', 'MULTI', 'INCR n', 'SADD s 1 2', 'EXEC']) client.cmd(line);
  server.pass(300);
  const digest = server.cmd('DEBUG DIGEST');
  const next = serverWithAof([], server.disk);
  expect(next.isReady).toBe(true);
  next.pass(1000);
  expect(next.cmd('DEBUG DIGEST')).toBe(digest);
  expect(next.cmd('EXISTS soon')).toBe(':0\r\n');
  expect(next.log.slice(-3)).toEqual([
    expect.stringMatching(/^notice: DB loaded from incr file appendonly\.aof\.1\.incr\.aof: 0\.\d{3} seconds$/),
    expect.stringMatching(/^notice: DB loaded from append only file: 0\.\d{3} seconds$/),
    'notice: Opening appendonly.aof.1.incr.aof for new writes',
  ]);
});

test('ACL rules do not apply to commands replayed from the AOF', () => {
  const lines = ['SELECT 0', 'RPUSH l 2 1', 'SORT l BY w* GET # STORE k', 'MULTI', 'INCR n', 'EXEC'];
  const text = [...lines, "EVAL return(redis.call('incr','n')) 0"].map(written).join('');
  const server = serverWithAof(['user default on nopass +get +llen ~*'], incrOnly(text));
  expect(['GET n', 'LLEN k', 'INCR n'].map((line) => server.cmd(line))).toEqual([
    '$1\r\n2\r\n',
    ':2\r\n',
    expect.stringMatching(/^-NOPERM/),
  ]);
});

describe('a truncated last AOF file', () => {
  const MULTI = written('MULTI') + written('SET c 3');

  test.each<[string, string, number]>([
    ['inside a command', SET_AB + written('SET c 3').slice(0, -4), 2],
    ['inside a line', `${SET_AB}*3\r\n$`, 2],
    ['inside a transaction', SET_AB + MULTI, 2],
    ['with zero bytes', SET_AB + '\0'.repeat(10_000), 2],
    ['with zero bytes inside a command', `${SET_AB}${written('SET c 3').slice(0, 20)}\0\0\0`, 2],
    ['inside a command in a transaction', `${SET_AB}${MULTI}*3\r\n$3\r\nSE`, 2],
  ])('is loaded up to its last complete command if it ends %s', (_, text, keys) => {
    const server = serverWithAof([], incrOnly(text));
    expect(server.exits).toEqual([]);
    expect(server.cmd('DBSIZE')).toBe(`:${keys}\r\n`);
    expect(textOf(server.disk, INCR)).toBe(SET_AB);
    expect(warnings(server)).toContain(
      `warning: Cutting appendonly.aof.1.incr.aof to its first ${SET_AB.length} bytes.`,
    );
    server.cmd('SET d 4');
    expect(textOf(server.disk, INCR)).toBe(SET_AB + written('SELECT 0') + written('SET d 4'));
  });

  test.each<[string, readonly string[], string, RegExp]>([
    [
      'inside a command',
      ['aof-load-truncated no'],
      SET_AB.slice(0, -3),
      /Unexpected end of file reading the append only/,
    ],
    [
      'inside a transaction',
      ['aof-load-truncated no'],
      SET_AB + MULTI,
      /Unexpected end of file reading the append only/,
    ],
    [
      'inside an annotation',
      ['aof-load-truncated no'],
      `${SET_AB}#TS:17`,
      /Unexpected end of file reading the append only/,
    ],
  ])('makes startup fail with aof-load-truncated no if it ends %s', (_, conf, text, line) => {
    const server = serverWithAof(conf, incrOnly(text));
    expect(server.exits).toEqual([1]);
    expect(warnings(server).at(-1)).toMatch(line);
    expect(textOf(server.disk, INCR)).toBe(text);
  });
});

describe('startup fails and leaves the AOF files unchanged if the server finds', () => {
  const first = SET_AB.slice(0, -3);

  test.each<[string, Readonly<Record<string, string>>, string]>([
    [
      'text that is not a command',
      { [INCR]: `${SET_AB}hello\r\n` },
      "Bad file format reading the append only file appendonly.aof.1.incr.aof: 'sextet check-aof",
    ],
    [
      'an unknown command',
      { [INCR]: SET_AB + written('NOSUCH a') },
      "Unknown command 'NOSUCH' reading the append only file appendonly.aof.1.incr.aof",
    ],
    ['an unknown option', { [INCR]: SET_AB + written('SET a 2 NOSUCH') }, "Cannot apply 'set' reading the append only"],
    ['SELECT of a missing database', { [INCR]: SET_AB + written('SELECT 99') }, "Cannot apply 'select' reading"],
    ['RESTORE with a bad payload', { [INCR]: SET_AB + written('RESTORE c 0 x') }, "Cannot apply 'restore' reading"],
    [
      'an unknown option in a transaction',
      { [INCR]: SET_AB + written('MULTI') + written('SET a 2 NOSUCH') + written('EXEC') },
      "Cannot apply 'set' reading the append only file appendonly.aof.1.incr.aof: ERR syntax error",
    ],
    [
      'a command with too few arguments',
      { [INCR]: SET_AB + written('SET a') },
      "Unknown command 'SET' reading the append only file appendonly.aof.1.incr.aof",
    ],
    [
      'a truncated first file',
      { [MANIFEST]: TWO_INCRS, [INCR]: first, [SECOND]: SET_AB },
      "Can't load the AOF: later files follow the incomplete one",
    ],
    [
      'that a file in the manifest is missing',
      { [MANIFEST]: TWO_INCRS, [INCR]: SET_AB },
      "Can't find out how large appendonly.aof.2.incr.aof is: No such file or directory",
    ],
    ['an empty manifest', { [MANIFEST]: '' }, 'Found an empty AOF manifest'],
    ['a malformed manifest', { [MANIFEST]: 'nonsense\n' }, 'Invalid AOF manifest file format'],
    ['a truncated RDB', { [INCR]: 'REDIS0010' }, 'Terminating server after rdb file reading failure.'],
  ])('%s', (_, pages, line) => {
    const disk = diskWith({ [MANIFEST]: 'file appendonly.aof.1.incr.aof seq 1 type i\n', ...pages });
    const before = disk.paths().map((path) => [path, textOf(disk, path)]);
    const server = serverWithAof([], disk);
    expect(server.exits[0]).toBe(1);
    expect(server.isReady).toBe(false);
    expect(warnings(server).at(-1)?.trim()).toContain(line);
    expect(disk.paths().map((path) => [path, textOf(disk, path)])).toEqual(before);
  });
});

describe('a single-file AOF from before Redis 7.0', () => {
  test('is moved into the AOF directory and used as the base file', () => {
    const disk = diskWith({ 'appendonly.aof': SET_AB });
    const server = serverWithAof([], disk);
    expect(server.cmd('DBSIZE')).toBe(':2\r\n');
    expect(disk.paths().sort()).toEqual(['appendonlydir/appendonly.aof', INCR, MANIFEST]);
    expect(server.log[0]).toBe(
      'notice: Moved the single-file AOF appendonly.aof to appendonlydir, where it is now the base file.',
    );
    const next = serverWithAof([], disk);
    expect(next.cmd('DBSIZE')).toBe(':2\r\n');
  });

  test('is loaded if it has an RDB preamble', () => {
    const server = serverWithAof(['appendonly no']);
    server.cmd('SET inside 1');
    server.cmd('SAVE');
    const disk = diskWith({ 'appendonly.aof': textOf(server.disk, 'dump.rdb') + SET_AB });
    const next = serverWithAof([], disk);
    expect(next.cmd('DBSIZE')).toBe(':3\r\n');
    expect(next.log).toContain('notice: The AOF starts with an RDB snapshot.');
    expect(next.log).toContain('notice: Replaying the commands after the snapshot.');
  });

  test.each<[string, string, number]>([
    ['nothing', '', 1],
    ['zeros', '\0'.repeat(10_000), 1],
    ['commands', SET_AB, 3],
    ['commands and zero bytes', `${SET_AB}\0\0`, 3],
    ['a command that ends in zero bytes', `${SET_AB}${written('SET c 3').slice(0, 20)}\0\0\0`, 3],
  ])('is loaded if its RDB preamble ends in zero bytes and is followed by %s', (_, tail, keys) => {
    const server = serverWithAof(['appendonly no', 'rdbchecksum no']);
    server.cmd('SET inside 1');
    server.cmd('SAVE');
    const rdb = textOf(server.disk, 'dump.rdb');
    expect(rdb.endsWith('\0'.repeat(8))).toBe(true);
    const disk = diskWith({ 'appendonly.aof': rdb + tail });
    const next = serverWithAof([], disk);
    expect(next.exits).toEqual([]);
    expect(next.cmd('DBSIZE')).toBe(`:${keys}\r\n`);
    expect(textOf(disk, 'appendonlydir/appendonly.aof')).toBe(keys === 1 ? rdb : rdb + SET_AB);
  });
});

test('clients get a LOADING error while the AOF is loading, and INFO reports the AOF size', () => {
  const many = written('SELECT 0') + Array.from({ length: 50 }, (_, i) => written(`SET k${i} 1`)).join('');
  const server = serverWithAof(['key-load-delay 1000'], incrOnly(many));
  server.pass(20);
  expect(server.isReady).toBe(false);
  expect(server.cmd('GET k1')).toBe('-LOADING Redis is loading the dataset in memory\r\n');
  expect(server.field('loading')).toBe('1');
  expect(Number(server.field('loading_total_bytes'))).toBe(many.length);
  server.pass(1000);
  expect(server.isReady).toBe(true);
  expect(server.cmd('DBSIZE')).toBe(':50\r\n');
});

test('an AOF command that fails with WRONGTYPE is logged, and loading continues', () => {
  const server = serverWithAof([], incrOnly(SET_AB + written('LPUSH a x') + written('SET c 3')));
  expect(server.cmd('DBSIZE')).toBe(':3\r\n');
  expect(warnings(server)).toEqual([
    "warning: == CRITICAL == This server is sending an error to its AOF-loading-client: '-WRONGTYPE Operation against " +
      "a key holding the wrong kind of value' after processing the command 'lpush'",
  ]);
});

test('DEBUG LOADAOF replaces the dataset with the AOF contents', () => {
  const server = serverWithAof();
  server.cmd('SET a 1');
  server.pass(10);
  expect(server.cmd('DEBUG LOADAOF')).toBe('+OK\r\n');
  expect(server.cmd('DEBUG LOADAOF whatever else')).toBe('+OK\r\n'); // Redis ignores extra arguments here
  expect(server.cmd('DBSIZE')).toBe(':1\r\n');
  expect(server.field('rdb_changes_since_last_save')).toBe('0');
  server.cmd('SET b 1');
  expect(textOf(server.disk, INCR)).toBe(written('SELECT 0') + written('SET a 1') + written('SET b 1'));
});

test('a restart restores the lag of a consumer group', () => {
  const server = serverWithAof();
  const client = server.connect();
  const lagOf = (of: AofServer) =>
    /entries-read\r\n:(\d+)\r\n\$3\r\nlag\r\n:(\d+)/.exec(of.cmd('XINFO GROUPS s'))?.slice(1);
  for (let i = 1; i <= 5; i++) client.cmd(`XADD s ${i}-0 f v`);
  client.cmd('XGROUP CREATE s g 0');
  client.cmd('XREADGROUP GROUP g c COUNT 2 STREAMS s >');
  server.pass(300);
  const next = serverWithAof([], server.disk);
  next.pass(1000);
  expect(lagOf(next)).toEqual(['2', '3']);
});

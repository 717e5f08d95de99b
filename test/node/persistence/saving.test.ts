/** Saving and loading RDB files, in virtual time. */
import { describe, expect, test } from 'vitest';
import { FileError } from '../../../src/base/host.js';
import { type Pages, ServerWithFiles } from './server-with-files.js';

const NOTHING: Pages = new Map();
const OK = '+OK\r\n';
const TEMP = 'temp-4711.rdb';

function filled(conf: readonly string[] = []): ServerWithFiles {
  const server = new ServerWithFiles(NOTHING, { conf });
  for (const line of ['SET s 1', 'RPUSH l a b c', 'SADD t x y', 'ZADD z 1 a', 'HSET h f v', 'SELECT 3', 'SET other 1'])
    server.cmd(line);
  return server;
}

function loggedBy(server: ServerWithFiles): string {
  return server.log.join('\n');
}

describe('SAVE', () => {
  test('writes a file that is loaded at the next startup', () => {
    const server = filled();
    const digest = server.cmd('DEBUG DIGEST');
    expect(server.cmd('SAVE')).toBe(OK);
    expect(server.field('rdb_changes_since_last_save')).toBe('0');
    expect(server.pages.has(TEMP)).toBe(false);
    const next = new ServerWithFiles(server.pages);
    next.pass(1);
    expect(next.isReady).toBe(true);
    expect(next.cmd('DEBUG DIGEST')).toBe(digest);
    expect(next.log.filter((line) => !line.includes('wrote the snapshot used'))).toEqual([
      'notice: Loading RDB produced by version 7.0.15',
      'notice: RDB age 0 seconds',
      'notice: Done loading RDB, keys loaded: 6, keys expired: 0.',
      'notice: DB loaded from disk: 0.000 seconds',
    ]);
    expect(next.field('rdb_last_load_keys_loaded')).toBe('6');
  });

  test('writes expired keys, which a primary drops when loading', () => {
    const server = new ServerWithFiles(NOTHING);
    server.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
    server.cmd('SET mortal 1 PX 10');
    server.cmd('SET immortal 1');
    server.pass(50);
    server.cmd('SAVE');
    const next = new ServerWithFiles(server.pages, { startMs: 1000 });
    next.pass(1);
    expect(next.field('rdb_last_load_keys_loaded')).toBe('1');
    expect(next.field('rdb_last_load_keys_expired')).toBe('1');
    expect(next.cmd('DBSIZE')).toBe(':1\r\n');
  });

  test.each([
    [`open ${TEMP}`, `Can't create the snapshot file ${TEMP} (dir is /): No space left`],
    [`append ${TEMP}`, "Can't save the snapshot (rdbSaveRio): No space left"],
    [`sync ${TEMP}`, "Can't save the snapshot (fsync): No space left"],
    [`rename ${TEMP}`, `Can't rename the snapshot file ${TEMP} to dump.rdb (dir is /): No`],
    ['sync folder .', "Can't save the snapshot (fsyncFileDir): No space left"],
  ])('logs the reason when the file operation "%s" fails', (step, line) => {
    const error = new FileError('ENOSPC', 'No space left on device');
    const server = new ServerWithFiles(NOTHING, { fails: (each) => each === step, error });
    server.cmd('SET k v');
    expect(server.cmd('SAVE')).toBe('-ERR\r\n');
    expect(loggedBy(server)).toContain(line);
    expect(server.pages.has(TEMP)).toBe(false);
    expect(server.field('rdb_changes_since_last_save')).toBe('1');
  });
});

describe('BGSAVE', () => {
  test('does not include writes made while it runs', () => {
    const server = filled(['rdb-key-save-delay 1000']);
    const client = server.connect();
    const digest = client.cmd('DEBUG DIGEST');
    expect(client.cmd('BGSAVE')).toBe('+Background saving started\r\n');
    expect(client.cmd('BGSAVE')).toBe('-ERR Background save already in progress\r\n');
    expect(client.cmd('SAVE')).toBe('-ERR Background save already in progress\r\n');
    expect(server.field('rdb_bgsave_in_progress')).toBe('1');
    client.cmd('SET s changed');
    client.cmd('DEL l');
    client.cmd('SET new 1');
    server.pass(1000);
    expect(server.field('rdb_bgsave_in_progress')).toBe('0');
    expect(server.field('rdb_last_bgsave_status')).toBe('ok');
    expect(server.field('rdb_changes_since_last_save')).toBe('3');
    const next = new ServerWithFiles(server.pages);
    next.pass(1);
    expect(next.cmd('DEBUG DIGEST')).toBe(digest);
  });

  test('is scheduled for later when it is called inside a transaction', () => {
    const server = filled();
    const client = server.connect();
    client.cmd('MULTI');
    client.cmd('BGSAVE');
    expect(client.cmd('EXEC')).toBe('*1\r\n+Background saving scheduled\r\n');
    expect(server.pages.has('dump.rdb')).toBe(false);
    server.pass(200);
    expect(server.pages.has('dump.rdb')).toBe(true);
  });

  test('makes writes fail with MISCONF after it has failed, until a save succeeds', () => {
    const error = new FileError('ENOSPC', 'No space left on device');
    let isFull = true;
    const fails = (step: string): boolean => isFull && step.startsWith('append');
    const server = new ServerWithFiles(NOTHING, { fails, error });
    server.cmd('SET k v');
    server.cmd('BGSAVE');
    expect(loggedBy(server)).toContain('Background saving error');
    expect(server.field('rdb_last_bgsave_status')).toBe('err');
    expect(server.cmd('SET k w')).toMatch(/^-MISCONF Redis is configured to save RDB snapshots/);
    expect(server.cmd('PING')).toMatch(/^-MISCONF/);
    expect(server.cmd('GET k')).toBe('$1\r\nv\r\n');
    server.cmd('CONFIG SET stop-writes-on-bgsave-error no');
    expect(server.cmd('SET k w')).toBe(OK);
    server.cmd('CONFIG SET stop-writes-on-bgsave-error yes');
    isFull = false;
    server.cmd('BGSAVE');
    expect(server.cmd('SET k x')).toBe(OK);
  });

  test.each([
    [`append ${TEMP}`, 'rdbSaveRio'],
    [`sync ${TEMP}`, 'fsync'],
  ])('logs a failure of the file operation "%s" under the name "%s"', (step, name) => {
    const error = new FileError('EIO', 'Input/output error');
    const server = new ServerWithFiles(NOTHING, { fails: (each) => each === step, error });
    server.cmd('SET k v');
    server.cmd('BGSAVE');
    expect(loggedBy(server)).toContain(`Can't save the snapshot (${name}): Input/output error`);
    expect(server.field('rdb_last_bgsave_status')).toBe('err');
    expect(server.pages.has(TEMP)).toBe(false);
  });

  test('is aborted by FLUSHALL, which saves an empty file if save points are set', () => {
    const server = filled(['rdb-key-save-delay 1000000']);
    server.cmd('BGSAVE');
    server.cmd('FLUSHALL');
    expect(server.field('rdb_bgsave_in_progress')).toBe('0');
    expect(server.field('rdb_last_bgsave_status')).toBe('ok');
    expect(server.pages.has(TEMP)).toBe(false);
    const next = new ServerWithFiles(server.pages);
    next.pass(1);
    expect(next.cmd('DBSIZE')).toBe(':0\r\n');
    expect(next.field('rdb_last_load_keys_loaded')).toBe('0');
  });

  test('rejects an unknown option', () => {
    expect(new ServerWithFiles(NOTHING).cmd('BGSAVE soon')).toBe('-ERR syntax error\r\n');
  });
});

describe('the replication ID and offset in an RDB file', () => {
  function fedBy(...lines: string[]): ServerWithFiles {
    const server = new ServerWithFiles(NOTHING);
    server.cmd('DEBUG SET-ACTIVE-EXPIRE 0');
    server.node.replication.openBacklog();
    for (const line of lines) server.cmd(line);
    server.cmd('SAVE');
    return server;
  }

  test('become the secondary replication ID and offset of a restarted primary, which allows partial resyncs', () => {
    const { history } = fedBy('SET k v').node.replication;
    const { id, offset } = history;
    const server = fedBy('SET k v');
    const next = new ServerWithFiles(server.pages);
    next.pass(1);
    const after = next.node.replication;
    expect(offset).toBeGreaterThan(0);
    expect(after.history).toMatchObject({ secondId: id, secondOffset: offset + 1, offset });
    expect(after.history.id).not.toBe(id);
    expect(after.backlog).toMatchObject({ first: offset, end: offset });
  });

  test('are advanced by a propagated DEL for each key that expired before loading', () => {
    const server = fedBy('SET mortal v PX 10');
    const { offset } = server.node.replication.history;
    const { replication } = new ServerWithFiles(server.pages, { startMs: 1000 }).node;
    const length = replication.history.offset - offset;
    const stream = replication.backlog?.read(offset);
    expect(length).toBe(stream?.length);
    expect(String(stream)).toContain('DEL\r\n$6\r\nmortal\r\n');
  });

  test('let a restarted replica request a partial resync', () => {
    const server = fedBy('SET k v');
    const { id, offset } = server.node.replication.history;
    const next = new ServerWithFiles(server.pages, { conf: ['replicaof 127.0.0.1 6380'] });
    expect(next.node.replication.history).toMatchObject({ id, offset });
    expect(next.node.replication.primaryLink.canResume).toBe(true);
  });

  test('are absent if the server had no backlog', () => {
    const server = filled();
    server.cmd('SAVE');
    const next = new ServerWithFiles(server.pages);
    next.pass(1);
    expect(next.node.replication.backlog).toBe(null);
    expect(next.node.replication.history).toMatchObject({ secondId: '0'.repeat(40), secondOffset: -1, offset: 0 });
  });
});

describe('save points', () => {
  test.each([
    [11_500, 3, true],
    [10_500, 3, false],
    [11_500, 2, false],
  ])('"save 10 3" saves only if both limits are reached (%i ms, %i changes, saved: %s)', (ms, changes, isSaved) => {
    const server = new ServerWithFiles(NOTHING, { conf: ['save 10 3'] });
    for (let i = 0; i < changes; i++) server.cmd(`SET k${i} v`);
    server.pass(ms);
    expect(server.pages.has('dump.rdb')).toBe(isSaved);
    expect(loggedBy(server).includes('3 changes in 10 seconds. Saving...')).toBe(isSaved);
  });
});

describe('SHUTDOWN saves according to its options and the save points', () => {
  test.each([
    [['save 10 3'], 'SHUTDOWN', true],
    [['save 10 3'], 'SHUTDOWN NOSAVE', false],
    [['save ""'], 'SHUTDOWN', false],
    [['save ""'], 'SHUTDOWN SAVE', true],
  ])('with the configuration %j, %s writes an RDB file: %s', (conf, how, isSaved) => {
    const server = filled(conf);
    server.cmd(how);
    expect(server.exits).toEqual([0]);
    expect(server.pages.has('dump.rdb')).toBe(isSaved);
  });
});

test('SHUTDOWN aborts a running BGSAVE and logs it once', () => {
  const server = filled();
  server.cmd('CONFIG SET rdb-key-save-delay 1000000');
  expect(server.cmd('BGSAVE')).toBe('+Background saving started\r\n');
  const before = server.log.length;
  server.cmd('SHUTDOWN NOSAVE');
  expect(server.exits).toEqual([0]);
  expect(server.log.slice(before)).toEqual([
    'warning: User requested shutdown...',
    'warning: Canceling the running snapshot.',
    'warning: Redis is now ready to exit, bye bye...',
  ]);
});

describe('DEBUG RELOAD', () => {
  test('preserves the dataset', () => {
    const server = filled();
    const digest = server.cmd('DEBUG DIGEST');
    expect(server.cmd('DEBUG RELOAD')).toBe(OK);
    expect(server.cmd('DEBUG DIGEST')).toBe(digest);
  });

  test('aborts a running BGSAVE, so that the BGSAVE cannot overwrite the new file', () => {
    const server = filled(['rdb-key-save-delay 1000000']);
    server.cmd('BGSAVE');
    server.cmd('SET s later');
    expect(server.cmd('DEBUG RELOAD')).toBe(OK);
    const file = server.pages.get('dump.rdb');
    server.pass(100_000);
    expect([server.field('rdb_bgsave_in_progress'), server.field('rdb_last_bgsave_status')]).toEqual(['0', 'ok']);
    expect(server.pages.get('dump.rdb')).toBe(file);
    expect(server.cmd('DEBUG RELOAD NOSAVE') + server.cmd('GET s')).toBe(`${OK}$5\r\nlater\r\n`);
  });

  test('loads the existing file with NOSAVE, and merges it into the dataset with NOFLUSH MERGE', () => {
    const server = filled();
    server.cmd('SAVE');
    server.cmd('SET s 2');
    server.cmd('SET new 1');
    expect(server.cmd('DEBUG RELOAD NOSAVE NOFLUSH MERGE')).toBe(OK);
    expect(server.cmd('GET s') + server.cmd('GET new')).toBe('$1\r\n1\r\n$1\r\n1\r\n');
    expect(server.cmd('DEBUG RELOAD NOSAVE')).toBe(OK);
    expect(server.cmd('GET new')).toBe('$-1\r\n');
    expect(server.cmd('DEBUG RELOAD NOSAVE NOFLUSH')).toBe('-ERR Error trying to load the RDB dump\r\n');
    expect(server.cmd('DEBUG RELOAD SOON')).toBe(
      '-ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.\r\n',
    );
  });
});

describe('loading the RDB file at startup', () => {
  function saved(): Buffer {
    const server = filled();
    server.cmd('SAVE');
    return Buffer.from(server.pages.get('dump.rdb') ?? []);
  }

  test.each<[string, (file: Buffer) => Buffer, string]>([
    [
      'a wrong checksum',
      (file) => Buffer.concat([file.subarray(0, file.length - 8), Buffer.from('foobar00')]),
      'RDB CRC error',
    ],
    ['a truncated file', (file) => file.subarray(0, file.length - 20), 'Unexpected EOF reading RDB file'],
    [
      'a wrong signature',
      () => Buffer.from('HELLO WORLD, how are you'),
      'Fatal error loading the DB: Invalid argument.',
    ],
    [
      'a newer RDB version',
      (file) => Buffer.concat([Buffer.from('REDIS9999'), file.subarray(9)]),
      "Can't handle RDB format version 9999. To try a newer version, start the server with 'rdb-version-check relaxed'.",
    ],
  ])('fails on %s and leaves the file unchanged', (_, damage, line) => {
    const file = damage(saved());
    const server = new ServerWithFiles(new Map([['dump.rdb', file]]));
    server.pass(1);
    expect(server.exits).toEqual([1]);
    expect(server.isReady).toBe(false);
    expect(loggedBy(server)).toContain(line);
    expect(server.pages.get('dump.rdb')).toBe(file);
  });

  test("logs the offset of the corruption in Redis' format and suggests check-rdb", () => {
    const server = new ServerWithFiles(new Map([['dump.rdb', Buffer.from('REDIS0010\x10\x01a\x03bad')]]));
    server.pass(1);
    const log = loggedBy(server);
    for (const line of [
      'Internal error in RDB reading offset 16 -> Hash listpack integrity check failed.',
      '--- RDB ERROR DETECTED ---',
      '[offset 16] Hash listpack integrity check failed.',
      'The file is unchanged. Run sextet check-rdb dump.rdb for details.',
      'Terminating server after rdb file reading failure.',
    ])
      expect(log).toContain(line);
  });

  test.each([
    ['without a checksum', 'yes', true],
    ['without a checksum and logs no warning if rdbchecksum is no', 'no', false],
  ])('loads a file %s', (_, rdbchecksum, isTold) => {
    const maker = new ServerWithFiles(NOTHING, { conf: ['rdbchecksum no'] });
    maker.cmd('SET a 1');
    maker.cmd('SAVE');
    const server = new ServerWithFiles(maker.pages, { conf: [`rdbchecksum ${rdbchecksum}`] });
    server.pass(1);
    expect(server.cmd('GET a')).toBe('$1\r\n1\r\n');
    const line = 'warning: The snapshot has no checksum, so damage may go unnoticed.';
    expect(server.log.includes(line)).toBe(isTold);
  });

  test('makes commands fail with LOADING until it finishes, and INFO reports the progress', () => {
    const conf = ['key-load-delay 100000', 'loading-process-events-interval-bytes 1024', 'rdbcompression no'];
    const big = new ServerWithFiles(NOTHING);
    big.cmd('DEBUG POPULATE 100 key 1000');
    big.cmd('SAVE');
    const server = new ServerWithFiles(big.pages, { conf });
    server.pass(300);
    expect(server.isReady).toBe(false);
    expect(server.cmd('GET key:1')).toBe('-LOADING Redis is loading the dataset in memory\r\n');
    expect(server.field('loading')).toBe('1');
    expect(Number(server.field('loading_loaded_bytes'))).toBeGreaterThan(1000);
    expect(server.field('loading_total_bytes')).toBe(String(big.pages.get('dump.rdb')?.length));
    expect(Number(server.field('loading_rdb_used_mem'))).toBeGreaterThan(100_000); // from the used-mem aux field
    server.pass(20_000);
    expect(server.isReady).toBe(true);
    expect(server.cmd('DBSIZE')).toBe(':100\r\n');
  });
});

test('a cluster replica keeps keys that expired while it was down', () => {
  const [me, primary] = ['1'.repeat(40), '2'.repeat(40)];
  const server = new ServerWithFiles(new Map(), { conf: ['save ""'] });
  server.cmd('SET mortal v PX 10');
  server.cmd('SAVE');
  const nodes = [
    `${me} 127.0.0.1:7001@17001 myself,slave ${primary} 0 0 1 connected`,
    `${primary} 127.0.0.1:7000@17000 master - 0 0 1 connected 0-16383`,
    'vars currentEpoch 1 lastVoteEpoch 0',
  ];
  const pages = new Map([...server.pages, ['nodes.conf', Buffer.from(`${nodes.join('\n')}\n`)]]);
  const next = new ServerWithFiles(pages, { conf: ['cluster-enabled yes', 'save ""'], startMs: 60_000 });
  next.pass(1000);
  expect(next.field('role')).toBe('slave');
  expect(next.cmd('DBSIZE')).toBe(':1\r\n');
});

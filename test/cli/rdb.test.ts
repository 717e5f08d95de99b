/** Tests the output of `sextet check-rdb` and `sextet rdb` for valid, corrupt and unusual files. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, test } from 'vitest';
import { checkAofCommand } from '../../src/cli/datafiles/check-aof.js';
import { parseOptions } from '../../src/cli/command-line.js';
import { type Subcommand, UsageError } from '../../src/terminal/subcommand.js';
import { checkRdbCommand } from '../../src/cli/datafiles/check-rdb.js';
import { scanFile } from '../../src/cli/datafiles/file-scan.js';
import { rdbCommand, runRdb } from '../../src/cli/datafiles/rdb.js';
import { Terminal } from '../../src/terminal/terminal.js';
import { UserError } from '../../src/system/user-error.js';
import { fileOfUnknownModule, goldenFile, handMade } from '../persistence/files.js';
import { ClosedPipe, FakeStream } from '../terminal/fake-stream.js';

const dir = mkdtempSync(join(tmpdir(), 'rdb-cli-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** Writes `bytes` to a file and runs the command on it. The path is replaced with FILE in the output. */
async function run(command: 'check-rdb' | 'rdb', bytes: Uint8Array, ...args: string[]) {
  const path = join(dir, 'dump.rdb');
  writeFileSync(path, bytes);
  const [out, err] = [new FakeStream(false), new FakeStream(false)];
  const subcommand: Subcommand = command === 'rdb' ? rdbCommand : checkRdbCommand;
  const options = parseOptions(subcommand, [path, ...args], {});
  const code = await subcommand.run(options, new Terminal(out, err, {}), '');
  return { code, lines: out.text.replaceAll(path, 'FILE').split('\n').slice(0, -1), notes: err.text };
}

const seven = goldenFile('seven.rdb').bytes;

test.each(['check-rdb', 'rdb'] as const)('%s names the module data that a server would skip', async (command) => {
  const { code, lines } = await run(command, fileOfUnknownModule());
  expect(code).toBe(0);
  expect(lines).toContainEqual(expect.stringMatching(/belongs to no key.*: 'tcdtype00', 'gt_index0'$/));
});

describe('a repeated key', () => {
  const string = (key: string) => `\0${String.fromCharCode(key.length)}${key}\x01v`;
  const select = (database: number) => [254, database];

  // redis-server 7.0.15 logs "RDB has duplicated key 'k1' in DB 0" for each of these files, and exits.
  test.each([
    ['after many others', handMade(...Array.from({ length: 5000 }, (_, i) => string(`k${i}`)), string('k1'))],
    ['in a database that is selected again', handMade(string('k1'), select(1), string('x'), select(0), string('k1'))],
    ['with another type', handMade(string('k1'), [2], '\x02k1\x01\x01m')],
  ])('is an error %s', async (_, bytes) => {
    const reason = "RDB has duplicated key 'k1' in DB 0";
    const checked = await run('check-rdb', bytes);
    expect(checked).toMatchObject({ code: 1, lines: expect.arrayContaining([expect.stringContaining(reason)]) });
    expect(await run('rdb', bytes)).toMatchObject({ code: 1, notes: expect.stringContaining(reason) });
  });

  test('is an error in the preamble of an AOF', async () => {
    const path = join(dir, 'appendonly.aof');
    writeFileSync(path, Buffer.concat([handMade(string('k'), string('k')), Buffer.from('*1\r\n$4\r\nPING\r\n')]));
    const out = new FakeStream(false);
    const code = await checkAofCommand.run(parseOptions(checkAofCommand, [path], {}), new Terminal(out, out, {}), '');
    expect([code, out.text]).toEqual([1, expect.stringContaining("RDB has duplicated key 'k' in DB 0")]);
  });

  test('is valid in another database, and so is a key that was skipped as empty', async () => {
    const keys = ['', 'a', 'b', 'a\0'].map(string);
    const bytes = handMade([2], '\x01a\0', ...[0, 1, 2, 3].flatMap((database) => [select(database), ...keys]));
    expect((await run('check-rdb', bytes)).code).toBe(0);
  });
});

describe('check-rdb', () => {
  test('prints the output of redis-check-rdb and a table of keys for a valid file', async () => {
    const { code, lines } = await run('check-rdb', goldenFile('strange.rdb').bytes);
    expect(code).toBe(0);
    expect(lines).toEqual([
      '[offset 0] Checking RDB file FILE',
      "[offset 27] AUX FIELD redis-ver = '7.0.15'",
      "[offset 41] AUX FIELD redis-bits = '64'",
      expect.stringContaining('[offset 53] AUX FIELD ctime = '),
      expect.stringContaining('[offset 68] AUX FIELD used-mem = '),
      "[offset 80] AUX FIELD aof-base = '0'",
      '[offset 155] FUNCTION LIBRARY tools',
      '[offset 157] Selecting DB ID 0',
      '[offset 428] Selecting DB ID 9',
      '[offset 449] Checksum OK',
      '[offset 449] \\o/ RDB looks OK! \\o/',
      '[info] 4 keys read',
      '[info] 1 expires',
      '[info] 0 already expired',
      '[info] 1 function libraries',
      '[info] 1 keys are in databases other than 0, which cluster mode does not support',
      '',
      '  database  type    encoding  rdb type   keys  expiring  length  bytes  memory  in redis',
      '  0         stream  stream    stream-v2  2     1         2       256    752     3732',
      '  0         string  int       string     1     0         1       10     28      48',
      '  9         string  int       string     1     0         1       9      28      48',
    ]);
  });

  test('reports the offset and key at which a truncated file ends', async () => {
    const { code, lines } = await run('check-rdb', seven.subarray(0, 5000));
    expect(code).toBe(1);
    expect(lines.slice(7, 15)).toEqual([
      '--- RDB ERROR DETECTED ---',
      '[offset 5000] Unexpected EOF reading RDB file',
      '[additional info] While doing: read-object-value',
      "[additional info] Reading key 'bigset'",
      '[additional info] Reading type 2 (set-hashtable)',
      '[additional info] This key starts at offset 4983; all earlier data was read',
      '[info] 11 keys read',
      '[info] 1 expires',
    ]);
  });

  // biome-ignore format: a table
  test.each<[string, Uint8Array, string[]]>([
    ['an empty file',     Buffer.alloc(0),                  ['[offset 0] Unexpected EOF reading RDB file', 'start']],
    ['a wrong signature', Buffer.from('RUBIS0010 and more'), ['[offset 0] Wrong signature trying to load DB from file', 'start']],
    ['a wrong version',   Buffer.from('REDIS0000'),         ["[offset 0] Can't handle RDB format version 0", 'start']],
    ['a wrong checksum',  flipBit(seven, seven.length - 1),  [`[offset ${seven.length - 8}] RDB CRC error`, 'check-sum']],
    ['a corrupt value',   handMade([16, 2, 10, 98, 1, 2]),  ["[offset 15] Hash listpack integrity check failed. (key '\\nb' in DB 0, type 16)", 'read-object-value']],
  ])('reports %s', async (_, bytes, [damage, doing]) => {
    const { code, lines } = await run('check-rdb', bytes);
    const at = lines.indexOf('--- RDB ERROR DETECTED ---');
    expect([code, lines.slice(at + 1, at + 3)]).toEqual([1, [damage, `[additional info] While doing: ${doing}`]]);
  });

  test.each([
    [0, 0, 'rdb-version-check relaxed'],
    [80, 1, 'NOT CORRUPT, BUT NOT SUPPORTED'],
  ])('tries a newer RDB version, here with the type %i', async (type, exitCode, text) => {
    const file = Buffer.concat([Buffer.from('REDIS0016'), handMade([type, 1, 97, 1, 98]).subarray(9)]);
    const { code, lines } = await run('check-rdb', file);
    expect([code, lines.join()]).toEqual([exitCode, expect.stringContaining(text)]);
  });

  test('accepts empty keys, expired keys, a disabled checksum and trailing bytes', async () => {
    const file = Buffer.concat([
      handMade([250, 1, 27, 1, 97], [2, 1, 98, 0], [253, 1, 0, 0, 0, 0, 1, 97, 1, 98]),
      Buffer.from('PING'),
    ]);
    const { code, lines } = await run('check-rdb', file);
    expect([code, lines]).toEqual([
      0,
      expect.arrayContaining([
        "[offset 14] AUX FIELD \\x1b = 'a'",
        '[offset 37] The snapshot has no checksum, so damage may go unnoticed.',
        '[info] 1 keys read',
        '[info] 1 already expired',
        '[info] 1 empty keys, which are skipped on load',
        '[info] 4 bytes after the end of the RDB file',
      ]),
    ]);
  });
});

describe('a gzip-compressed file', () => {
  test('gives the same results as the uncompressed file', async () => {
    const { code, lines } = await run('check-rdb', gzipSync(seven));
    const plain = (await run('check-rdb', seven)).lines;
    expect([code, lines.filter((line) => !line.includes('compressed with gzip'))]).toEqual([0, plain]);
    expect((await run('rdb', gzipSync(seven), '--json')).lines).toHaveLength(26);
  });

  test.each<[string, Uint8Array]>([
    ['truncated', gzipSync(seven).subarray(0, 3000)],
    ['a bit is flipped', flipBit(gzipSync(seven), 3000)],
  ])('is reported as corrupt, with an offset, if %s', async (_, bytes) => {
    const { code, lines } = await run('check-rdb', bytes);
    expect([code, lines.join('\n')]).toEqual([
      1,
      expect.stringMatching(/\[offset \d+\] .*(gzip data is corrupt|EOF|integrity)/),
    ]);
  });
});

test('check-rdb reports the exact number of trailing bytes when there are several megabytes of them', async () => {
  const { code, lines } = await run('check-rdb', Buffer.concat([handMade([0, 1, 97, 1, 98]), Buffer.alloc(3 << 20)]));
  expect([code, lines.at(-1)]).toEqual([0, `[info] ${3 << 20} bytes after the end of the RDB file`]);
});

describe('rdb', () => {
  test('--json prints one object per key', async () => {
    const { code, lines } = await run('rdb', goldenFile('strange.rdb').bytes, '--json');
    expect(code).toBe(0);
    expect(lines.map((line) => JSON.parse(line)).slice(0, 3)).toMatchObject([
      {
        key: 'stream',
        database: 0,
        slot: 1386,
        type: 'stream',
        encoding: 'stream',
        form: 'stream-v2',
        length: 2,
        bytes: 239,
        memory: 620,
        expireAt: 4102444800000,
        offset: 160,
      },
      { key: 'empty', length: 0 },
      {
        key: 'before',
        type: 'string',
        encoding: 'int',
        form: 'string',
        length: 1,
        bytes: 10,
        expireAt: null,
        idleSeconds: null,
        frequency: null,
      },
    ]);
  });

  test('--stats counts function libraries', async () => {
    const { lines } = await run('rdb', goldenFile('libraries.rdb').bytes, '--stats');
    expect(lines[0]).toMatch(/^2 keys, /);
    expect(lines.at(-1)).toBe('Function libraries: 3');
  });

  test('--json includes the LFU frequency', async () => {
    const { lines } = await run('rdb', goldenFile('lfu.rdb').bytes, '--json');
    expect(lines).toHaveLength(26);
    expect(lines.every((line) => JSON.parse(line).frequency >= 5)).toBe(true);
  });

  test('--csv prints a header and one line per key', async () => {
    const { lines } = await run('rdb', handMade([254, 3], [0, 3, 61, 34, 255, 1, 98]), '--csv');
    expect(lines).toEqual([
      'database,slot,type,encoding,form,length,bytes,memory,expireAt,idleSeconds,frequency,offset,key,redisMemory,estimated',
      expect.stringMatching(/^3,\d+,string,embstr,string,1,7,28,,,,11,"\\x3d""\\xff",64,false$/),
    ]);
  });

  test('--stats prints the totals, all sections and the largest keys', async () => {
    const { code, lines } = await run('rdb', seven, '--top', '2');
    expect([code, lines[0]]).toEqual([
      0,
      '26 keys, 19035 bytes in the file, 64104 bytes in memory; 3 with a TTL, 0 already expired',
    ]);
    expect(lines.filter((line) => !line.startsWith(' ') && line !== '').slice(1)).toEqual([
      'about 108270 bytes in redis-server 7.0, including its hash tables',
      'Largest keys',
      'By key prefix',
      'By expiry time',
      'Largest slots',
    ]);
    const at = lines.indexOf('Largest keys');
    expect(lines.slice(at + 2, at + 5)).toEqual([
      '  17452   11952     4573   900     list  quicklist  0         13388  longlist',
      '  17012   32296     6500   600     set   hashtable  0         9875   bigset',
      '',
    ]);
  });

  test('--stats groups keys by the prefix up to the first colon', async () => {
    const keys = ['user:1', 'user:2', 'cart:1', 'none'].map((key) => [0, key.length, ...Buffer.from(key), 1, 120]);
    const { lines } = await run('rdb', handMade(...keys));
    const at = lines.indexOf('By key prefix');
    expect(lines.slice(at + 2, at + 5)).toEqual([
      expect.stringContaining('50.0 %  2     user:'),
      expect.stringContaining('25.0 %  1     cart:'),
      expect.stringContaining('25.0 %  1     (no colon)'),
    ]);
  });

  test('--stats prints only the totals for a file without keys', async () => {
    expect((await run('rdb', handMade())).lines).toEqual([
      '0 keys, 0 bytes in the file, 0 bytes in memory; 0 with a TTL, 0 already expired',
    ]);
  });

  test('lists the keys before the corruption in a corrupt file and exits with code 1', async () => {
    const { code, lines, notes: stderr } = await run('rdb', seven.subarray(0, 5000), '--json');
    expect([code, lines.length]).toEqual([1, 11]);
    expect(stderr).toContain('corrupt at offset 5000: Unexpected EOF reading RDB file');
  });

  test('a file of another format is identified and not reported as corrupt', async () => {
    const { code, notes: stderr } = await run('rdb', Buffer.from('*1\r\n$4\r\nPING\r\n'), '--csv');
    expect(code).toBe(1);
    expect(stderr).toContain('is an AOF, not an RDB file. Check it with "sextet check-aof"');
    expect((await run('rdb', Buffer.alloc(0))).notes).toContain('is empty, so saving or copying it probably failed');
    expect((await run('rdb', Buffer.from('GIF89a and pixels'))).notes).toContain('does not start with REDIS or VALKEY');
  });

  test('rejects conflicting formats, a wrong number of arguments and a missing file', async () => {
    await expect(run('rdb', seven, '--json', '--csv')).rejects.toThrow(UsageError);
    await expect(run('rdb', seven, 'other.rdb')).rejects.toThrow('expected one file');
    const nowhere = parseOptions(rdbCommand, [join(dir, 'nowhere.rdb')], {});
    await expect(runRdb(nowhere, new Terminal(new FakeStream(false), new FakeStream(false), {}))).rejects.toThrow(
      UserError,
    );
    await expect(
      runRdb(parseOptions(rdbCommand, [], {}), new Terminal(new FakeStream(false), new FakeStream(false), {})),
    ).rejects.toThrow('missing file argument');
  });
});

test('scanFile stops and closes the file when stdout is closed', async () => {
  const seen: string[] = [];
  const steps = {
    step(): boolean {
      seen.push('step');
      return true;
    },
    close: () => void seen.push('close'),
  };
  const terminal = new Terminal(new ClosedPipe(), new FakeStream(false), {});
  expect(terminal.isStdoutClosed).toBe(false);
  terminal.print('a line');
  expect(await scanFile(steps, terminal)).toBe(false);
  expect(seen).toEqual(['step', 'close']);
});

function flipBit(bytes: Uint8Array, at: number): Uint8Array {
  const corrupt = Uint8Array.from(bytes);
  corrupt[at] = (corrupt[at] ?? 0) ^ 1;
  return corrupt;
}

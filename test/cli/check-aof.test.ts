/** Tests the output of `sextet check-aof` for valid and corrupt files, and how it truncates them. */
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, test } from 'vitest';
import { checkAof, checkAofCommand } from '../../src/cli/datafiles/check-aof.js';
import { describeCorruption } from '../../src/cli/datafiles/aof-messages.js';
import { parseOptions } from '../../src/cli/command-line.js';
import { UsageError } from '../../src/terminal/subcommand.js';
import { Terminal } from '../../src/terminal/terminal.js';
import { AofFile, type Request } from '../../src/datafiles/aof-file.js';
import { UserError } from '../../src/system/user-error.js';
import type { AofErrorReason } from '../../src/persistence/aof/aof-reader.js';
import { aof } from '../persistence/aof/files.js';
import { handMade } from '../persistence/files.js';
import { ClosedPipe, FakeStream } from '../terminal/fake-stream.js';

const dir = mkdtempSync(join(tmpdir(), 'aof-cli-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

interface Outcome {
  readonly code: number;
  readonly lines: string[];
  /** Returns the content of a file after the check. */
  contentOf(name: string): string;
}

/** Writes the files and checks the first one. The temporary directory is replaced with DIR in the output. */
async function check(files: Record<string, string | Uint8Array>, args: string[] = [], answer = 'y'): Promise<Outcome> {
  for (const [name, bytes] of Object.entries(files)) writeFileSync(join(dir, name), bytes);
  const [out, err] = [new FakeStream(false), new FakeStream(false)];
  const path = join(dir, Object.keys(files)[0] ?? 'missing');
  const ask = (question: string): Promise<string> => {
    out.write(question);
    return Promise.resolve(answer);
  };
  const code = await checkAof(parseOptions(checkAofCommand, [...args, path], {}), new Terminal(out, err, {}), ask);
  const lines = out.text.replaceAll(dir, 'DIR').split('\n').slice(0, -1);
  return { code, lines, contentOf: (name) => readFileSync(join(dir, name), 'latin1') };
}

const VALID = aof('SELECT 0', 'SET k v');
const TIMESTAMPED = aof('#TS:100', 'SET k v', '#TS:200', 'SET k w', '#TS:300', 'DEL k');

const MANIFEST = 'file base seq 1 type b\nfile one seq 1 type i\nfile two seq 2 type i\n';

/** Encodes an RDB string key with a 256 KiB value. */
const longKey = (_: unknown, i: number): string => `\x00\x01${i}\x80\x00\x04\x00\x00${'v'.repeat(1 << 18)}`;

/** Returns the output without the table of commands. */
const messages = ({ lines }: Outcome): string[] => (lines.includes('') ? lines.slice(0, lines.indexOf('')) : lines);

describe('check-aof on a single file', () => {
  test('a valid file passes and its commands are counted', async () => {
    const commands = ['SELECT 0', 'set k v', 'MULTI', 'SET a b', 'EXEC', 'SELECT 3', 'DEL k'];
    const { code, lines } = await check({ log: aof(...commands) });
    expect(code).toBe(0);
    expect(lines).toEqual([
      'Start checking Old-Style AOF',
      'AOF analyzed: filename=DIR/log, size=149, ok_up_to=149, ok_up_to_line=36, diff=0',
      'AOF DIR/log is valid',
      '',
      '  file  database  command  count  bytes',
      '  log   0         SELECT   1      23',
      '  log   0         SET      2      54',
      '  log   0         MULTI    1      15',
      '  log   0         EXEC     1      14',
      '  log   3         SELECT   1      23',
      '  log   3         DEL      1      20',
    ]);
  });

  test('a length above 2 GiB is refused before the string is read', async () => {
    const { code, lines } = await check({ log: '*1\r\n$3700000005\r\nPING\r\n' });
    expect(code).toBe(1);
    expect(lines[1]).toContain('Expected to read string of 3700000005 bytes: no argument can have that length');
  });

  test('an empty file passes', async () => {
    const outcome = await check({ log: '' });
    expect(outcome).toMatchObject({ code: 0, lines: ['Start checking Old-Style AOF', 'AOF DIR/log is empty'] });
  });

  test('a file that is not an AOF fails with a format error', async () => {
    const outcome = await check({ log: 'hello\n' });
    expect(outcome.code).toBe(1);
    expect(outcome.lines).toEqual([
      'Start checking Old-Style AOF',
      'AOF DIR/log format error',
      'AOF analyzed: filename=DIR/log, size=6, ok_up_to=0, ok_up_to_line=1, diff=6',
      'AOF DIR/log is not valid. Use the --fix option to try fixing it.',
    ]);
  });

  test('a missing file or a directory fails with a "Cannot open file" error', async () => {
    await expect(check({})).rejects.toThrow(UserError);
    await expect(check({})).rejects.toThrow(/^Cannot open file .*missing: No such file or directory$/);
    const directory = parseOptions(checkAofCommand, [dir], {});
    const reading = checkAof(directory, new Terminal(new FakeStream(false), new FakeStream(false), {}), () =>
      Promise.resolve('y'),
    );
    await expect(reading).rejects.toThrow(/^Cannot open file .*: Is a directory$/);
  });

  test('an RDB preamble is checked before the commands', async () => {
    const rdb = handMade('\xfe\x00', '\x00\x01k\x01v');
    const outcome = await check({ log: Buffer.concat([rdb, Buffer.from(VALID)]) });
    expect(outcome.code).toBe(0);
    expect(outcome.lines).toContain('RDB preamble is OK, proceeding with AOF tail...');
    expect(outcome.lines).toContain('[info] 1 keys read');
    expect(outcome.lines).toContain('AOF DIR/log is valid');
    const broken = await check({ log: Buffer.concat([rdb.subarray(0, 12), Buffer.from(VALID)]) });
    expect(broken.code).toBe(1);
    expect(broken.lines).toContain('RDB preamble of AOF file is not sane, and --fix cannot repair it.');
  });

  test('data appended during the check is ignored', () => {
    const path = join(dir, 'log');
    writeFileSync(path, VALID);
    const seen: string[] = [];
    const command = (request: Request): void => {
      seen.push(request.text(0));
      appendFileSync(path, '*3\r\n$3\r\nSE');
    };
    const file = new AofFile(path, 0, { command, annotation: () => {} });
    while (file.step());
    expect([seen, file.bytes, file.validUpTo, file.damage]).toEqual([
      ['SELECT', 'SET'],
      VALID.length,
      VALID.length,
      null,
    ]);
  });

  test('control characters in command names are escaped, and the number of rows in the command table is limited', async () => {
    const odd = Array.from({ length: 300 }, (_, i) => aof(`\x1b[31m${i}`)).join('');
    const { lines } = await check({ log: Buffer.from(odd, 'latin1') });
    expect(lines.join('')).not.toContain('\x1b');
    expect(lines.at(-1)).toMatch(/… +100 /);
    expect(lines.length).toBeLessThan(220);
  });
});

describe('check-aof --fix', () => {
  const TRUNCATED = `${VALID}${aof('MULTI', 'SET k w')}*2\r\n$3\r\n`;
  test.each(['y', 'Y', 'yes'])('truncates before an incomplete transaction when the answer is %s', async (answer) => {
    const outcome = await check({ log: `${VALID}${aof('MULTI')}*` }, ['--fix'], answer);
    expect(outcome.code).toBe(0);
    expect(outcome.contentOf('log')).toBe(VALID);
  });

  test('removes the copy ID that vouches for the file under durability quorum', async () => {
    const outcome = await check({ 'a.aof.1.incr.aof': TRUNCATED, 'a.aof.copy-id': 'a', 'b.aof.copy-id': 'b' }, [
      '--fix',
    ]);
    expect(() => outcome.contentOf('a.aof.copy-id')).toThrow('ENOENT');
    expect(outcome.contentOf('b.aof.copy-id')).toBe('b');
  });

  test('prints the same messages as redis-check-aof', async () => {
    const outcome = await check({ log: TRUNCATED }, ['--fix']);
    expect(messages(outcome)).toEqual([
      'Start checking Old-Style AOF',
      '0x              64: Expected to read 5 bytes, got 0 bytes',
      'AOF analyzed: filename=DIR/log, size=100, ok_up_to=50, ok_up_to_line=25, diff=50',
      'Repairing DIR/log (100 bytes) deletes its last 50 bytes and keeps 50',
      'Continue? [y/N]: Successfully truncated AOF DIR/log',
    ]);
  });

  test.each(['', 'n', 'no', ' y'])('leaves the file unchanged when the answer is "%s"', async (answer) => {
    const outcome = await check({ log: TRUNCATED }, ['--fix'], answer);
    expect(outcome.code).toBe(1);
    expect(messages(outcome).at(-1)).toBe('Continue? [y/N]: Aborting...');
    expect(outcome.contentOf('log')).toBe(TRUNCATED);
  });

  // biome-ignore format: a table
  test.each([
    ['a RESP file',                   ''],
    ['a file with an RDB preamble',   handMade('\xfe\x00', ...Array.from({ length: 9 }, longKey)).toString('latin1')],
  ])('does not truncate a valid file when stdout is closed during the check: %s', async (_, head) => {
    const path = join(dir, 'log');
    const log = Buffer.from(`${head}${VALID.repeat(50_000)}`, 'latin1');
    writeFileSync(path, log);
    const terminal = new Terminal(new ClosedPipe(), new FakeStream(false), {});
    const ask = (): Promise<string> => Promise.resolve('y');
    expect(await checkAof(parseOptions(checkAofCommand, ['--fix', path], {}), terminal, ask)).toBe(1);
    expect(readFileSync(path).equals(log)).toBe(true);
  });

  test('reports a gzip file as such and does not truncate it', async () => {
    const compressed = gzipSync(VALID);
    const outcome = await check({ log: compressed }, ['--fix']);
    expect(messages(outcome).at(-1)).toMatch(
      /^DIR\/log is compressed with gzip\. To decompress it: .* It cannot be repaired/,
    );
    expect([outcome.code, outcome.contentOf('log')]).toEqual([1, compressed.toString('latin1')]);
  });

  test('does not prompt for a valid file', async () => {
    expect(messages(await check({ log: VALID }, ['--fix'])).at(-1)).toBe('AOF DIR/log is valid');
  });
});

describe('check-aof on a multi-part AOF manifest', () => {
  test('every file in the manifest is checked', async () => {
    const outcome = await check({ manifest: MANIFEST, base: VALID, one: '', two: VALID });
    expect(outcome.code).toBe(0);
    expect(messages(outcome)).toEqual([
      'Start checking Multi Part AOF',
      'Start to check BASE AOF (RESP format).',
      'AOF analyzed: filename=base, size=50, ok_up_to=50, ok_up_to_line=13, diff=0',
      'BASE AOF base is valid',
      'Start to check INCR files.',
      'INCR AOF one is empty',
      'AOF analyzed: filename=two, size=50, ok_up_to=50, ok_up_to_line=13, diff=0',
      'INCR AOF two is valid',
      'All AOF files and manifest are valid',
    ]);
  });

  test('--fix truncates an incomplete last file', async () => {
    const outcome = await check({ manifest: MANIFEST, base: VALID, one: VALID, two: `${VALID}*` }, ['--fix']);
    expect(outcome.code).toBe(0);
    expect(outcome.contentOf('two')).toBe(VALID);
    expect(messages(outcome).slice(-2)).toEqual([
      'Continue? [y/N]: Successfully truncated AOF two',
      'All AOF files and manifest are valid',
    ]);
  });

  test('--fix refuses to truncate any file but the last', async () => {
    const outcome = await check({ manifest: MANIFEST, base: VALID, one: `${VALID}*`, two: VALID }, ['--fix']);
    expect(outcome.code).toBe(1);
    expect(outcome.contentOf('one')).toBe(`${VALID}*`);
    expect(messages(outcome).at(-1)).toBe('Failed to truncate AOF one because it is not the last file');
  });

  test('an invalid manifest line is reported with its line number', async () => {
    const outcome = await check({ manifest: 'file a seq 1 type x\n' });
    expect(outcome.code).toBe(1);
    expect(outcome.lines.filter((line) => line !== '')).toEqual([
      'Start checking Multi Part AOF',
      '*** FATAL AOF MANIFEST FILE ERROR ***',
      'Reading the manifest file, at line 1',
      ">>> 'file a seq 1 type x'",
      'Unknown AOF file type',
    ]);
  });

  test('a manifest is detected by its first non-comment line, not by the word "file" in a value', async () => {
    const outcome = await check({ log: aof('SET k file') });
    expect(messages(outcome)[0]).toBe('Start checking Old-Style AOF');
    const afterComment = await check({ manifest: `# a comment\n${MANIFEST}`, base: VALID, one: VALID, two: VALID });
    expect(messages(afterComment)[0]).toBe('Start checking Multi Part AOF');
  });
});

test('check-aof reports a missing EXEC for a truncated command only if the command is inside a transaction', async () => {
  const outcome = await check({ log: `${VALID}${aof('MULTI')}*3\r\n` });
  const at = (VALID.length + aof('MULTI').length + 4).toString(16).padStart(16);
  expect(messages(outcome)).toContain(`0x${at}: The file ends inside a transaction`);
  expect((await check({ log: `${VALID}*3\r\n` })).lines.join()).not.toContain('EXEC');
});

describe('check-aof --truncate-to-timestamp', () => {
  const until = (seconds: number): string[] => ['--truncate-to-timestamp', String(seconds)];
  const [second, third] = [TIMESTAMPED.indexOf('#TS:200'), TIMESTAMPED.indexOf('#TS:300')];

  // biome-ignore format: a table
  test.each<[string, number, number, number, string]>([
    ['keeps a file with only older commands', 300, 0, TIMESTAMPED.length, 'AOF DIR/log is valid'],
    ['truncates at the first later timestamp', 199, 0, second,         'Successfully truncated AOF DIR/log to timestamp 199'],
    ['keeps commands at the exact timestamp', 200, 0, third,          'Successfully truncated AOF DIR/log to timestamp 200'],
    ['fails if every command is later', 99,  1, TIMESTAMPED.length, 'Nothing would be left of DIR/log: its first timestamp is after 99.'],
  ])('%s', async (_, seconds, code, bytes, message) => {
    const outcome = await check({ log: TIMESTAMPED }, until(seconds));
    expect(outcome.code).toBe(code);
    expect(outcome.contentOf('log').length).toBe(bytes);
    expect(messages(outcome).at(-1)).toBe(message);
  });

  test('fails on an invalid timestamp annotation', async () => {
    const outcome = await check({ log: `${VALID}#TS:x\r\n` }, until(1));
    expect([outcome.code, messages(outcome).at(-1)]).toEqual([1, 'Invalid timestamp annotation']);
  });

  test('refuses to truncate any file but the last', async () => {
    const outcome = await check({ manifest: MANIFEST, base: VALID, one: TIMESTAMPED, two: TIMESTAMPED }, until(150));
    expect(outcome.code).toBe(1);
    expect(outcome.contentOf('one')).toBe(TIMESTAMPED);
    expect(messages(outcome).at(-2)).toBe(
      `Failed to truncate AOF DIR/one to timestamp 150 to offset ${second} because it is not the last file.`,
    );
  });

  test('cannot be combined with --fix', async () => {
    await expect(check({ log: VALID }, ['--fix', ...until(1)])).rejects.toThrow(UsageError);
  });
});

const RANGE = 'no argument can have that length';

// biome-ignore format: a table
test.each<[AofErrorReason, string | null]>([
  [{ why: 'no-line-end', found: [0x61, 0x62] }, 'Expected \\r\\n, got: 6162'],
  [{ why: 'no-line-end', found: [0xff, 0x0a] }, 'Expected \\r\\n, got: ffffffff0a'],
  [{ why: 'wrong-prefix', found: 0x50 }, "Expected prefix '$', got: 'P'"],
  [{ why: 'wrong-prefix', found: 0x1b }, "Expected prefix '$', got: '\\x1b'"],
  [{ why: 'wrong-length', stated: -1 }, `Expected to read string of -1 bytes: ${RANGE}`],
  [{ why: 'wrong-length', stated: 1e30 }, `Expected to read string of 9223372036854775807 bytes: ${RANGE}`],
  [{ why: 'wrong-count', stated: 0 }, 'Expected an argument count of at least 1, got 0'],
  [{ why: 'nested-multi' }, 'Unexpected MULTI in AOF /log'],
  [{ why: 'stray-exec' }, 'Unexpected EXEC in AOF /log'],
  [{ why: 'truncated', missing: 'exec' }, 'The file ends inside a transaction'],
  [{ why: 'truncated', missing: 'annotation' }, 'Reached EOF before the end of an annotation'],
  [{ why: 'truncated', missing: 'bytes', expected: 6, got: 2 }, 'Expected to read 6 bytes, got 2 bytes'],
  [{ why: 'truncated', missing: 'line', found: [13, 0] }, 'Expected \\r\\n, got: 0d00'],
  [{ why: 'truncated', missing: 'line', found: null }, null],
  [{ why: 'no-record', found: 0x68 }, 'AOF log format error'],
])('describeCorruption() returns the expected message for %o', (damage, message) => {
  const described = describeCorruption({ ...damage, at: 31 }, { name: 'log', path: '/log', isInMulti: false });
  if (damage.why === 'no-record') expect(described).toBe(message);
  else expect(described).toBe(message === null ? null : `0x              1f: ${message}`);
});

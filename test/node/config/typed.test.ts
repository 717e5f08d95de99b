/** Configuration files with other encodings, look-alike characters from web pages, and typos. */
import { describe, expect, test } from 'vitest';
import { parseCommandLine } from '../../../src/node/config/command-line.js';
import { rewriteConfig } from '../../../src/node/config/rewrite.js';
import { textOf } from '../../../src/node/config/file/text.js';
import { inMemoryEnv } from '../../../src/node/config/env.js';

const started = (file: string | Uint8Array, ...argv: string[]) =>
  parseCommandLine(
    ['/r.conf', ...argv],
    inMemoryEnv((path) => (path === '/r.conf' ? Buffer.from(file) : null)),
  );

function opened(file: string | Uint8Array, ...argv: string[]) {
  const line = started(file, ...argv);
  if (!line.ok || !line.run) throw new Error(JSON.stringify(line));
  return line;
}

function errorOf(file: string | Uint8Array): string {
  const line = started(file);
  if (line.ok) throw new Error('expected a configuration error');
  return line.stderr;
}

const PLAIN = '# a cache\nport 7000\nmaxmemory 5mb\nrequirepass "sécret"\nsave ""\n';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

describe('the encoding and line endings do not change the configuration', () => {
  // biome-ignore format: a table
  test.each<[string, string | Uint8Array]>([
    ['UTF-8 with a BOM',               `\ufeff${PLAIN}`],
    ['CRLF line endings',              PLAIN.replaceAll('\n', '\r\n')],
    ['CR line endings',                PLAIN.replaceAll('\n', '\r')],
    ['UTF-16',                         utf16(`\ufeff${PLAIN}`)],
    ['UTF-16BE',                       utf16(`\ufeff${PLAIN}`).swap16()],
  ])('%s', (_, file) => {
    const { config, notes } = opened(file);
    expect(config.show(['*'])).toEqual(opened(PLAIN).config.show(['*']));
    expect([config.maxmemory, config.requirepass, notes]).toEqual([5_242_880, 's\xc3\xa9cret', []]);
  });
});

test.each([
  ['UTF-16 without a BOM', utf16(PLAIN), 'has zero bytes like UTF-16 without a BOM'],
  ['UTF-16BE without a BOM', utf16(PLAIN).swap16(), 'has zero bytes like UTF-16 without a BOM'],
  ['truncated UTF-16', utf16(`\ufeff${PLAIN}`).subarray(0, -1), 'is not valid UTF-16LE'],
])('%s is refused with the cause', (_, file, cause) => {
  const log = `Fatal error, can't open config file '/r.conf': The text ${cause}. Save the file as UTF-8`;
  expect(started(file)).toMatchObject({ ok: false, log });
});

test.each(['', '\xef\xbb\xbf'])('a byte that is not UTF-8 is kept, after the prefix %j', (bom) => {
  expect(opened(Buffer.from(`${bom}requirepass s\xe9cret\n`, 'latin1')).config.requirepass).toBe('s\xe9cret');
});

describe('Unicode look-alike characters in the configuration file', () => {
  // biome-ignore format: a table
  test.each<[string, string, string]>([
    // case                          line                                      directive and value
    ['a no-break space',             'maxmemory\u00a05mb',                     'maxmemory 5242880'],
    ['a space and a no-break space', 'maxmemory \u00a05mb',                    'maxmemory 5242880'],
    ['a trailing no-break space',    'maxmemory 5mb\u00a0',                    'maxmemory 5242880'],
    ['a leading no-break space',     '\u00a0 timeout 5',                       'timeout 5'],
    ['a full-width space',           'timeout\u30005',                         'timeout 5'],
    ['a zero-width space',           'time\u200bout 5\u200b',                  'timeout 5'],
    ['a long dash in a name',        'maxmemory\u2013policy allkeys-lru',      'maxmemory-policy allkeys-lru'],
    ['a long dash in a word',        'maxmemory-policy allkeys\u2014lru',      'maxmemory-policy allkeys-lru'],
    ['a Unicode minus sign',         'oom-score-adj-values \u22125 0 7',       'oom-score-adj-values -5 0 7'],
    ['curly quotes around a word',   'loglevel \u201cwarning\u201d',           'loglevel warning'],
    ['empty curly quotes',           'save \u201c\u201d',                      'save '],
    ['Windows-1252 quotes',          'loglevel \x93warning\x94',               'loglevel warning'],
    ['a Windows-1252 space',         'timeout\xa07',                           'timeout 7'],
    ['a space between addresses',    'bind 127.0.0.1\u00a0::1',                'bind 127.0.0.1 ::1'],
    ['a space before a password', 'requirepass\u00a0secret',                'requirepass secret'],
    ['curly quotes around a space',  'requirepass \u201cmy secret\u201d',      'requirepass my secret'],
    ['a space before a comment',     '\u200b# timeout 9',                      'timeout 0'],
  ])('are read as ASCII: %s', (_, line, expected) => {
    const isWindows = /[\x80-\xff]/.test(line) && !/[\u0100-\uffff]/.test(line) && _.includes('1252');
    const { config, notes } = opened(Buffer.from(`${line}\n`, isWindows ? 'latin1' : 'utf8'));
    const [name] = expected.split(' ');
    expect([config.show([name!])[0]!.join(' '), notes]).toEqual([expected, []]);
  });

  // biome-ignore format: a table
  test.each<[string, string, string]>([
    ['requirepass \u201csecret\u201d',        '\u201csecret\u201d',      'has a curly quote (U+201C) at column 13, which becomes part of \'requirepass\'.'],
    ['  requirepass secret\u00a0',            'secret\u00a0',            'has a no-break space (U+00A0) at column 21'],
    ['requirepass pass\u2013word',            'pass\u2013word',          'has a long dash (U+2013) at column 17'],
  ])('are kept in a password, with a warning: %s', (line, password, note) => {
    const { config, notes } = opened(`timeout 1\n${line}\n`);
    expect(Buffer.from(config.requirepass, 'latin1').toString()).toBe(password);
    expect(notes).toEqual([expect.stringContaining(`WARNING: line 2 of the configuration ${note}`)]);
    expect(notes.join()).not.toContain('secret');
  });

  test.each([
    'requirepass "\u201csecret\u201d"',
    'requirepass \\$ecret',
    'timeout 7',
    "requirepass 'a\u00a0b'",
    'requirepass p\u00e0ssw\u00f6rd',
    'requirepass \u5bc6\u7801',
    '# \u201cquoted\u201d',
  ])('cause no warning in a correct line: %s', (line) => expect(opened(`${line}\n`).notes).toEqual([]));

  // biome-ignore format: a table
  test.each<[string, Buffer, string]>([
    ['a shell variable',    Buffer.from('requirepass $REDIS_PASSWORD'),   "sets 'requirepass' to a variable name"],
    ['invalid UTF-8',       Buffer.from('masterauth \xfc', 'latin1'),      "is not valid UTF-8"],
  ])('a suspicious value causes a warning: %s', (_, line, note) => {
    expect(opened(line).notes).toEqual([expect.stringContaining(`WARNING: line 1 of the configuration ${note}`)]);
  });

  test('are named in the error hint if the line is invalid', () => {
    expect(errorOf('timeout\u00a0five\n')).toContain(
      "\n>>> 'timeout\xc2\xa0five'\nargument couldn't be parsed into an integer\n" +
        'Hint: there is a no-break space (U+00A0) at column 8.',
    );
  });
});

describe('the error for an invalid configuration line includes a hint', () => {
  // biome-ignore format: a table
  test.each<[string, string]>([
    ['maxmemory=5mb',                 "separate 'maxmemory' from its value with a space, not with '='."],
    ['maxmemory = 5mb',               "separate 'maxmemory' from its value with a space, not with '='."],
    ['maxmemory: 5mb',                "separate 'maxmemory' from its value with a space, not with ':'."],
    ['; the port',                    'a comment begins with #.'],
    ['timeout \x24{TIMEOUT}',         'environment variables are not expanded in this file.'],
    ['requirepass my secret',         'a value that contains spaces must be quoted.'],
    ['\x1b[32m# the port\x1b[0m',     'this line contains an invisible character; retype it.'],
    ['maxmemory 5\u00a0mb',           'there is a no-break space (U+00A0) at column 12.'],
  ])('%s', (line, hint) => expect(errorOf(line)).toContain(`\nHint: ${hint}\n`));
});

describe('an unknown directive', () => {
  // biome-ignore format: a table
  test.each<[string, string]>([
    ['cluster-require-full-coverange no',  "Hint: did you mean 'cluster-require-full-coverage'?"],
    ['prot 7000',                          "Hint: did you mean 'port'?"],
    ['max_memory 5mb',                     "Hint: did you mean 'maxmemory'?"],
    ['maxmemory_policy noeviction',        "Hint: did you mean 'maxmemory-policy'?"],
    ['renam-command GET ""',               "Hint: did you mean 'rename-command'?"],
    ['gopher-enabled yes',                 "Hint: 'gopher-enabled' is a directive of Redis 6"],
  ])('gets a hint in the error message: %s', (line, hint) => expect(errorOf(line)).toContain(`Bad directive or wrong number of arguments\n${hint}`));

  test('gets no hint if no name is similar', () => expect(errorOf('vm-enabled no')).not.toContain('Hint'));
});

test('command-line options apply even if the file contains zero bytes', () => {
  const { config, notes } = opened('# x\0\nmaxmemory 5mb\ntimeout 7\0 8\n\0\0', '--maxclients', '77');
  expect([config.maxmemory, config.timeout, config.maxclients]).toEqual([5_242_880, 7, 77]);
  expect(notes).toEqual(['WARNING: line 3 of the configuration has a zero byte; the rest of the line is ignored.']);
});

test('an option may start with a Unicode dash instead of two hyphens', () => {
  const { config } = opened('timeout 1\n', '\u2014timeout', '5', '\u2013-requirepass', '\u2014x', '\u2014hz 20');
  expect([config.timeout, config.requirepass, config.hz]).toEqual([5, '\xe2\x80\x94x', 20]);
});

test('CONFIG REWRITE decodes the file in the same way as the loader', () => {
  const file = utf16('\ufeff# a\r\nmaxmemory\u00a05mb\r\n\u200btimeout 3\r\n');
  const { config } = opened(file);
  const text = rewriteConfig(textOf(file), config, { users: [], force: false });
  expect(text).toMatch(/^# a\nmaxmemory 5mb\ntimeout 3\n/);
});

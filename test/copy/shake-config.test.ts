// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the variables of redis-shake
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { locationOf, psyncCommandsOf, readShakeConfig, shakeConfigOf } from '../../src/copy/shake/config.js';
import { needsCommands, selectionOfShake } from '../../src/copy/shake/rules.js';

const BASE = '[rdb_reader]\nfilepath = "dump.rdb"\n[redis_writer]\naddress = "[::1]:6380"\n';

test.each([
  ['[advanced]\nspeed = 1', 'the key advanced.speed is not supported'],
  ['[advanced]\nrdb_restore_command_behavior = "merge"', 'must be one of panic, rewrite, skip'],
  ['[filter]\nallow_db = ["0"]', 'the key filter.allow_db has a value of the wrong type'],
  ['[scan_reader]', 'expected exactly one of [sync_reader], [scan_reader], [rdb_reader], [aof_reader]'],
])('%j is refused', (toml, message) => {
  expect(() => shakeConfigOf(BASE + toml)).toThrow(message);
});

test('keys that only tune redis-shake are listed as having no effect', () => {
  const config = shakeConfigOf(`${BASE}off_reply = true\n[advanced]\npprof_port = 6060\naws_psync = ""\n`);
  expect([config.ignored, needsCommands(config)]).toEqual([['redis_writer.off_reply', 'advanced.pprof_port'], false]);
});

test('aws_psync names a command for each node', () => {
  const parse = (text: string) => psyncCommandsOf(shakeConfigOf(`${BASE}[advanced]\naws_psync = "${text}"`));
  expect(Object.fromEntries(parse('a:1@one, b:2@two'))).toEqual({ 'a:1': 'one', 'b:2': 'two' });
  expect(() => parse('one')).toThrow('must have the form host:port@command');
});

test('the top-level function and the sentinel flag of older versions are understood', () => {
  const config = shakeConfigOf(`function = "shake.call(0, ARGV)"\n${BASE}sentinel = true\nmaster = "main"\n`);
  expect(needsCommands(config)).toBe(true);
  expect(locationOf(config.redis_writer, 'redis_writer')).toMatchObject({
    addresses: [{ host: '::1', port: 6380 }],
    sentinel: { group: 'main' },
  });
});

const allows = (pattern: string, key: string) =>
  selectionOfShake(shakeConfigOf(`${BASE}[filter]\nallow_key_regex = ['${pattern}']`)).hasKey(Buffer.from(key));

test.each([
  ['(?i)^USER:', 'user:1', true],
  ['^user:(?i)ADA\\z', 'user:ada', true],
  ['^[[:digit:]]+$', '42', true],
  ['^\\p{Greek}.$', 'λ😀', true],
  ['^user:', 'session:user:1', false],
  ['^(a+)+$', `${'a'.repeat(100)}b`, false], // a backtracking engine would never finish
])('the key pattern %s has the RE2 syntax of redis-shake', (pattern, key, expected) => {
  expect(allows(pattern, key)).toBe(expected);
});

test('a key pattern that RE2 does not support is refused', () => {
  expect(() => allows('a(?=b)', 'ab')).toThrow('filter.allow_key_regex has an invalid pattern: a(?=b)');
});

test.each(['[::1:6380', '::1]:6380', 'a:1,b:2', 'redis://db:1', ':6379', 'my db:1'])(
  'the address %s is refused',
  (address) => {
    const { redis_writer } = shakeConfigOf(BASE);
    expect(() => locationOf({ ...redis_writer, address }, 'redis_writer')).toThrow('must have the form host:port');
  },
);

test('the address of a sentinel is not ignored for lack of a master_name', () => {
  const { redis_writer } = shakeConfigOf(`${BASE}[redis_writer.sentinel]\naddress = "db:26379"`);
  expect(() => locationOf(redis_writer, 'redis_writer')).toThrow('[redis_writer.sentinel] needs a master_name.');
});

describe('a file', () => {
  const dir = mkdtempSync(join(tmpdir(), 'shake-config-'));
  afterAll(() => rmSync(dir, { recursive: true, force: true }));

  function read(toml: string) {
    writeFileSync(join(dir, 'shake.toml'), toml);
    return readShakeConfig(join(dir, 'shake.toml'), { SET: 'eu', EMPTY: '', DOLLAR: 'a$SET$$' });
  }
  const expanded = (text: string) => read(`${BASE}password = '${text}'`).redis_writer.password;

  test.each([
    ['$SET:${SET}x${UNSET}$EMPTY', 'eu:eux'],
    ['${SET:-us} ${EMPTY:-us} ${UNSET:-us}', 'eu us us'],
    ['${SET:=us} ${EMPTY:=us} ${UNSET:=us}', 'eu us us'],
    ['${SET-us} ${EMPTY-us} ${UNSET-us}', 'eu  us'],
    ['${SET=us} ${EMPTY=us} ${UNSET=us}', 'eu  us'],
    ['${SET+us} ${EMPTY+us} ${UNSET+us}', 'us us '],
    ['${SET:+us} ${EMPTY:+us} ${UNSET:+us}', 'us us '],
    ['${UNSET:-$SET} ${UNSET:-a-b:1#} ${UNSET:-}', 'eu a-b:1# '],
    ['pa$$word $${SET} $$$SET', 'pa$word ${SET} $eu'],
    ['pa$word', 'pa$word'],
    ['^a$ $. $_ $%d $', '^a$ $. $_ $%d $'],
    ['#$DOLLAR', '#a$SET$$'],
  ])('expands %s', (text, expected) => {
    expect(expanded(text)).toBe(expected);
  });

  test.each(['$word', '${SET:?word}', '${SET/word/b}', '${#SET}', '${}', '${SET', '${A:-${SET}}', '${A:-word$SET}'])(
    'refuses %s without quoting it',
    (text) => {
      expect(() => expanded(text)).toThrow(/shake\.toml: line 5: (?!.*(word|SET)).*Write \$\$ for a dollar sign\.$/);
    },
  );

  test('may have a variable for a list, and anything in a comment', () => {
    const toml = `${BASE}[filter] # it's $5 or \${a b}\nallow_db = \${DBS:-[1, 2]}\nfunction = """\nn = #KEYS .. "$SET"""" # $x`;
    expect(read(toml).filter).toMatchObject({ allow_db: [1, 2], function: 'n = #KEYS .. "eu"' });
  });

  test('has paths that start at advanced.dir, or else at the working directory for an input that is only there', () => {
    const data = join(dir, 'data');
    mkdirSync(data);
    const pathsOf = (path: string) => {
      const tables = ['[rdb_reader]', '[file_writer]'].map((table) => `${table}\nfilepath = '${path}'\n`);
      const { rdb_reader, file_writer } = read(`${tables.join('')}[advanced]\ndir = '${data}'`);
      return [rdb_reader.filepath, file_writer.filepath];
    };
    expect(pathsOf('package.json')).toEqual(['package.json', join(data, 'package.json')]);
    writeFileSync(join(data, 'package.json'), '');
    expect(pathsOf('package.json')).toEqual([join(data, 'package.json'), join(data, 'package.json')]);
    expect(pathsOf(join(dir, 'a'))).toEqual([join(dir, 'a'), join(dir, 'a')]);
    const { redis_writer } = read(`${BASE}[redis_writer.sentinel.tls_config]\nca_cert = "ca.pem"`);
    expect(redis_writer.sentinel.tls_config.ca_cert).toBe(join('data', 'ca.pem'));
  });
});

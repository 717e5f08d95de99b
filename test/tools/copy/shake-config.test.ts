import { expect, test } from 'vitest';
import { locationOf, psyncCommandsOf, shakeConfigOf } from '../../../src/tools/copy/shake/config.js';
import { needsCommands, selectionOfShake } from '../../../src/tools/copy/shake/rules.js';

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

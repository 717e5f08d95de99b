/** Tests generating and editing the redis.conf of a `sextet up` node. */
import { describe, expect, test } from 'vitest';
import {
  configText,
  newConfig,
  parseSetting,
  passwordIn,
  valueIn,
  withReplicaPassword,
  withSettings,
} from '../../src/deploy/redis-conf.js';

test('newConfig() writes the port, the cluster directives and then the given settings', () => {
  const text = newConfig(7003, [['maxmemory', '64mb']]);
  expect(valueIn(text, 'port')).toBe('7003');
  expect(valueIn(text, 'cluster-enabled')).toBe('yes');
  expect(text.endsWith('\nmaxmemory 64mb\n')).toBe(true);
});

test('withSettings() replaces every line of a changed directive and keeps all other lines', () => {
  const before = '# mine\nport 7000\nsave 900 1\n  SAVE 300 10\nuser joe on\n# port 1\n\n';
  expect(
    withSettings(before, [
      ['port', '7100'],
      ['save', ''],
    ]),
  ).toBe('# mine\nuser joe on\n# port 1\nport 7100\nsave ""\n');
});

test('setting requirepass removes the default user line written by CONFIG REWRITE', () => {
  const before = 'requirepass "a"\nuser default on #ca978112 ~* &* +@all\nuser defaults on\n';
  expect(withSettings(before, [['requirepass', 'b']])).toBe('user defaults on\nrequirepass b\n');
  expect(withSettings(before, [['hz', '5']])).toBe(`${before}hz 5\n`);
});

test.each<[string, string]>([
  ['requirepass a\n', 'a'],
  ['requirepass a\nuser default on #ca978112 ~* &* +@all\n', 'a'],
  ['requirepass a\nuser default on >b >c ~* &* +@all\n', 'b'],
  ['user default on >a >b <a ~* &* +@all\n', 'b'],
  ['user default on >a resetpass ">b ü" ~* &* +@all\n', 'b ü'],
  ['requirepass a\nuser default on >b nopass ~* &* +@all\n', 'a'],
  ['requirepass "a\\"b\\xc3\\xbc"\n', 'a"bü'],
  ['user joe on >x\n', ''],
])('passwordIn finds the effective password in %j', (text, expected) => expect(passwordIn(text)).toBe(expected));

test('configText decodes UTF-16', () => {
  expect(configText(Buffer.from('\ufeffport 7000\r\nmasterauth ü\r\n', 'utf16le'))).toBe(
    'port 7000\r\nmasterauth ü\r\n',
  );
});

test('withSettings keeps both values of a repeated directive', () => {
  expect(
    withSettings('', [
      ['save', '900 1'],
      ['save', '60 5'],
    ]),
  ).toBe('\nsave 900 1\nsave 60 5\n');
});

test.each<[string, string | null]>([
  ['requirepass secret\n', 'secret'],
  ['RequirePass   "my secret" \n', 'my secret'],
  ["requirepass 'x'\n", 'x'],
  ['requirepass a\nrequirepass b\n', 'b'],
  ['requirepassword a\n# requirepass b\n', null],
])('valueIn reads requirepass from %j', (text, expected) => {
  expect(valueIn(text, 'requirepass')).toBe(expected);
});

describe('parseSetting', () => {
  test.each<[string, [string, string]]>([
    ['maxmemory=64mb', ['maxmemory', '64mb']],
    ['Save=900 1', ['save', '900 1']],
    ['save=', ['save', '']],
    ['requirepass=a=b', ['requirepass', 'a=b']],
  ])('parses %s', (text, expected) => expect(parseSetting(text)).toEqual(expected));

  test.each<[string, string]>([
    ['maxmemory', 'expects name=value'],
    ['=5', 'expects name=value'],
    ['a b=5', 'expects name=value'],
    ['save=1\nport 1', 'line break'],
    ['port=7000', 'use --port'],
  ])('rejects %j', (text, why) => expect(() => parseSetting(text)).toThrow(why));
});

test.each<[string, string[], string[]]>([
  ['copies requirepass to masterauth', ['requirepass=a'], ['requirepass=a', 'masterauth=a']],
  ['keeps an explicit masterauth', ['requirepass=a', 'masterauth=b'], ['requirepass=a', 'masterauth=b']],
  [
    'prefers the password of the default user line',
    ['requirepass=a', 'user=default on >b ~* &* +@all'],
    ['requirepass=a', 'user=default on >b ~* &* +@all', 'masterauth=b'],
  ],
  ['adds nothing without a password', ['save='], ['save=']],
])('withReplicaPassword() %s', (_, given, expected) => {
  expect(withReplicaPassword(given.map(parseSetting)).map((pair) => pair.join('='))).toEqual(expected);
});

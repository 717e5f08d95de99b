import { expect, test } from 'vitest';
import { bytesOfText, percentDecoded, percentEncoded } from '../../src/base/raw-text.js';
import { configArgumentsOf } from '../../src/cli/deployment/config-table.js';
import { configOf } from '../../src/cli/exec/deployments.js';
import { configText, passwordIn } from '../../src/deploy/redis-conf.js';
import { configLines } from '../../src/embed/options.js';
import { directiveNames } from '../../src/node/config/directive-names.js';
import { findLike, isNewerDirective } from '../../src/node/config/like.js';

// biome-ignore format: a table
test.each<[string, unknown, string[]]>([
  ['bind',                              ['127.0.0.1', '::1'],      ['127.0.0.1 ::1']],
  ['oom-score-adj-values',              [0, 200, 800],             ['0 200 800']],
  ['latency-tracking-info-percentiles', [50, 99.9],                ['50 99.9']],
  ['shutdown-on-sigterm',               ['nosave', 'now'],         ['nosave now']],
  ['notify-keyspace-events',            ['K', 'E', 'A'],           ['KEA']],
  ['notify-keyspace-events',            false,                     ['']],
  ['tls-protocols',                     ['TLSv1.2', 'TLSv1.3'],    ['"TLSv1.2 TLSv1.3"']],
  ['save',                              ['3600 1', '300 100'],     ['3600 1', '300 100']],
  ['save',                              [3600, 1, 300, 100],       ['3600 1', '300 100']],
  ['save',                              [[3600, 1]],               ['3600 1']],
  ['save',                              [],                        ['']],
  ['save',                              false,                     ['']],
  ['rename-command',                    ['KEYS', ''],              ['KEYS ""']],
  ['loadmodule',                        ['a.so', 'b.so'],          ['a.so', 'b.so']],
  ['requirepass',                       'two words',               ['"two words"']],
  ['requirepass',                       '"two words"',             ['"two words"']],
  ['primaryauth',                       'a"b',                     ['"a\\"b"']],
  ['unixsocketperm',                    0o770,                     ['770']],
  ['unixsocketperm',                    770,                       ['770']],
  ['appendonly',                        false,                     ['no']],
  ['maxmemory',                         ['1mb'],                   ['1mb']],
])('config %s = %j', (name, value, expected) => {
  expect(configArgumentsOf({ [name]: value })).toEqual(expected.map((one) => `${name}=${one}`));
});

test('a directive with one value takes no list', () => {
  expect(() => configArgumentsOf({ maxmemory: ['1mb', '2mb'] })).toThrow('config maxmemory takes one value');
});

test("an array in the API's config is a list or a repetition, and exec keeps the last line of a list", () => {
  const config = { bind: ['127.0.0.1', '::1'], save: ['1 1', '2 2'] };
  expect(configLines({ config })).toEqual(['bind 127.0.0.1 ::1', 'save 1 1', 'save 2 2']);
  expect(configOf(config.bind.map((address) => ['bind', address])).get('bind')).toEqual(['::1']);
});

test.each(['caf\xe9', '"a \xe9\\x41\xc3\xa9"', "'\xa0'"])('the password %s keeps its bytes', (written) => {
  const text = configText(Buffer.from(`requirepass ${written}\n`, 'latin1'));
  const password = percentDecoded(percentEncoded(passwordIn(configText(Buffer.from(text)))));
  expect(bytesOfText(password).toString('latin1')).toBe(written.replace(/["']/g, '').replace('\\x41', 'A'));
});

// biome-ignore format: a table
test.each([
  ['redis:8.10',         'backupdirname', true],
  ['redis:9',            'maxmemroy',     true],
  ['valkey/valkey:9.2',  'something-new', true],
  ['redis:8',            'backupdirname', true],
  ['redis',              'backupdirname', true],
  ['redis:8',            'maxmemroy',     false],
  ['redis:8.10',         'maxmemory',     false],
  ['redis:8.8',          'backupdirname', false],
  ['redis:7',            'backupdirname', false],
  ['redis:7.0',          'backupdirname', false],
  ['elasticache',        'backupdirname', false],
])('%s may have the unknown directive %s: %s', (like, name, expected) => {
  expect(isNewerDirective(findLike(like)!, name, directiveNames)).toBe(expected);
});

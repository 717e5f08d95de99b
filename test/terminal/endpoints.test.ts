/** Tests address parsing for all subcommands, and that errors never include a password. */
import { expect, test } from 'vitest';
import { parseOptions } from '../../src/cli/command-line.js';
import { backupCommand, restoreCommand } from '../../src/cli/copy/backup.js';
import { copyCommand } from '../../src/cli/copy/copy.js';
import { doctorCommand } from '../../src/cli/admin/doctor.js';
import { locationOf, NO_SETTINGS, namedServers, parseServer } from '../../src/terminal/endpoints.js';
import type { Subcommand } from '../../src/terminal/subcommand.js';
import { Terminal } from '../../src/terminal/terminal.js';
import { FakeStream } from './fake-stream.js';

const parseLocation = (url) => locationOf(parseServer(url, NO_SETTINGS));

function asText(...args: readonly string[]): string {
  const { servers, others } = namedServers(parseOptions(doctorCommand, args, {}));
  const output = servers
    .map(locationOf)
    .map(({ addresses: [{ host, port }], credentials: key }) =>
      [host, port, key.user, key.password, key.tls?.trusts].map((part) => part ?? '-').join(' '),
    );
  return [...output, ...others].join(', ');
}

const BAD_HOST = 'invalid address: expected a host name or an IP address, and a port from 1 to 65535';
const WITH_LOGIN = ['--user', 'joe', '--password', 'x'];

test.each<[string[], string]>([
  [['7000'], '127.0.0.1 7000 - - -'],
  [['[::1]:7000', ...WITH_LOGIN], '::1 7000 joe x -'],
  [['localhost', '10.0.0.1', 'db.example.com'], 'localhost 6379 - - -, 10.0.0.1 6379 - - -, db.example.com 6379 - - -'],
  [['::1', '[::1]', '::1:7000', ':7000'], '::1 6379 - - -, ::1 6379 - - -, ::1 7000 - - -, 127.0.0.1 7000 - - -'],
  [['db', 'dump.old', 'dump.rdb.bak'], 'db, dump.old, dump.rdb.bak'],
  [['--url', 'db'], 'db 6379 - - -'],
  [['--host', '::1', '-p', '7000'], '::1 7000 - - -'],
  [['redis://db'], 'db 6379 - - -'],
  [['redis://db/3'], 'db 6379 - - -'],
  [['redis://db:7000/0', ...WITH_LOGIN], 'db 7000 joe x -'],
  [['redis://ann:p%40ss@db:7000', ...WITH_LOGIN], 'db 7000 ann p@ss -'],
  [['redis://:p@s/s@[::1]:7000', ...WITH_LOGIN], '::1 7000 - p@s/s -'],
  [['redis://secret@db'], 'db 6379 - secret -'],
  [['rediss://db/?'], 'db 6379 - - known names'],
  [['rediss://db?insecure'], 'db 6379 - - anybody'],
  [['rediss://db?insecure=false', '--insecure'], 'db 6379 - - known names'],
  [['redis://db', '--tls'], 'db 6379 - - known names'],
  [['redis://:p#s?s@my_db.local'], 'my_db.local 6379 - p#s?s -'],
  [['redis://:7000'], '127.0.0.1 7000 - - -'],
  [['fe80::1%eth0:7000'], 'fe80::1%eth0 7000 - - -'],
  [['C:\\me@work\\data'], 'C:\\me@work\\data'],
  [['db:7000', '--tls'], 'db 7000 - - known names'],
  [['db:7000', '--insecure'], 'db 7000 - - anybody'],
  [['my data', '--port', '7000'], '127.0.0.1 7000 - - -, my data'],
])('namedServers() extracts the address, credentials and TLS mode from %j', (args, expected) =>
  expect(asText(...args)).toBe(expected),
);

test.each([
  ['redis://joe:secret@db:70000', BAD_HOST],
  ['redis://joe:secret', BAD_HOST],
  ['a:1,b:2', BAD_HOST],
  ['[db:7000', BAD_HOST],
  ['secret@db:7000', 'invalid address: expected host:port or redis://user:password@host:port'],
  ['redis://db/0/x', 'invalid address: the path of a URL must be the number of a database'],
  ['rediss://db?family=6', 'invalid address: a URL may only have the parameters .*'],
  ['joe:secret@db:7000', 'invalid address: expected host:port or redis://user:password@host:port'],
  ['http://joe:secret@db:7000', 'invalid address: expected host:port or redis://user:password@host:port'],
  ['redis://joe:secret%@db:7000', 'invalid address: write % as %25 in a user name or password'],
])('namedServers() rejects %s with an error that does not contain the password', (word, expected) =>
  expect(() => asText(word)).toThrow(new RegExp(`^${expected}$`)),
);

test.each([
  ['rediss://db', 'known names'],
  ['rediss://db?insecure', 'anybody'],
  ['rediss://db?insecure=true', 'anybody'],
  ['rediss://db?insecure=false', 'known names'],
  ['rediss://db?insecure=0', 'known names'],
])('a copy from %s trusts %s', (url, trusts) => {
  expect(parseLocation(url).credentials.tls?.trusts).toBe(trusts);
});

test('a Sentinel URL has several hosts, a group and two logins', () => {
  expect(parseLocation('redis+sentinel://u:p@a,[::1]:5/main?sentinel-password=s%40')).toEqual({
    addresses: [
      { host: 'a', port: 26379 },
      { host: '::1', port: 5 },
    ],
    credentials: { user: 'u', password: 'p', tls: null },
    sentinel: { group: 'main', credentials: { user: null, password: 's@', tls: null } },
  });
});

test.each([
  ['rediss://db?insecure=maybe', 'insecure must be true or false'],
  ['rediss://db?insecure=0&insecure=1', 'insecure is given twice'],
  ['redis://db?insecure', 'insecure needs TLS; use rediss://'],
  ['redis://db?sentinel-password=secret', 'needs a redis+sentinel:// URL'],
  ['rediss://db?cacert=', 'cacert needs a file'],
  ['rediss://db?key=me.key', 'cert and key need each other'],
  ['redis://db#1', 'cannot have a fragment'],
  ['redis://a,,b', 'has an empty item'],
  ['redis://a b', 'expected a host name'],
  ['redis+sentinel://a/main?sentinel-password=my@secret/x', 'write @ as %40'],
])('a copy refuses %s', (url, message) => {
  expect(() => parseLocation(url)).toThrow(message);
});

test.each<[Subcommand, string[], RegExp]>([
  [copyCommand, ['app:secret@db:6379', '7000'], /^invalid address: expected host:port/],
  [copyCommand, ['secret@db:6379', '7000'], /^invalid address: expected host:port/],
  [restoreCommand, ['redis://app:secret@db', '7000'], /^expected a path, got a URL/],
  [backupCommand, ['7000', 'redis://app:secret@db'], /^expected a path, got a URL/],
])('an address with a login is not taken for a path (%#)', async (command, args, message) => {
  const terminal = new Terminal(new FakeStream(false), new FakeStream(false), {});
  await expect(command.run(parseOptions(command, args, {}), terminal, '')).rejects.toThrow(message);
});

test('a boolean environment variable is true, false or an error', () => {
  const tlsWith = (value: string) => parseOptions(doctorCommand, [], { SEXTET_TLS: value }).tls;
  expect(['ON', '1', 'false', '0', ''].map(tlsWith)).toEqual([true, true, false, false, false]);
  expect(() => tlsWith('enabled')).toThrow('SEXTET_TLS must be one of yes, true');
});

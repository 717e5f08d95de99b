/** Tests address parsing for `doctor` and `lab`, and that errors never include a password. */
import { expect, test } from 'vitest';
import { parseOptions } from '../../src/cli/command-line.js';
import { doctorCommand } from '../../src/cli/doctor.js';
import { parseEndpoints } from '../../src/cli/endpoints.js';

function asText(...args: readonly string[]): string {
  const { endpoints, others } = parseEndpoints(parseOptions(doctorCommand, args, {}));
  const output = endpoints.map(({ address: { host, port }, key }) =>
    [host, port, key.user, key.password, key.tls?.trusts].map((part) => part ?? '-').join(' '),
  );
  return [...output, ...others].join(', ');
}

const WITH_LOGIN = ['--user', 'joe', '--password', 'x'];

test.each<[string[], string]>([
  [['7000'], '127.0.0.1 7000 - - -'],
  [['[::1]:7000', ...WITH_LOGIN], '::1 7000 joe x -'],
  [['redis://db'], 'db 6379 - - -'],
  [['redis://db:7000/0', ...WITH_LOGIN], 'db 7000 joe x -'],
  [['redis://ann:p%40ss@db:7000', ...WITH_LOGIN], 'db 7000 ann p@ss -'],
  [['redis://:p@s/s@[::1]:7000', ...WITH_LOGIN], '::1 7000 - p@s/s -'],
  [['redis://secret@db'], 'db 6379 - secret -'],
  [['rediss://db?family=6'], 'db 6379 - - known names'],
  [['db:7000', '--tls'], 'db 7000 - - known names'],
  [['db:7000', '--insecure'], 'db 7000 - - anybody'],
  [['my data', '--port', '7000'], '127.0.0.1 7000 - - -, my data'],
])('parseEndpoints() extracts the address, credentials and TLS mode from %j', (args, expected) =>
  expect(asText(...args)).toBe(expected),
);

test.each([
  ['redis://joe:secret@db:70000', 'invalid address db:70000: the port must be between 1 and 65535'],
  ['joe:secret@db:7000', 'invalid address: expected host:port or redis://user:password@host:port'],
  ['http://joe:secret@db:7000', 'invalid address: expected host:port or redis://user:password@host:port'],
  ['redis://joe:secret%@db:7000', 'invalid address: write % as %25 in a user name or password'],
])('parseEndpoints() rejects %s with an error that does not contain the password', (word, expected) =>
  expect(() => asText(word)).toThrow(new RegExp(`^${expected}$`)),
);

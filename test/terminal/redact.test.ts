import { expect, test } from 'vitest';
import { redactCredentials } from '../../src/terminal/redact.js';

test.each([
  ['app:secret@db:6379', '…@db:6379'],
  ['secret@db:6379', '…@db:6379'],
  ['app:my secret@x@db', '…@db'],
  ['redis://app:my secret@db', 'redis://…@db'],
  ['redis+sentinel://db/main?sentinel-password=secret', 'redis+sentinel://db/main?sentinel-password=…'],
  ['backups/me@10:00.rdb', 'backups/me@10:00.rdb'],
  ['C:\\me@work\\dump.rdb', 'C:\\me@work\\dump.rdb'],
])('an error that quotes %s shows %s', (arg, shown) => {
  expect(redactCredentials(`got ${arg} here`, [arg])).toBe(`got ${shown} here`);
  expect(redactCredentials(`got ${arg} here`, [`--dir=${arg}`])).toBe(`got ${shown} here`);
});

test('the example in a usage error is kept', () => {
  const message = 'expected redis://user:password@host:port';
  expect(redactCredentials(message, ['word@db:1'])).toBe(message);
});

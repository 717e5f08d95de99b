/** Redis 7.0.15, Valkey 9.1 and Redis 8.8 accept and refuse the same CA files, with the same reasons. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseAuthorities } from '../../../src/server/tls/authorities.js';
import { makeAuthority } from '../../../src/deploy/tls/certificates.js';
import { tlsOf } from '../../../src/client/tls.js';

const [a, b] = ['a', 'b'].map((name) => makeAuthority(name, Date.now(), 2).certificate);
const block = (label: string, body: string) => `-----BEGIN ${label}-----\n${body}\n-----END ${label}-----\n`;

test.each([
  ['joined without a line break', a.trimEnd() + b, 'bad end line'],
  ['joined after a good one', a + b.trimEnd() + a, 'bad end line'],
  ['joined by a space', `${a.trimEnd()} ${b}`, 'bad end line'],
  ['joined to a key', block('PRIVATE KEY', 'AAAA').trimEnd() + a + b, 'bad end line'],
  ['truncated', a + b.slice(0, 200), 'bad end line'],
  ['separated by a damaged block', a + block('X509 CRL', '!!!') + b, 'bad base64 decode'],
])('certificates that are %s are refused, by the tools too', (_, text, reason) => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-ca-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const cacert = join(dir, 'ca.crt');
  writeFileSync(cacert, text);
  expect(() => tlsOf({ cacert, cert: null, key: null, insecure: false })).toThrow(`${cacert}: ${reason}`);
});

test.each([
  ['CRLF', (a + b).replaceAll('\n', '\r\n')],
  ['byte order marks', `\ufeff${a}\ufeff${b}`],
  ['no final line break', a + b.trimEnd()],
  ['comments and a key', `# ours\n${a}${block('PRIVATE KEY', 'AAAA')}text\n${b}`],
])('a file with %s is read in full', (_, text) => {
  expect(parseAuthorities(Buffer.from(text))).toMatchObject({ certificates: { length: 2 }, ignoredLines: [] });
});

test.each([`  ${b}`, b.replaceAll(/^/gm, '# ')])('a block that does not start its line is reported (%#)', (second) => {
  const ignoredLines = [a.split('\n').length];
  expect(parseAuthorities(Buffer.from(a + second))).toMatchObject({ certificates: { length: 1 }, ignoredLines });
});

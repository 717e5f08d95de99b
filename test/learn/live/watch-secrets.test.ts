import { expect, test } from 'vitest';
import { DIRECTIVES } from '../../../src/node/config/table.js';
import { CliParser, formatReply } from '../../../src/learn/playback/actions/cli-reader.js';
import { redactLine, redactMessage, redactReply, withoutPassword } from '../../../src/learn/live/secrets.js';

const visible = (text: string): string => text.replaceAll('(redacted)', '▪');

// biome-ignore format: a table
test.each([
  ['AUTH pw',                                        'AUTH ▪'],
  ['auth ada pw',                                    'auth ▪ ▪'],
  ['AUTH two unquoted words',                        'AUTH ▪ ▪ ▪'],
  ['"AUTH" "p w',                                    '"AUTH" ▪'],
  ['HELLO 3 SETNAME x AUTH ada pw',                  'HELLO 3 SETNAME x AUTH ▪ ▪'],
  ['HELLO AUTH pw',                                  'HELLO AUTH ▪'],
  ['CONFIG SET port 1 RequirePass pw save ""',       'CONFIG SET port 1 RequirePass ▪ save ""'],
  ['CONFIG SET primaryauth pw tls-key-file-pass pw', 'CONFIG SET primaryauth ▪ tls-key-file-pass ▪'],
  ['CONFIG SET masterauth "p w',                     'CONFIG SET masterauth ▪'],
  ['ACL SETUSER ada on >pw <pw #ab !ab ~* +get',     'ACL SETUSER ada on ▪ ▪ ▪ ▪ ~* +get'],
  ['MIGRATE h 1 "" 0 9 AUTH keys KEYS auth k',       'MIGRATE h 1 "" 0 9 AUTH ▪ KEYS auth k'],
  ['MIGRATE h 1 auth 0 9 COPY AUTH2 ada pw',         'MIGRATE h 1 auth 0 9 COPY AUTH2 ▪ ▪'],
])('%s is shown as %s', (line, shown) => {
  expect(visible(redactLine(line))).toBe(shown);
});

test.each([
  'GET auth:1',
  'SET  auth  "requirepass"',
  'HSET setuser requirepass x',
  'GET my-pass',
  'CONFIG GET requirepass masterauth',
  'CONFIG SET requirepass ""',
  'SET k "unbalanced',
])('%s has no secret', (line) => {
  expect(redactLine(line)).toBe(line);
});

test('every directive that the server keeps out of its log is a secret', () => {
  const names = DIRECTIVES.flatMap(([name, , , , change]) => (change.includes('secret') ? name : []));
  expect(names).toContain('rest-token');
  expect(names.filter((name) => redactLine(`CONFIG SET ${name} pw`).endsWith('pw'))).toEqual([]);
});

type Value = string | number | Value[];

function encode(value: Value): string {
  if (typeof value === 'number') return `:${value}\r\n`;
  if (typeof value === 'string') return `$${value.length}\r\n${value}\r\n`;
  return `*${value.length}\r\n${value.map(encode).join('')}`;
}

const parse = (wire: string) => new CliParser().read(Buffer.from(wire))[0]!;
const replyTo = (line: string, wire: string) => redactReply(line.split(' ').map(Buffer.from), parse(wire));
const HASH = 'ab'.repeat(32);

// Each reply is made once with its secret, and once as it must be shown.
test.each<[string, string, (secret: string) => string]>([
  ['CONFIG GET *', 'pw', (secret) => encode(['port', '1', 'masterauth', secret, 'requirepass', ''])],
  ['config get requirepass', 'pw', (secret) => `%1\r\n${encode('requirepass')}${encode(secret)}`],
  ['ACL GETUSER ada', HASH, (secret) => encode(['flags', ['on'], 'passwords', [secret]])],
  ['ACL LIST', `#${HASH}`, (secret) => encode([`user ada on ${secret} ~*`])],
  ['SLOWLOG GET', 'pw', (secret) => encode([[1, 2, 3, ['HELLO', '4', 'AUTH', secret, secret], 'a:1', '']])],
  ['COMMANDLOG GET 1 slow', 'pw', (secret) => encode([[1, 2, 3, ['CONFIG', 'SET', 'tls-key-file-pass', secret]]])],
])('the reply to %s is redacted, also where its request is unknown', (line, secret, wireOf) => {
  const shown = formatReply(parse(wireOf('(redacted)')), false);
  expect(formatReply(replyTo(line, wireOf(secret)), false)).toBe(shown);
  expect(formatReply(redactMessage(parse(wireOf(secret))), false)).toBe(shown);
});

test('a hash field with the name of a directive is shown', () => {
  expect(formatReply(replyTo('HGETALL h', encode(['requirepass', 'x'])), false)).toBe('1) "requirepass"\n2) "x"');
});

test.each([
  ['AUTH pw', "ERR unknown command 'AUTH', with args beginning with: 'pw' ", "ERR unknown command 'AUTH'"],
  ['ACL SETUSER ada <pw', "ERR Error in ACL SETUSER modifier '<pw': no", "ERR Error in ACL SETUSER modifier '▪': no"],
])('an error does not repeat the secret of %s', (line, error, shown) => {
  expect(visible(String(replyTo(line, `-${error}\r\n`).bytes))).toBe(shown);
});

test('a line of MONITOR is redacted', () => {
  const { bytes } = redactMessage(parse('+1.5 [0 [::1]:5] "hello" "4" "auth" "ada" "p\\"w"\r\n'));
  expect(visible(String(bytes))).toBe('1.5 [0 [::1]:5] "hello" "4" "auth" "▪" "▪"');
});

test.each([
  ['open-sesame', '"\\nopen-sesame2"', '"\\n▪2"'],
  ['a"(é', '"a\\"(\\xc3\\xa9" a"(é', '"▪" ▪'],
  ['redis', 'redis_version "redis"', 'redis_version "▪"'],
])('the known password %s is removed from any text', (password, text, shown) => {
  expect(visible(withoutPassword(text, password))).toBe(shown);
});

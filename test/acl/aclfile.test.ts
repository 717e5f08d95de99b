/** ACL SAVE and ACL LOAD: atomic loading and the effect on connected clients. */
import { expect, test } from 'vitest';
import { parseCommandLine } from '../../src/node/config/command-line.js';
import { pagesWorld } from '../../src/node/config/env.js';
import { Node } from '../../src/node/node.js';
import { LoneNode } from '../support/lone-node.js';

const OPEN = 'user default on nopass ~* &* +@all\n';

/** A server with this ACL file. */
function withFile(text: string | Buffer, ...lines: string[]): LoneNode {
  const server = new LoneNode();
  server.host.pages.set('/u.acl', Buffer.from(text));
  const conf = Buffer.from(['aclfile /u.acl', ...lines].join('\n'));
  const line = parseCommandLine(
    ['/r.conf'],
    pagesWorld((path) => (path === '/r.conf' ? conf : null)),
  );
  if (!line.ok || !line.run) throw new Error('it does not start');
  return Object.assign(server, { node: new Node(server.host, line.config) });
}

const textOf = (server: LoneNode): string => Buffer.from(server.host.pages.get('/u.acl')!).toString('latin1');

test('ACL LOAD restores the users that ACL SAVE wrote', () => {
  const server = withFile(`user joe on >a ~a* +get (~b* +@all -@dangerous)\n${OPEN}`);
  const admin = server.connect();
  expect(admin.say('ACL SETUSER zoe on nopass %R~z +config|get')).toBe('+OK\r\n');
  const users = admin.say('ACL LIST');
  expect(admin.say('ACL SAVE')).toBe('+OK\r\n');
  expect([...server.host.pages.keys()].filter((path) => path.startsWith('/u.acl'))).toEqual(['/u.acl']);
  const saved = textOf(server);
  admin.say('ACL DELUSER zoe joe');
  expect(admin.say('ACL LOAD')).toBe('+OK\r\n');
  expect(admin.say('ACL LIST')).toBe(users);
  admin.say('ACL SAVE');
  expect(textOf(server)).toBe(saved);
});

const COMMENTED = `# Users of the caché\n  #user zoe on nopass\n#\nuser joe on >a#b +ping\n\n# no line end`;

test.each([
  ['LF', Buffer.from(COMMENTED)],
  ['CRLF', Buffer.from(COMMENTED.replaceAll('\n', '\r\n'))],
  ['CR', Buffer.from(COMMENTED.replaceAll('\n', '\r'))],
  ['a BOM', Buffer.from(`\ufeff${COMMENTED}`)],
  ['UTF-16', Buffer.from(`\ufeff${COMMENTED}`, 'utf16le')],
  ['Latin-1', Buffer.from(COMMENTED, 'latin1')],
])('comment lines are skipped at startup and by ACL LOAD: %s', (_, bytes) => {
  const server = withFile(bytes);
  const admin = server.connect();
  expect(admin.say('ACL USERS')).toBe('*2\r\n$7\r\ndefault\r\n$3\r\njoe\r\n');
  expect(admin.say('ACL LOAD')).toBe('+OK\r\n');
  expect(server.connect().say('AUTH joe a#b')).toBe('+OK\r\n');
});

test('a comment after a rule is an error, and comment lines count in its line number', () => {
  const server = withFile(OPEN);
  server.host.pages.set('/u.acl', Buffer.from('# users\nuser joe on # admin\n'));
  expect(server.connect().say('ACL LOAD')).toContain('-ERR /u.acl:2: The password hash must be exactly 64');
});

test('a file with an error changes nothing', () => {
  const server = withFile(`user joe on >a\n${OPEN}`);
  const [admin, joe] = [server.connect(), server.connect()];
  joe.say('AUTH joe a');
  const users = admin.say('ACL LIST');
  server.host.pages.set('/u.acl', Buffer.from('user zoe on\nuser joe +nonsense\n'));
  expect(admin.say('ACL LOAD')).toBe(
    "-ERR /u.acl:2: Error in applying operation '+nonsense': Unknown command or category name in ACL. WARNING: ACL " +
      'errors detected, no change to the previously active ACL rules was performed\r\n',
  );
  server.host.pages.delete('/u.acl');
  expect(admin.say('ACL LOAD')).toContain("opening file '/u.acl': No such file or directory");
  expect([admin.say('ACL LIST'), joe.open]).toEqual([users, true]);
});

test('ACL LOAD closes the clients of all users except default', () => {
  const server = withFile(`user joe on >a +@all\n${OPEN}`);
  const [admin, joe, asking] = [server.connect(), server.connect(), server.connect()];
  joe.say('AUTH joe a');
  asking.say('AUTH joe a');
  expect(asking.say('ACL LOAD')).toBe('+OK\r\n');
  expect([admin.open, joe.open, asking.open]).toEqual([true, false, false]);
});

test('requirepass also applies after ACL LOAD', () => {
  const server = withFile(OPEN, 'requirepass secret');
  const admin = server.connect();
  admin.say('AUTH secret');
  expect(admin.say('ACL LOAD')).toBe('+OK\r\n');
  expect(server.connect().say('PING')).toContain('NOAUTH');
});

test('permissions are checked again when a blocked client is served', () => {
  const server = new LoneNode();
  const [admin, reader] = [server.connect(), server.connect()];
  admin.say('ACL SETUSER joe on nopass ~* +@all');
  reader.say('AUTH joe x');
  expect(reader.say('BLPOP q 0')).toBe('');
  admin.say('ACL SETUSER joe -blpop');
  expect(admin.say('RPUSH q v')).toBe(':1\r\n');
  expect(reader.take()).toBe("-NOPERM this user has no permissions to run the 'blpop' command\r\n");
  expect(admin.say('LLEN q')).toBe(':1\r\n');
});

test('each rule that allows a first argument logs a deprecation warning', () => {
  const server = new LoneNode('user al +select|0');
  server.connect().say('ACL SETUSER joe +get +config|get +SET|Key (+select|1)');
  expect(
    server.log.filter((line) => line.includes('Deprecation')).map((line) => line.replace(/^.*future /, '')),
  ).toEqual(['(offender: +select|0)', '(offender: +SET|Key)', '(offender: +select|1)']);
});

test('a RESP3 subscriber that revokes its own channel is closed', () => {
  const server = new LoneNode();
  const [admin, listener] = [server.connect(), server.connect()];
  admin.say('ACL SETUSER joe on nopass +@all &a');
  for (const line of ['HELLO 3 AUTH joe x', 'SUBSCRIBE a']) listener.say(line);
  expect([listener.say('ACL SETUSER joe resetchannels &b'), listener.open]).toEqual(['', false]);
  expect(admin.say('ACL GETUSER joe')).toContain('&b');
});

/** ACL SAVE and ACL LOAD: atomic loading and the effect on connected clients. */
import { expect, test } from 'vitest';
import { parseCommandLine } from '../../src/node/config/command-line.js';
import { inMemoryEnv } from '../../src/node/config/env.js';
import { Node } from '../../src/node/node.js';
import { TestNode } from '../support/test-node.js';

const OPEN = 'user default on nopass ~* &* +@all\n';

/** A server with this ACL file. */
function withFile(text: string | Buffer, ...lines: string[]): TestNode {
  const server = new TestNode();
  server.host.pages.set('/u.acl', Buffer.from(text));
  const conf = Buffer.from(['aclfile /u.acl', ...lines].join('\n'));
  const line = parseCommandLine(
    ['/r.conf'],
    inMemoryEnv((path) => (path === '/r.conf' ? conf : null)),
  );
  if (!line.ok || !line.run) throw new Error('it does not start');
  return Object.assign(server, { node: new Node(server.host, line.config) });
}

const textOf = (server: TestNode): string => Buffer.from(server.host.pages.get('/u.acl')!).toString('latin1');

test('ACL LOAD restores the users that ACL SAVE wrote', () => {
  const server = withFile(`user joe on >a ~a* +get (~b* +@all -@dangerous)\n${OPEN}`);
  const admin = server.connect();
  expect(admin.cmd('ACL SETUSER zoe on nopass %R~z +config|get')).toBe('+OK\r\n');
  const users = admin.cmd('ACL LIST');
  expect(admin.cmd('ACL SAVE')).toBe('+OK\r\n');
  expect([...server.host.pages.keys()].filter((path) => path.startsWith('/u.acl'))).toEqual(['/u.acl']);
  const saved = textOf(server);
  admin.cmd('ACL DELUSER zoe joe');
  expect(admin.cmd('ACL LOAD')).toBe('+OK\r\n');
  expect(admin.cmd('ACL LIST')).toBe(users);
  admin.cmd('ACL SAVE');
  expect(textOf(server)).toBe(saved);
});

const COMMENTED = `# Users of the caché\n  #user zoe on nopass\n#\nuser joe on >a#b +ping\n\n# no line end`;

test.each([
  ['LF line endings', Buffer.from(COMMENTED)],
  ['CRLF line endings', Buffer.from(COMMENTED.replaceAll('\n', '\r\n'))],
  ['CR line endings', Buffer.from(COMMENTED.replaceAll('\n', '\r'))],
  ['a byte order mark', Buffer.from(`\ufeff${COMMENTED}`)],
  ['UTF-16 encoding', Buffer.from(`\ufeff${COMMENTED}`, 'utf16le')],
  ['Latin-1 encoding', Buffer.from(COMMENTED, 'latin1')],
])('comment lines are skipped at startup and by ACL LOAD in a file with %s', (_, bytes) => {
  const server = withFile(bytes);
  const admin = server.connect();
  expect(admin.cmd('ACL USERS')).toBe('*2\r\n$7\r\ndefault\r\n$3\r\njoe\r\n');
  expect(admin.cmd('ACL LOAD')).toBe('+OK\r\n');
  expect(server.connect().cmd('AUTH joe a#b')).toBe('+OK\r\n');
});

test('a comment after a rule is an error, and the reported line number includes comment lines', () => {
  const server = withFile(OPEN);
  server.host.pages.set('/u.acl', Buffer.from('# users\nuser joe on # admin\n'));
  expect(server.connect().cmd('ACL LOAD')).toContain('-ERR /u.acl:2: The password hash must be exactly 64');
});

test('ACL LOAD changes no users if the file is invalid or missing', () => {
  const server = withFile(`user joe on >a\n${OPEN}`);
  const [admin, joe] = [server.connect(), server.connect()];
  joe.cmd('AUTH joe a');
  const users = admin.cmd('ACL LIST');
  server.host.pages.set('/u.acl', Buffer.from('user zoe on\nuser joe +nonsense\n'));
  expect(admin.cmd('ACL LOAD')).toBe(
    "-ERR /u.acl:2: Error in applying operation '+nonsense': Unknown command or category name in ACL. WARNING: ACL " +
      'errors detected, no change to the previously active ACL rules was performed\r\n',
  );
  server.host.pages.delete('/u.acl');
  expect(admin.cmd('ACL LOAD')).toContain("opening file '/u.acl': No such file or directory");
  expect([admin.cmd('ACL LIST'), joe.open]).toEqual([users, true]);
});

test('ACL LOAD disconnects the clients of all users except the default user', () => {
  const server = withFile(`user joe on >a +@all\n${OPEN}`);
  const [admin, joe, asking] = [server.connect(), server.connect(), server.connect()];
  joe.cmd('AUTH joe a');
  asking.cmd('AUTH joe a');
  expect(asking.cmd('ACL LOAD')).toBe('+OK\r\n');
  expect([admin.open, joe.open, asking.open]).toEqual([true, false, false]);
});

test('requirepass still applies after ACL LOAD', () => {
  const server = withFile(OPEN, 'requirepass secret');
  const admin = server.connect();
  admin.cmd('AUTH secret');
  expect(admin.cmd('ACL LOAD')).toBe('+OK\r\n');
  expect(server.connect().cmd('PING')).toContain('NOAUTH');
});

test('permissions are checked again when a blocked client is served', () => {
  const server = new TestNode();
  const [admin, reader] = [server.connect(), server.connect()];
  admin.cmd('ACL SETUSER joe on nopass ~* +@all');
  reader.cmd('AUTH joe x');
  expect(reader.cmd('BLPOP q 0')).toBe('');
  admin.cmd('ACL SETUSER joe -blpop');
  expect(admin.cmd('RPUSH q v')).toBe(':1\r\n');
  expect(reader.take()).toBe("-NOPERM this user has no permissions to run the 'blpop' command\r\n");
  expect(admin.cmd('LLEN q')).toBe(':1\r\n');
});

test('each rule that allows a specific first argument (+command|arg) logs a deprecation warning', () => {
  const server = new TestNode('user al +select|0');
  server.connect().cmd('ACL SETUSER joe +get +config|get +SET|Key (+select|1)');
  expect(
    server.log.filter((line) => line.includes('has deprecated')).map((line) => line.replace(/^.*such rules /, '')),
  ).toEqual(['(offender: +select|0)', '(offender: +SET|Key)', '(offender: +select|1)']);
});

test('a RESP3 subscriber that revokes its own permission for a subscribed channel is disconnected', () => {
  const server = new TestNode();
  const [admin, listener] = [server.connect(), server.connect()];
  admin.cmd('ACL SETUSER joe on nopass +@all &a');
  for (const line of ['HELLO 3 AUTH joe x', 'SUBSCRIBE a']) listener.cmd(line);
  expect([listener.cmd('ACL SETUSER joe resetchannels &b'), listener.open]).toEqual(['', false]);
  expect(admin.cmd('ACL GETUSER joe')).toContain('&b');
});

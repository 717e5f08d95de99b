/** CLIENT TRACKING BCAST names only the keys that the client's user may read. */
import { describe, expect, test } from 'vitest';
import { type TestConnection, TestNode } from '../../support/test-node.js';

const keysOf = (keys: readonly string[]): string =>
  `*${keys.length}\r\n${keys.map((key) => `$${key.length}\r\n${key}\r\n`).join('')}`;
const invalid = (...keys: readonly string[]): string => `>2\r\n$10\r\ninvalidate\r\n${keysOf(keys)}`;
const ALL_INVALID = '>2\r\n$10\r\ninvalidate\r\n_\r\n';
const OK = '+OK\r\n';

/** Sends the commands in one read, so that they run in one event-loop iteration. */
function pipeline(client: TestConnection, ...commands: readonly string[]): string {
  client.send(Buffer.from(commands.map((command) => `${command}\r\n`).join('')));
  return client.take();
}

describe.each(['redis-7.0', 'valkey-9', 'redis-8'])('in %s', (profile) => {
  function setUp() {
    const server = new TestNode(`compat ${profile}`);
    const admin = server.connect();
    const login = (user: string, rules: string): TestConnection => {
      expect(admin.cmd(`ACL SETUSER ${user} on nopass +@all &* ${rules}`)).toBe(OK);
      const client = server.connect();
      client.cmd(`HELLO 3 AUTH ${user} x`);
      return client;
    };
    const track = (user: string, rules: string, options = ''): TestConnection => {
      const client = login(user, rules);
      expect(client.cmd(`CLIENT TRACKING ON BCAST${options}`)).toBe(OK);
      return client;
    };
    const loadAcl = (text: string): void => {
      Object.assign(server.node.config, { aclfile: 'users.acl' });
      server.host.files.write('users.acl', Buffer.from(text));
    };
    return { server, admin, login, track, loadAcl };
  }

  test.each([
    ['~a*', ['a1']],
    ['%R~a* %W~b*', ['a1']],
    ['~a* (%R~c* +get) (%W~b* +set)', ['a1', 'c1']],
    ['%R~*', ['a1', 'b1', 'c1']],
    ['(~* +get)', ['a1', 'b1', 'c1']],
    ['%W~*', []],
    ['resetkeys', []],
  ])('a user with %s gets %j', (rules, keys) => {
    const { admin, track } = setUp();
    const [client, sameUser, other] = [track('u', rules), track('u', 'on'), track('v', '~b*')];
    admin.cmd('MSET a1 1 b1 1 c1 1');
    const expected = keys.length === 0 ? '' : invalid(...keys);
    expect([client.take(), sameUser.take(), other.take()]).toEqual([expected, expected, invalid('b1')]);
  });

  test('the filter applies together with PREFIX and NOLOOP, and to expired keys', () => {
    const { server, admin, track } = setUp();
    const [quiet, client] = [track('u', '~a1*', ' PREFIX a NOLOOP'), track('u', '~b*', ' PREFIX a')];
    expect([quiet.cmd('SET a1 1'), client.take()]).toEqual([OK, invalid('a1')]);
    pipeline(admin, 'SET a1 1 PX 1', 'SET a2 1 PX 1', 'SET b 1 PX 1');
    server.advance(200);
    expect([quiet.take(), client.take()]).toEqual([invalid('a1').repeat(2), invalid('a1').repeat(2)]);
  });

  test('with REDIRECT, the user of the tracking client decides', () => {
    const { admin, login, track } = setUp();
    const target = login('t', '~b*');
    const client = track('u', '~a*', ` REDIRECT ${target.client?.id}`);
    admin.cmd('MSET a 1 b 1');
    expect([target.take(), client.take()]).toEqual([invalid('a'), '']);
    pipeline(admin, 'SET a 2', 'ACL SETUSER u resetkeys');
    expect([target.take(), client.take()]).toEqual([invalid('a') + ALL_INVALID, '']);
  });

  test.each([
    ['~a* ~b*', 'resetkeys ~b*'],
    ['~a* ~b*', 'resetkeys %W~a* ~b*'],
    ['~b* (~a* +get)', 'clearselectors'],
    ['~*', 'resetkeys ~b*'],
  ])('%s, then %s: earlier changes are named, and the cache is flushed', (before, after) => {
    const { admin, track } = setUp();
    const client = track('u', before);
    pipeline(admin, 'SET a1 1', `ACL SETUSER u ${after}`, 'SET a2 1', 'SET b 1');
    expect(client.take()).toBe(invalid('a1', 'b') + ALL_INVALID);
    admin.cmd('MSET a1 2 b 2');
    expect(client.take()).toBe(invalid('b'));
  });

  test('a key that changes while it is hidden for a moment is invalidated', () => {
    const { admin, track } = setUp();
    const client = track('u', '~a*');
    pipeline(admin, 'ACL SETUSER u resetkeys', 'SET a 1');
    admin.cmd('ACL SETUSER u ~a*');
    expect(client.take()).toBe(ALL_INVALID);
  });

  test.each(['~b*', 'allkeys', '>password', '-set', 'resetkeys (%R~a* +get)'])('%s flushes no cache', (rules) => {
    const { admin, track } = setUp();
    const client = track('u', '~a*');
    pipeline(admin, 'SET a 1', `ACL SETUSER u ${rules}`, 'ACL SETUSER other');
    expect(client.take()).toBe(invalid('a'));
  });

  test.each(['AUTH v x', 'HELLO 3 AUTH v x'])('%s changes the filter after the earlier changes', (command) => {
    const { admin, login, track } = setUp();
    login('v', '~b*');
    const client = track('u', '~a*');
    const output = pipeline(client, 'SET a 1', command, 'SET b 1');
    expect(output.slice(output.indexOf('>2'))).toBe(invalid('a', 'b') + ALL_INVALID);
    admin.cmd('MSET a 2 b 2');
    expect(client.take()).toBe(invalid('b'));
  });

  test('a client that gives up keys in a transaction gets the messages after its reply', () => {
    const client = setUp().track('u', '~a*');
    const output = pipeline(client, 'MULTI', 'SET a 1', 'ACL SETUSER u resetkeys', 'EXEC');
    expect(output.slice(output.indexOf('*2'))).toBe(`*2\r\n${OK}${OK}${invalid('a')}${ALL_INVALID}`);
  });

  test('ACL LOAD changes the filter of each client that stays connected', () => {
    const { admin, track, loadAcl } = setUp();
    const [asDefault, asUser, unchanged] = [track('default', 'on'), track('u', '~a*'), track('v', '~a*')];
    loadAcl(['default on nopass ~b*', 'u on nopass ~b*', 'v on nopass ~a*'].map((u) => `user ${u} +@all\n`).join(''));
    expect(pipeline(admin, 'SET a 1', 'ACL LOAD', 'SET b 1')).toBe(OK.repeat(3));
    const flushed = invalid('a', 'b') + ALL_INVALID;
    expect(asDefault.take()).toBe(flushed);
    if (profile === 'redis-7.0') expect([asUser.open, unchanged.open]).toEqual([false, false]);
    else expect([asUser.take(), unchanged.take()]).toEqual([flushed, invalid('a')]);
  });

  test('RESET ends tracking, and a later login starts with the new filter', () => {
    const { admin, login, track } = setUp();
    const target = login('v', '~b*');
    const client = track('u', '~a*', ` REDIRECT ${target.client?.id}`);
    admin.cmd('ACL SETUSER default resetkeys ~b* ~c*');
    expect(client.cmd('RESET')).toBe('+RESET\r\n');
    client.cmd('HELLO 3 AUTH v x');
    client.cmd('CLIENT TRACKING ON BCAST');
    admin.cmd('MSET b 1 c 1');
    expect([client.take(), target.take()]).toEqual([invalid('b'), '']);
  });

  test('a client that deletes its own user reveals no keys of the default user', () => {
    const { server, admin, login, track } = setUp();
    const target = login('t', '~a*');
    const client = track('u', '~a*', ` REDIRECT ${target.client?.id}`);
    admin.cmd('CONFIG SET requirepass secret');
    client.isReadPaused = true; // The client stays until it has read its reply.
    client.end = () => {};
    client.cmd('ACL DELUSER u');
    target.take();
    admin.cmd('SET secret 1');
    expect([server.node.tracking.count, target.take()]).toEqual([1, '']);
  });
});

describe("with Valkey's database rules", () => {
  function setUp(rules: string) {
    const server = new TestNode('compat valkey-9');
    const [admin, client] = [server.connect(), server.connect()];
    expect(admin.cmd(`ACL SETUSER u on nopass +@all ${rules}`)).toBe(OK);
    pipeline(client, 'HELLO 3 AUTH u x', 'CLIENT TRACKING ON BCAST');
    return { server, admin, client };
  }

  test.each([
    ['~* db=0', ['a0', 'all']],
    ['~* db=1', ['all', 'b1']],
    ['~* db=2', ['a2', 'all']],
    ['~b* db=0 (~a* db=2 +get)', ['a2', 'all']],
    ['~* db=3', []],
  ])('a user with %s gets %j', (rules, keys) => {
    const { admin, client } = setUp(rules);
    pipeline(admin, 'MSET a0 1 all 1', 'SELECT 1', 'MSET b1 1 all 1', 'SELECT 2', 'MSET a2 1 all 1 all 2');
    expect(client.take()).toBe(keys.length === 0 ? '' : invalid(...keys));
  });

  test('the filter applies to expired keys', () => {
    const { server, admin, client } = setUp('~* db=1');
    pipeline(admin, 'SET a 1 PX 1', 'SELECT 1', 'SET b 1 PX 1');
    server.advance(200);
    expect(client.take()).toBe(invalid('b').repeat(2));
  });

  test.each([
    ['alldbs', 'db=0', ALL_INVALID],
    ['db=0,1', 'db=0', ALL_INVALID],
    ['db=0', 'db=0,1', ''],
    ['db=0', 'alldbs', ''],
  ])('only the loss of a database flushes the cache: %s, then %s', (before, after, expected) => {
    const { admin, client } = setUp(`~* ${before}`);
    admin.cmd(`ACL SETUSER u ${after}`);
    expect(client.take()).toBe(expected);
  });
});

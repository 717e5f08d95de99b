/** ACL rules that sextet handles differently from Redis. docs/reference/DIFFERENCES.md gives the reasons. */
import { expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';

const SYNTAX = /^-ERR Error in ACL SETUSER modifier .*: Syntax error/;

test('ACL LIST lists the allowed commands in the order of the command table', () => {
  const admin = new TestNode().connect();
  admin.cmd('ACL SETUSER joe +select|0 +object +acl|whoami +get');
  expect(admin.cmd('ACL LIST')).toContain(' -@all +get +object +select|0 +acl|whoami\r\n');
});

test('ACL SETUSER rejects a +command|arg rule whose argument contains a space or a newline', () => {
  const admin = new TestNode().connect();
  for (const rule of ['+get|a b', '+get|a\nuser eve on', '(+get|"a b")'])
    expect(admin.run('ACL', 'SETUSER', 'joe', rule)).toMatch(SYNTAX);
  expect(admin.cmd('ACL GETUSER joe')).toBe('$-1\r\n');
});

test('a NUL byte does not terminate a rule or a user name', () => {
  const admin = new TestNode().connect();
  expect(admin.run('ACL', 'SETUSER', 'joe', 'on\0x')).toMatch(SYNTAX);
  expect(admin.run('ACL', 'SETUSER', 'joe', '+get\0x')).toContain('Unknown command or category');
  expect(admin.run('ACL', 'DELUSER', 'default\0')).toBe(':0\r\n');
});

test('ACL LIST includes commands newer than Redis 7.0 when it describes a partly allowed category', () => {
  const admin = new TestNode().connect();
  admin.cmd('ACL SETUSER joe +@connection -client');
  expect(admin.cmd('ACL LIST')).toContain(' -client|no-touch ');
  admin.cmd('ACL SETUSER joe +@all -client');
  expect(admin.cmd('ACL LIST')).toContain(' +@all -client\r\n');
});

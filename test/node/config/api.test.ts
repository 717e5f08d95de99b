/** CONFIG SET warnings for unimplemented directives, and CONFIG REWRITE on a failing disk. */
import { expect, test } from 'vitest';
import { FileError } from '../../../src/base/host.js';
import { TestNode } from '../../support/test-node.js';

test('CONFIG SET warns once about a directive that has no effect yet', () => {
  const server = new TestNode('save ""');
  const warnings = (): string[] => server.log.filter((line) => line.includes('not supported'));
  const client = server.connect();
  expect(client.cmd('CONFIG SET list-compress-depth 1')).toBe('+OK\r\n');
  expect(client.cmd('CONFIG SET maxmemory 1mb list-compress-depth 2')).toBe('+OK\r\n');
  expect(warnings()).toHaveLength(1);
  expect(warnings()[0]).toContain("'list-compress-depth' is set but not supported by this version: lists are not");
  expect(client.cmd('CONFIG SET list-compress-depth 0')).toBe('+OK\r\n');
  expect(client.cmd('CONFIG SET io-threads 4')).toMatch(/^-ERR/);
  expect(warnings()).toHaveLength(1);
});

test('CONFIG REWRITE reports an fsync error and leaves no file behind', () => {
  const server = new TestNode('save ""');
  const { files, pages } = server.host;
  const { openForAppend } = files;
  files.openForAppend = (path, how) => {
    const file = openForAppend.call(files, path, how);
    file.sync = () => {
      throw new FileError('EIO', 'Input/output error');
    };
    return file;
  };
  expect(server.connect().cmd('CONFIG REWRITE')).toBe('-ERR Rewriting config file: Input/output error\r\n');
  expect([...pages.keys()]).toEqual([]);
});

/**
 * FUNCTION: loading, listing, dumping and deleting libraries. The error messages match redis-server 7.0.15. Function
 * calls are tested in test/scripting.
 */
import { describe, expect, test } from 'vitest';
import { Slice } from '../../src/base/slice.js';
import { Libraries } from '../../src/persistence/functions/libraries.js';
import { libraryOf } from '../persistence/functions/samples.js';
import { TestNode, type TestConnection } from '../support/test-node.js';

const NONE = 'FUNCTION RESTORE "\\x0a\\x00]\\x9b\\x5c@\\x0f\\x7f\\xa2\\xda"';
const BROKEN = NONE.replace('\\xda', '\\xdb');

// biome-ignore format: a table
test.each([
  ['FUNCTION LIST',                          '*0'],
  ['FUNCTION LIST WITHCODE LIBRARYNAME x*',  '*0'],
  ['FUNCTION LIST LIBRARYNAME',              '-ERR library name argument was not given'],
  ['FUNCTION LIST y',                        '-ERR Unknown argument y'],
  ['FUNCTION DUMP',                          '$10 \\n\\0]\x9b\\@\x0f\x7f\xa2\xda'],
  ['FUNCTION DUMP x',                        "-ERR wrong number of arguments for 'function|dump' command"],
  [NONE,                                     '+OK'],
  [`${NONE} FLUSH`,                          '+OK'],
  [`${NONE} never`,                          '-ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.'],
  [`${NONE} FLUSH x`,                        "-ERR unknown subcommand or wrong number of arguments for 'RESTORE'. Try FUNCTION HELP."],
  [BROKEN,                                   '-ERR DUMP payload version or checksum are wrong'],
  ['FUNCTION RESTORE x',                     '-ERR DUMP payload version or checksum are wrong'],
  ['FUNCTION FLUSH',                         '+OK'],
  ['FUNCTION FLUSH SYNC',                    '+OK'],
  ['FUNCTION FLUSH later',                   '-ERR FUNCTION FLUSH only supports SYNC|ASYNC option'],
  ['FUNCTION DELETE a',                      '-ERR Library not found'],
  ['FUNCTION LOAD x',                        '-ERR Missing library metadata'],
  ['FUNCTION nosuch',                        "-ERR unknown subcommand 'nosuch'. Try FUNCTION HELP."],
])('%s returns the same reply as Redis when no library is loaded', (request, expected) => {
  const client = new TestNode().connect();
  client.send(Buffer.from(`${request}\r\n`, 'latin1'));
  const received = client.take().replace('\0', '\\0').replace('\n\\0]', '\\n\\0]');
  expect(received.trimEnd().replaceAll('\r\n', ' ')).toBe(expected);
});

const OK = '+OK\r\n';

/** Returns the FUNCTION DUMP payload of a server with these libraries. */
function payloadOf(...names: readonly string[]): Uint8Array {
  const libraries = new Libraries();
  for (const name of names) libraries.load(libraryOf(name), 'append');
  return new TestNode().node.dumps.payloadOfLibraries(libraries);
}

function having(...names: readonly string[]): TestConnection {
  const client = new TestNode('enable-debug-command yes').connect();
  expect(client.run('FUNCTION', 'RESTORE', payloadOf(...names))).toBe(OK);
  return client;
}

const namesOf = (client: TestConnection): string[] =>
  [...client.run('FUNCTION', 'LIST').matchAll(/library_name\r\n\$\d+\r\n(\w+)/g)].map(([, name = '']) => name);

describe('function libraries', () => {
  test('FUNCTION LIST works in RESP2 and RESP3, and includes the code with WITHCODE', () => {
    const client = having('a');
    const head = '$12\r\nlibrary_name\r\n$1\r\na\r\n$6\r\nengine\r\n$3\r\nLUA\r\n$9\r\nfunctions\r\n*1\r\n';
    const f = (map: string, set: string, nil: string): string =>
      `${map}$4\r\nname\r\n$3\r\nf_a\r\n$11\r\ndescription\r\n${nil}$5\r\nflags\r\n${set}`;
    const code = libraryOf('a');
    expect(client.run('FUNCTION', 'LIST')).toBe(`*1\r\n*6\r\n${head}${f('*6\r\n', '*0\r\n', '$-1\r\n')}`);
    client.run('HELLO', '3');
    expect(client.run('FUNCTION', 'LIST', 'WITHCODE')).toBe(
      `*1\r\n%4\r\n${head}${f('%3\r\n', '~0\r\n', '_\r\n')}$12\r\nlibrary_code\r\n$${code.length}\r\n${code}\r\n`,
    );
  });

  test.each([
    ['*', ['ab', 'b']],
    ['a*', ['ab']],
    ['c', []],
  ])('FUNCTION LIST LIBRARYNAME %s returns only the matching libraries', (pattern, expected) => {
    const reply = having('ab', 'b').run('FUNCTION', 'LIST', 'LIBRARYNAME', pattern);
    expect(reply.startsWith(`*${expected.length}\r\n`)).toBe(true);
    for (const name of expected) expect(reply).toContain(`\r\n${name}\r\n`);
  });

  test('FUNCTION DUMP returns the same payload that was passed to FUNCTION RESTORE', () => {
    const client = having('a', 'b');
    const payload = Buffer.from(client.run('FUNCTION', 'DUMP').split('\r\n').slice(1, -1).join('\r\n'), 'latin1');
    expect(payload).toEqual(Buffer.from(payloadOf('a', 'b')));
    expect(new TestNode().node.dumps.verify(Slice.of(payload))).toBe(true);
  });

  test('FUNCTION DELETE removes one library and FUNCTION FLUSH removes all libraries', () => {
    const client = having('a', 'b', 'c');
    expect(client.run('FUNCTION', 'DELETE', 'b')).toBe(OK);
    expect(namesOf(client)).toEqual(['a', 'c']);
    expect(client.run('FUNCTION', 'FLUSH')).toBe(OK);
    expect(namesOf(client)).toEqual([]);
  });

  test('libraries survive FLUSHALL and count towards used_memory and rdb_changes_since_last_save', () => {
    const server = new TestNode();
    const client = server.connect();
    const metric = (name: string): number => Number(client.run('INFO').split(`${name}:`)[1]?.split('\r\n')[0]);
    const used = metric('used_memory');
    client.run('FUNCTION', 'RESTORE', payloadOf('a', 'b'));
    const bytes = 2 * (1 + libraryOf('a').length);
    expect(metric('used_memory') - used).toBe(bytes);
    expect(metric('rdb_changes_since_last_save')).toBe(1);
    client.run('FLUSHALL');
    expect(metric('number_of_libraries')).toBe(2);
    for (const name of ['used_memory_functions', 'used_memory_scripts']) expect(metric(name)).toBe(bytes);
    expect(client.run('MEMORY', 'STATS')).toContain(`$16\r\nfunctions.caches\r\n:${bytes}\r\n`);
  });
});

describe('FUNCTION RESTORE', () => {
  // biome-ignore format: a table
  test.each([
    ['APPEND',  ['c'],      OK,                                      ['a', 'b', 'c']],
    ['APPEND',  ['c', 'b'], '-ERR Library b already exists\r\n',   ['a', 'b']],
    ['replace', ['c', 'a'], OK,                                      ['b', 'c', 'a']],
    ['Flush',   ['c'],      OK,                                      ['c']],
    ['FLUSH',   [],         OK,                                      []],
  ])('applies the %s policy to a payload with the libraries %j', (policy, names, reply, left) => {
    const client = having('a', 'b');
    expect(client.run('FUNCTION', 'RESTORE', payloadOf(...names), policy)).toBe(reply);
    expect(namesOf(client)).toEqual(left);
  });

  test('keeps the existing libraries if the payload is invalid', () => {
    const client = having('a');
    client.cmd('DEBUG SET-SKIP-CHECKSUM-VALIDATION 1');
    client.send(Buffer.from('FUNCTION RESTORE "\\xf5\\x00\\x0a\\x0012345678" FLUSH\r\n', 'latin1'));
    expect(client.take()).toBe('-ERR Missing library metadata\r\n');
    expect(namesOf(client)).toEqual(['a']);
  });
});

describe('FUNCTION LOAD', () => {
  test('is written to the AOF', () => {
    const server = new TestNode('appendonly yes');
    server.node.start();
    server.advance(100);
    const client = server.connect();
    expect(client.run('FUNCTION', 'LOAD', libraryOf('a'))).toBe('$1\r\na\r\n');
    const log = [...server.host.pages].filter(([path]) => path.includes('incr')).map(([, bytes]) => bytes);
    expect(Buffer.concat(log).toString('latin1')).toContain('FUNCTION\r\n$4\r\nLOAD');
  });

  test('fails without changing anything if another library already uses the function name', () => {
    const client = having('a');
    const other = Buffer.from("#!lua name=b\nredis.register_function('f_a', function() end)");
    expect(client.run('FUNCTION', 'LOAD', other)).toBe('-ERR Function f_a already exists\r\n');
    expect(namesOf(client)).toEqual(['a']);
    expect(client.run('FCALL', 'f_a', '0')).toBe('$1\r\nx\r\n');
  });
});

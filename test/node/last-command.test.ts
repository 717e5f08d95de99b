/**
 * The `cmd` field of CLIENT LIST, as in redis-server 7.0.15. It names the last command that was looked up, even if it
 * was rejected, queued or postponed. It is NULL for an unknown command, and `exec` after a transaction.
 */
import { describe, expect, test } from 'vitest';
import { pair } from '../support/replication.js';
import { TestNode, type TestConnection } from '../support/test-node.js';
import { sixNodes } from '../support/six-nodes.js';
import { ServerWithFiles } from './persistence/server-with-files.js';

/** Extracts the flags, multi and cmd fields from a CLIENT LIST line. */
function fieldsOf(line: string): string {
  return ['flags', 'multi', 'cmd'].map((name) => new RegExp(` ${name}=(\\S*)`).exec(line)?.[1] ?? '').join(' ');
}

function lineOf(observer: TestConnection, id: number | undefined): string {
  return fieldsOf(observer.run('CLIENT', 'LIST', 'ID', String(id)));
}

// biome-ignore format: a table
describe.each<[string, readonly string[], string, string]>([
  // case                       commands                         start of the reply             flags, multi, cmd
  ['an arity error',            ['GET'],                         '-ERR wrong number of argume', 'N -1 get'],
  ['a subcommand arity error',  ['CONFIG GET'],                  '-ERR wrong number of argume', 'N -1 config|get'],
  ['a missing subcommand',      ['CONFIG'],                      '-ERR wrong number of argume', 'N -1 config'],
  ['an unknown command',        ['SET k v', 'NOSUCH k'],         '-ERR unknown command',        'N -1 NULL'],
  ['an unknown subcommand',     ['SET k v', 'CONFIG NOSUCH'],    '-ERR unknown subcommand',     'N -1 NULL'],
  ['a syntax error',            ['SET k v oops'],                '-ERR syntax error',           'N -1 set'],
  ['a queued command',          ['MULTI', 'SET k v'],            '+QUEUED',                     'x 1 set'],
  ['an arity error in MULTI',   ['MULTI', 'SET k'],              '-ERR wrong number of argume', 'x 0 set'],
  ['an unknown name in MULTI',  ['MULTI', 'NOSUCH'],             '-ERR unknown command',        'x 0 NULL'],
  ['SYNC in MULTI',             ['MULTI', 'SYNC'],               '-ERR Command not allowed in', 'x 0 sync'],
  ['WATCH in MULTI',            ['MULTI', 'WATCH k'],            '-ERR WATCH inside MULTI',     'x 0 watch'],
  ['a successful EXEC',         ['MULTI', 'SET k v', 'EXEC'],    '*1\r\n+OK',                   'N -1 exec'],
  ['an aborted EXEC',           ['MULTI', 'SET k', 'EXEC'],      '-EXECABORT',                  'N -1 exec'],
  ['EXEC without MULTI',        ['EXEC'],                        '-ERR EXEC without MULTI',     'N -1 exec'],
  ['GET while subscribed',      ['SUBSCRIBE c', 'GET k'],        "-ERR Can't execute 'get'",    'P -1 get'],
  ['RESET',                     ['MULTI', 'RESET'],              '+RESET',                      'N -1 reset'],
  ['a blocking command',        ['BLPOP l 0'],                   '',                            'b -1 blpop'],
  ['a postponed command',       ['CLIENT PAUSE 9999 WRITE', 'SET k v'], '',                            'b -1 set'],
])('after %s', (_, lines, reply, expected) => {
  test(`CLIENT LIST shows the flags, multi and cmd values ${expected}`, () => {
    const server = new TestNode();
    const client = server.connect();
    const replies = lines.map((line) => client.cmd(line));
    expect(replies.at(-1)).toMatch(new RegExp(`^${reply.replace(/[*+|()]/g, '\\$&')}`));
    expect(lineOf(server.connect(), client.client?.id)).toBe(expected);
  });
});

// biome-ignore format: a table
test.each<[string, string, string, string, string]>([
  // error            configuration               setup                                 command          expected
  ['-NOAUTH',         'requirepass x',            'AUTH x',                             'GET k',         'N -1 get'],
  ['-OOM',            'maxmemory 1',              'PING',                               'SET k v',       'N -1 set'],
  ['-NOREPLICAS',     'min-replicas-max-lag 9',   'CONFIG SET min-replicas-to-write 1', 'SET k v',       'N -1 set'],
  ['-ERR DEBUG',      'enable-debug-command no',  'PING',                               'DEBUG SLEEP 0', 'N -1 debug'],
])('the cmd field of CLIENT LIST shows a command that was rejected with %s', (error, conf, before, line, expected) => {
  const server = new TestNode(conf);
  const observer = server.connect();
  expect(observer.cmd(before)).toMatch(/^\+/);
  const client = server.connect();
  expect(client.cmd(line).startsWith(error)).toBe(true);
  expect(lineOf(observer, client.client?.id)).toBe(expected);
});

test('the cmd field of CLIENT LIST shows a command that a replica rejected', () => {
  const { replica } = pair();
  const [writer, reader, observer] = [replica.connect(), replica.connect(), replica.connect()];
  expect(writer.cmd('SET k v')).toMatch(/^-READONLY/);
  expect(lineOf(observer, writer.client?.id)).toBe('N -1 set');
  observer.cmd('CONFIG SET replica-serve-stale-data no');
  observer.cmd('REPLICAOF 127.0.0.1 1');
  expect(reader.cmd('GET k')).toMatch(/^-MASTERDOWN/);
  expect(lineOf(observer, reader.client?.id)).toBe('N -1 get');
});

test('the cmd field of CLIENT LIST shows a command that was rejected with -LOADING', () => {
  const conf = ['key-load-delay 100000', 'loading-process-events-interval-bytes 1024'];
  const big = new ServerWithFiles(new Map());
  big.cmd('DEBUG POPULATE 100 key 1000');
  big.cmd('SAVE');
  const server = new ServerWithFiles(big.pages, { conf });
  server.pass(300);
  const client = server.connect();
  expect(client.cmd('GET k')).toMatch(/^-LOADING/);
  expect(lineOf(server.connect(), client.client?.id)).toBe('N -1 get');
});

test('the cmd field of CLIENT LIST shows a command that was rejected with -MOVED or -CROSSSLOT', () => {
  const sim = sixNodes(1);
  const [client, observer] = [sim.node(0).connect(), sim.node(0).connect()];
  expect(client.cmd('GET foo')).toMatch(/^-MOVED 12182 /);
  expect(lineOf(observer, client.client?.id)).toBe('N -1 get');
  expect(client.cmd('MGET a b')).toMatch(/^-CROSSSLOT /);
  expect(lineOf(observer, client.client?.id)).toBe('N -1 mget');
});

test('CLIENT INFO inside a transaction reports cmd=exec', () => {
  const client = new TestNode().connect();
  client.cmd('MULTI');
  expect(client.cmd('CLIENT INFO')).toBe('+QUEUED\r\n');
  expect(fieldsOf(client.cmd('EXEC'))).toBe('x 1 exec');
});

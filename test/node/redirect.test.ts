/**
 * Checks that a cluster node serves, redirects and rejects the same requests as redis-server 7.0.15.
 *
 * Both were started with the same nodes.conf and given the same requests. See test/golden/cluster/README.md.
 */

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { ByteLink } from '../../src/base/host.js';
import { printRawReply, readAllRaw, readRawReply } from '../commands/raw-reply.js';
import { TestNode, type TestConnection } from '../support/test-node.js';

const golden = (file: string): string => {
  return readFileSync(new URL(`../golden/cluster/${file}`, import.meta.url), 'latin1');
};

/** A bus link that never replies. The one-hour node timeout keeps peers from being marked as failing. */
const SILENT: ByteLink = {
  write() {},
  close() {},
  pauseReading() {},
  resumeReading() {},
  queuedBytes: () => 0,
  remoteHost: '',
  remotePort: 0,
  localHost: '',
  localPort: 0,
};

function clusterNode(nodesConf: string): TestNode {
  const announced = ['ip 127.0.0.1', 'port 7000', 'bus-port 17000'].map((words) => `cluster-announce-${words}`);
  const server = new TestNode('cluster-enabled yes', 'cluster-node-timeout 3600000', 'save ""', ...announced);
  Object.assign(server.host, { connect: () => SILENT });
  server.host.pages.set('nodes.conf', Buffer.from(nodesConf, 'latin1'));
  expect(server.node.join()).toBeNull();
  server.advance(8000); // wait until the cluster state is ok
  return server;
}

/** Sends an inline request, which may contain quotes, and returns the formatted reply. */
function runInline(server: TestNode, client: TestConnection, request: string): string {
  client.send(Buffer.from(`${request}\r\n`, 'latin1'));
  server.advance(0); // the reply waits until a new epoch is persisted
  return printRawReply(readRawReply(Buffer.from(client.take(), 'latin1')));
}

function run(client: TestConnection, request: string): string {
  return printRawReply(readRawReply(Buffer.from(client.cmd(request), 'latin1')));
}

test.each([
  ['moving.redirects.txt', 'moving.conf'],
  ['moving.asking.txt', 'moving.conf'],
  ['following.redirects.txt', 'following.conf'],
])('the replies match the Redis recording %s, with the cluster configuration %s', (file, conf) => {
  const client = clusterNode(golden(conf)).connect();
  const rows = golden(file).trimEnd().split('\n');
  const actual = rows.map((row) => row.split(' -> ')[0]!).map((request) => `${request} -> ${run(client, request)}`);
  expect(actual).toEqual(rows);
});

test('the replies match the Redis recording moving.migrate.txt, with the cluster configuration moving.conf', () => {
  const server = clusterNode(golden('moving.conf'));
  const client = server.connect();
  const rows = golden('moving.migrate.txt').trimEnd().split('\n');
  const requests = rows.map((row) => row.split(' -> ')[0] ?? '');
  expect(requests.map((request) => `${request} -> ${runInline(server, client, request)}`)).toEqual(rows);
});

test.each([
  ['moving.channels.txt', 'moving.conf'],
  ['following.channels.txt', 'following.conf'],
])('the Pub/Sub replies match the Redis recording %s, with the cluster configuration %s', (file, conf) => {
  const server = clusterNode(golden(conf));
  const client = server.connect();
  client.cmd('HELLO 3');
  const rows = golden(file).trimEnd().split('\n');
  const requests = rows.map((row) => row.split(' -> ')[0] ?? '');
  const actual = requests.map((request) => {
    let text = client.cmd(request);
    server.advance(0); // the reply waits until a new epoch is persisted
    text += client.take();
    const replies = readAllRaw(Buffer.from(text, 'latin1'));
    return `${request} -> ${replies.map(printRawReply).join(' ')}`;
  });
  expect(actual).toEqual(rows);
});

test('each request in a pipeline is served or redirected individually', () => {
  const client = clusterNode(golden('moving.conf')).connect();
  const requests = ['SET {b}a 1', 'GET foo', 'GET {b}a', 'GET bar', 'PING', 'MGET foo bar'];
  client.send(Buffer.from(requests.map((request) => `${request}\r\n`).join(''), 'latin1'));
  expect(client.take().trimEnd().split('\r\n')).toEqual([
    '+OK',
    '-MOVED 12182 127.0.0.1:23501',
    '$1',
    '1',
    '-ASK 5061 127.0.0.1:23501',
    '+PONG',
    "-CROSSSLOT Keys in request don't hash to the same slot",
  ]);
});

test.each([
  ['ZUNIONSTORE foo 1 {b}a', "-CROSSSLOT Keys in request don't hash to the same slot"],
  ['ZUNIONSTORE {b}a 1 foo', '-CLUSTERDOWN Hash slot not served'],
  ['ZDIFFSTORE {b}a 2 {b}a foo', "-CROSSSLOT Keys in request don't hash to the same slot"],
  ['SUNIONSTORE foo {b}a', '-CLUSTERDOWN Hash slot not served'],
])(
  'the first key determines the redirection error, and a destination key before numkeys is checked last: %s',
  (request, expected) => {
    const client = clusterNode(golden('moving.conf').replace('8192-16383', '8192-12000')).connect();
    expect(run(client, request)).toBe(expected);
  },
);

// Observed on redis-server 7.0.15: numkeys is parsed like C's atoi, and COPY checks the configured database count.
test.each([
  ['ZUNIONSTORE foo " 1" bar', "-CROSSSLOT Keys in request don't hash to the same slot"],
  ['ZUNIONSTORE foo +1 bar', "-CROSSSLOT Keys in request don't hash to the same slot"],
  ['ZDIFFSTORE foo 9007199254740993 bar', "-CROSSSLOT Keys in request don't hash to the same slot"],
  ['COPY {b}a {b}c DB 2', '-ERR Copying to another database is not allowed in cluster mode'],
  ['COPY {b}a {b}c DB 16', '-ERR DB index is out of range'],
  ['CLUSTER COUNT-FAILURE-REPORTS "\\r\\n"', '-ERR Unknown node '],
  ['CLUSTER REPLICAS "x\\x00y"', '-ERR Unknown node x'],
  ['CLUSTER FORGET "x\\x00y"', '-ERR Unknown node x'],
  ['CLUSTER SETSLOT 1 NODE "x\\r\\n"', '-ERR Unknown node x'],
  ['CLUSTER MEET 127.0.0.1 "a\\r\\n"', '-ERR Invalid TCP base port specified: a'],
  ['COPY {b}a {b}a DB 0', '-ERR source and destination objects are the same'],
])('%s gets the same error as in Redis', (request, expected) => {
  const client = clusterNode(golden('moving.conf')).connect();
  client.send(Buffer.from(`${request}\r\n`, 'latin1'));
  expect(client.take()).toBe(`${expected}\r\n`);
});

test('after a watched key is modified, MULTI queues no commands, so EXEC is not redirected', () => {
  const client = clusterNode(golden('moving.conf')).connect();
  const requests = ['WATCH {b}a', 'SET {b}a 1', 'MULTI', 'MGET {b}a', 'ZUNIONSTORE {b}z 1 {b}y', 'GET {b}a', 'EXEC'];
  client.send(Buffer.from(requests.map((request) => `${request}\r\n`).join(''), 'latin1'));
  expect(client.take().trimEnd().split('\r\n')).toEqual(['+OK', '+OK', '+OK', '+QUEUED', '+QUEUED', '+QUEUED', '*-1']);
});

test('a reader stays blocked on a replica after READONLY', () => {
  const server = clusterNode(golden('following.conf'));
  const client = server.connect();
  client.run('READONLY');
  expect(client.cmd('XREAD BLOCK 0 STREAMS k $')).toBe('');
  server.advance(2000);
  expect(client.take()).toBe('');
});

test('a replica runs a no-writes script and redirects a script that may write', () => {
  const client = clusterNode(golden('following.conf')).connect();
  expect(client.run('READONLY')).toBe('+OK\r\n');
  expect(client.run('EVAL', "#!lua flags=no-writes\nreturn redis.call('get', KEYS[1])", '1', 'k')).toBe('$-1\r\n');
  expect(client.run('EVAL', "#!lua\nreturn redis.call('get', KEYS[1])", '1', 'k')).toMatch(/^-MOVED /);
});

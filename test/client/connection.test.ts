/** Tests `Connection` against a mock server: reply order, error replies and connection loss. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { OWN_CONNECTION_MARK } from '../../src/base/services/own-connection.js';
import { Connection } from '../../src/client/connection.js';
import { ReplyError } from '../../src/resp/reply-reader.js';
import { ReplyDecoder } from '../../src/client/reply-decoder.js';
import { closeServers, serve } from '../support/mock-server.js';

afterEach(closeServers);

test('replies come back in the order of the requests', async () => {
  const connection = await Connection.open(
    await serve((request) => '+PONG\r\n'.repeat(request.split('PING').length - 1)),
    null,
  );
  const replies = await Promise.all([connection.text('PING'), connection.text('PING'), connection.text('PING')]);
  expect(replies).toEqual(['PONG', 'PONG', 'PONG']);
  connection.close();
});

test('Connection.ask() returns an error reply as a value, and Connection.call() throws it', async () => {
  const connection = await Connection.open(await serve(() => '-ERR Unknown node x\r\n'), null);
  expect(await connection.ask('CLUSTER', 'REPLICATE', 'x')).toEqual(new ReplyError('ERR Unknown node x'));
  await expect(connection.call('CLUSTER', 'REPLICATE', 'x')).rejects.toThrow(
    'refused CLUSTER REPLICATE x: ERR Unknown node x',
  );
  connection.close();
});

test('a command is retried while the node replies LOADING', async () => {
  const answers = ['-LOADING Redis is loading the dataset in memory\r\n', '-LOADING Redis is loading\r\n', '+OK\r\n'];
  const connection = await Connection.open(await serve(() => answers.shift() ?? null), null);
  expect(await connection.text('CLUSTER', 'NODES')).toBe('OK');
  expect(answers).toEqual([]);
  connection.close();
});

test('Connection.open() rejects if the password is wrong, and the error does not contain the password', async () => {
  const opening = Connection.open(await serve(() => '-WRONGPASS no\r\n'), { password: 'secret', tls: null });
  await expect(opening).rejects.toThrow(/refused AUTH: WRONGPASS no$/);
});

test('a lost connection rejects pending and later requests', async () => {
  const connection = await Connection.open(await serve(() => null), null);
  await expect(connection.ask('PING')).rejects.toThrow('closed');
  await expect(connection.ask('PING')).rejects.toThrow('closed');
});

test('a malformed reply is reported as invalid RESP', async () => {
  const connection = await Connection.open(await serve(() => '$x\r\n'), null);
  await expect(connection.ask('PING')).rejects.toThrow('the reply is not valid RESP');
});

test('Connection.open() rejects with ECONNREFUSED if nothing is listening', async () => {
  const address = await serve(() => '');
  closeServers();
  // Poll, because a child process that is being spawned briefly holds copies of this process's sockets.
  const trouble = () => Connection.open(address, null).catch((error) => error.message);
  await expect.poll(trouble, { timeout: 10_000 }).toContain('ECONNREFUSED');
});

test('a user name is sent with the password', async () => {
  const requests: string[] = [];
  const address = await serve((request) => (requests.push(request) > 0 ? '+OK\r\n' : null));
  (await Connection.open(address, { user: 'app', password: 'secret', tls: null })).close();
  expect(requests).toEqual(['*3\r\n$4\r\nAUTH\r\n$3\r\napp\r\n$6\r\nsecret\r\n']);
});

test('a server that owes a reply may be silent only for the given time', async () => {
  const connection = await Connection.open(await serve(() => ''), null, { silenceMs: 20 });
  await expect(connection.ask('PING')).rejects.toThrow('no reply for 0.02 seconds');
});

test('replies are the same when they arrive one byte at a time', () => {
  const input = Buffer.from(
    '+OK\r\n+OKAY\r\n*3\r\n$2\r\n\r\n\r\n*0\r\n*1\r\n$-1\r\n:9007199254740993\r\n-ERR é\r\n:-1\r\n',
  );
  const [ok, okay, crlf] = ['OK', 'OKAY', '\r\n'].map((text) => Buffer.from(text));
  for (const size of [1, input.length]) {
    const replies: unknown[] = [];
    const decoder = new ReplyDecoder({ onReply: (reply) => replies.push(reply), spools: () => false });
    for (let at = 0; at < input.length; at += size) decoder.feed(input.subarray(at, at + size));
    expect(replies).toEqual([ok, okay, [crlf, [], [null]], 9_007_199_254_740_993n, new ReplyError('ERR é'), -1]);
  }
});

test.each([
  ['the login', { password: 'secret', tls: null }],
  ['the first request', null],
])('the deadline covers %s, and closes the connection', async (_, login) => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const closed = once(server, 'connection').then(([socket]) => once(socket.resume(), 'close'));
  const options = { connectTimeoutMs: 200, prepare: (connection: Connection) => connection.ask('INFO') };
  const opening = Connection.open({ host: '127.0.0.1', port: server.address().port }, login, options);
  await expect(opening).rejects.toThrow(/no reply for 0.2 seconds|timed out/);
  await closed;
});

test('only a node that is known to imitate a service gets the mark', async () => {
  const requests: string[] = [];
  const address = await serve((request) => (requests.push(request) > 0 ? '+PONG\r\n' : null));
  for (const login of [null, { password: null, tls: null, hasService: true }]) {
    const connection = await Connection.open(address, login);
    await connection.call('PING').finally(() => connection.close());
  }
  expect(requests).toEqual(['*1\r\n$4\r\nPING\r\n', `${OWN_CONNECTION_MARK}*1\r\n$4\r\nPING\r\n`]);
});

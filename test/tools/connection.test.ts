/** Tests `Connection` against a mock server: reply order, error replies and connection loss. */
import { afterEach, expect, test } from 'vitest';
import { Connection } from '../../src/tools/net/connection.js';
import { ReplyError } from '../../src/resp/reply-reader.js';
import { closeServers, serve } from './mock-server.js';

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

test('a reply in another protocol is reported as invalid RESP', async () => {
  const connection = await Connection.open(await serve(() => 'HTTP/1.1 400 Bad Request\r\n\r\n'), null);
  await expect(connection.ask('PING')).rejects.toThrow('the reply is not valid RESP');
});

test('Connection.open() rejects with ECONNREFUSED if nothing is listening', async () => {
  const address = await serve(() => '');
  closeServers();
  // Poll, because a child process that is being spawned briefly holds copies of this process's sockets.
  const trouble = () => Connection.open(address, null).catch((error) => error.message);
  await expect.poll(trouble, { timeout: 10_000 }).toContain('ECONNREFUSED');
});

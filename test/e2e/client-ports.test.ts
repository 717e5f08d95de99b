/** Tests CONFIG SET port and bind on a running server, which either rebinds or fails without any change. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Client } from '../support/client.mjs';
import { freePort, type Server, startServer } from '../support/launcher.mjs';

/** Returns the reply without its final CRLF, or the connection error. */
async function ask(port: number, line: string): Promise<string> {
  const client = new Client(port);
  void client.write(`${line}\r\n`);
  const reply = await client.readFrame().then((frame) => String(frame).slice(0, -2), String);
  client.close();
  return reply;
}

let server: Server;
let port = 0;

beforeAll(async () => {
  server = await startServer();
  port = server.port;
});

afterAll(() => server.stop());

test('CONFIG SET port moves the listener to a free port', async () => {
  const next = await freePort();
  expect(await ask(port, `config set port ${next}`)).toBe('+OK');
  expect(await ask(next, 'ping')).toBe('+PONG');
  expect(await ask(port, 'ping')).toContain('ECONNREFUSED');
  port = next;
});

test('CONFIG SET port fails for a port in use and rolls back the other settings', async () => {
  const taken = await freePort();
  const other = createServer().listen(taken, '127.0.0.1');
  await once(other, 'listening');
  expect(await ask(port, `config set timeout 99 port ${taken}`)).toBe(
    "-ERR CONFIG SET failed (possibly related to argument 'port') - Unable to listen on this port. Check server logs.",
  );
  expect(await ask(port, 'config get timeout')).toBe('*2\r\n$7\r\ntimeout\r\n$1\r\n0');
  other.close();
});

test('CONFIG SET bind fails for a non-local address and keeps the listener', async () => {
  expect(await ask(port, 'config set bind 192.0.2.1')).toBe(
    "-ERR CONFIG SET failed (possibly related to argument 'bind') - Failed to bind to specified addresses.",
  );
  expect(await ask(port, 'ping')).toBe('+PONG');
});

test('CONFIG SET bind accepts a host name and skips an optional address that is unavailable', async () => {
  for (const places of ['localhost', '"127.0.0.1 -192.0.2.1"']) {
    expect(await ask(port, `config set bind ${places}`)).toBe('+OK');
    expect(await ask(port, 'ping')).toBe('+PONG');
  }
  expect(await ask(port, 'config set bind no..name')).toContain('Failed to bind');
  expect(await ask(port, 'config get bind')).toContain('127.0.0.1 -192.0.2.1');
  expect(await ask(port, 'ping')).toBe('+PONG');
});

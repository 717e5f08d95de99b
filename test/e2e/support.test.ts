/** The shared test tools of test/support: RESP decoding, the client, the launcher, ports and `until`. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer as createTlsServer } from 'node:tls';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { certify, makeAuthority } from '../../src/deploy/tls/certificates.js';
import { Client } from '../support/client.mjs';
import { freePort, type Server, startServer } from '../support/launcher.mjs';
import { decode, decodeTagged, encode, FrameScanner, ReplyError, splitFrames } from '../support/resp.mjs';
import { until } from '../support/until.mjs';

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

describe('RESP', () => {
  // biome-ignore format: a table
  const FRAMES: [string, unknown, unknown][] = [
    ['+OK\r\n',                        'OK',                     '+OK'],
    ['-ERR no\r\n',                    new ReplyError('ERR no'), '-ERR no'],
    [':9007199254740993\r\n',          9007199254740993n,        ':9007199254740993'],
    ['$4\r\n\xff\r\n\0\r\n',           '\xff\r\n\0',             '$\xff\r\n\0'],
    ['$0\r\n\r\n',                     '',                       '$'],
    ['$-1\r\n',                        null,                     'nil'],
    ['*-1\r\n',                        null,                     '*-1'],
    ['*2\r\n*0\r\n_\r\n',              [[], null],               ['*', ['*'], '_']],
    ['%1\r\n#t\r\n,-inf\r\n',          [true, -Infinity],        ['%', '#t', ',-inf']],
    ['=6\r\ntxt:ab\r\n',               'ab',                     '=txt:ab'],
    ['|1\r\n+k\r\n+v\r\n:1\r\n',       1,                        ['|', '+k', '+v', ':1']],
  ];

  test.each(FRAMES)('%j is decoded, and FrameScanner finds its end byte by byte', (text, value, tagged) => {
    const frame = bytes(text);
    expect(decode(frame)).toEqual(value);
    expect(decodeTagged(frame)).toEqual(tagged);
    const scanner = new FrameScanner();
    expect([...frame].map((byte) => scanner.scan(Buffer.of(byte))).indexOf(1)).toBe(frame.length - 1);
    expect(splitFrames(bytes(`${text}$3\r\na`))).toEqual({ frames: [frame], rest: bytes('$3\r\na') });
  });

  test('splitFrames() and encode() throw on invalid input', () => {
    expect(() => splitFrames(bytes('HTTP/1.1 200\r\n'))).toThrow('Invalid RESP');
    expect(() => encode('€')).toThrow('Not a byte string');
  });
});

describe('Client', () => {
  let server: Server;
  beforeAll(async () => {
    server = await startServer();
  });
  afterAll(async () => {
    await server.stop();
    expect(existsSync(server.dir)).toBe(false);
  });

  test('concurrent calls get their own replies, and push messages are stored separately', async () => {
    const client = await server.connect();
    await client.call('HELLO', 3);
    client.send('SUBSCRIBE', 'c');
    const long = 'x'.repeat(1 << 20);
    expect(await Promise.all([client.call('ECHO', long), client.call('INCR', 'n')])).toEqual([long, 1]);
    expect(client.pushes.map(decode)).toEqual([['subscribe', 'c', 1]]);
    await expect(client.call('LPOP', 'n')).rejects.toThrow(/^WRONGTYPE/);
    expect(String(await client.inline('GET n\r\nPING'))).toBe('$1\r\n1\r\n+PONG\r\n');
  });

  test('a read rejects when the connection closes or times out', async () => {
    const client = await server.connect();
    await client.call('QUIT');
    await expect(client.read()).rejects.toThrow('The connection closed');
    const impatient = await server.connect({ timeoutMs: 1 });
    await expect(impatient.call('BLPOP', 'none', 0)).rejects.toThrow('No reply within 1 ms');
    await expect(Client.connect(await freePort())).rejects.toThrow('ECONNREFUSED');
  });

  test('a TLS client verifies the server certificate', async () => {
    const authority = makeAuthority('test', Date.now(), 2);
    const { certificate, key } = certify(authority, 'node', ['127.0.0.1'], Date.now(), 2);
    const port = await freePort();
    const mock = createTlsServer({ cert: certificate, key }, (socket) => socket.on('error', () => {}).end('+PONG\r\n'));
    await once(mock.listen(port, '127.0.0.1'), 'listening');
    onTestFinished(() => void mock.close());
    const client = await Client.connect({ port, tls: { ca: authority.certificate } });
    expect(await client.read()).toBe('PONG');
    await expect(Client.connect({ port, tls: {} })).rejects.toThrow(/certificate/);
  });
});

test('startServer() reports the output of a server that fails to start', async () => {
  await expect(startServer({ config: { nonsense: 1 } })).rejects.toThrow(/exit 1.*Bad directive/s);
});

describe('freePort', () => {
  test('skips ports reserved by another process and ports whose cluster bus port is in use', async () => {
    const ours = await Promise.all(Array.from({ length: 50 }, freePort));
    // The child goes round the whole range. Its first port is released on the way, but the bus port stays in use.
    const script = `
      const { freePort } = await import('${new URL('../support/ports.mjs', import.meta.url)}');
      const first = await freePort();
      (await import('node:net')).createServer().listen(first + 10000, '127.0.0.1').unref();
      console.log(first);
      for (let i = 0; i < 1300; i++) console.log(await freePort());`;
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script]);
    const [first, ...later] = stdout.split('\n').map(Number);
    const theirs = new Set(later);
    expect(theirs.has(first)).toBe(false);
    expect(theirs.size).toBeGreaterThan(100);
    expect(new Set(ours).size).toBe(50);
    expect(ours.filter((port) => theirs.has(port))).toEqual([]);
  });
});

test('until() returns the first truthy value, or rejects with a description of the state on timeout', async () => {
  let count = 0;
  expect(await until(() => ++count > 2 && count, { intervalMs: 0 })).toBe(3);
  await expect(until(() => false, { timeoutMs: 0, describe: () => 'still down' })).rejects.toThrow('still down');
});

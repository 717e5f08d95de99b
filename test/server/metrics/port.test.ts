/** The limits of the metrics port, on real sockets. */
import { once } from 'node:events';
import { connect, type Server, type Socket } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { openMetricsPort, pagesOf } from '../../../src/server/metrics/metrics-port.js';
import { freePort } from '../../support/launcher.mjs';

const get = (path: string) => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;

async function start() {
  const port = await freePort();
  const source = vi.fn(() => 'used_memory:1\r\n');
  const opened = (server: Server) => onTestFinished(() => void server.close());
  await openMetricsPort({ metricsPort: port, metricsBind: '127.0.0.1' }, source, { note: () => {}, opened });
  async function open(localAddress = '127.0.0.1') {
    const socket = connect({ port, host: '127.0.0.1', localAddress }).on('error', () => {});
    onTestFinished(() => void socket.destroy());
    await once(socket, 'connect');
    return socket;
  }
  return { source, open };
}

function responseTo(socket: Socket, request: string): Promise<string> {
  let text = '';
  socket.on('data', (bytes) => (text += bytes)).write(request);
  return new Promise((resolve) => {
    if (socket.destroyed) resolve(text);
    for (const event of ['end', 'close']) socket.on(event, () => resolve(text));
  });
}

test('only the first of many pipelined requests is served', async () => {
  const { source, open } = await start();
  const response = await responseTo(await open(), get('/metrics').repeat(2000));
  expect(response.match(/^HTTP.*/gm)).toEqual(['HTTP/1.1 200 OK']);
  expect(source).toHaveBeenCalledTimes(1);
});

test.each(['', 'GET /metr', get('/metrics')])(
  'a probe is served while 40 connections stay open after %j',
  async (sent) => {
    const { open } = await start();
    for (let i = 0; i < 40; i++) (await open()).write(sent);
    for (const path of ['/livez', '/readyz'])
      expect(await responseTo(await open(), get(path))).toMatch(/^HTTP.1.1 200/);
  },
);

test.runIf(process.platform === 'linux')('connections from another address do not displace a slow probe', async () => {
  const { open } = await start();
  const probe = await open();
  const first = (await open('127.0.0.2')).resume();
  for (let i = 0; i < 40; i++) await open('127.0.0.2');
  await expect.poll(() => first.destroyed).toBe(true);
  expect(await responseTo(probe, get('/readyz'))).toMatch(/^HTTP.1.1 200/);
});

test.each([
  ['HEAD /livez HTTP/1.1\r\n\r\n', /^HTTP.1.1 200 OK\r\n.*Content-Length: 3\r\n.*\r\n\r\n$/s],
  ['GET /livez HTTP/1.0\n\n', /\r\n\r\nok\n$/],
  ['GET http://localhost/livez?a HTTP/1.1\r\n\r\n', /\r\n\r\nok\n$/],
  ['PING\r\n\r\n', /^HTTP.1.1 400 /],
  [`GET /livez HTTP/1.1\r\nA: ${'a'.repeat(20_000)}`, /^HTTP.1.1 431 /],
])('a request gets the response that HTTP asks for (%#)', async (request, response) => {
  const { open } = await start();
  expect(await responseTo(await open(), request)).toMatch(response);
});

test('a flood of requests shares its pages, which are at most 50 ms old', async () => {
  let [now, builds] = [0, 0];
  const pageAt = pagesOf(
    () => `used_memory:${++builds}\r\n`,
    () => now,
  );
  for (let i = 0; i < 1000; i++) await pageAt('/metrics');
  expect(builds).toBe(20);
  now += 50;
  expect((await pageAt('/metrics'))[1]).toContain('redis_memory_used_bytes 21\n');
});

/** Tests that `afterSilence` counts data that arrived in time but was not read because the event loop was blocked. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { afterSilence } from '../../src/base/silence.js';
import { RealHost } from '../../src/server/real-host.js';

const host = new RealHost({ log: () => {} }, '');
const WAIT_MS = 5;

function beBusyFor(ms: number): void {
  const until = performance.now() + ms;
  while (performance.now() < until);
}

/** Blocks the event loop past the timeout, and returns the data received or 'silence'. */
async function waitFor(answer: string): Promise<string> {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const link = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const accepted = once(server, 'connection');
  await once(link, 'connect');
  const [peer] = await accepted;
  const end = await new Promise<string>((resolve) => {
    const timer = afterSilence(host, WAIT_MS, () => resolve('silence'));
    link.once('data', (bytes: Buffer) => {
      timer.cancel();
      resolve(bytes.toString());
    });
    if (answer !== '') peer.write(answer);
    beBusyFor(WAIT_MS * 4);
  });
  link.destroy();
  server.close();
  return end;
}

test('afterSilence() does not call its callback if data arrived while the event loop was blocked', async () => {
  for (let i = 0; i < 5; i++) expect(await waitFor('hello')).toBe('hello');
});

test('afterSilence() calls its callback if no data arrives before the timeout', async () => {
  expect(await waitFor('')).toBe('silence');
});

/** Tests outbound links with a source address that this host may not have. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { openLink, openPlaintext } from '../../src/server/net/bus-links.js';

/** An address reserved for documentation (RFC 5737). */
const MISSING = '192.0.2.1';

let server: Server;
let received: string;
let cameFrom: string | undefined;

beforeEach(async () => {
  received = '';
  server = createServer((socket) => {
    cameFrom = socket.remoteAddress;
    socket.on('data', (bytes) => {
      received += bytes.toString();
      if (received === 'hello') socket.end('bye');
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
});

afterEach(() => server.close());

/** Opens a link, writes to it immediately, and returns its events. */
async function visit(from: string | undefined, port = (server.address() as AddressInfo).port): Promise<string[]> {
  const history: string[] = [];
  await new Promise<void>((resolve) => {
    const events = {
      onUp: () => void history.push('up'),
      onBytes: (bytes: Uint8Array) => void history.push(Buffer.from(bytes).toString()),
      onDown: (reason: string) => {
        history.push(`down ${reason}`.trim());
        resolve();
      },
    };
    const address = { host: '127.0.0.1', port, ...(from === undefined ? {} : { from }) };
    const missed = (source: string, reason: string) => void history.push(`not from ${source}: ${reason}`);
    const link = openLink(address, events, openPlaintext, missed);
    link.write(Buffer.from('hel'));
    link.cork();
    link.write(Buffer.from('l'));
    link.cork();
    link.write(Buffer.from('o'));
  });
  return history;
}

test.each([
  [undefined, []],
  ['127.0.0.1', []],
  [MISSING, [`not from ${MISSING}: Cannot assign requested address`]],
  ['a.name', ['not from a.name: not an IP address']],
])(
  'a link with source address %s connects and delivers data that was written while it was connecting',
  async (from, calls) => {
    expect(await visit(from)).toEqual([...calls, 'up', 'bye', 'down']);
    expect([received, cameFrom]).toEqual(['hello', '127.0.0.1']);
  },
);

test.runIf(process.platform === 'linux')('a link ignores a source address of the wrong IP family', async () => {
  expect(await visit('::1')).toEqual(['not from ::1: Invalid argument', 'up', 'bye', 'down']);
});

test('if the retry without a source address also fails, the link reports the connect error', async () => {
  const { port } = server.address() as AddressInfo;
  server.close();
  const calls = `not from ${MISSING}: Cannot assign requested address`;
  expect(await visit(MISSING, port)).toEqual([calls, 'down Connection refused']);
});

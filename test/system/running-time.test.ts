/** A pause of the tool's own process must not count against a server. Blocking the thread looks like SIGSTOP. */
import { afterEach, expect, test } from 'vitest';
import { Connection } from '../../src/client/connection.js';
import { until, within } from '../../src/system/wait.js';
import { closeServers, serve } from '../support/mock-server.js';

afterEach(closeServers);

const LIMIT_MS = 1500;

test('no timeout expires during a pause of the process, and each still expires afterwards', async () => {
  const address = await serve((request) => '+PONG\r\n'.repeat(request.split('PING').length - 1));
  const open = (): Promise<Connection> =>
    Connection.open(address, null, {
      silenceMs: LIMIT_MS,
      connectTimeoutMs: LIMIT_MS,
      prepare: (one) => one.ask('PING'),
    });
  const connection = await open();
  let polls = 0;
  const waits = Promise.all([
    connection.text('PING'),
    open().then((other) => other.close()),
    within(LIMIT_MS, connection.text('PING')),
    until(async () => (++polls === 3 ? 'found' : null), { everyMs: 1, atMostMs: LIMIT_MS }),
  ]);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, LIMIT_MS + 100);
  expect(await waits).toEqual(['PONG', undefined, 'PONG', 'found']);
  await expect(connection.ask('ECHO')).rejects.toThrow('no reply for 1.5 seconds');
});

/** A suspended server accepts connections and never replies. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { inspectAll } from '../../../src/admin/doctor/inspect.js';
import { SILENT } from '../../../src/client/access.js';

test('doctor does not probe a silent server for TLS', { timeout: 30_000 }, async () => {
  let connections = 0;
  const server = createServer((socket) => {
    connections++;
    socket.on('error', () => {}).resume();
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const [report] = await inspectAll([{ address, key: { user: null, password: 'x', tls: null } }]);
  expect([report?.access, connections]).toEqual([SILENT, 1]);
});

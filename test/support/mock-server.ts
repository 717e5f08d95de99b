/** A minimal in-process TCP server for tests. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import type { Address } from '../../src/parsers/address.js';

const servers = new Set<Server>();

/** Starts a server that replies to each chunk with the result of `answer`. A null result closes the connection. */
export async function serve(answer: (request: string) => string | null): Promise<Address> {
  const server = createServer((socket) => {
    socket.on('data', (bytes) => {
      const reply = answer(bytes.toString('latin1'));
      if (reply === null) socket.destroy();
      else socket.write(reply, 'latin1');
    });
    socket.on('error', () => {});
  });
  servers.add(server);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  return { host: '127.0.0.1', port: typeof address === 'object' && address ? address.port : 0 };
}

/** Stops all servers from listening before it returns. */
export function closeServers(): void {
  for (const server of servers) server.close();
  servers.clear();
}

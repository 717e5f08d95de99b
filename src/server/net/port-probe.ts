/** Tests whether a port is free by briefly listening on it. Another process can still take it afterwards. */
import { createServer } from 'node:net';

/**
 * Returns false if the port is in use or permission is denied. If the address does not exist, as on a host without
 * IPv6, the port is considered free.
 */
export function couldListen(port: number, host: string): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) => {
      resolve(error.code !== 'EADDRINUSE' && error.code !== 'EACCES');
    });
    server.listen({ port, host, exclusive: true }, () => server.close(() => resolve(true)));
  });
}

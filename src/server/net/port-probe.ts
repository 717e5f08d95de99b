/** Tests whether a port is free by briefly listening on it. Another process can still take it afterwards. */
import { createServer } from 'node:net';

/**
 * Returns true unless the port is in use or forbidden. An address that does not exist, as on a host without IPv6,
 * counts as free.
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

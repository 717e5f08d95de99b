/** Finds out whether the peer of a new connection is a Redis server, without a login. */
import type { Socket } from 'node:net';

const REPLY_TIMEOUT_MS = 3000;
const REDIS_REPLY = /^(\+PONG|-(NOAUTH|NOPERM|LOADING|BUSY|MASTERDOWN|MISCONF|DENIED|ERR) )/;

/** Closes the socket afterwards. */
export function answersPing(socket: Socket): Promise<boolean> {
  socket.setTimeout(REPLY_TIMEOUT_MS).write('PING\r\n');
  return new Promise<boolean>((resolve) => {
    socket.once('data', (bytes) => resolve(REDIS_REPLY.test(bytes.toString('latin1'))));
    for (const event of ['error', 'timeout', 'close']) socket.on(event, () => resolve(false));
  }).finally(() => socket.destroy());
}

/** Finds a Redis server that already listens where this one was meant to. TLS ports are not tried. */
import { connect, isIP, type NetConnectOpts } from 'node:net';
import { decodeText } from '../../base/text.js';
import type { Config } from '../../node/config/config.js';

const REPLY_TIMEOUT_MS = 3000;
const REDIS_REPLY = /^(\+PONG|-(NOAUTH|NOPERM|LOADING|BUSY|MASTERDOWN|MISCONF|DENIED|ERR) )/;
const LOOPBACK: Readonly<Record<string, string>> = {
  '*': '127.0.0.1',
  '0.0.0.0': '127.0.0.1',
  '::*': '::1',
  '::': '::1',
};

/** Returns its port or socket for a message, or null. */
export async function findRunningServer({ port, bind, unixsocket }: Config): Promise<string | null> {
  if (port === 0)
    return unixsocket !== '' && (await answers({ path: decodeText(unixsocket) })) ? 'the Unix socket' : null;
  for (const entry of bind) {
    const name = entry.replace(/^-/, '');
    const host = LOOPBACK[name] ?? name;
    // With `localAddress`, the attempt fails for an address of another machine.
    if (await answers({ host, port, ...(isIP(host) !== 0 && { localAddress: host }) })) return `port ${port}`;
  }
  return null;
}

function answers(target: NetConnectOpts): Promise<boolean> {
  const socket = connect({ ...target, timeout: REPLY_TIMEOUT_MS });
  socket.write('PING\r\n');
  return new Promise<boolean>((resolve) => {
    socket.once('data', (bytes) => resolve(REDIS_REPLY.test(bytes.toString('latin1'))));
    for (const event of ['error', 'timeout', 'close']) socket.on(event, () => resolve(false));
  }).finally(() => socket.destroy());
}

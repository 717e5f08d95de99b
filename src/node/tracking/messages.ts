/**
 * Messages to clients that keep copies of keys: a push in RESP3, or a message on a channel.
 *
 *   RESP3   >2 invalidate           ┌ *1 user:1        keys that have changed
 *   RESP2   *3 message __redis__: ──┤
 *           invalidate              └ $-1 or _         all keys: nothing is left of a database
 */

const PUSH = Buffer.from('>2\r\n$10\r\ninvalidate\r\n');
const ON_CHANNEL = Buffer.from('*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n');

const ALL_KEYS = [Buffer.from('$-1\r\n'), Buffer.from('_\r\n')] as const;

/** The word for all keys, in the protocol of the client that keeps them: as in Redis, whoever is told. */
export function allKeys(resp: number): Buffer {
  return ALL_KEYS[resp === 3 ? 1 : 0];
}

export function invalidation(what: Buffer, resp: number): Buffer {
  return Buffer.concat([resp === 3 ? PUSH : ON_CHANNEL, what]);
}

/** Tells a client that another one, which was to hear in its place, is gone. */
export function brokenRedirect(id: number): Buffer {
  return Buffer.from(`>2\r\n$21\r\ntracking-redir-broken\r\n:${id}\r\n`);
}

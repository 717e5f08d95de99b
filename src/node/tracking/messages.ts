/**
 * Encodes invalidation messages: a push in RESP3, or a Pub/Sub message in RESP2.
 *
 *   RESP3   >2 invalidate                    ─┬─ *1 user:1    the modified keys
 *   RESP2   *3 message __redis__:invalidate  ─┴─ $-1 or _     all keys, after a flush
 */

const PUSH = Buffer.from('>2\r\n$10\r\ninvalidate\r\n');
const ON_CHANNEL = Buffer.from('*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n');

const ALL_KEYS = [Buffer.from('$-1\r\n'), Buffer.from('_\r\n')] as const;

/**
 * Returns the null reply that means "all keys". As in Redis, it is encoded in the protocol of the tracking client, even
 * if the message is redirected to another client.
 */
export function allKeys(resp: number): Buffer {
  return ALL_KEYS[resp === 3 ? 1 : 0];
}

export function invalidation(what: Buffer, resp: number): Buffer {
  return Buffer.concat([resp === 3 ? PUSH : ON_CHANNEL, what]);
}

/** Returns the push message that tells a client that its REDIRECT target has disconnected. */
export function brokenRedirect(id: number): Buffer {
  return Buffer.from(`>2\r\n$21\r\ntracking-redir-broken\r\n:${id}\r\n`);
}

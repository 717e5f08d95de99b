/**
 * A client blocked on one command, here WAIT. Requests that it sends in the meantime run after the reply, and the
 * blocking command does not run again.
 */
import { expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';

const WAIT = '*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$3\r\n100\r\n';
const INCR = '*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n';

/** Sends the chunks one by one. Returns the replies before and after the timeout, separated by `|`. */
function repliesTo(...chunks: readonly string[]): string {
  const server = new TestNode();
  const client = server.connect();
  for (const chunk of chunks) client.send(Buffer.from(chunk));
  const before = client.take();
  server.advance(200);
  return `${before}|${client.take()}`.replaceAll('\r\n', ' ');
}

test.each<[string, readonly string[], string]>([
  ['no other request', [WAIT], '|:0 '],
  ['a request before it', [INCR + WAIT], ':1 |:0 '],
  ['a request after it in the same socket read', [WAIT + INCR], '|:0 :1 '],
  ['requests in later socket reads', [WAIT, INCR, INCR], '|:0 :1 :2 '],
  ['a request split across two socket reads', [WAIT + INCR.slice(0, 9), INCR.slice(9)], '|:0 :1 '],
  ['a request split across two later socket reads', [WAIT, INCR.slice(0, 9), INCR.slice(9) + INCR], '|:0 :1 :2 '],
  ['a second WAIT', [WAIT + WAIT + INCR], '|:0 :0 :1 '],
  ['inline requests', ['WAIT 1 100\r\nINCR n\r\n', 'INCR n\r\n'], '|:0 :1 :2 '],
  [
    '40 requests after it',
    [WAIT + INCR.repeat(40)],
    `|:0 ${Array.from({ length: 40 }, (_, i) => `:${i + 1} `).join('')}`,
  ],
  [
    '31 requests before it',
    [INCR.repeat(31) + WAIT + INCR],
    `${Array.from({ length: 31 }, (_, i) => `:${i + 1} `).join('')}|:0 :32 `,
  ],
  ['a request before it and an inline one after it', [`${INCR + WAIT}PING\r\n`], ':1 |:0 +PONG '],
])('replies stay in order when a blocking WAIT is sent with %s', (_, chunks, expected) =>
  expect(repliesTo(...chunks)).toBe(expected),
);

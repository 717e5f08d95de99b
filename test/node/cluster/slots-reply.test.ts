/** CLUSTER SLOTS repeats its previous reply only while that still applies. */
import { expect, test } from 'vitest';
import { TestNetwork } from '../../support/test-network.js';

test.each([
  ['CLUSTER DELSLOTS 9', ':0\r\n:8\r\n'],
  ['CONFIG SET cluster-preferred-endpoint-type unknown-endpoint', '$-1\r\n'],
  ['CONFIG SET cluster-announce-port 7777', ':7777\r\n'],
  ['HELLO 3', '%0\r\n'],
])('CLUSTER SLOTS shows the effect of %s at once', (change, expected) => {
  const client = new TestNetwork(1, 1).node(0).connect();
  client.cmd('CLUSTER ADDSLOTSRANGE 0 9');
  const before = client.cmd('CLUSTER SLOTS');
  expect(before).not.toContain(expected);
  expect(client.cmd('CLUSTER SLOTS')).toBe(before);
  client.cmd(change);
  expect(client.cmd('CLUSTER SLOTS')).toContain(expected);
});

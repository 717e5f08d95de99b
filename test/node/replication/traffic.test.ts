import { expect, test } from 'vitest';
import { pair } from '../../support/replication.js';
import type { PeerNode } from '../../support/test-network.js';

const counter = (node: PeerNode, name: string): number =>
  Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(node.run('INFO', 'stats'))?.[1]);

test('total_net_input_bytes and total_net_output_bytes include the replication stream, as in Redis 7.0.15', () => {
  const { all, primary, replica } = pair();
  const size = 100_000;
  primary.run('SET', 'k', 'x'.repeat(size));
  all.advance(50);
  expect(counter(primary, 'total_net_output_bytes')).toBeGreaterThan(size);
  expect(counter(replica, 'total_net_input_bytes')).toBeGreaterThan(size);
});

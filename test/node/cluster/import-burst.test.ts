/** A script runs its next `redis-cli --cluster` command at once, and that command refuses nodes that disagree. */

import { expect, test } from 'vitest';
import { TestNetwork } from '../../support/test-network.js';

test('all nodes learn of the last imported slots when the tool disconnects, before the next tick', () => {
  const sim = new TestNetwork(3, 1);
  const [source, target, third] = [0, 1, 2].map((i) => sim.node(i));
  for (const port of ['7001', '7002']) source.run('CLUSTER', 'MEET', '127.0.0.1', port);
  source.run('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
  sim.advance(20_000);
  const [sourceId, targetId] = [source, target].map((node) => node.text('CLUSTER', 'MYID'));
  const tool = target.connect();
  const knownToThird = () => new RegExp(`${targetId} .* 0-(\\d+)`).exec(third.text('CLUSTER', 'NODES'))?.[1];
  const importSlots = (from: number, to: number) => {
    tool.run('MULTI'); // its reply does not wait for a background fsync, so no time passes
    for (let slot = from; slot <= to; slot++) {
      tool.run('CLUSTER', 'SETSLOT', String(slot), 'IMPORTING', sourceId);
      tool.run('CLUSTER', 'SETSLOT', String(slot), 'NODE', targetId);
    }
    tool.run('EXEC');
  };
  const { view } = target.node.membership.cluster;
  importSlots(0, 9);
  const ticks = view.tickCount + 1;
  while (view.tickCount < ticks) sim.advance(1);
  importSlots(10, 19);
  sim.advance(40);
  expect(knownToThird()).toBe('9');
  tool.close();
  target.host.finishIteration();
  sim.advance(40);
  expect([knownToThird(), view.tickCount]).toEqual(['19', ticks]);
});

/** What the watchers see of the commands that arrive over the simulated network. */
import { expect, test } from 'vitest';
import { SimConnection } from '../../../src/sim/clients/connection.js';
import { run, smallCluster } from '../small-cluster.js';

function watched() {
  const { sim, machines } = smallCluster(0);
  const machine = machines[0]!;
  const changes: number[] = [];
  sim.watchers.push({ served: (_machine, _node, _end, count) => void changes.push(count) });
  const connection = new SimConnection(sim.network, machines[1]!.instance!, machine.address, machine.port, () => {});
  const send = (...lines: string[]): void => {
    for (const line of lines) connection.send(line.split(' '), null, () => {});
    sim.pass(100);
  };
  return { machine, changes, send };
}

test('watchers do not see a write that the node refuses', () => {
  const { changes, send } = watched();
  send('SET a 1'); // MOVED
  expect(changes).toEqual([]);
});

test('watchers see each postponed write once, with its own changes', () => {
  const { machine, changes, send } = watched();
  run(machine, 'CLIENT PAUSE 10000 WRITE');
  send('SET b 1', 'MSET {b}1 1 {b}2 2');
  expect(changes).toEqual([]);
  run(machine, 'CLIENT UNPAUSE');
  send();
  expect(changes).toEqual([1, 2]);
});

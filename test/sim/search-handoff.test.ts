/** A query lists the keys of open slots before it asks for them, and an atomic migration goes on in between. */
import { expect, test } from 'vitest';
import { Requester } from '../../src/sim/clients/requester.js';
import { idOf, run, smallCluster } from './small-cluster.js';

const DOCUMENTS = 5;

test('each document counts once while its slot moves atomically and a third node has it marked as importing', () => {
  const { sim, machines, until } = smallCluster(0, 'compat redis-8', 'loadmodule redisearch.so');
  const [first, second, bystander] = machines;
  const client = new Requester(sim, 'reader', '10.0.9.31');
  let isCreated = false;
  client.send(first, ['FT.CREATE docs SCHEMA t TEXT'.split(' ')], () => (isCreated = true));
  until(() => isCreated);
  for (let i = 0; i < DOCUMENTS; i++) run(first, `HSET {b}${i} t red`);
  run(bystander, `CLUSTER SETSLOT 3300 IMPORTING ${idOf(first)}`);
  until(() => bystander.node.membership.cluster.moves.importingFrom(3300) !== null);
  for (const { name } of [first, second]) sim.network.delay(bystander.name, name, 10);

  const totals = new Set();
  const query = () =>
    client.send(bystander, ['FT.SEARCH docs * LIMIT 0 0'.split(' ')], (reply) => {
      totals.add(Array.isArray(reply) ? reply[0] : String(reply));
      query();
    });
  query();
  for (let round = 0; round < 30; round++) {
    const target = round % 2 === 0 ? second : first;
    run(target, 'CLUSTER MIGRATION IMPORT 3300 3300');
    until(() => target.node.clusterApi.slots.isMine(3300) && target.node.engine.importing === null);
    sim.pass(100 + round);
  }
  expect([...totals]).toEqual([DOCUMENTS]);
});

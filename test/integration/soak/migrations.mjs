/**
 * Slot migrations that a fault may interrupt. `start` may fail at any step. `finish` runs after the fault, and does
 * what an operator would do next.
 */
import { expect } from '../../support/checks.mjs';
import { moveKeys, moveSlot } from '../../support/cluster.mjs';
import { pairsOf } from '../../conformance/cluster/modern/mixed-cluster.mjs';
import { ownerOf, rolesOf } from './state.mjs';

export const KEY_BY_KEY = {
  name: 'key by key',
  start: ({ slot, source, target }) => moveSlot(slot, source, target),

  /** Gathers the keys at the owner and closes the slot, as `redis-cli --cluster fix` does. */
  async finish(nodes, { slot }) {
    const roles = await rolesOf(nodes);
    const primaries = roles.filter(({ primary }) => primary === null).map(({ node }) => node);
    expect(primaries.length === nodes.length / 2, 'a failover is in progress');
    expect(roles.filter(({ owns }) => owns(slot)).length <= 1, `slot ${slot} has two owners`);
    // If the target fails before its replica has seen the claim, the source has given the slot to nobody.
    const owner = ownerOf(roles, slot) ?? primaries[0];
    await owner.call('CLUSTER', 'SETSLOT', slot, 'NODE', owner.id);
    await owner.call('CLUSTER', 'SETSLOT', slot, 'STABLE');
    for (const node of primaries.filter((each) => each !== owner)) {
      // Redis 8 hides the keys of another node's slot unless it is importing.
      await node.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', owner.id);
      await moveKeys(slot, node, owner, ['REPLACE']);
      await node.call('CLUSTER', 'SETSLOT', slot, 'STABLE');
    }
    for (const node of nodes) {
      const range = (await node.call('CLUSTER', 'SLOTS')).find(([from, to]) => from <= slot && slot <= to);
      const agrees = range?.[2][2] === owner.id;
      if (!agrees) await owner.call('CLUSTER', 'BUMPEPOCH');
      expect(agrees, `${node.name} does not see ${owner.name} as the owner of slot ${slot}`);
    }
  },
};

async function expectNoJobs(nodes, status) {
  for (const node of nodes)
    for (const job of (await node.call('CLUSTER', ...status)).map(pairsOf))
      expect(/^(success|completed|failed|cancell?ed)$/.test(job.state), `${node.name} runs ${JSON.stringify(job)}`);
}

/** By profile. An atomic migration must end in a consistent state without a repair. */
export const ATOMIC = {
  'valkey-9': {
    name: 'atomically',
    start: ({ slot, source, target }) =>
      source.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', target.id),
    finish: (nodes) => expectNoJobs(nodes, ['GETSLOTMIGRATIONS']),
  },
  'redis-8': {
    name: 'atomically',
    start: ({ slot, target }) => target.call('CLUSTER', 'MIGRATION', 'IMPORT', slot, slot),
    async finish(nodes, { target }) {
      await expectNoJobs(nodes, ['MIGRATION', 'STATUS', 'ALL']);
      // The target would try a failed import again during a later round.
      await target.client.tryCall('CLUSTER', 'MIGRATION', 'CANCEL', 'ALL');
    },
  },
};

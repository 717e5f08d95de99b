/** Builds a large cluster from saved configurations, so that no handshakes are needed. */

import type { NodeId, SavedCluster, SavedNode } from '../../../src/gossip/node-table.js';
import { SLOT_COUNT } from '../../../src/slots/slot-set.js';
import { idOf } from './lone-node.js';
import { GossipSim } from './gossip-sim.js';

const FIRST_PRIMARY = 2000;
const FIRST_REPLICA = 4000;

export interface BigCluster {
  sim: GossipSim;
  primaries: number[];
  replicas: number[];
}

/** Creates `shards` primaries on ports from 2000, each with one replica on a port from 4000. */
export function bigCluster(seed: number, shards: number, nodeTimeoutMs: number): BigCluster {
  const sim = new GossipSim(seed, { nodeTimeoutMs });
  const primaries = Array.from({ length: shards }, (_, i) => FIRST_PRIMARY + i);
  const replicas = primaries.map((_, i) => FIRST_REPLICA + i);
  const all = [...primaries, ...replicas];
  for (const me of all) sim.addSaved(me, savedClusterOf(me, primaries, replicas));
  return { sim, primaries, replicas };
}

function savedClusterOf(me: number, primaries: number[], replicas: number[]): SavedCluster {
  const share = SLOT_COUNT / primaries.length;
  const slotsOf = (i: number) => [{ from: Math.floor(i * share), to: Math.floor((i + 1) * share) - 1 }];
  const nodes = [
    ...primaries.map((port, i) => saved(port, me, { slots: slotsOf(i), configEpoch: i + 1, primaryId: null })),
    ...replicas.map((port, i) => saved(port, me, { slots: [], configEpoch: i + 1, primaryId: idOf(primaries[i]!) })),
  ];
  return { nodes, currentEpoch: primaries.length, lastVoteEpoch: 0, migrating: [], importing: [] };
}

type Part = Pick<SavedNode, 'slots' | 'configEpoch'> & { primaryId: NodeId | null };

function saved(port: number, me: number, part: Part): SavedNode {
  return {
    id: idOf(port),
    myself: port === me,
    address: { ip: '127.0.0.1', port, busPort: port + 10000, plainPort: 0 },
    hostname: '',
    role: part.primaryId === null ? 'primary' : 'replica',
    health: 'ok',
    noAddress: false,
    noFailover: false,
    pingSentMs: 0,
    pongReceivedMs: 0,
    connected: true,
    ...part,
  };
}

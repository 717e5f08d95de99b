/** Waits until clients can find the replicas of a local cluster. */
import { announcementsFor, unlistedReplicasIn } from '../../client/listed-replicas.js';
import type { Connection } from '../net/connection.js';
import { parseView } from '../topology.js';
import { until } from '../wait.js';
import { BUS_OFFSET, LOCALHOST } from './ports.js';

/** The cluster serves all slots in the meantime, so a long synchronization must not delay its user for long. */
const POLLING = { everyMs: 30, atMostMs: 10_000 };

interface Target {
  readonly port: number;
  readonly connection: Connection;
}

/** Returns false if a replica is still missing from a node's CLUSTER SLOTS. */
export async function untilReplicasListed(nodes: readonly Target[]): Promise<boolean> {
  const isListed = await until(async () => {
    const announcements = announcementsFor(await Promise.all(nodes.map(viewerOf)));
    for (const [{ connection }, args] of announcements) await connection.ask(...args);
    return announcements.length === 0 || null;
  }, POLLING);
  return isListed !== null;
}

async function viewerOf({ port, connection }: Target) {
  const { viewer: id, lines } = parseView(await connection.text('CLUSTER', 'NODES'));
  const unlistedReplicas = unlistedReplicasIn(lines, await connection.ask('CLUSTER', 'SLOTS'));
  const primaryId = lines.get(id)?.primaryId ?? null;
  return { id, primaryId, host: LOCALHOST, port, busPort: port + BUS_OFFSET, unlistedReplicas, connection };
}

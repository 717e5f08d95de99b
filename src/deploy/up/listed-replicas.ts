/** Waits until clients can find the replicas of a cluster. */
import { announcementsFor, unlistedReplicasIn } from '../../parsers/listed-replicas.js';
import { clockOf } from '../../client/client-host.js';
import type { Connection } from '../../client/connection.js';
import { parseView } from '../../parsers/topology.js';
import { until, within } from '../../system/wait.js';

/** The cluster serves all slots in the meantime, so a long synchronization must not delay its user for long. */
const POLLING = { everyMs: 30, atMostMs: 10_000 };

interface Target {
  readonly connection: Connection;
}

/** Returns false if a replica is still missing from a node's CLUSTER SLOTS. It may leave handshakes in progress. */
export async function untilReplicasListed(nodes: readonly Target[]): Promise<boolean> {
  const announce = async (): Promise<true | null> => {
    const viewers = await viewersOf(nodes);
    // An announcement displaces a link, so a node without links may be waiting for the next one.
    if (announcementsFor(viewers).length === 0) return true;
    const announcements = announcementsFor(viewers, (from, to) => from === to || to.isLinked);
    for (const [{ connection }, args] of announcements) await connection.ask(...args);
    return null;
  };
  const clock = clockOf(nodes[0]?.connection.host);
  return (await until(() => within(POLLING.atMostMs, announce()), { ...POLLING, clock })) !== null;
}

async function viewersOf(nodes: readonly Target[]) {
  const views = await Promise.all(nodes.map(readView));
  return views.flatMap(({ id, lines, unlistedReplicas, connection }) => {
    // A linked peer knows the address that works between the nodes. Behind NAT, this program uses another.
    const seen = views.find((peer) => peer.id !== id && peer.lines.get(id)?.linked)?.lines.get(id);
    const own = lines.get(id);
    if (!own) return [];
    return [{ ...(seen ?? own), primaryId: own.primaryId, isLinked: seen !== undefined, unlistedReplicas, connection }];
  });
}

async function readView({ connection }: Target) {
  const { viewer: id, lines } = parseView(await connection.text('CLUSTER', 'NODES'));
  const unlistedReplicas = unlistedReplicasIn(lines, await connection.ask('CLUSTER', 'SLOTS'));
  return { id, lines, unlistedReplicas, connection };
}

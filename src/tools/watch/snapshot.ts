/**
 * Builds a snapshot of a live cluster from one round of polls.
 *
 * Each node is shown as it reports itself. A node that times out keeps its previous state, and a node that denies
 * access is shown as the other nodes see it.
 */
import type { NodeLine } from '../../client/cluster-nodes.js';
import { count, field } from '../../client/info.js';
import type { NodeSnapshot } from '../../sim/playback/types.js';
import { electionIn, reasonIn } from './explained.js';
import type { NodePoller, NodeState } from './node-poller.js';
import type { NameOf } from './names.js';

/**
 * Clock offsets are rounded to a multiple of this value. Smaller offsets cannot be distinguished from network latency.
 */
const CLOCK_GRAIN_MS = 500;

export function buildSnapshot(
  pollers: readonly NodePoller[],
  before: readonly NodeSnapshot[],
  nameOf: NameOf,
): NodeSnapshot[] {
  return pollers.flatMap(({ id, result }) => {
    if (id === null) return [];
    if (result.kind === 'told') return [fromOwnState(result, nameOf)];
    const earlier = before.find((node) => node.id === id);
    if (result.kind === 'gone') return [{ ...EMPTY_NODE, id, name: nameOf(id), life: 'dead' } as const];
    if (result.kind === 'silent') return [{ ...EMPTY_NODE, ...earlier, id, name: nameOf(id), life: 'paused' } as const];
    const line = pollers.map((other) => lineOf(other, id)).find((one) => one !== null);
    return line ? [fromNodeLine(line, nameOf)] : [];
  });
}

const EMPTY_NODE: Omit<NodeSnapshot, 'id' | 'name' | 'life'> = {
  role: null,
  primary: null,
  state: 'fail',
  why: null,
  currentEpoch: 0,
  configEpoch: 0,
  slots: [],
  offset: 0,
  keys: 0,
  knows: [],
  suspects: [],
  failed: [],
  election: null,
  clockErrorMs: 0,
  diskIsFull: false,
};

function lineOf({ result }: NodePoller, id: string): NodeLine | null {
  return (result.kind === 'told' && result.view.lines.get(id)) || null;
}

function fromNodeLine(line: NodeLine, nameOf: NameOf): NodeSnapshot {
  return {
    ...EMPTY_NODE,
    id: line.id,
    name: nameOf(line.id),
    life: line.flags.includes('fail') ? 'dead' : 'runs',
    role: line.role,
    primary: line.primaryId && nameOf(line.primaryId),
    state: 'ok',
    configEpoch: line.configEpoch,
    slots: line.slots.map(({ from, to }) => [from, to]),
  };
}

function fromOwnState({ view, cluster, info, aheadMs, explained }: NodeState, nameOf: NameOf): NodeSnapshot {
  const others = [...view.lines.values()].filter(({ id }) => id !== view.viewer);
  const named = (flag: string) => others.filter(({ flags }) => flags.includes(flag)).map(({ id }) => nameOf(id));
  const me = view.lines.get(view.viewer) as NodeLine;
  const isServing = field(cluster, 'cluster_state') === 'ok';
  return {
    ...fromNodeLine(me, nameOf),
    life: 'runs',
    state: isServing ? 'ok' : 'fail',
    why: isServing ? null : (reasonIn(explained, nameOf) ?? reasonOf(cluster)),
    currentEpoch: count(cluster, 'cluster_current_epoch'),
    configEpoch: count(cluster, 'cluster_my_epoch'),
    offset: count(info, 'master_repl_offset'),
    keys: Number(/keys=(\d+)/.exec(field(info, 'db0'))?.[1] ?? 0),
    knows: others.filter(({ flags }) => !flags.includes('handshake')).map(({ id }) => nameOf(id)),
    suspects: named('fail?'),
    failed: named('fail'),
    election: electionIn(explained),
    clockErrorMs: Math.round(aheadMs / CLOCK_GRAIN_MS) * CLOCK_GRAIN_MS,
    diskIsFull: ['aof_last_write_status', 'rdb_last_bgsave_status'].some((name) => field(info, name) === 'err'),
  };
}

/** Derives the reason for CLUSTERDOWN from CLUSTER INFO, for servers without CLUSTER EXPLAIN. */
function reasonOf(cluster: NodeState['cluster']): string {
  const [assigned, failed] = [count(cluster, 'cluster_slots_assigned'), count(cluster, 'cluster_slots_fail')];
  if (assigned < 16_384) return `${16_384 - assigned} slots have no owner`;
  return failed > 0 ? `the owner of ${failed} slots has failed` : 'it cannot reach a majority or has just restarted';
}

/**
 * Ends the wait for a node that is frozen. Its connection would time out only after a minute or more, and by then its
 * replica has long served the slots without their marks.
 */
import { fieldOf } from '../parsers/info.js';
import { replicasOf } from './operations.js';
import { isReachable, type ReachableNode, type Survey, withInterval } from './survey.js';

const CHECK_MS = 250;
/** How long a primary may owe a reply before its replicas are asked whether one has replaced it. */
const SUSPECT_MS = 1000;
/** How long a node may owe a reply after the stop signal. */
const STOPPING_MS = 3000;

export function withWatchdog<T>(survey: Survey, work: () => Promise<T>): Promise<T> {
  const nodes = survey.nodes.filter(isReachable);
  const closeIfReplaced = async (node: ReachableNode, replica: ReachableNode): Promise<void> => {
    const info = await replica.connection.ask('INFO', 'replication').catch(() => '');
    if (fieldOf(String(info), 'role') === 'master' && node.connection.silentMs >= SUSPECT_MS)
      node.connection.close(`no reply, and ${replica.member.name} has replaced it`);
  };
  return withInterval(nodes[0]?.connection, CHECK_MS, work, () => {
    for (const node of nodes.filter(({ connection }) => connection.silentMs >= SUSPECT_MS)) {
      if (node.signal?.aborted && node.connection.silentMs >= STOPPING_MS)
        node.connection.close('interrupted while waiting for its reply');
      for (const replica of replicasOf(survey, node))
        if (replica.connection.unanswered.commands === 0) void closeIfReplaced(node, replica);
    }
  });
}

/** Finds the nodes that must be promoted to give each shard its first primary again. */
import { primariesOf, replicasOf, send, waitUntil } from '../operations.js';
import { isReachable, type LocalTarget, type ReachableNode, type Survey, withSurvey } from '../survey.js';
import { fieldOf } from '../../parsers/info.js';
import { PRIMARY_NAME, sentinelsOf, whenMonitoring } from '../../deploy/up/sentinels.js';
import type { Progress } from '../../deploy/up/manager.js';
import { UserError } from '../../system/user-error.js';
import { discoverNodes } from '../../deploy/running/discovery.js';
import { readViews } from '../../deploy/running/sentinel-views.js';

/** A shard's first primary is its oldest member. Returns those that are replicas now. */
export function displacedPrimaries(survey: Survey, { description }: LocalTarget): ReachableNode[] {
  const names = description.members.map(({ name }) => name);
  return primariesOf(survey).flatMap((primary) => {
    const shard = [primary, ...replicasOf(survey, primary)];
    const [oldest = primary] = names.flatMap((name) => shard.filter(({ member }) => member.name === name));
    return oldest === primary ? [] : oldest;
  });
}

/** Sentinels undo any other change of the primary. They choose the replica with the lowest priority. */
export async function promoteThroughSentinels(target: LocalTarget, name: string, progress: Progress): Promise<void> {
  const { dir, description } = target;
  const found = await discoverNodes(dir, { ...description, members: sentinelsOf(description) });
  const sentinels = found.flatMap(({ member, connection }) => (connection ? { ...member, member, connection } : []));
  try {
    const [leader] = sentinels;
    if (leader === undefined) throw new UserError('No sentinel is running');
    await withSurvey(target, async (survey) => {
      const chosen = survey.nodes.filter(isReachable).find(({ member }) => member.name === name)!;
      const priority = fieldOf(chosen.info, 'slave_priority');
      await send(chosen, 'CONFIG', 'SET', 'replica-priority', '1');
      try {
        // A sentinel reads the priorities only every ten seconds.
        await waitUntil(leader, 'the sentinels to see the priority', async () => {
          const replicas = (await readViews(leader.connection)).flatMap((view) => view.replicas);
          const own = replicas.find((one) => one.get('port') === String(chosen.member.port));
          return own?.get('slave-priority') === '1' ? [] : [`${leader.name} has not read it`];
        });
        await send(leader, 'SENTINEL', 'FAILOVER', PRIMARY_NAME);
        for (const sentinel of sentinels)
          await waitUntil(sentinel, `the sentinels to promote ${name}`, async () => {
            const [view] = await readViews(sentinel.connection);
            return view?.primary.get('port') === String(chosen.member.port) ? [] : [`${sentinel.name} has not`];
          });
      } finally {
        await withSurvey(target, (again) => restorePriority(again, name, priority));
      }
    });
    await whenMonitoring(sentinels, description, progress);
  } finally {
    for (const { connection } of sentinels) connection.close();
  }
}

/** A sentinel disconnects the clients of a server whose role it changes, and rewrites its file. */
async function restorePriority(survey: Survey, name: string, priority: string): Promise<void> {
  const node = survey.nodes.filter(isReachable).find(({ member }) => member.name === name);
  if (node === undefined) return;
  await send(node, 'CONFIG', 'SET', 'replica-priority', priority);
  await send(node, 'CONFIG', 'REWRITE');
}

/** Makes the sentinels of a data directory forget a removed replica, which they would otherwise list as down. */
import { send, waitUntil } from '../operations.js';
import { discoverNodes, isRunning } from '../../deploy/running/discovery.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../../deploy/directory/cluster-directory.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { UserError } from '../../system/user-error.js';
import { hasFlag, readViews } from '../../deploy/running/sentinel-views.js';
import { PRIMARY_NAME, sentinelsOf, serversOf } from '../../deploy/up/sentinels.js';

/** The replica must have exited, or the primary would announce it again. `description` no longer lists it. */
export async function forgetReplica(
  dir: ClusterDirectory,
  description: ClusterDescription,
  { name, port }: Member,
): Promise<void> {
  const members = sentinelsOf(description);
  if (members.length === 0) return;
  const sentinels = await discoverNodes(dir, { ...description, members });
  const reachable = sentinels.flatMap(({ member, connection }) => (connection ? [{ member, connection }] : []));
  try {
    const entry = new RegExp(`^sentinel known-replica ${PRIMARY_NAME} ${LOCALHOST} ${port}\\b.*\\n?`, 'm');
    for (const { member } of sentinels.filter((one) => !isRunning(one))) {
      const config = dir.configOf(member);
      if (config !== null) dir.writeConfig(member, config.replace(entry, ''), []);
    }
    for (const sentinel of reachable) await send(sentinel, 'SENTINEL', 'RESET', PRIMARY_NAME);
    // RESET forgets every instance, and no failover is possible until the others are known again.
    const others = serversOf(description).length + reachable.length - 1;
    for (const { member, connection } of reachable)
      await waitUntil({ member, connection }, 'the sentinels to find the other nodes', async () => {
        const connected = (await readViews(connection))
          .filter(({ primary }) => primary.get('name') === PRIMARY_NAME)
          .flatMap((view) => [view.primary, ...view.replicas, ...view.sentinels])
          .filter((instance) => !hasFlag(instance, 'disconnected'));
        return connected.length >= others ? [] : [`${member.name} has found ${connected.length} of ${others}`];
      });
  } finally {
    for (const { connection } of reachable) connection.close();
  }
  const silent = sentinels.find((one) => isRunning(one) && one.connection === null);
  if (silent)
    throw new UserError(
      `Removed ${name}, but ${silent.failure}. Send it SENTINEL RESET ${PRIMARY_NAME} once it responds`,
    );
}

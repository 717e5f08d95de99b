/**
 * The snapshot of the servers of a Sentinel group. The roles are not part of it, because the sentinels decide them: the
 * keys return to whichever server is the primary at the time.
 */
import type { CommandArgs } from '../connection.js';
import type { NodeSnapshot, TestServer } from '../server.js';
import type { ServerState } from '../server-state.js';

export interface GroupSnapshot {
  readonly servers: ReadonlyMap<TestServer, NodeSnapshot>;
  readonly primaryState: ServerState;
}

export async function captureGroup(members: readonly TestServer[], primary: TestServer): Promise<GroupSnapshot> {
  const servers = new Map<TestServer, NodeSnapshot>();
  for (const server of members) servers.set(server, await server.capture());
  return { servers, primaryState: servers.get(primary)!.state };
}

export async function restoreGroup(
  { servers, primaryState }: GroupSnapshot,
  primary: TestServer,
  untilReplicated: () => Promise<void>,
): Promise<void> {
  const limits = new Map<TestServer, CommandArgs[]>();
  const scope = primary.restoreScope([...servers.keys()].filter((server) => server !== primary));
  // The primary is last, so that its replicas have lifted their limits when the keys arrive.
  for (const [server, saved] of [...servers].sort(([a], [b]) => Number(a === primary) - Number(b === primary))) {
    const config = new Map([...saved.state.config].filter(([name]) => name !== 'replicaof'));
    const isReplica = server !== primary;
    const { keys, timedKeys, keyCommands, definitionCommands } = primaryState;
    const data = isReplica ? { keys: [], timedKeys: [] } : { keys, timedKeys, keyCommands, definitionCommands };
    limits.set(server, await server.apply({ ...saved, state: { ...saved.state, ...data, config, isReplica } }, scope));
  }
  await untilReplicated();
  for (const [server, commands] of limits) await server.finish(commands);
}

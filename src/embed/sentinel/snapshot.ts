/**
 * The snapshot of the servers of a Sentinel group. The roles are not part of it, because the sentinels decide them: the
 * keys return to whichever server is the primary at the time.
 */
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

export async function restoreGroup({ servers, primaryState }: GroupSnapshot, primary: TestServer): Promise<void> {
  const scope = primary.restoreScope([...servers.keys()].filter((server) => server !== primary));
  for (const [server, saved] of servers) {
    const config = new Map([...saved.state.config].filter(([name]) => name !== 'replicaof'));
    const isReplica = server !== primary;
    const { keys, keyCommands, definitionCommands } = primaryState;
    const data = isReplica ? { keys: [] } : { keys, keyCommands, definitionCommands };
    await server.apply({ ...saved, state: { ...saved.state, ...data, config, isReplica } }, scope);
  }
}

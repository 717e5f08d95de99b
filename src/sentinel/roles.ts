/** Applies a server's INFO reply: discovers replicas, notices restarts, and corrects servers with the wrong role. */
import { addReplica, findReplica } from './instances.js';
import { sendReplicaOf } from './links.js';
import { type Address, isSameAddress, type Primary, type Replica, type Server } from './model.js';
import { addressOf, afterLookup, isLookedUp } from './names.js';
import { parseServerInfo, type ServerInfo } from './server-info.js';
import type { State } from './state.js';

/** A second primary is left alone for this many hello periods, in case a newer config explains it. */
const CONVERT_AFTER_HELLOS = 4;

export function onInfo(state: State, server: Server, text: string): ServerInfo {
  const info = parseServerInfo(text);
  server.info = info;
  server.infoText = text;
  server.infoAt = state.now;
  noteRunId(state, server, info.runId);
  if (server.kind === 'master' && info.role === 'master') server.seenAsPrimaryAt = state.now;
  if (server.kind === 'master') discoverReplicas(state, server, info);
  else if (info.role === 'slave') noteReplication(state, server, info);
  if (info.role !== null && info.role !== server.reportedRole) {
    server.reportedRole = info.role;
    server.roleReportedAt = state.now;
    const type = info.role === server.kind ? '+role-change' : '-role-change';
    state.emit('verbose', type, server, `new reported role is ${info.role}`);
  }
  if (server.kind === 'slave' && state.tilt === null) correctRole(state, server, info);
  return info;
}

function noteRunId(state: State, server: Server, runId: string): void {
  if (runId === '' || runId === server.runId) return;
  if (server.runId !== '') {
    state.emit('notice', '+reboot', server);
    if (server.kind === 'master' && server.options['master-reboot-down-after-period'] !== 0)
      server.rebootedAt = state.now;
  }
  server.runId = runId;
}

function discoverReplicas(state: State, primary: Primary, info: ServerInfo): void {
  const { generation } = primary;
  for (const { host, port } of info.replicas)
    afterLookup(state, host, () => {
      if (primary.isRemoved || primary.generation !== generation) return;
      const address = addressOf(state, host, port);
      if (address === null) return state.log('warning', `Failed to resolve hostname '${host}'`);
      if (findReplica(primary, address) !== undefined) return;
      state.emit('notice', '+slave', addReplica(state, primary, address));
      state.save();
    });
}

function noteReplication(state: State, replica: Replica, info: ServerInfo): void {
  const before = replica.replication;
  const isSame = before?.primaryHost === info.primaryHost && before.primaryPort === info.primaryPort;
  if (!isSame || replica.reportedRole !== 'slave') replica.primaryChangedAt = state.now;
  replica.replication = info;
}

/** Returns whether a server replicates from an address, or null if that depends on a lookup that has not ended. */
export function replicatesFrom(state: State, info: ServerInfo | null, primary: Address): boolean | null {
  if (info?.role !== 'slave' || info.primaryPort !== primary.port) return false;
  if (info.primaryHost.toLowerCase() === primary.host.toLowerCase()) return true;
  if (!isLookedUp(state, info.primaryHost)) return null;
  const address = addressOf(state, info.primaryHost, info.primaryPort);
  return address !== null && isSameAddress(address, primary);
}

function correctRole(state: State, replica: Replica, info: ServerInfo): void {
  const { primary } = replica;
  if (!looksSane(state, primary)) return;
  // One server can be listed under two addresses. It must not be told to replicate from itself.
  if (replica.runId !== '' && replica.runId === primary.runId) return;
  const hasLasted = (since: number, ms: number): boolean => state.now - Math.max(since, replica.lastDownAt) > ms;
  if (info.role === 'master') {
    const isDue = hasLasted(replica.roleReportedAt, state.periods['publish-period'] * CONVERT_AFTER_HELLOS);
    if (isDue && sendReplicaOf(state, replica, primary.address)) state.emit('notice', '+convert-to-slave', replica);
  } else if (info.role === 'slave' && (info.isFailingOver || replicatesFrom(state, info, primary.address) === false)) {
    // The leader of a failover may still be reconfiguring the replicas, `parallel-syncs` at a time.
    const isDue = hasLasted(replica.primaryChangedAt, primary.options['failover-timeout']);
    if (isDue && sendReplicaOf(state, replica, primary.address)) state.emit('notice', '+fix-slave-config', replica);
  }
}

/** Returns true if replicas may be pointed at the primary. Corresponds to Redis' `sentinelMasterLooksSane`. */
function looksSane({ now, periods }: State, primary: Primary): boolean {
  const isBeingReplaced = primary.failover !== null && primary.failover.promoted !== null;
  const isFresh = now - primary.infoAt < periods['info-period'] * 2;
  return primary.reportedRole === 'master' && primary.downAt === null && isFresh && !isBeingReplaced;
}

/** Describes standalone servers in the terms of CLUSTER NODES, so that the same code can show both kinds. */
import { type Address, formatAddress } from './address.js';
import type { NodeLine } from './cluster-nodes.js';
import { fieldOf, parseInfo, primaryAddressOf } from './info.js';
import type { Topology } from './topology.js';

/** A standalone server and its INFO output. */
export interface ServerInfo extends Address {
  readonly info: string;
}

/** A server's ID is its run ID. If a replica's primary is not in the list, `primaryId` is the primary's address. */
export function replicationTopologyOf(servers: readonly ServerInfo[]): Topology {
  const lines = servers.map((server): NodeLine => {
    const address = primaryAddressOf({ info: parseInfo(server.info), address: server });
    const primary = address && primaryOf(server, address, servers);
    return {
      id: fieldOf(server.info, 'run_id'),
      host: server.host,
      port: server.port,
      busPort: 0,
      hostname: '',
      flags: [],
      role: address ? 'replica' : 'primary',
      primaryId: primary ? fieldOf(primary.info, 'run_id') : address && formatAddress(address),
      configEpoch: 0,
      linked: fieldOf(server.info, 'master_link_status') !== 'down',
      isPingPending: false,
      slots: [],
      moves: [],
    };
  });
  const members = new Map(lines.map((line) => [line.id, line]));
  return { members, disputes: [], handshakes: [], unqueried: [], slotsCovered: 0 };
}

/** Returns a problem if several servers of a group accept writes. Nothing tells which of them has the right data. */
export function describeSplit(
  servers: readonly (ServerInfo & { readonly name: string })[],
  hasSentinels = false,
): string[] {
  const primaries = servers.filter(({ info }) => fieldOf(info, 'role') === 'master');
  if (primaries.length < 2) return [];
  const names = primaries.map(({ name, port }) => `${name} (port ${port})`).join(' and ');
  const outlook = hasSentinels
    ? 'The sentinels keep the one that they name, and turn the others into its replicas when they reach them'
    : 'Choose one, and send REPLICAOF with its address and CONFIG REWRITE to the others';
  return [`${names} are primaries, and their data may differ. ${outlook}, which discards their data.`];
}

/** Finds a replica's primary by address, or by port and replication ID if the two use different names for the host. */
function primaryOf(replica: ServerInfo, { host, port }: Address, servers: readonly ServerInfo[]) {
  const others = servers.filter((other) => other !== replica && other.port === port);
  const history = fieldOf(replica.info, 'master_replid');
  return (
    others.find((other) => other.host === host) ??
    others.find(({ info }) => fieldOf(info, 'master_replid') === history && fieldOf(info, 'role') === 'master')
  );
}

/**
 * The address at which one node reaches another. A node's own line in CLUSTER NODES cannot say that: Redis and Valkey
 * keep a former IP address there, and every line has the port for the caller's transport.
 */
import { type Address, formatAddress, resolveClusterPeer } from '../parsers/address.js';
import type { Reply } from '../resp/reply-reader.js';
import type { Credentials } from '../client/connection.js';
import { arrayOf } from '../client/reply-decoder.js';
import { NodeDown, Refusal } from './errors.js';
import { ask, configOf, missingAfter, recordsIn, viewOf } from './operations.js';
import { nodeIdOf, openServer, type ReachableNode } from './survey.js';

/** A node that has just restarted or joined connects to its peers within this time. */
const LINK_MS = 5000;

/**
 * Returns the address at which `from` connects to the client port of `to`, as MIGRATE does. Throws unless the node ID
 * shows that `to` is there.
 */
export async function addressOf(to: ReachableNode, from: ReachableNode, key: Credentials): Promise<Address> {
  const [listed, port] = await Promise.all([linkedAddress(to, from), portForPeers(to, from)]);
  const address = { host: listed.host, port: port ?? listed.port };
  const own = to.connection;
  const here = resolveClusterPeer(listed, from.connection.address);
  if (formatAddress(here) === formatAddress(own.address)) return address;
  // The bus link has proved the IP address. Behind NAT, this program cannot connect there to prove the port as well.
  const opened = await openServer({ address: here, key, host: own.host });
  if (typeof opened === 'string') return address;
  const id = await nodeIdOf(opened.connection)
    .catch(() => null)
    .finally(() => opened.connection.close());
  if (id === to.id) return address;
  throw new Refusal(
    `${from.member.name} would send the keys for ${to.member.name} to ${formatAddress(listed)}, where another server ` +
      `runs. Correct cluster-announce-ip and cluster-announce-port on ${to.member.name}`,
  );
}

/** A node drops its link to an address at which another ID answers. */
async function linkedAddress(to: ReachableNode, from: ReachableNode): Promise<Address> {
  let address: Address = to.line;
  const [missing] = await missingAfter(LINK_MS, from, async () => {
    const line = (await viewOf(from)).lines.get(to.id);
    address = line ?? address;
    const isLinked = line?.linked && !line.isPingPending && line.port > 0;
    return isLinked ? [] : [line?.port ? ` at ${formatAddress(line)}` : ''];
  });
  if (missing === undefined) return address;
  throw new NodeDown(
    `${from.member.name} has no cluster bus link to ${to.member.name}${missing}, so it cannot send keys there`,
    'Run "sextet doctor" for the cause',
  );
}

/** Nodes use TLS among each other if `tls-cluster` is set. Returns null if that is this program's transport too. */
async function portForPeers(to: ReachableNode, from: ReachableNode): Promise<number | null> {
  const setting = await configOf(from, 'tls-cluster');
  if (setting === null || (setting === 'yes') === (from.connection.tls !== null)) return null;
  const shards = arrayOf(await ask(from, 'CLUSTER', 'SHARDS')).map(arrayOf);
  const nodes = shards.flatMap((fields) => recordsIn(fields[fields.map(String).indexOf('nodes') + 1] as Reply));
  const port = nodes.find((node) => node.get('id') === to.id)?.get(setting === 'yes' ? 'tls-port' : 'port');
  return Number(port) || null;
}

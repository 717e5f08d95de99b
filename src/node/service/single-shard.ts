/**
 * The cluster as a service with one virtual shard shows it: a primary with all slots and one replica, with constant IDs
 * and no failures. Only the endpoints are real. CLUSTER NODES has the form in redisson/redisson#5589.
 *
 * A standalone node gives the same view without the replica, so that cluster clients can use a single test server.
 */
import { ERRORS, quotedLast } from '../../base/errors.js';
import { writeFields } from '../../commands/cluster/in-cluster.js';
import { writeKeyCount, writeKeysInSlot, writeSlotOfKey } from '../../commands/cluster/keys-in-slot.js';
import type { Handler, Session } from '../../commands/handler.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { type ClientAddresses, preferredHost } from '../../slots/endpoint.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { Client } from '../client.js';
import type { Node } from '../node.js';

const PRIMARY_ID = `${'a'.repeat(32)}00000000`;
const REPLICA_ID = `${'b'.repeat(32)}00000000`;
const BUS_PORT = 16_379;
const LAST_SLOT = SLOT_COUNT - 1;

interface Member {
  readonly id: string;
  readonly host: string;
  readonly ip: string;
  readonly port: number;
  readonly isSecure: boolean;
}

interface View {
  readonly request: Request;
  readonly reply: ReplyWriter;
  readonly members: readonly Member[];
  readonly nowMs: number;
}

export function singleShardHandlers(node: Node): [name: string, handler: Handler][] {
  const showing =
    (write: (view: View) => void): Handler =>
    (request, reply, db, session) =>
      write({ request, reply, members: membersOf(node, session), nowMs: db.engine.now });
  const view: [string, Handler][] = [
    ['cluster|slots', showing(writeSlots)],
    ['cluster|shards', showing(writeShards)],
    ['cluster|nodes', showing((each) => each.reply.verbatim(`${linesOf(each).join('\n')}\n`))],
    ['cluster|replicas', showing(writeReplicas)],
    ['cluster|slaves', showing(writeReplicas)],
    ['cluster|info', showing(writeInfo)],
    ['cluster|myid', (_request, reply) => reply.bulkText(PRIMARY_ID)],
  ];
  if (node.isCluster) return view;
  // Without redirects, the flags that these three commands set make no difference.
  const flags = ['readonly', 'readwrite', 'asking'].map((name): [string, Handler] => [name, (_, reply) => reply.ok()]);
  return [
    ...view,
    ...flags,
    ['cluster|keyslot', (request, reply, db) => writeSlotOfKey({ request, reply, db })],
    ['cluster|countkeysinslot', (request, reply, db) => writeKeyCount({ request, reply, db })],
    ['cluster|getkeysinslot', (request, reply, db) => writeKeysInSlot({ request, reply, db })],
  ];
}

function membersOf(node: Node, session: Session): Member[] {
  const { link } = (session.isScript ? node.scripting.caller : session) as Client;
  const colon = link.local.lastIndexOf(':');
  const localIp = link.local.slice(0, colon).replace(/[[\]]/g, '');
  const all = clusterAddresses(node, session) ?? [ownAddresses(node, Number(link.local.slice(colon + 1)), link)];
  return all.slice(0, 2).map((addresses, i) => {
    const ip = addresses.ip || localIp; // a node learns its IP address from a peer, so a lone node has none
    const host = preferredHost({ ...addresses, ip }, node.config.clusterPreferredEndpointType) || ip;
    const { port, tlsPort } = addresses;
    return { id: i === 0 ? PRIMARY_ID : REPLICA_ID, host, ip, port, isSecure: port === tlsPort };
  });
}

/** The primary comes first. Any other node is its replica, or a failed primary that will return as one. */
function clusterAddresses({ clusterApi: cluster }: Node, session: Session): ClientAddresses[] | null {
  if (cluster === null) return null;
  const primaryId = cluster.slots.ownerOf(0) ?? cluster.shardPrimaryId;
  return cluster
    .nodes()
    .map((each) => ({ isPrimary: each.id === primaryId, ...cluster.addressesOf(each, session) }))
    .sort((a, b) => Number(b.isPrimary) - Number(a.isPrimary) || a.port - b.port);
}

function ownAddresses({ config }: Node, localPort: number, { isSecure }: Client['link']): ClientAddresses {
  const port = (isSecure && config.clusterAnnounceTlsPort) || config.clusterAnnouncePort || localPort;
  const [tcpPort, tlsPort] = isSecure ? [0, port] : [port, 0];
  return { ip: config.clusterAnnounceIp, hostname: config.clusterAnnounceHostname, port, tcpPort, tlsPort };
}

function linesOf({ members, nowMs }: View): string[] {
  const state = `0 ${nowMs} 0 connected`;
  return members.map(({ id, host, port }) => {
    const rest = id === PRIMARY_ID ? `myself,master - ${state} 0-${LAST_SLOT}` : `slave ${PRIMARY_ID} ${state}`;
    return `${id} ${host}:${port}@${BUS_PORT} ${rest}`;
  });
}

function writeReplicas(view: View): void {
  const { request, reply } = view;
  if (request.is(2, REPLICA_ID)) return reply.error(ERRORS.NOT_A_PRIMARY);
  if (!request.is(2, PRIMARY_ID)) return reply.error(`ERR Unknown node ${quotedLast(request.text(2))}`);
  const lines = linesOf(view).slice(1);
  reply.arrayHeader(lines.length);
  for (const line of lines) reply.bulkText(line);
}

function writeInfo({ reply, members }: View): void {
  const fields = {
    state: 'ok',
    slots_assigned: SLOT_COUNT,
    slots_ok: SLOT_COUNT,
    slots_pfail: 0,
    slots_fail: 0,
    known_nodes: members.length,
    size: 1,
    current_epoch: 0,
    my_epoch: 0,
  };
  const lines = Object.entries(fields).map(([name, value]) => `cluster_${name}:${value}\r\n`);
  reply.verbatim(lines.join(''));
}

function writeSlots({ reply, members }: View): void {
  reply.arrayHeader(1);
  reply.arrayHeader(2 + members.length);
  reply.integer(0);
  reply.integer(LAST_SLOT);
  for (const { id, host, port } of members) {
    reply.arrayHeader(4);
    reply.bulkText(host);
    reply.integer(port);
    reply.bulkText(id);
    reply.mapHeader(0);
  }
}

/** No source shows this reply, so it has the fields of Redis 7.0. */
function writeShards({ reply, members }: View): void {
  reply.arrayHeader(1);
  reply.mapHeader(2);
  reply.bulkText('slots');
  reply.arrayHeader(2);
  reply.integer(0);
  reply.integer(LAST_SLOT);
  reply.bulkText('nodes');
  reply.arrayHeader(members.length);
  for (const { id, host, ip, port, isSecure } of members)
    writeFields(reply, [
      ['id', id],
      [isSecure ? 'tls-port' : 'port', port],
      ['ip', ip],
      ['endpoint', host],
      ...(host === ip ? [] : [['hostname', host] as const]),
      ['role', id === PRIMARY_ID ? 'master' : 'replica'],
      ['replication-offset', 0],
      ['health', 'online'],
    ]);
}

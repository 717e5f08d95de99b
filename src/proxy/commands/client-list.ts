/** Selects and describes the clients of one worker, for CLIENT LIST, INFO and KILL. */
import type { ProxyClient } from '../clients/client.js';
import type { ClusterProxy } from '../proxy.js';
import type { ClientFilter } from '../workers.js';

const userOf = ({ login }: ProxyClient): string => login.user || 'default';
const typeOf = ({ subscriptions }: ProxyClient): string => (subscriptions?.isActive === true ? 'pubsub' : 'normal');

export function selectClients(
  proxy: ClusterProxy,
  { ids, exceptId, addr, laddr, user, type }: ClientFilter,
): ProxyClient[] {
  const candidates = ids?.flatMap((id) => proxy.clients.get(id) ?? []) ?? [...proxy.clients.values()];
  return candidates.filter(
    (client) =>
      client.id !== exceptId &&
      (addr === undefined || client.socket.remote === addr) &&
      (laddr === undefined || client.socket.local === laddr) &&
      (user === undefined || userOf(client) === user) &&
      (type === undefined || typeOf(client) === type),
  );
}

/** Returns a line of CLIENT LIST. It has all fields of Redis 7.0, because some libraries require them. */
export function describeClient(client: ProxyClient): string {
  const { proxy, socket, subscriptions, transaction, tracking } = client;
  const seconds = (since: number): number => Math.floor((proxy.nowMs - since) / 1000);
  const flags = { P: typeOf(client) === 'pubsub', x: transaction !== null, b: client.unblock !== null, t: !!tracking };
  const fields = {
    id: client.id,
    addr: socket.remote,
    laddr: socket.local,
    fd: socket.descriptor ?? -1,
    name: client.name,
    age: seconds(client.connectedAt),
    idle: seconds(client.activeAt),
    flags: Object.entries(flags).reduce((text, [flag, isSet]) => (isSet ? text + flag : text), '') || 'N',
    db: 0,
    sub: subscriptions?.wanted.subscribe.size ?? 0,
    psub: subscriptions?.wanted.psubscribe.size ?? 0,
    ssub: subscriptions?.wanted.ssubscribe.size ?? 0,
    multi: transaction?.commands.length ?? -1,
    qbuf: client.input.bytes,
    'qbuf-free': 0,
    'argv-mem': client.pipeline.requestBytes,
    'multi-mem': transaction?.bytes ?? 0,
    rbs: 0,
    rbp: 0,
    obl: client.output.length,
    oll: 0,
    omem: client.outputBytes,
    'tot-mem': client.input.bytes + client.pipeline.requestBytes + client.outputBytes + (transaction?.bytes ?? 0),
    events: 'r',
    cmd: client.lastCommand,
    user: userOf(client),
    redir: tracking?.options.redirect ?? -1,
    resp: client.resp,
    'lib-name': client.libraryName,
    'lib-ver': client.libraryVersion,
  };
  const pairs = Object.entries(fields).map(([name, value]) => `${name}=${value}`);
  return `${pairs.join(' ')}\n`;
}

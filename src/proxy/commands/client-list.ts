/** Selects and describes the clients of one worker, for CLIENT LIST, INFO and KILL. */
import type { ProxyClient } from '../clients/client.js';
import { HEAP_FULL, hasHeap } from '../memory.js';
import type { ClusterProxy } from '../proxy.js';
import type { ClientFilter, ClientTest } from '../workers.js';

/** The heap for one line of CLIENT LIST, without the client's names. */
const LINE_BYTES = 2048;

const userOf = ({ login }: ProxyClient): string => login.user ?? 'default';
const typeOf = ({ subscriptions }: ProxyClient): string => (subscriptions?.isActive === true ? 'pubsub' : 'normal');
const secondsSince = ({ proxy }: ProxyClient, at: number): number => Math.floor((proxy.nowMs - at) / 1000);
const isSetTo = (field: string, value: string): boolean => field !== '' && field === value;
const hasLetters = (text: string, letters: string): boolean => [...letters].every((letter) => text.includes(letter));

function flagsOf(client: ProxyClient): string {
  const { transaction, unblock, tracking } = client;
  const flags = { P: typeOf(client) === 'pubsub', x: transaction !== null, b: unblock !== null, t: tracking !== null };
  return Object.entries(flags).reduce((text, [flag, isSet]) => (isSet ? text + flag : text), '') || 'N';
}

/** The filters of all profiles. A node checks whether it has a filter, and whether the value is valid. */
export const CLIENT_TESTS = new Map<string, (client: ProxyClient, value: string) => boolean>([
  ['id', ({ id }, value) => String(id) === value],
  ['type', (client, value) => typeOf(client) === value.toLowerCase()],
  ['addr', ({ socket }, value) => socket.remote === value],
  ['laddr', ({ socket }, value) => socket.local === value],
  ['ip', ({ socket }, value) => socket.remote.replace(/^\[|\]?:\d+$/g, '') === value],
  ['user', (client, value) => userOf(client) === value],
  ['maxage', (client, value) => secondsSince(client, client.connectedAt) >= Number(value)],
  ['idle', (client, value) => secondsSince(client, client.activeAt) >= Number(value)],
  ['name', ({ name }, value) => isSetTo(name, value)],
  ['lib-name', ({ libraryName }, value) => isSetTo(libraryName, value)],
  ['lib-ver', ({ libraryVersion }, value) => isSetTo(libraryVersion, value)],
  ['flags', (client, value) => hasLetters(flagsOf(client), value)],
  ['capa', ({ capabilities }, value) => hasLetters(capabilities, value)],
  ['db', (_client, value) => value === '0'],
]);

export function selectClients(proxy: ClusterProxy, filter: ClientFilter): ProxyClient[] {
  const byId = filter.find(({ name, isNegated }) => name === 'id' && isNegated !== true);
  const candidates = byId?.values.flatMap((id) => proxy.clients.get(Number(id)) ?? []) ?? [...proxy.clients.values()];
  const passes = (client: ProxyClient, { name, values, isNegated = false }: ClientTest): boolean =>
    values.some((value) => CLIENT_TESTS.get(name)?.(client, value)) !== isNegated;
  return candidates.filter((client) => filter.every((test) => test === byId || passes(client, test)));
}

/** Returns the lines of CLIENT LIST, or HEAP_FULL. */
export function listClients(proxy: ClusterProxy, filter: ClientFilter): string {
  const clients = selectClients(proxy, filter);
  const namesOf = ({ name, libraryName, libraryVersion }: ProxyClient): number =>
    name.length + libraryName.length + libraryVersion.length;
  const bytes = clients.reduce((sum, client) => sum + LINE_BYTES + 3 * namesOf(client), 0);
  return hasHeap(proxy.host, bytes) ? clients.map(describeClient).join('') : HEAP_FULL;
}

/** Returns a line of CLIENT LIST. It has all fields of Redis 7.0, because some libraries require them. */
export function describeClient(client: ProxyClient): string {
  const { socket, subscriptions, transaction, tracking } = client;
  const fields = {
    id: client.id,
    addr: socket.remote,
    laddr: socket.local,
    fd: socket.descriptor ?? -1,
    name: client.name,
    age: secondsSince(client, client.connectedAt),
    idle: secondsSince(client, client.activeAt),
    flags: flagsOf(client),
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
    'tot-mem': client.memoryBytes,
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

/** Injects a `Fault` into in-process servers through their API, for the SEXTET command and for `sextet exec`. */
import { formatAddress } from '../../parsers/address.js';
import type { FaultsInForce } from '../../faults/describe.js';
import type { Fault } from '../../faults/words.js';
import { SextetError } from '../error.js';
import type { EmbeddedServer } from '../in-process/server.js';
import type { TestNetwork } from '../network.js';
import type { RestartOptions } from '../public.js';
import type { EmbeddedSentinel } from '../sentinel/process.js';

export type Member = EmbeddedServer | EmbeddedSentinel;

export function membersOf(network: TestNetwork): readonly Member[] {
  return network.members() as readonly Member[];
}

/** A member is named by `host:port`, its port, its ID, or as under `sextet up`. */
export function findMember(network: TestNetwork, name: string): Member | undefined {
  return membersOf(network).find((each) =>
    [formatAddress(each), String(each.port), each.name, 'id' in each ? each.id : null].includes(name),
  );
}

export function memberNamed(network: TestNetwork, name: string): Member {
  const member = findMember(network, name);
  if (member === undefined) throw new SextetError('INVALID_ARGUMENT', `Unknown node '${name}'`);
  return member;
}

export function faultsOf(network: TestNetwork): FaultsInForce {
  const members = membersOf(network).map(({ name, isPaused, faults }) => ({ name, isPaused, ...faults }));
  return { network: network.faults, members };
}

/** `fallback` is the server that a fault without a node means. Resolves with the number of dropped connections. */
export async function injectFault(fault: Fault, fallback: EmbeddedServer): Promise<number | undefined> {
  const { network } = fallback;
  const named = (name: string | null): Member => (name === null ? fallback : memberNamed(network, name));
  const serversFor = (name: string | null): EmbeddedServer[] =>
    name === null ? membersOf(network).filter(isServer) : [serverOnly(named(name))];
  switch (fault.kind) {
    case 'partition':
      return void withPeers(network).partition(fault.groups.map((group) => group.map(named)));
    case 'cut':
      return void withPeers(network).cut(named(fault.from), named(fault.to));
    case 'slow':
      if (fault.peer === null) return void network.slowClients(serversFor(fault.node), fault.latency);
      return void withPeers(network).slowLink(named(fault.node), named(fault.peer), fault.latency);
    case 'heal':
      return void network.heal(fault.isAll ? 'all' : undefined);
    case 'action': {
      const servers = serversFor(fault.node).filter(({ isRunning }) => isRunning || fault.node !== null);
      return perform(fault.action, servers);
    }
    case 'unreachable':
      return void named(fault.node).makeUnreachable();
    case 'resume':
      return void named(fault.node).resume();
    case 'restart':
      return void (await named(fault.node).restart(fault.options as RestartOptions));
    case 'kill':
    case 'pause': {
      const member = named(fault.node);
      const server = fault.forMs === null ? null : serverOnly(member);
      member[fault.kind]();
      // No client waits for the restart, so its failure goes to the server's log.
      server?.recoverAfter(fault.forMs ?? 0, ({ message }) => server.warn(`Cannot restart after KILL: ${message}`));
      return undefined;
    }
  }
}

async function perform(
  action: Extract<Fault, { kind: 'action' }>['action'],
  servers: readonly EmbeddedServer[],
): Promise<number | undefined> {
  if (action.kind === 'drop') {
    const counts = await Promise.all(servers.map((server) => server.dropConnections()));
    return counts.reduce((sum, count) => sum + count, 0);
  }
  for (const server of servers) {
    if (action.kind === 'disturb') server.disturb(action.command, action.disturbance);
    else if (action.kind === 'outage' && action.isOn) server.startOutage();
    else server.perform(action);
  }
  return undefined;
}

function isServer(member: Member): member is EmbeddedServer {
  return 'disturb' in member;
}

function serverOnly(member: Member): EmbeddedServer {
  if (isServer(member)) return member;
  throw new SextetError('UNSUPPORTED', `This fault is for servers, and ${member.name} is a sentinel`);
}

function withPeers(network: TestNetwork): TestNetwork {
  if (network.members().length > 1) return network;
  throw new SextetError('UNSUPPORTED', 'This subcommand needs a cluster or a Sentinel group');
}

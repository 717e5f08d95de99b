/**
 * A node that `sextet node restart` has given another address. cluster.json has the present address, which every
 * command uses, and `movedFrom`, to which the next start of all nodes returns.
 */
import type { Address } from '../../parsers/address.js';
import { HOST_DIRECTIVES, LOCALHOST } from '../ports.js';
import { defaultOf, type Setting } from '../redis-conf.js';
import type { ClusterDescription, Member } from './cluster-directory.js';

export function addressOfMember({ host = LOCALHOST, port }: Pick<Member, 'host' | 'port'>): Address {
  return { host, port };
}

/** Returns the member at the address that `up` has given it. */
export function beforeMove(member: Member): Member {
  const { movedFrom, host: _host, busPort: _busPort, ...rest } = member;
  return movedFrom ? { ...rest, ...movedFrom } : member;
}

export function hasMoved(member: Member): boolean {
  return member.host !== undefined || member.port !== beforeMove(member).port;
}

export function beforeMoves(description: ClusterDescription): ClusterDescription {
  return { ...description, members: description.members.map(beforeMove) };
}

/** `movedFrom` stays after a move back, because a stopped peer may still have the other address in its nodes.conf. */
export function movedTo(member: Member, { host, port }: Address): Member {
  const { port: homePort, busPort, ...rest } = beforeMove(member);
  const movedFrom = { port: homePort, ...(busPort && { busPort }) };
  return { ...rest, ...(port === homePort ? movedFrom : { port }), ...(host !== LOCALHOST && { host }), movedFrom };
}

/** Returns the directives that change when a node goes from one host to another. */
export function hostSettings(from: string | undefined, to: string | undefined): Setting[] {
  if (from === to) return [];
  return HOST_DIRECTIVES.map((name) => (to ? [name, to] : defaultOf(name)));
}

/** Decides whether a node of `sextet up` can move, and reserves its new address while the node still runs. */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { resolve } from 'node:path';
import { busPortOf, choosePorts, LOCALHOST, requireInRange, startAnywhere } from '../ports.js';
import { defaultOf, isSecure, valueIn, withSettings } from '../redis-conf.js';
import { findLike } from '../../node/config/like.js';
import { sentinelsOf } from '../up/sentinels.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../directory/cluster-directory.js';
import { onHomePorts } from '../directory/home-ports.js';
import { addressOfMember, beforeMove, hostSettings, movedTo } from '../directory/moved-nodes.js';
import { describePortOwner } from '../up/port-owner.js';
import { orNull, UserError, withFile } from '../../system/user-error.js';
import { isFreeFor, type PortClaims } from './port-claims.js';
import { loopbackProblem } from './loopback-address.js';

/** With one of these, the port that others use would not move with the node. */
const FIXED_PORTS = ['port', 'tls-port', 'bus-port', 'client-port', 'client-tls-port']
  .map((name) => `cluster-announce-${name}`)
  .concat('cluster-port', 'replica-announce-port');
const FIXED_HOSTS = ['ip', 'hostname', 'client-ipv4', 'rules']
  .map((name) => `cluster-announce-${name}`)
  .concat('replica-announce-ip', 'bind-source-addr');

/** Returns the member at its new address. Throws if the node could not run there, or the others could not follow. */
export async function reserveAddress(
  dir: ClusterDirectory,
  description: ClusterDescription,
  member: Member,
  wanted: { readonly port?: number | undefined; readonly host?: string | undefined },
  claims: PortClaims,
): Promise<Member> {
  const present = addressOfMember(member);
  const { host = present.host, port = present.port } = wanted;
  if (host === present.host && port === present.port) return member;
  const refuse = (reason: string): never => {
    throw new UserError(`Cannot move ${member.name}, and nothing has changed: ${reason}`);
  };
  const objection =
    objectionToMove(dir, description, member) ??
    (host === present.host || host === LOCALHOST ? null : await objectionToHost(dir, member, host));
  if (objection !== null) refuse(objection);

  const hasBus = !description.standalone;
  const portsOf = (one: Member): number[] => (hasBus ? [one.port, busPortOf(one)] : [one.port]);
  // A port identifies a node on the command line, and a stopped or moved node will need its own again.
  const others = [description.members, description.members.map(beforeMove), onHomePorts(description).members]
    .flat()
    .filter(({ name }) => name !== member.name);
  const ownerOf = (one: number) => others.find((other) => portsOf(other).includes(one));
  if (port === 0) {
    const take = async (ports: readonly number[]) => {
      const moved = movedTo(member, { host, port: ports[0]! });
      const isKnown = portsOf(moved).some(ownerOf) || [present.port, beforeMove(member).port].includes(moved.port);
      return isKnown || (await takenBy(moved, portsOf(moved))) ? ports : claims.take(ports, hasBus);
    };
    const { ports } = await choosePorts(startAnywhere(Math.random()), 1, take, hasBus);
    return movedTo(member, { host, port: ports[0]! });
  }
  const moved = movedTo(member, { host, port });
  if (moved.busPort === undefined) requireInRange(port, 1, hasBus);
  const owner = portsOf(moved).find(ownerOf);
  if (owner !== undefined) refuse(`port ${owner} belongs to ${ownerOf(owner)?.name}. Use another --port`);
  // A foreground `up` still has its claims on the ports with which it has started the node.
  const unclaimed = portsOf(moved).filter((one) => ![member, beforeMove(member)].flatMap(portsOf).includes(one));
  const taken = (await takenBy(moved, portsOf(moved))) ?? (await claims.take(unclaimed, false))[0];
  if (taken === undefined) return moved;
  return refuse(`port ${taken} is in use by ${await describePortOwner(taken)}. Use another --port`);
}

async function takenBy(member: Member, ports: readonly number[]): Promise<number | undefined> {
  for (const port of ports) if (!(await isFreeFor(member, port))) return port;
  return undefined;
}

function objectionToMove(dir: ClusterDirectory, description: ClusterDescription, member: Member): string | null {
  if (sentinelsOf(description).length > 0)
    return 'sentinels know a server by its address, and cannot follow it. Only the nodes of a cluster can';
  if (description.standalone && description.members.length > 1)
    return 'standalone servers know each other by address, and cannot follow. Only the nodes of a cluster can';
  const config = dir.configOf(member) ?? '';
  const service = findLike(valueIn(config, 'managed-service') ?? '')?.service;
  if (service?.isSingleShard) return `the endpoint of ${service.title} does not move`;
  const rules = valueIn(config, 'cluster-announce-rules')?.split(',') ?? [];
  if (rules.some((rule) => rule !== '' && !/=(auto|default)$/.test(rule)))
    return 'the address that --public-host or --announce gives to clients would not lead to it';
  const isOurs = (name: string) => name === 'cluster-port' && member.busPort !== undefined;
  const fixed = FIXED_PORTS.find((name) => Number(valueIn(config, name)) > 0 && !isOurs(name));
  return fixed === undefined ? null : `its redis.conf sets ${fixed}`;
}

async function objectionToHost(dir: ClusterDirectory, member: Member, host: string): Promise<string | null> {
  if (!isIPv4(host) || !host.startsWith('127.')) return `${host} is not a loopback address, such as 127.0.0.2`;
  const usePort = 'Use --port instead';
  const config = withSettings(dir.configOf(member) ?? '', hostSettings(member.host, undefined));
  if (valueIn(config, 'bind') !== defaultOf('bind')[1])
    return `it listens on the addresses of --bind or of its redis.conf. ${usePort}`;
  const fixed = FIXED_HOSTS.find((name) => valueIn(config, name));
  if (fixed !== undefined) return `its redis.conf sets ${fixed}. ${usePort}`;
  const path = resolve(dir.dirOf(member), valueIn(config, 'tls-cert-file') ?? '');
  if (isSecure(config) && !orNull(() => withFile(path, () => new X509Certificate(readFileSync(path)).checkIP(host))))
    return `its TLS certificate is not valid for ${host}. ${usePort}`;
  const problem = await loopbackProblem(host);
  return problem && `${problem}. ${usePort}`;
}

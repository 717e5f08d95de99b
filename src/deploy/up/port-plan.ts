/**
 * Chooses and reserves the ports for a start. A port that the user has named is used, or the start fails. Otherwise an
 * application would connect to whichever server has that port. The directory remembers which ports were named.
 */
import { DEFAULT_PORTS, SENTINEL } from '../defaults.js';
import type { DeploymentOptions, Shape } from '../spec.js';
import { newSentinel, sentinelsOf, serversOf } from './sentinels.js';
import type { PortClaims } from '../running/port-claims.js';
import { counted, UserError } from '../../system/user-error.js';
import type { ClusterDescription, ClusterDirectory, Member, NamedPorts } from '../directory/cluster-directory.js';
import { onHomePorts, withHomePorts } from '../directory/home-ports.js';
import type { Progress } from './manager.js';
import { describeTakenPort } from './port-owner.js';
import {
  busPortBeside,
  busPortOf,
  choosePorts,
  portsFrom,
  requireInRange,
  startAnywhere,
  type TakePorts,
  withBusPorts,
} from '../ports.js';

type Given = Pick<DeploymentOptions, 'ports' | 'proxyPort' | 'restPort' | 'noProxy' | 'noRest'>;

export interface PortOptions extends Partial<Given> {
  /** The first port. 0 picks a free range, and null the directory's own ports. */
  readonly port: number | null;
  /** Chooses the nodes' ports as for a new directory. */
  readonly forgetsPorts?: boolean;
  /** The ports that other deployments are about to use. */
  readonly avoidPorts?: readonly number[];
  /** The options that sextet.toml has set. Their flags would apply to all of its deployments. */
  readonly optionsFromFile?: readonly string[];
}

export interface Layout extends Shape {
  readonly standalone?: boolean;
  readonly hasSentinels?: boolean;
}

/** Returns the description with the reserved ports. `refused` has the ports that a node could not bind. */
export async function reservePorts(
  dir: ClusterDirectory,
  layout: Layout,
  options: PortOptions,
  refused: readonly number[],
  claims: PortClaims,
  progress: Progress,
): Promise<ClusterDescription> {
  const previous = dir.describe();
  const home = previous && onHomePorts(previous);
  const [oldServers, oldSentinels] = home ? [serversOf(home), sentinelsOf(home)] : [[], []];
  const [hasBus, count] = [!layout.standalone, layout.nodes + (layout.hasSentinels ? SENTINEL.sentinels : 0)];
  const oldPorts = options.forgetsPorts ? [] : [...oldServers, ...oldSentinels].map(({ port }) => port);
  const namedPorts = namedPortsOf(options, (!dir.isCopy && previous?.namedPorts) || {});
  const named = !namedPorts.nodes ? [] : (options.ports ?? (options.port ? portsFrom(options.port, count) : oldPorts));
  if (namedPorts.nodes && named.length !== count) {
    const sentinels = layout.hasSentinels ? `, of which the last ${SENTINEL.sentinels} are for the sentinels` : '';
    throw new UserError(`--ports has ${counted(named.length, 'port', 'ports')}, but must have ${count}${sentinels}`);
  }
  const option = options.ports ? '--ports' : '--port';
  if (named.length > 0) requireInRange(Math.max(...named), options.ports ? 1 : count, hasBus, option);
  const busPorts = hasBus ? named.map((port, i) => busPortFor(port, oldServers[i], options.avoidPorts)) : [];
  const wanted = [
    { option, ports: [...named, ...busPorts], isGiven: !!(options.ports ?? options.port) },
    { option: '--proxy-port', ports: namedPorts.proxy ? [namedPorts.proxy] : [], isGiven: !!options.proxyPort },
    { option: '--rest-port', ports: namedPorts.rest ? [namedPorts.rest] : [], isGiven: !!options.restPort },
  ];
  requireDistinct(wanted.flatMap(({ ports }) => ports));
  for (const { option, ports, isGiven } of wanted) {
    const taken = ports.find((port) => refused.includes(port)) ?? (await claims.take(ports, false))[0];
    if (taken === undefined) continue;
    const origin = isGiven ? '' : ` ${dir.displayPath} keeps the ports of an earlier ${option}.`;
    const isFromFile = options.optionsFromFile?.includes(option);
    const advice = isFromFile ? `change "${option.slice(2)}" in sextet.toml` : `use another ${option}`;
    throw new UserError(`${await describeTakenPort(taken)}${origin} Stop that process, or ${advice}`);
  }

  const avoided = [...refused, ...(options.avoidPorts ?? [])];
  const take: TakePorts = async (ports) => {
    const unavailable = withBusPorts(ports, hasBus).filter((port) => avoided.includes(port));
    return unavailable.length > 0 ? unavailable : claims.take(ports, hasBus);
  };
  const choose = async (own: readonly number[], from: number, size: number): Promise<readonly number[]> => {
    if (options.port === 0) return (await choosePorts(from, size, take, hasBus)).ports;
    if (own.length > 0 && (await take(own)).length === 0) return own;
    return chooseAndReport(own[0] ?? from, size, take, hasBus, progress);
  };
  const ports = [...named];
  if (!namedPorts.nodes) {
    const first =
      options.port === 0 ? startAnywhere(Math.random()) : hasBus ? DEFAULT_PORTS.cluster : DEFAULT_PORTS.standalone;
    ports.push(...(await choose(oldPorts.slice(0, layout.nodes), first, layout.nodes)));
    const next = options.port === 0 ? Math.max(...ports) + 1 : DEFAULT_PORTS.sentinel;
    if (layout.hasSentinels) ports.push(...(await choose(oldPorts.slice(layout.nodes), next, SENTINEL.sentinels)));
  }
  const members = ports.map((port, i): Member => {
    if (i >= layout.nodes) return { ...newSentinel(i - layout.nodes), ...oldSentinels[i - layout.nodes], port };
    const { busPort: _, ...member } = { name: `node-${i + 1}`, ...oldServers[i], port };
    const busPort = busPorts[i] ?? busPortOf(member);
    return busPort === busPortOf(member) ? member : { ...member, busPort };
  });
  const standalone = layout.standalone && { standalone: true };
  const keepsHome = home && !dir.isCopy && !namedPorts.nodes && options.port === null && !options.forgetsPorts;
  const description = withHomePorts(
    { ...previous, replicas: layout.replicas, members, namedPorts, ...standalone },
    keepsHome ? home.members : [],
  );
  if (previous) reportHomePorts(previous, description, progress);
  return description;
}

/** Containers do not publish their bus ports, so a Compose file may give 16379 to a cluster and 26379 to a sentinel. */
function busPortFor(port: number, before: Member | undefined, reserved: readonly number[] = []): number {
  const kept = busPortOf(before?.port === port ? before : { port });
  return reserved.includes(kept) ? busPortBeside(port, reserved) : kept;
}

function namedPortsOf(options: PortOptions, before: NamedPorts): NamedPorts {
  const nodes = options.ports ? true : options.port === null ? before.nodes && !options.forgetsPorts : options.port > 0;
  const proxy = !options.noProxy && (options.proxyPort ?? before.proxy);
  const rest = !options.noRest && (options.restPort ?? before.rest);
  return { ...(nodes && { nodes }), ...(proxy && { proxy }), ...(rest && { rest }) };
}

function requireDistinct(ports: readonly number[]): void {
  const repeated = ports.find((port, i) => ports.indexOf(port) !== i);
  if (repeated === undefined) return;
  throw new UserError(
    `Port ${repeated} is needed twice. Give each node, its cluster bus, the proxy and the REST endpoint a port of its own`,
  );
}

async function chooseAndReport(
  from: number,
  count: number,
  take: TakePorts,
  hasBus: boolean,
  progress: Progress,
): Promise<readonly number[]> {
  const { ports, taken } = await choosePorts(from, count, take, hasBus);
  for (const port of taken.slice(0, 3)) progress.note(await describeTakenPort(port));
  if (taken.length > 3) progress.note(`${counted(taken.length - 3, 'more port is', 'more ports are')} in use.`);
  if (taken.length > 0 && count === 1) progress.note(`Using port ${ports[0]} instead of ${from}.`);
  else if (taken.length > 0)
    progress.note(`Using ports ${ports[0]}-${ports.at(-1)} instead of ${from}-${from + count - 1}.`);
  return ports;
}

function reportHomePorts(
  previous: ClusterDescription,
  { members, homePorts }: ClusterDescription,
  progress: Progress,
): void {
  const away = members.find(({ name }) => homePorts?.[name] !== undefined);
  const isBack = members.some(({ name, port }) => previous.homePorts?.[name] === port);
  if (away) progress.note(`The next start tries port ${homePorts?.[away.name]} for ${away.name} again.`);
  else if (isBack) progress.note('Returning to the original ports, which are free again.');
}

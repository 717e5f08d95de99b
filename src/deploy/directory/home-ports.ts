/**
 * A home port is one that `up` has chosen for a directory. Applications are configured with it, so a start that finds
 * it in use takes another port for one run only. cluster.json lists the home ports during such a run.
 */
import type { ClusterDescription, ClusterDirectory, Member } from './cluster-directory.js';
import { beforeMoves } from './moved-nodes.js';

/** Returns the description with every member on its home port. */
export function onHomePorts(description: ClusterDescription): ClusterDescription {
  const { members, homePorts } = beforeMoves(description);
  return { ...description, members: members.map((one) => ({ ...one, port: homePorts?.[one.name] ?? one.port })) };
}

/** Records the ports in `homes` for the members that run on other ports. All other members keep the ports they have. */
export function withHomePorts(description: ClusterDescription, homes: readonly Member[]): ClusterDescription {
  return beforeMoves(description).members.reduce((result, { name, port }) => {
    const home = homes.find((one) => one.name === name)?.port;
    return withHomePort(result, name, home === port ? undefined : home);
  }, description);
}

/** `home` is undefined if the service is on its home port, or has been removed. */
export function recordHomePort(dir: ClusterDirectory, service: 'proxy' | 'rest', home: number | undefined): void {
  const description = dir.describe();
  if (description && description.homePorts?.[service] !== home) dir.record(withHomePort(description, service, home));
}

function withHomePort(description: ClusterDescription, name: string, home: number | undefined): ClusterDescription {
  const { homePorts = {}, ...others } = description;
  const entries = Object.entries(homePorts).filter(([key]) => key !== name);
  if (home !== undefined) entries.push([name, home]);
  return entries.length === 0 ? others : { ...others, homePorts: Object.fromEntries(entries) };
}

/** Compares a deployment's options with what its directory already holds. */
import type { Kind } from '../../deploy/defaults.js';
import { type DeploymentSpec, kindOf, resolveSpec, type Shape, SINGLE_SHARD } from '../../deploy/spec.js';
import { sentinelsOf, serversOf } from '../../deploy/up/sentinels.js';
import type { ClusterDescription, ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { counted, UserError } from '../../system/user-error.js';
import type { DeploymentOptions } from './options.js';

const TITLES = { cluster: 'a cluster', standalone: 'a standalone server', sentinel: 'a Sentinel group' };

export function kindIn(description: ClusterDescription): Kind {
  return sentinelsOf(description).length > 0 ? 'sentinel' : description.standalone ? 'standalone' : 'cluster';
}

/** `name` is that of the table in sextet.toml. */
export function specIn<Options extends DeploymentOptions>(
  dir: ClusterDirectory,
  options: Options,
  name: string | null,
): DeploymentSpec<Options> {
  const before = dir.describe();
  const wanted = kindOf(options) ?? (name === null && options.primaries === null ? null : 'cluster');
  if (before === null) return resolveSpec(options, wanted ?? 'cluster');
  const kind = kindIn(before);
  const servers = serversOf(before);
  const actual: Shape = { nodes: servers.length, replicas: before.replicas };
  const spec = resolveSpec(options, wanted ?? kind, actual);
  const refuse = (problem: string): never => {
    const advice = name === null ? 'use another --dir' : `run "sextet down --delete ${name}", which deletes its data`;
    throw new UserError(`${dir.displayPath} ${problem}, or ${advice}`);
  };
  const service = options.like?.service;
  const isOneShard = isEqual(actual, kind === 'cluster' ? SINGLE_SHARD : { nodes: 1, replicas: 0 });
  if (service && (kind === 'sentinel' || (service.isSingleShard && !isOneShard)))
    refuse(`contains ${TITLES[kind]} in a shape that ${service.title} does not have. Omit --like`);
  if (spec.kind !== kind && (spec.kind === 'cluster' || name !== null))
    refuse(`contains ${TITLES[kind]}. Keep that mode`);
  if (spec.kind === 'sentinel' && kind !== 'sentinel') refuse('was created without sentinels. Omit --sentinel');
  if (spec.kind === 'standalone' && kind === 'cluster') refuse('contains a cluster. Omit --standalone');
  // The options that created a cluster still describe it after add-node.
  const added = servers.filter(({ isAdded }) => isAdded).map(({ port }) => port);
  if (
    isEqual(spec.shape, { ...actual, nodes: actual.nodes - added.length }) &&
    (options.nodes === null || kind === 'cluster')
  )
    return { ...spec, kind, shape: actual, ports: spec.ports && [...spec.ports, ...added] };
  if (isEqual(spec.shape, actual) && (options.nodes ?? actual.nodes) === actual.nodes) return { ...spec, kind };
  const each = counted(actual.replicas, 'replica', 'replicas');
  const title =
    kind === 'cluster'
      ? `a cluster of ${counted(actual.nodes, 'node', 'nodes')} with ${each} per primary`
      : `a standalone server with ${each}`;
  return refuse(`contains ${title}. Omit --nodes and --replicas`);
}

function isEqual(a: Shape, b: Shape): boolean {
  return a.nodes === b.nodes && a.replicas === b.replicas;
}

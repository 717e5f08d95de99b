/** Finds the deployment for subcommands that treat a data directory differently from other servers. */
import { formatAddress } from '../../parsers/address.js';
import type { Target } from '../../admin/survey.js';
import type { Location } from '../../client/deployment.js';
import { entryOf } from '../../admin/entry.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { UserError } from '../../system/user-error.js';
import { currentShell, formatCommand } from '../up/shell-command.js';
import {
  CONNECTION_OPTIONS,
  isAddress,
  locationOf,
  namedServer,
  parseServer,
  type Server,
  type ServerOptions,
} from '../../terminal/endpoints.js';
import {
  directoryOf,
  endpointOf,
  meansExec,
  findOwner,
  localTarget,
  ownerOf,
  refuseDevelopment,
  resolveServer,
  withKnownSettings,
} from '../servers.js';
import { GIVEN, stringOption, UsageError } from '../../terminal/subcommand.js';

export const CLUSTER_OPTION = stringOption('--cluster <address>', 'any node of the cluster; the same as --url');

/**
 * Returns the named deployment, or the default if `named` is null. The address of a node in the data directory also
 * means that directory, so that its files stay in step with the cluster.
 */
export async function targetOf(
  named: Server | null,
  options: ServerOptions,
  root: string,
  findEntry = entryOf,
): Promise<Target> {
  const dir = named === null && !meansExec(options) ? directoryOf(options, true) : null;
  if (dir !== null && !dir.isDevelopment) {
    rejectConnectionOptions(options);
    return localTarget(dir, root);
  }
  const owner = named && (await findOwner(named.addresses, options));
  if (owner) return owner;
  const location = locationOf(await resolveServer(named, options, root, { prefersCluster: true }));
  return findEntry(named === null ? asOwn(location) : location);
}

/** Returns the deployment of a node that is given by its address, name or ID, and the reference for `findNode`. */
export async function targetOfNode(
  node: string,
  options: ServerOptions & { readonly cluster: string | null },
  root: string,
): Promise<{ target: Target; reference: string }> {
  const own = isAddress(node) ? parseServer(node, options) : null;
  const named = namedServer(options.cluster, options) ?? own;
  refuseDevelopment(named, options, root);
  const target = await targetOf(named, options, root, (location) => {
    if (location.sentinel === null) return entryOf(location);
    throw managedBySentinels(location.sentinel.group, location.addresses[0]?.port ?? 0);
  });
  // A port alone matches a node on any host.
  if (own === null || /^\d+$/.test(node)) return { target, reference: node };
  const { address } = await endpointOf(await withKnownSettings(own, options));
  return { target, reference: formatAddress(address) };
}

/** For the servers of `sextet exec`, whose faults are meant for applications. */
export function asOwn(location: Location): Location {
  return { ...location, credentials: { ...location.credentials, hasService: true } };
}

export async function refuseStopped(target: Target, root: string): Promise<void> {
  if (!('dir' in target)) return;
  const { dir, description } = target;
  const addresses = description.members.map(({ port }) => ({ host: LOCALHOST, port }));
  if (await ownerOf(addresses, dir)) return;
  const up = formatCommand(currentShell(root), 'up', dir.path);
  throw new UserError(`No nodes are running in ${dir.displayPath}. Run "${up}" first.`);
}

export function managedBySentinels(group: string, port: number): UserError {
  return new UserError(
    `Sentinels manage these servers, and would undo the change. Run SENTINEL FAILOVER ${group} on port ${port}`,
  );
}

/** A local cluster has its own password and certificates. Environment variables are meant for other servers. */
function rejectConnectionOptions(options: ServerOptions): void {
  for (const key of Object.keys(CONNECTION_OPTIONS)) {
    if (options[GIVEN].has(key))
      throw new UsageError(
        `--${key} needs an address; a local cluster is reached with its own password and certificates`,
      );
  }
}

/** A `checkArgs` for subcommands that take an optional address. */
export function atMostOneAddress(args: readonly string[]): void {
  if (args.length > 1) throw new UsageError('too many arguments: expected at most one address');
}

/** A `checkArgs` for subcommands that take a node. */
export function exactlyOneNode(args: readonly string[]): void {
  if (args.length !== 1) throw new UsageError('expected one node: its name, address or ID');
}

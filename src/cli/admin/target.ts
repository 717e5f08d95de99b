/** Decides which deployment a subcommand works on: the one at an address, or the one in the data directory. */
import { formatAddress, isLoopback } from '../../client/address.js';
import type { LocalTarget, Target } from '../../tools/admin/survey.js';
import { ClusterDirectory } from '../../tools/cluster-directory.js';
import { discoverNodes, isRunning } from '../../tools/running/discovery.js';
import { orphansOf } from '../../tools/running/orphans.js';
import { counted, UserError } from '../../tools/user-error.js';
import { currentShell, formatCommand } from '../cluster/shell-command.js';
import { DIR_OPTION } from '../common-options.js';
import { CONNECTION_OPTIONS, isAddress, requireEndpoint } from '../endpoints.js';
import { type ParsedOptions, stringOption, UsageError } from '../subcommand.js';

export const TARGET_OPTIONS = { dir: DIR_OPTION, ...CONNECTION_OPTIONS };

export const CLUSTER_OPTION = stringOption('--cluster <address>', 'any node of the cluster to work on', {
  defaultText: 'the cluster in the data directory',
});

export type TargetOptions = ParsedOptions<typeof TARGET_OPTIONS>;

/**
 * Returns the deployment at `address`, or the one in the data directory if `address` is null. The address of a node in
 * the data directory also means that directory, so that its files stay in step with the cluster.
 */
export async function targetOf(address: string | null, options: TargetOptions, root: string): Promise<Target> {
  const dir = new ClusterDirectory(options.dir);
  if (address === null) {
    rejectConnectionOptions(options);
    return localTarget(dir, root);
  }
  const endpoint = requireEndpoint(address, options);
  const description = isLoopback(endpoint.address.host) ? dir.describe() : null;
  const members = description?.members.filter(({ port }) => port === endpoint.address.port) ?? [];
  if (description === null || members.length === 0) return endpoint;
  const found = await discoverNodes(dir, { ...description, members });
  for (const { connection } of found) connection?.close();
  return found.some(isRunning) ? { dir, description } : endpoint;
}

/** Returns the deployment of a node that is given by its address, name or ID, and the reference for `findNode`. */
export async function targetOfNode(
  node: string,
  options: TargetOptions & { readonly cluster: string | null },
  root: string,
): Promise<{ target: Target; reference: string }> {
  const target = await targetOf(options.cluster ?? (isAddress(node) ? node : null), options, root);
  return { target, reference: node.includes('://') ? formatAddress(requireEndpoint(node, options).address) : node };
}

export async function localTarget(dir: ClusterDirectory, root: string): Promise<LocalTarget> {
  const description = dir.describe();
  if (description) return { dir, description };
  const command = (name: string) => formatCommand(currentShell(root), name, dir.path);
  const orphans = await orphansOf(dir.path);
  if (orphans.length === 0) {
    throw new UserError(
      `No cluster found in ${dir.displayPath}. Run "${command('up')}" to create one, or use --dir to specify another directory.`,
    );
  }
  const nodes = counted(orphans.length, 'node is', 'nodes are');
  throw new UserError(
    `${dir.displayPath} was removed, but ${nodes} still running. Run "${command('down')}" to clean up.`,
  );
}

/** A local cluster has its own password and certificates. Environment variables are meant for other servers. */
function rejectConnectionOptions(options: TargetOptions): void {
  for (const [key, spec] of Object.entries(CONNECTION_OPTIONS)) {
    const fromEnv = spec.env && process.env[spec.env];
    if (options[key as keyof TargetOptions] !== spec.parse(fromEnv ? [fromEnv] : []))
      throw new UsageError(
        `--${key} needs an address; a local cluster is reached with its own password and certificates`,
      );
  }
}

/** A `checkArgs` for subcommands that take an optional address. */
export function atMostOneAddress(args: readonly string[]): void {
  if (args.length > 1 || !args.every(isAddress))
    throw new UsageError('too many arguments: expected at most one port, host:port or redis:// URL');
}

/** A `checkArgs` for subcommands that take a node. */
export function exactlyOneNode(args: readonly string[]): void {
  if (args.length !== 1) throw new UsageError('expected one node: its name, address or ID');
}

/** Finds the faults in force for `status` and `doctor`, so that nobody debugs a forgotten one. */
import { type Address, isLoopback } from '../../parsers/address.js';
import { describeFaults, withoutPauses } from '../../faults/describe.js';
import { faultsInForce } from '../../deploy/faults/local.js';
import { deploymentOn } from '../../deploy/running/deployments.js';
import type { ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import type { Target } from '../../admin/survey.js';
import { orNull, UserError } from '../../system/user-error.js';
import { currentShell, formatCommand, program } from '../up/shell-command.js';
import { execDeploymentsOf, type ListedNode } from '../exec/control-client.js';

export interface NamedFaults {
  readonly lines: readonly string[];
  /** Null inside `exec`. */
  readonly dir: ClusterDirectory | null;
  /** Inside `exec`, where the other output names nodes by their addresses. */
  readonly nodes?: readonly ListedNode[];
}

export function faultsIn(dir: ClusterDirectory): NamedFaults {
  return { lines: orNull(() => describeFaults(withoutPauses(faultsInForce(dir)))) ?? [], dir };
}

/**
 * Returns the faults of the deployment that has a server at this address, if `up` or the surrounding `exec` runs it.
 */
export async function faultsAt({ host, port }: Address): Promise<NamedFaults> {
  const none = { lines: [], dir: null };
  if (!isLoopback(host)) return none;
  const inherited = await execDeploymentsOf().catch(() => []);
  const own = inherited.find(({ nodes }) => nodes.some((node) => node.port === port));
  if (own !== undefined) return { lines: describeFaults(withoutPauses(own.faults)), dir: null, nodes: own.nodes };
  const dir = deploymentOn(port)?.deployment.dir;
  return dir === undefined ? none : faultsIn(dir);
}

/** A change of slots, roles or members ends when all nodes agree, so it would wait in vain. */
export async function refusePartitioned(target: Target): Promise<void> {
  const { lines } = await faultsOfTarget(target);
  const fault = lines.find((line) => /^(partition|cut):/.test(line));
  if (fault !== undefined)
    throw new UserError(`The nodes cannot all reach each other (${fault}). Run "sextet fault heal" first`);
}

export async function faultsOfTarget(target: Target): Promise<NamedFaults> {
  return 'dir' in target ? faultsIn(target.dir) : faultsAt(target.address);
}

export function healCommandOf(dir: ClusterDirectory | null, root: string): string {
  const shell = currentShell(root);
  return dir === null ? `${program(shell)} fault heal all` : formatCommand(shell, 'fault heal all', dir.path);
}

/** `sextet add-node`: starts another node in the local cluster, or joins a running server to another cluster. */
import { formatAddress } from '../../client/address.js';
import { addMember, withMembersLocked } from '../../tools/admin/local-members.js';
import { joinCluster, leastReplicatedPrimary, replicate } from '../../tools/admin/membership.js';
import { findNode, primariesOf, requireReachable } from '../../tools/admin/operations.js';
import {
  isReachable,
  type LocalTarget,
  type ReachableNode,
  type Survey,
  type Target,
  withSurvey,
} from '../../tools/admin/survey.js';
import { serverCommand } from '../../tools/up/launch.js';
import type { Progress } from '../../tools/up/manager.js';
import { firstFew, UserError } from '../../tools/user-error.js';
import { currentShell, formatCommand } from '../cluster/shell-command.js';
import { NO_COLOR_OPTION } from '../common-options.js';
import { namedServer, parseServer, SERVER_OPTIONS } from '../endpoints.js';
import { endpointOf, execServers, refuseDevelopment, withKnownSettings } from '../servers.js';
import { flagOption, type ParsedOptions, type Subcommand, stringOption, UsageError } from '../subcommand.js';
import type { Terminal } from '../terminal.js';
import { atMostOneAddress, CLUSTER_OPTION, targetOf } from './target.js';

const OPTIONS = {
  replica: flagOption('--replica', 'add a replica to the primary that has the fewest'),
  replicaOf: stringOption('--replica-of <node>', 'add a replica to this primary'),
  cluster: CLUSTER_OPTION,
  ...SERVER_OPTIONS,
  noColor: NO_COLOR_OPTION,
};

type AddNodeOptions = ParsedOptions<typeof OPTIONS>;

export const addNodeCommand: Subcommand<typeof OPTIONS> = {
  name: 'add-node',
  args: '[address]',
  checkArgs: atMostOneAddress,
  summary: 'add a primary or a replica to a running cluster',
  description:
    'Start another node in the local cluster. With an address and --cluster, join the empty server at that address ' +
    'to any other cluster instead. A new primary has no slots until you run rebalance.',
  options: OPTIONS,
  examples: ['add-node', 'add-node --replica-of node-1', 'add-node 10.0.0.7:7000 --cluster 10.0.0.1:7000 --replica'],
  run: runAddNode,
};

interface Added {
  readonly label: string;
  readonly primary: ReachableNode | null;
}

async function runAddNode(options: AddNodeOptions, terminal: Terminal, root: string): Promise<number> {
  const [address] = options.args;
  const named = namedServer(options.cluster, options);
  if (address !== undefined && named === null && execServers(options).length === 0)
    throw new UsageError('use --cluster to name the cluster that the server at this address should join');
  refuseDevelopment(named, options, root);
  const target = await targetOf(named, options, root);
  const { label, primary } = await terminal.withProgress((progress) => {
    if (!('dir' in target)) return addRunning(target, address, options, progress);
    if (address === undefined)
      return withMembersLocked(target.dir, (locked) => addLocal(locked, options, root, progress));
    throw new UserError(
      `The cluster in ${target.dir.displayPath} starts its own nodes. Omit the address. ` +
        'To add other servers, start a cluster with "up --dir" in another directory, and give that --dir only to ' +
        '"up" and "down".',
    );
  });
  const rebalance =
    'dir' in target
      ? formatCommand(currentShell(root), 'rebalance', target.dir.path)
      : `${terminal.program} rebalance ${formatAddress(target.address)}`;
  terminal.print(
    primary
      ? `Added ${label} as a replica of ${primary.member.name}.`
      : `Added ${label} as a primary without slots. Run "${rebalance}" to give it a share.`,
  );
  return 0;
}

/** Returns the primary that the new node will replicate, or null if the new node is a primary. */
function choosePrimary(survey: Survey, { replica, replicaOf }: AddNodeOptions): ReachableNode | null {
  if (replicaOf !== null) {
    const node = requireReachable(findNode(survey, replicaOf));
    if (node.line.role === 'primary') return node;
    throw new UserError(`${node.member.name} is a replica. Name a primary`);
  }
  if (!survey.isStandalone) return replica ? leastReplicatedPrimary(survey) : null;
  const [primary] = primariesOf(survey);
  if (primary) return primary;
  throw new UserError('None of the servers is a primary');
}

async function addRunning(
  target: Target,
  address: string | undefined,
  options: AddNodeOptions,
  progress: Progress,
): Promise<Added> {
  if (address === undefined) throw new UsageError('expected the address of the server to add');
  const endpoint = await endpointOf(await withKnownSettings(parseServer(address, options), options));
  return withSurvey(target, async (survey) => {
    if (survey.isStandalone)
      throw new UserError('The server in --cluster is not in cluster mode. Use REPLICAOF to add a replica');
    const primary = choosePrimary(survey, options);
    await joinCluster(survey, endpoint, primary, progress);
    return { label: formatAddress(endpoint.address), primary };
  });
}

async function addLocal(
  target: LocalTarget,
  options: AddNodeOptions,
  root: string,
  progress: Progress,
): Promise<Added> {
  const { dir } = target;
  const primary = await withSurvey(target, (survey) => {
    if (survey.nodes.every(isReachable)) return choosePrimary(survey, options);
    const up = formatCommand(currentShell(root), 'up', dir.path);
    throw new UserError(
      `All nodes must be running. Run "${up}" first.\n${firstFew(survey.nodes.flatMap(({ failure }) => failure ?? []))}`,
    );
  });
  const member = await addMember(target, primary?.member ?? null, serverCommand(root, process.env), progress);
  if (primary && !target.description.standalone) {
    await withSurvey({ dir, description: dir.describe() ?? target.description }, (survey) =>
      replicate(requireReachable(findNode(survey, member.name)), primary, survey.nodes.filter(isReachable), progress),
    );
  }
  return { label: `${member.name} on port ${member.port}`, primary };
}

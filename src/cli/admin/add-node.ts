/** `sextet add-node`: starts another node in the local cluster, or joins a running server to another cluster. */
import { serverCommand } from '../../deploy/spawn.js';
import { formatAddress } from '../../parsers/address.js';
import { addNode } from '../../admin/changes.js';
import { checkDefinitions } from '../../admin/definitions.js';
import { choosePrimary, type Role } from '../../admin/join.js';
import { addMember, startStopped, withMembersLocked } from '../../admin/local/local-members.js';
import { primariesOf } from '../../admin/operations.js';
import { exclusively, type Operator } from '../../admin/operator.js';
import { isReachable, type LocalTarget, type ReachableNode, type Survey } from '../../admin/survey.js';
import type { Endpoint } from '../../client/access.js';
import { SLOT_COUNT } from '../../slots/role-plan.js';
import type { Member } from '../../deploy/directory/cluster-directory.js';
import { firstFew, UserError } from '../../system/user-error.js';
import { currentShell, formatCommand } from '../up/shell-command.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { namedServer, parseServer, SERVER_OPTIONS } from '../../terminal/endpoints.js';
import { endpointOf, meansExec, refuseDevelopment, withKnownSettings } from '../servers.js';
import {
  flagOption,
  type ParsedOptions,
  type Subcommand,
  stringOption,
  UsageError,
} from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import { withOperator } from './operator.js';
import { atMostOneAddress, CLUSTER_OPTION, targetOf } from './target.js';
import { addressOfMember } from '../../deploy/directory/moved-nodes.js';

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

/** The name of a local node. Any other argument is an address. */
const NODE_NAME = /^node-\d+$/;

interface Added {
  readonly label: string;
  /** The name of its primary. */
  readonly primary: string | null;
}

async function runAddNode(options: AddNodeOptions, terminal: Terminal, root: string): Promise<number> {
  const [address] = options.args;
  const named = namedServer(options.cluster, options);
  if (address !== undefined && !NODE_NAME.test(address) && named === null && !meansExec(options))
    throw new UsageError('use --cluster to name the cluster that the server at this address should join');
  refuseDevelopment(named, options, root);
  const target = await targetOf(named, options, root);
  const { label, primary } = await ('dir' in target
    ? addLocalNode(target, options, terminal, root, options.args[0])
    : addRunning(target, options, terminal));
  const rebalance =
    'dir' in target
      ? formatCommand(currentShell(root), 'rebalance', target.dir.path)
      : `${terminal.program} rebalance ${formatAddress(target.address)}`;
  terminal.print(
    primary
      ? `Added ${label} as a replica of ${primary}.`
      : `Added ${label} as a primary without slots. Run "${rebalance}" to give it a share.`,
  );
  return 0;
}

async function addRunning(target: Endpoint, options: AddNodeOptions, terminal: Terminal): Promise<Added> {
  const [address] = options.args;
  if (address === undefined) throw new UsageError('expected the address of the server to add');
  const endpoint = await endpointOf(await withKnownSettings(parseServer(address, options), options));
  const primary = await withOperator(target, terminal, (operator) => addNode(operator, endpoint, options));
  return { label: formatAddress(endpoint.address), primary };
}

/** With the `name` of a node that an earlier run has started, this completes that run. */
export function addLocalNode(
  target: LocalTarget,
  role: Role,
  terminal: Terminal,
  root: string,
  name?: string,
): Promise<Added & { readonly member: Member }> {
  // The lease also covers the start of the node, for which another command would wait in vain.
  return withOperator(target, terminal, (operator) =>
    exclusively(operator, 'add-node', (holder) =>
      withMembersLocked(target.dir, (locked) => addLocal(locked, role, name, root, holder)),
    ),
  );
}

async function addLocal(
  target: LocalTarget,
  options: Role,
  name: string | undefined,
  root: string,
  operator: Operator,
): Promise<Added & { readonly member: Member }> {
  const { dir, description } = target;
  const started = description.members.find((one) => one.name === name && one.isAdded && !description.standalone);
  if (name !== undefined && started === undefined) {
    if (NODE_NAME.test(name))
      throw new UsageError(`${name} has no addition to complete. Omit the name to start another node`);
    throw new UserError(
      `The cluster in ${dir.displayPath} starts its own nodes. Omit the address. ` +
        'To add other servers, start a cluster with "up --dir" in another directory, and give that --dir only to ' +
        '"up" and "down".',
    );
  }
  const command = (words: string): string => formatCommand(currentShell(root), words, dir.path);
  const server = serverCommand(root, process.env);
  const primary = await operator.withSurvey(async (survey) => {
    requireRunning(survey, command('up'));
    return started ? null : localPrimaryOf(survey, options);
  });
  const flags = primary ? ` --replica-of ${primary.member.name}` : '';
  const adviceFor = (member: Member): string =>
    started ? 'Run the command again' : `To complete this, run "${command(`add-node ${member.name}${flags}`)}"`;
  const { progress } = operator;
  const member = await (started
    ? startStopped(dir, server, progress).then(() => started)
    : addMember(target, primary?.member ?? null, server, progress, adviceFor));
  const label = `${member.name} on port ${member.port}`;
  const endpoint = {
    address: addressOfMember(member),
    key: { user: null, ...dir.loginOf(description) },
  };
  if (description.standalone) {
    await operator.withSurvey((survey) => copyUsersTo(survey, member, primary, operator));
    return { member, label, primary: primary?.member.name ?? null };
  }
  const role = primary ? { replica: true, replicaOf: primary.member.name } : options;
  return { member, label, primary: await addNode({ ...operator, advice: adviceFor(member) }, endpoint, role) };
}

/** A standalone replica has its primary's configuration file, but not the users that were added at run time. */
async function copyUsersTo(
  survey: Survey,
  added: Member,
  primary: ReachableNode | null,
  operator: Operator,
): Promise<void> {
  const [from, to] = [primary?.member, added].map((member) =>
    survey.nodes.filter(isReachable).find((node) => node.member.name === member?.name),
  );
  if (from && to) await (await checkDefinitions(operator, [from], to, { isNew: true, isReplica: true }))();
}

/** A stopped node starts again with the new one. For a primary with slots, that must be the user's decision. */
function requireRunning(survey: Survey, up: string): void {
  const down = survey.nodes.filter((node) => !isReachable(node));
  const isServed = survey.isStandalone ? primariesOf(survey).length > 0 : survey.slotsCovered === SLOT_COUNT;
  if (down.length === 0 || (isServed && down.every(({ pid }) => pid === null))) return;
  const advice = down.some(({ pid }) => pid === null) ? `be running. Run "${up}" first` : 'respond';
  throw new UserError(`All nodes must ${advice}.\n${firstFew(down.flatMap(({ failure }) => failure ?? []))}`);
}

function localPrimaryOf(survey: Survey, options: Role): ReachableNode | null {
  if (!survey.isStandalone || options.replicaOf !== null) return choosePrimary(survey, options);
  const [primary] = primariesOf(survey);
  if (primary) return primary;
  throw new UserError('None of the servers is a primary');
}

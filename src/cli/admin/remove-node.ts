/** `sextet remove-node`: moves a node's slots and replicas to other primaries, and removes it from its cluster. */
import { fieldOf, keyCountsOf, parseInfo } from '../../parsers/info.js';
import { findLeaving, removeNode } from '../../admin/changes.js';
import { removeMember, withMembersLocked } from '../../admin/local/local-members.js';
import { Refusal } from '../../admin/errors.js';
import { exclusively, type Operator } from '../../admin/operator.js';
import { isReachable, type LocalTarget, type Survey, type SurveyedNode, type Target } from '../../admin/survey.js';
import { sentinelsOf, serversOf } from '../../deploy/up/sentinels.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { SERVER_OPTIONS } from '../../terminal/endpoints.js';
import type { ParsedOptions, Subcommand } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import { EVICTION_OPTION, withOperator } from './operator.js';
import { CLUSTER_OPTION, exactlyOneNode, targetOfNode } from './target.js';
import type { ClusterDescription } from '../../deploy/directory/cluster-directory.js';

const OPTIONS = {
  allowsEviction: EVICTION_OPTION,
  cluster: CLUSTER_OPTION,
  ...SERVER_OPTIONS,
  noColor: NO_COLOR_OPTION,
};

export const removeNodeCommand: Subcommand<typeof OPTIONS> = {
  name: 'remove-node',
  args: '<node>',
  checkArgs: exactlyOneNode,
  summary: 'move the slots off a node and remove it from its cluster',
  description:
    'Remove a node, given by its name, address or ID. Its slots, keys and replicas first move to the other ' +
    'primaries. A node of the local cluster is then stopped and its directory deleted. Any other node keeps running.',
  options: OPTIONS,
  examples: ['remove-node node-7', 'remove-node 10.0.0.7:7000', 'remove-node 3f2a9c1e --cluster 10.0.0.1:7000'],
  run: runRemoveNode,
};

async function runRemoveNode(
  options: ParsedOptions<typeof OPTIONS>,
  terminal: Terminal,
  root: string,
): Promise<number> {
  const { target, reference } = await targetOfNode(options.args[0] ?? '', options, root);
  const { member, line, description } = await removeNamedNode(target, reference, terminal, options);
  if (description) {
    terminal.print(`Removed ${member.name} and deleted its directory.`);
    if (sentinelsOf(description).length > 0 && serversOf(description).length === 2)
      terminal.printError('The sentinels have no replica left to promote. The status is degraded until you add one.');
  } else terminal.print(`Removed ${member.name}.${line ? ' It is still running, as an empty node.' : ''}`);
  return 0;
}

/** The result has a `description` if the node belonged to the data directory. */
export async function removeNamedNode(
  target: Target,
  reference: string,
  terminal: Terminal,
  options: { readonly allowsEviction?: boolean } = {},
): Promise<SurveyedNode & { readonly description: ClusterDescription | undefined }> {
  let down: readonly SurveyedNode[] = [];
  const find = (survey: Survey): SurveyedNode => {
    const leaving = findLeaving(survey, reference);
    if (survey.left?.some(({ member }) => member === leaving.member)) requireNoOwnKeys(leaving);
    checkRemovable(survey, leaving, 'dir' in target);
    down = survey.nodes.filter((node) => node !== leaving && !isReachable(node));
    return leaving;
  };
  const remove = async (operator: Operator, local: LocalTarget | null) => {
    const removed = await removeNode(operator, { find });
    const member = local?.description.members.find(({ name }) => name === removed.member.name);
    if (local && member) await removeMember(local, member);
    return { ...removed, description: member && local?.description };
  };
  // The lease also covers the deletion, so that a command that waits never finds half of the node.
  const underLease = (operator: Operator): ReturnType<typeof remove> =>
    exclusively(operator, 'remove-node', (holder) =>
      'dir' in target ? withMembersLocked(target.dir, (local) => remove(holder, local)) : remove(holder, null),
    );
  const removed = await withOperator(target, terminal, underLease, options);
  for (const node of down)
    terminal.printError(
      `${node.member.name} is unreachable. If it returns, it will bring ${removed.member.name} back.`,
    );
  return removed;
}

/** The keys of a node that has left cannot move to the others, and it may have their only copy. */
function requireNoOwnKeys({ member, info, failure }: SurveyedNode): void {
  if (failure !== null) throw new Refusal(`${failure}, and it may have keys that the cluster lacks. Restart it first`);
  if (fieldOf(info, 'role') === 'slave' || keyCountsOf(parseInfo(info)).size === 0) return;
  throw new Refusal(
    `${member.name} is not in the cluster, but has keys. To discard them, send FLUSHALL to port ${member.port} and try again`,
  );
}

function checkRemovable(survey: Survey, leaving: SurveyedNode, isLocal: boolean): void {
  const { name } = leaving.member;
  const others = survey.nodes.filter((node) => node !== leaving);
  if (survey.isStandalone && !isLocal)
    throw new Refusal(`${name} is not in cluster mode. Use REPLICAOF NO ONE to detach a replica`);
  if (others.length === 0) throw new Refusal(`${name} is the only node`);
  if (survey.isStandalone && !others.some(({ line }) => line?.role === 'primary'))
    throw new Refusal(`${name} cannot be removed unless another node is the primary. Fail over first`);
  const down = others.find((node) => !isReachable(node));
  if (down && isLocal)
    throw new Refusal(`${down.failure}. All other nodes must be running, so that they can forget ${name}`);
}

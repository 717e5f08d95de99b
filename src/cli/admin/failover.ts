/** `sextet failover`: promotes a replica, in a cluster or between standalone servers. */
import { formatAddress } from '../../parsers/address.js';
import { fieldOf } from '../../parsers/info.js';
import { promote } from '../../admin/changes.js';
import { isReachable } from '../../admin/survey.js';
import { formatRanges, rangesOf } from '../../slots/role-plan.js';
import { PRIMARY_NAME, sentinelsOf } from '../../deploy/up/sentinels.js';
import { repointStopped } from '../../deploy/up/standalone.js';
import { nameOf } from '../status/cluster-table.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { SERVER_OPTIONS } from '../../terminal/endpoints.js';
import { flagOption, type ParsedOptions, type Subcommand } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import { withOperator } from './operator.js';
import { CLUSTER_OPTION, exactlyOneNode, managedBySentinels, refuseStopped, targetOfNode } from './target.js';

const OPTIONS = {
  force: flagOption('--force', 'do not wait for the primary; its latest writes may be lost'),
  takeover: flagOption('--takeover', 'like --force, and without the votes of the other primaries'),
  cluster: CLUSTER_OPTION,
  ...SERVER_OPTIONS,
  noColor: NO_COLOR_OPTION,
};

export const failoverCommand: Subcommand<typeof OPTIONS> = {
  name: 'failover',
  args: '<node>',
  checkArgs: exactlyOneNode,
  summary: 'promote a replica to primary',
  description:
    'Promote a replica without losing writes, and wait until all nodes know. Name the replica, or name a primary to ' +
    'promote its most up-to-date replica. A node is given by its name, address or ID.',
  options: OPTIONS,
  examples: ['failover node-1', 'failover 10.0.0.4:7000', 'failover node-4 --force'],
  run: runFailover,
};

const ADVICE =
  'After a promotion, "sextet cli --cluster fix ADDRESS --cluster-search-multiple-owners" completes any open slots';

async function runFailover(options: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const { target, reference } = await targetOfNode(options.args[0] ?? '', options, root);
  await refuseStopped(target, root);
  const [sentinel] = 'dir' in target ? sentinelsOf(target.description) : [];
  if (sentinel !== undefined) throw managedBySentinels(PRIMARY_NAME, sentinel.port);
  const mode = options.takeover ? 'takeover' : options.force ? 'force' : 'coordinated';
  const { survey, replica, reopened } = await withOperator(
    target,
    terminal,
    (operator) => promote(operator, reference, mode),
    { advice: ADVICE },
  );
  if ('dir' in target && survey.isStandalone) {
    const stopped = survey.nodes.filter((node) => !isReachable(node)).map(({ member }) => member);
    repointStopped(target.dir, stopped, Number(fieldOf(replica.info, 'master_port')), replica.member);
  }
  terminal.print(`${replica.member.name} took over from ${nameOf(replica.line.primaryId, survey.nodes)}.`);
  if (reopened.length === 0) return 0;
  const address = formatAddress({ host: replica.host, port: replica.member.port });
  terminal.print(`It also took over the unfinished migration of these slots: ${formatRanges(rangesOf(reopened))}.`);
  terminal.print(`To gather each slot's keys on one node, run "sextet cli --cluster fix ${address}".`);
  return 0;
}

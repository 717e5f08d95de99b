/** `sextet rebalance`: spreads the slots evenly over the primaries of a running cluster. */
import { rebalance } from '../../admin/changes.js';
import type { Weight } from '../../admin/slot-rounds.js';
import { counted } from '../../system/user-error.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { namedServer, SERVER_OPTIONS } from '../../terminal/endpoints.js';
import { refuseDevelopment } from '../servers.js';
import { flagOption, type ParsedOptions, type Subcommand, UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import { EVICTION_OPTION, withOperator } from './operator.js';
import { atMostOneAddress, refuseStopped, targetOf } from './target.js';

const OPTIONS = {
  weights: {
    flags: '--weight <node=weight>',
    description: 'relative share of a primary; can be repeated',
    defaultText: '1',
    parse: (values: readonly string[]) => values.map(parseWeight),
  },
  dryRun: flagOption('--dry-run', 'print the plan without moving slots'),
  allowsEviction: EVICTION_OPTION,
  ...SERVER_OPTIONS,
  noColor: NO_COLOR_OPTION,
};

export const rebalanceCommand: Subcommand<typeof OPTIONS> = {
  name: 'rebalance',
  args: '[address]',
  checkArgs: atMostOneAddress,
  summary: 'spread the slots evenly over the primaries',
  description:
    'Move slots with their keys until all primaries, including empty ones, have an equal share. Clients keep working ' +
    'meanwhile. After Ctrl-C, run the command again to continue.',
  options: OPTIONS,
  examples: ['rebalance', 'rebalance --weight node-1=2 --dry-run', 'rebalance 10.0.0.1:7000 --password secret'],
  run: runRebalance,
};

function parseWeight(text: string): Weight {
  const [, node, weight] = /^(.+)=(\d{1,6}(?:\.\d+)?)$/.exec(text) ?? [];
  if (node === undefined) throw new UsageError(`--weight expects node=number, such as node-1=2, got "${text}"`);
  return [node, Number(weight)];
}

async function runRebalance(options: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const named = namedServer(options.args[0] ?? null, options);
  refuseDevelopment(named, options, root);
  const target = await targetOf(named, options, root);
  await refuseStopped(target, root);
  const count = await withOperator(
    target,
    terminal,
    (operator) => rebalance(operator, options.weights, options.dryRun),
    options,
  );
  if (count === 0) terminal.print('The cluster is already balanced.');
  else terminal.print(`${options.dryRun ? 'Would move' : 'Moved'} ${counted(count, 'slot', 'slots')}.`);
  return 0;
}

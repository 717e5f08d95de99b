/** `sextet rebalance`: spreads the slots evenly over the primaries of a running cluster. */
import { findNode } from '../../tools/admin/operations.js';
import { planRebalance } from '../../tools/admin/rebalance-plan.js';
import { ownersOf } from '../../tools/admin/reshard.js';
import type { Survey } from '../../tools/admin/survey.js';
import { counted, UserError } from '../../tools/user-error.js';
import { NO_COLOR_OPTION } from '../common-options.js';
import { namedServer, SERVER_OPTIONS } from '../endpoints.js';
import { refuseDevelopment } from '../servers.js';
import { flagOption, type ParsedOptions, type Subcommand, UsageError } from '../subcommand.js';
import type { Terminal } from '../terminal.js';
import { SlotMover } from './slot-mover.js';
import { atMostOneAddress, refuseStopped, targetOf } from './target.js';

type Weight = readonly [node: string, weight: number];

const OPTIONS = {
  weights: {
    flags: '--weight <node=weight>',
    description: 'relative share of a primary; can be repeated',
    defaultText: '1',
    parse: (values: readonly string[]) => values.map(parseWeight),
  },
  dryRun: flagOption('--dry-run', 'print the plan without moving slots'),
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
  const mover = new SlotMover(target, terminal, options.dryRun);
  const count = (await mover.finishOpenSlots()) + (await mover.move((survey) => planFor(survey, options.weights)));
  if (count === 0) terminal.print('The cluster is already balanced.');
  else terminal.print(`${options.dryRun ? 'Would move' : 'Moved'} ${counted(count, 'slot', 'slots')}.`);
  return 0;
}

function planFor(survey: Survey, given: readonly Weight[]) {
  const owners = ownersOf(survey);
  const weights = new Map(owners.map(({ id }) => [id, 1]));
  for (const [reference, weight] of given) {
    const { id, member } = findNode(survey, reference);
    if (id !== null && weights.has(id)) weights.set(id, weight);
    else if (weight > 0) throw new UserError(`${member.name} is not a reachable primary, so it cannot have slots`);
  }
  if (![...weights.values()].some((weight) => weight > 0)) throw new UserError('At least one weight must be above 0');
  return planRebalance(owners, ({ id }) => weights.get(id) ?? 1);
}

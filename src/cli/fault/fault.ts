/** `sextet fault`: injects a fault into the deployments of `sextet up` or of the surrounding `exec`, or lists them. */
import { nearest } from '../../embed/names.js';
import { describeFaults } from '../../faults/describe.js';
import { type Fault, FAULT_WORDS, nodesIn, usageOf, withNodes, Words } from '../../faults/words.js';
import { counted } from '../../system/user-error.js';
import { DIR_OPTION, NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { printable } from '../../terminal/key-text.js';
import { actOnNodes } from './node-actions.js';
import { flagOption, type ParsedOptions, type Subcommand, UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import { healCommandOf } from './in-force.js';
import { type FaultTarget, nameOf, onlyNodeOf, targetsOf, targetWith } from './targets.js';

const OPTIONS = {
  json: flagOption('--json', 'print the faults in force as JSON', { env: 'SEXTET_JSON' }),
  dir: DIR_OPTION,
  noColor: NO_COLOR_OPTION,
};

const NAMES = FAULT_WORDS.map(([name]) => name);
const KEYWORDS = FAULT_WORDS.flatMap(([, , syntax]) => syntax.match(/\b[A-Z]{3,}\b/g) ?? []);

/** Writes the keywords in lower case, so the values need brackets. */
function usageIn([name, , syntax]: (typeof FAULT_WORDS)[number]): string {
  const words = usageOf('', syntax).replace(/\b[a-z]+\b/g, (word) => `<${word}>`);
  return `${name} ${words.toLowerCase()}`.trimEnd();
}

export const faultCommand: Subcommand<typeof OPTIONS> = {
  name: 'fault',
  args: '[deployment] [fault [word...]]',
  passesThrough: true,
  mixesArgs: () => true,
  // People type a keyword as an option, too.
  aliases: new Map(KEYWORDS.map((keyword) => [`--${keyword.toLowerCase()}`, keyword])),
  checkArgs: (args) => void parseFault(args),
  summary: 'partition the network, disturb commands, or list the faults',
  description:
    'Inject a fault into the servers of "sextet up" or of the surrounding "sextet exec", and list the faults in ' +
    'force. The command returns when the fault has taken effect. A node is given by name, port or ID, and a group ' +
    'is a list of nodes with commas. "heal all" ends every fault.\n\n' +
    `Faults:\n${FAULT_WORDS.map((row) => `  ${usageIn(row)}`).join('\n')}`,
  options: OPTIONS,
  examples: [
    'fault partition node-1',
    'fault partition node-1,node-5 node-2',
    'fault slow 200 jitter 50 node node-1 peer node-4',
    'fault unreachable 7001',
    'fault disturb GET error LOADING times 3',
    'fault disturb EXEC drop mid-reply reset',
    'fault heal all',
  ],
  run: runFault,
};

const EFFECTS = ['error', 'delayMs', 'drop', 'reset', 'silence'];

/** Returns null if there are no arguments. */
function parseFault([first, ...rest]: readonly string[]): Fault | null {
  if (first === undefined) return null;
  const row = FAULT_WORDS.find(([name]) => name === first.toLowerCase());
  if (row === undefined) {
    const meant = nearest(first.toLowerCase(), NAMES) ?? NAMES.find((name) => name.includes(first.toLowerCase()));
    const advice = meant ? `Did you mean ${meant}?` : `Use one of ${NAMES.join(', ')}`;
    throw new UsageError(`unknown fault ${JSON.stringify(first)}. ${advice}`);
  }
  try {
    const words = new Words(rest.map((word) => Buffer.from(word)));
    const fault = words.last(row[4](words));
    const disturbance = fault.kind === 'action' && fault.action.kind === 'disturb' ? fault.action.disturbance : null;
    if (disturbance && !EFFECTS.some((name) => name in disturbance))
      throw new UsageError('name an effect: error, delay, drop, reset or silence');
    return fault;
  } catch (error) {
    if (error instanceof UsageError) error.message += `. Usage: sextet fault ${usageIn(row)}`;
    throw error;
  }
}

async function runFault(options: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const fault = parseFault(options.args);
  const all = await targetsOf(options, terminal, root);
  const references = fault === null ? [] : nodesIn(fault);
  const targets = references.length > 0 ? [targetWith(all, references)] : all;
  for (const line of fault === null ? [] : await inject(fault, targets)) {
    if (options.json) terminal.printError(line);
    else terminal.print(line);
  }
  const inForce = await Promise.all(targets.map(async (target) => describeFaults(await target.faults())));
  const labelled = inForce.flatMap((lines, i) => {
    const label = all.length > 1 ? `[${targets[i]!.name ?? targets[i]!.nodes[0]?.port}] ` : '';
    return lines.map((line) => label + line);
  });
  if (options.json) terminal.print(JSON.stringify(labelled, null, 2));
  else if (labelled.length === 0) terminal.print('No faults are in force.');
  else {
    const heal = healCommandOf(targets.length === 1 ? targets[0]!.dir : null, root);
    terminal.print(`Faults in force, until "${heal}":\n${labelled.map((line) => `  ${printable(line)}`).join('\n')}`);
  }
  return 0;
}

/** Returns the lines that say what has happened, beyond the faults that are then in force. */
async function inject(given: Fault, targets: readonly FaultTarget[]): Promise<string[]> {
  const first = targets[0]!;
  const nodeOf = (reference: string | null, verb: string): string =>
    reference === null ? onlyNodeOf(targets, verb) : nameOf(first, reference);
  switch (given.kind) {
    case 'kill':
    case 'pause':
      return actOnNodes(first, given.kind, [nodeOf(given.node, given.kind)], { forMs: given.forMs });
    case 'resume':
      return actOnNodes(first, 'resume', [nodeOf(given.node, 'resume')]);
    case 'restart':
      return actOnNodes(first, 'restart', [nodeOf(given.node, 'restart')], given.options);
    case 'unreachable':
      await first.inject({ ...given, node: nodeOf(given.node, 'make unreachable') });
      return [];
  }
  let dropped = 0;
  for (const target of targets) {
    const fault = withNodes(given, (reference) => nameOf(target, reference));
    dropped += await target.inject(checked(fault, target));
  }
  const isDrop = given.kind === 'action' && given.action.kind === 'drop';
  return isDrop ? [`Closed ${counted(dropped, 'connection', 'connections')}.`] : [];
}

/** Refuses what would be accepted and separate nothing. */
function checked<F extends Fault>(fault: F, { nodes }: FaultTarget): F {
  const names = nodesIn(fault);
  const repeated = names.find((name, i) => names.indexOf(name) !== i);
  if (repeated !== undefined) throw new UsageError(`${repeated} is named twice`);
  if (fault.kind === 'partition' && fault.groups.length === 1 && names.length === nodes.length)
    throw new UsageError('this group has every node, so nothing would be separated. A space separates two groups');
  return fault;
}

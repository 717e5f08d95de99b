/** `sextet node`: stops, kills, starts, pauses or resumes single nodes of `sextet up`. */
import { serverCommand } from '../deploy/spawn.js';
import { controlNodes, NODE_ACTIONS, type NodeAction } from '../tools/running/node-control.js';
import type { Member } from '../tools/up/cluster-directory.js';
import { UserError } from '../tools/user-error.js';
import { DIR_OPTION, NO_COLOR_OPTION } from './common-options.js';
import { directoryOf, localTarget } from './servers.js';
import { type ParsedOptions, type Subcommand, UsageError } from './subcommand.js';
import type { Terminal } from './terminal.js';

const OPTIONS = { dir: DIR_OPTION, noColor: NO_COLOR_OPTION };

export const nodeCommand: Subcommand<typeof OPTIONS> = {
  name: 'node',
  args: '<action> [node...]',
  checkArgs: actionOf,
  summary: 'stop, kill, start, pause or resume a node',
  description:
    `Act on nodes of "sextet up", given by name or port. The action is one of ${NODE_ACTIONS.join(', ')}. The ` +
    'command returns when the action has taken effect, and does not wait for a failover.',
  options: OPTIONS,
  examples: ['node kill node-1', 'node start node-1', 'node pause 7001 7004', 'node stop sentinel-2'],
  run: runNode,
};

const RESULTS: Record<NodeAction, readonly [changed: string, unchanged: string]> = {
  stop: ['Stopped', 'is not running'],
  kill: ['Killed', 'is not running'],
  start: ['Started', 'is already running'],
  pause: ['Paused', 'is already paused'],
  resume: ['Resumed', 'is not paused'],
};

function actionOf([word]: readonly string[]): NodeAction {
  const action = NODE_ACTIONS.find((one) => one === word);
  const got = word === undefined ? '' : `, got ${JSON.stringify(word)}`;
  if (action === undefined) throw new UsageError(`the action must be one of ${NODE_ACTIONS.join(', ')}${got}`);
  return action;
}

async function runNode(options: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const action = actionOf(options.args);
  const found = directoryOf(options);
  found.refuseIfDevelopment();
  const { dir, description } = await localTarget(found, root);
  const { members: all } = description;
  const references = options.args.slice(1);
  if (references.length === 0 && all.length > 1) throw new UsageError(`name the node to ${action}: ${namesOf(all)}`);
  const members = references.length === 0 ? all : [...new Set(references.map((one) => memberOf(one, all)))];
  const deployment = { dir, description, server: serverCommand(root, process.env) };
  const changed = await terminal.withProgress((progress) => controlNodes(action, deployment, members, progress));
  const [verb, state] = RESULTS[action];
  for (const member of members) {
    const label = `${member.name} on port ${member.port}`;
    terminal.print(changed.includes(member) ? `${verb} ${label}.` : `${label} ${state}.`);
  }
  return 0;
}

function memberOf(reference: string, members: readonly Member[]): Member {
  const port = reference.replace(/^(127\.0\.0\.1|localhost):/, '');
  const member = members.find((one) => one.name === reference || String(one.port) === port);
  if (member !== undefined) return member;
  throw new UserError(`No node matches ${JSON.stringify(reference)}. Choose from ${namesOf(members)}`);
}

function namesOf(members: readonly Member[]): string {
  return members.map(({ name }) => name).join(', ');
}

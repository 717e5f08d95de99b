/** `sextet node`: stops, kills, starts, restarts, pauses or resumes single nodes of `sextet up`. */
import { serverCommand } from '../deploy/spawn.js';
import { controlNodes, NODE_ACTIONS, type NodeAction } from '../tools/running/node-control.js';
import type { Member } from '../tools/up/cluster-directory.js';
import { UserError } from '../tools/user-error.js';
import { DIR_OPTION, NO_COLOR_OPTION, PORT_RANGE } from './common-options.js';
import { directoryOf, localTarget } from './servers.js';
import { GIVEN, integerOption, type ParsedOptions, stringOption, type Subcommand, UsageError } from './subcommand.js';
import type { Terminal } from './terminal.js';
import { formatAddress } from '../client/address.js';
import { LOCALHOST } from '../deploy/ports.js';
import { restartMembers } from '../tools/running/node-restart.js';
import { addressOfMember } from '../tools/up/moved-nodes.js';
import { LIKE_OPTION } from './deployment/like.js';

const ACTIONS = [...NODE_ACTIONS, 'restart'] as const;

/** These have no variables, because SEXTET_PORT and SEXTET_LIKE describe a whole deployment. */
const RESTART_OPTIONS = {
  port: integerOption('--port <port>', 'restart on this port; 0 picks a free one', PORT_RANGE),
  host: stringOption('--host <address>', 'restart on this loopback address, such as 127.0.0.2'),
  like: { ...LIKE_OPTION, description: 'restart as this image, such as redis:8 or valkey/valkey:9', env: undefined },
};

const OPTIONS = { ...RESTART_OPTIONS, dir: DIR_OPTION, noColor: NO_COLOR_OPTION };

export const nodeCommand: Subcommand<typeof OPTIONS> = {
  name: 'node',
  args: '<action> [node...]',
  checkArgs: actionOf,
  summary: 'stop, kill, start, restart, pause or resume a node',
  description:
    `Act on nodes of "sextet up", given by name or port. The action is one of ${ACTIONS.join(', ')}. The ` +
    'command returns when the action has taken effect, and does not wait for a failover.',
  options: OPTIONS,
  examples: [
    'node kill node-1',
    'node start node-1',
    'node pause 7001 7004',
    'node stop sentinel-2',
    'node restart node-1 --port 0',
    'node restart node-4 node-5 --like redis:8',
  ],
  run: runNode,
};

const RESULTS: Record<NodeAction, readonly [changed: string, unchanged: string]> = {
  stop: ['Stopped', 'is not running'],
  kill: ['Killed', 'is not running'],
  start: ['Started', 'is already running'],
  pause: ['Paused', 'is already paused'],
  resume: ['Resumed', 'is not paused'],
};

function actionOf([word]: readonly string[]): (typeof ACTIONS)[number] {
  const action = ACTIONS.find((one) => one === word);
  const got = word === undefined ? '' : `, got ${JSON.stringify(word)}`;
  if (action === undefined) throw new UsageError(`the action must be one of ${ACTIONS.join(', ')}${got}`);
  return action;
}

async function runNode(options: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const action = actionOf(options.args);
  const stray = Object.keys(RESTART_OPTIONS).find((name) => options[GIVEN].has(name));
  if (stray !== undefined && action !== 'restart') throw new UsageError(`--${stray} applies only to restart`);
  const found = directoryOf(options);
  found.refuseIfDevelopment();
  const { dir, description } = await localTarget(found, root);
  const { members: all } = description;
  const references = options.args.slice(1);
  if (references.length === 0 && all.length > 1) throw new UsageError(`name the node to ${action}: ${namesOf(all)}`);
  const members = references.length === 0 ? all : [...new Set(references.map((one) => memberOf(one, all)))];
  const deployment = { dir, description, server: serverCommand(root, process.env) };
  if (action === 'restart') {
    const change = { port: options.port ?? undefined, host: options.host ?? undefined, like: options.like?.name };
    const restarted = await terminal.withProgress((progress) => restartMembers(deployment, members, change, progress));
    for (const { name, host, port } of restarted) {
      const like = change.like === undefined ? '' : `, like ${change.like}`;
      terminal.print(`Restarted ${name} on ${host ? `${host}:` : 'port '}${port}${like}.`);
    }
    return 0;
  }
  const changed = await terminal.withProgress((progress) => controlNodes(action, deployment, members, progress));
  const [verb, state] = RESULTS[action];
  for (const member of members) {
    const label = `${member.name} on port ${member.port}`;
    terminal.print(changed.includes(member) ? `${verb} ${label}.` : `${label} ${state}.`);
  }
  return 0;
}

function memberOf(reference: string, members: readonly Member[]): Member {
  const address = reference.replace(/^localhost:/, `${LOCALHOST}:`);
  const member = members.find((one) =>
    [one.name, String(one.port), formatAddress(addressOfMember(one))].includes(address),
  );
  if (member !== undefined) return member;
  throw new UserError(`No node matches ${JSON.stringify(reference)}. Choose from ${namesOf(members)}`);
}

function namesOf(members: readonly Member[]): string {
  return members.map(({ name }) => name).join(', ');
}

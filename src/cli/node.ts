/** `sextet node`: stops, kills, starts, restarts, pauses or resumes single nodes of `sextet up` or of `exec`. */
import { NODE_ACTIONS } from '../deploy/running/node-control.js';
import { DIR_OPTION, NO_COLOR_OPTION, PORT_RANGE } from '../terminal/common-options.js';
import { directoryOf } from './servers.js';
import {
  GIVEN,
  integerOption,
  type ParsedOptions,
  stringOption,
  type Subcommand,
  UsageError,
} from '../terminal/subcommand.js';
import type { Terminal } from '../terminal/terminal.js';
import { LIKE_OPTION } from '../terminal/like-option.js';
import { actOnNodes } from './fault/node-actions.js';
import { execTargetsOf, nameOf, onlyNodeOf, targetWith, upTarget } from './fault/targets.js';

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
    'Act on nodes of "sextet up" or of the surrounding "sextet exec", given by name, port or ID. The action is one ' +
    `of ${ACTIONS.join(', ')}. The command returns when the action has taken effect, and does not wait for a failover.`,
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
  const inherited = await execTargetsOf(options);
  const targets = inherited.length > 0 ? inherited : [await upTarget(null, directoryOf(options), terminal, root)];
  const given = options.args.slice(1);
  const references = given.length > 0 ? given : [onlyNodeOf(targets, action)];
  const target = targetWith(targets, references);
  const names = [...new Set(references.map((reference) => nameOf(target, reference)))];
  const change = { port: options.port ?? undefined, host: options.host ?? undefined, like: options.like?.name };
  for (const line of await actOnNodes(target, action, names, change)) terminal.print(line);
  return 0;
}

/** The table of SENTINEL subcommands, from which the command rows, COMMAND DOCS and SENTINEL HELP are derived. */
import { ERRORS, wrongArity } from '../../base/errors.js';
import { Glob } from '../../base/glob.js';
import { vote } from '../failover/election.js';
import { startFailover } from '../failover/failover.js';
import { cancelHandover } from '../failover/handover.js';
import { rankReplicas } from '../failover/selection.js';
import { removePeer, removePrimary, resetPrimary } from '../instances.js';
import { currentAddress, isSameAddress, majorityOf, type Primary } from '../model.js';
import { addressOf, afterLookup } from '../names.js';
import { parseEpoch, parseWhole } from '../settings.js';
import type { State } from '../state.js';
import { errorReply, type Value } from '../step.js';
import { type Call, type Subcommand, saveAndReply, withPrimary } from './call.js';
import { configCommand } from './config.js';
import { debugCommand, monitorCommand, setCommand, simulateFailureCommand } from './configure.js';
import { countUsable, explain } from './explain.js';
import { describeInstance, infoCache, pendingScripts } from './reports.js';

/** `since` is '' for a subcommand that Redis 7.0 lacks. `syntax` uses the notation of `commands/docs-syntax.ts`. */
export type SubcommandRow = readonly [
  name: string,
  arity: number,
  since: string,
  run: Subcommand,
  syntax: string,
  summary: string,
];

const showPrimary = withPrimary(({ state, reply }, primary) => reply(describeInstance(state, primary)));
const listPrimaries: Subcommand = ({ state, reply }) =>
  reply([...state.primaries.values()].map((primary) => describeInstance(state, primary)));
const listPeers = withPrimary(({ state, reply }, { peers }) =>
  reply(peers.map((peer) => describeInstance(state, peer))),
);
const listReplicas = withPrimary(({ state, reply }, { replicas }) => {
  const announced = replicas.filter(({ replication }) => replication?.isAnnounced !== false);
  reply(announced.map((replica) => describeInstance(state, replica)));
});
const explainCommand = withPrimary(({ state, reply }, primary) =>
  reply({ type: 'text', text: explain(state, primary) }),
);
const infoCacheCommand: Subcommand = ({ state, args, reply }) => reply(infoCache(state, args));
const myId: Subcommand = ({ state, reply }) => reply(state.myId);
const listScripts: Subcommand = ({ state, reply }) => reply(pendingScripts(state));

const VOTE_SYNTAX = 'ip port:integer current-epoch:integer runid';

// biome-ignore format: a table
export const SUBCOMMANDS: readonly SubcommandRow[] = [
  ['ckquorum',                 3,  '2.8.4',  withPrimary(checkQuorum), 'master-name', 'Checks that enough sentinels are usable to reach the quorum and authorize a failover.'],
  ['config',                   -3, '6.2.0',  configCommand,            'action(SET=set{parameter value} | GET=parameter)', 'Gets or sets a global option.'],
  ['debug',                    -2, '7.0.0',  debugCommand,             'data{parameter value}?*', 'Lists or sets the internal periods, in milliseconds.'],
  ['explain',                  3,  '',       explainCommand,           'master-name', 'Says why a failover does or does not happen, with the verdict on each replica.'],
  ['failover',                 -3, '2.8.4',  withPrimary(failover),    'master-name mode(COORDINATED | FORCE)?', 'Promotes a replica. If the primary is reachable, no acknowledged write is lost.'],
  ['flushconfig',              2,  '2.8.4',  saveAndReply,             '', 'Saves what this sentinel knows to its config file.'],
  ['get-master-addr-by-name',  3,  '2.8.4',  primaryAddress,           'master-name', 'Returns the host and port of a primary.'],
  ['get-primary-addr-by-name', 3,  '',       primaryAddress,           'primary-name', 'An alias of GET-MASTER-ADDR-BY-NAME.'],
  ['help',                     2,  '6.2.0',  help,                     '', 'Prints this help.'],
  ['info-cache',               -3, '3.2.0',  infoCacheCommand,         'nodename*', 'Returns the last INFO replies of primaries and their replicas.'],
  ['is-master-down-by-addr',   6,  '2.8.4',  isPrimaryDown,            VOTE_SYNTAX, 'Says whether a primary is down for this sentinel, and votes for the given run ID.'],
  ['is-primary-down-by-addr',  6,  '',       isPrimaryDown,            VOTE_SYNTAX, 'An alias of IS-MASTER-DOWN-BY-ADDR.'],
  ['master',                   3,  '2.8.4',  showPrimary,              'master-name', 'Returns the state of a primary.'],
  ['masters',                  2,  '2.8.4',  listPrimaries,            '', 'Returns the state of all monitored primaries.'],
  ['monitor',                  6,  '2.8.4',  monitorCommand,           'name ip port:integer quorum:integer', 'Adds a primary to watch, with its quorum.'],
  ['myid',                     2,  '6.2.0',  myId,                     '', 'Returns the ID of this sentinel.'],
  ['pending-scripts',          2,  '2.8.4',  listScripts,              '', 'Lists the running and scheduled scripts.'],
  ['primaries',                2,  '',       listPrimaries,            '', 'An alias of MASTERS.'],
  ['primary',                  3,  '',       showPrimary,              'primary-name', 'An alias of MASTER.'],
  ['remove',                   3,  '2.8.4',  withPrimary(remove),      'master-name', 'Forgets a primary, with its replicas and sentinels.'],
  ['replicas',                 3,  '5.0.0',  listReplicas,             'master-name', 'Returns the state of the replicas of a primary.'],
  ['reset',                    3,  '2.8.4',  reset,                    'pattern:pattern', 'Forgets the replicas, sentinels and failover of the matching primaries.'],
  ['sentinels',                3,  '2.8.4',  listPeers,                'master-name', 'Returns the state of the other sentinels of a primary.'],
  ['set',                      -5, '2.8.4',  withPrimary(setCommand),  'master-name data{option value}*', 'Sets options of a primary.'],
  ['simulate-failure',         -3, '3.2.0',  simulateFailureCommand,   'mode(CRASH-AFTER-ELECTION | CRASH-AFTER-PROMOTION | HELP)?*', 'Makes this sentinel crash during its next failover.'],
  ['slaves',                   3,  '2.8.0',  listReplicas,             'master-name', 'An alias of REPLICAS.'],
];

export function runCommand(state: State, client: number, [name, ...args]: readonly string[]): void {
  const row = SUBCOMMANDS.find(([each]) => each === name);
  if (row === undefined) throw new Error(`unknown SENTINEL subcommand ${name}`);
  row[3]({ state, args, reply: (value) => void state.effects.push({ kind: 'Reply', client, value }) });
}

function help({ state, reply }: Call): void {
  const lines = SUBCOMMANDS.filter(([name]) => name !== 'help').flatMap(([name, , , , syntax, summary]) => {
    const usage = syntax
      .replace(/:\w+|\w+=(?=\w+\{)set/g, (match) => (match.startsWith(':') ? '' : 'SET '))
      .replace(/=/g, ' ')
      .replace(/[a-z]*[({]/g, '(')
      .replace(/\}/g, ')')
      .replace(/[a-z][a-z-]*/g, '<$&>')
      .replace(/\(([^()]*)\)\?/g, '[$1]')
      .replace(/\*/g, ' ...');
    return [`${name.toUpperCase()} ${usage}`.trim(), `    ${summary}`];
  });
  const head = 'SENTINEL <subcommand> [<arg> [value] [opt] ...]. Subcommands are:';
  const last = ['HELP', `    ${state.environment.profile.helpVerb} this help.`];
  reply([head, ...lines, ...last].map((text) => ({ type: 'status', text })));
}

function primaryAddress({ state, args, reply }: Call): void {
  const primary = state.primaries.get(args[0] ?? '');
  if (primary === undefined) return reply({ type: 'null-array' });
  const address = currentAddress(primary);
  reply([state.hostOf(address), String(address.port)]);
}

function isPrimaryDown({ state, args, reply }: Call): void {
  const [host = '', portText = '', epochText = '', candidate = ''] = args;
  const port = parseWhole(portText);
  const epoch = parseWhole(epochText) < 0 ? 0n : parseEpoch(epochText);
  if (Number.isNaN(port) || epoch === null) return reply(errorReply(ERRORS.NOT_INTEGER));
  const find = (): Primary | undefined => {
    const address = addressOf(state, host, port);
    return [...state.primaries.values()].find((primary) => address !== null && isSameAddress(primary.address, address));
  };
  const answer = (): void => {
    const primary = find();
    const isDown = primary !== undefined && primary.downAt !== null && state.tilt === null ? 1 : 0;
    const withoutVote: Value = [isDown, '*', 0];
    if (primary === undefined || candidate === '*') return reply(withoutVote);
    vote(state, primary, epoch, candidate);
    const given = primary.vote;
    const reveal = (): void => reply(given.isSaved ? [isDown, given.leader ?? '*', given.epoch] : withoutVote);
    if (given.isSaved) reveal();
    else state.save(reveal);
  };
  if (find() === undefined) afterLookup(state, host, answer);
  else answer();
}

function failover(call: Call, primary: Primary): void {
  const { state, args, reply } = call;
  const option = args[1]?.toLowerCase();
  if (args.length > 2 || (option !== undefined && option !== 'coordinated' && option !== 'force'))
    return reply(errorReply(wrongArity('sentinel|failover')));
  if (primary.failover !== null) return reply(errorReply('INPROG Failover already in progress'));
  if (rankReplicas(state, primary).length === 0) return reply(errorReply('NOGOODSLAVE No suitable replica to promote'));
  state.log('warning', `SENTINEL FAILOVER starts a failover of '${primary.name}'`);
  startFailover(state, primary, option === 'force' ? 'forced' : (option ?? 'manual'));
  saveAndReply(call);
}

function remove(call: Call, primary: Primary): void {
  call.state.emit('warning', '-monitor', primary);
  cancelHandover(call.state, primary);
  removePrimary(call.state, primary);
  saveAndReply(call);
}

function reset({ state, args, reply }: Call): void {
  const glob = new Glob(Buffer.from(args[0] ?? '', 'latin1'));
  const matching = [...state.primaries.values()].filter(({ name }) => glob.matches(Buffer.from(name, 'latin1')));
  for (const primary of matching) {
    // After a promotion, the config epoch already belongs to the promoted replica.
    const address = currentAddress(primary);
    cancelHandover(state, primary);
    resetPrimary(state, primary);
    primary.address = address;
    for (const peer of primary.peers) removePeer(state, peer);
    state.emit('warning', '+reset-master', primary);
    state.save();
  }
  reply(matching.length);
}

function checkQuorum({ reply }: Call, primary: Primary): void {
  const usable = countUsable(primary);
  const missing = [
    ...(usable < primary.quorum ? ['specified quorum for this master'] : []),
    ...(usable < majorityOf(primary) ? ['majority and authorize a failover'] : []),
  ].map((goal) => `Not enough available Sentinels to reach the ${goal}`);
  if (missing.length > 0) return reply(errorReply(`NOQUORUM ${usable} usable Sentinels. ${missing.join('. ')}`));
  reply({ type: 'status', text: `OK ${usable} usable Sentinels. Quorum and failover authorization can be reached` });
}

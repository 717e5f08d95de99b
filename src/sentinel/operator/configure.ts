/** The subcommands that change settings: MONITOR, SET, DEBUG and SIMULATE-FAILURE. */
import { addPrimary } from '../instances.js';
import { dropConnections } from '../links.js';
import type { Primary } from '../model.js';
import { addressOf, lookUp, needsLookup } from '../names.js';
import { isKeyOf, isPort, optionName, parseWhole, SCRIPT_TITLES } from '../settings.js';
import type { State } from '../state.js';
import { errorReply, OK } from '../step.js';
import { type Call, saveAndReply } from './call.js';
import { mapOf } from './reports.js';

const SCRIPTS_DENIED =
  'ERR Reconfiguration of scripts path is denied for security reasons. Check the deny-scripts-reconfig ' +
  'configuration directive in your Sentinel configuration';

export function monitorCommand(call: Call): void {
  const { state, reply } = call;
  const [name = '', host = '', portText = '', quorumText = ''] = call.args;
  const [port, quorum] = [parseWhole(portText), parseWhole(quorumText)];
  if (Number.isNaN(quorum)) return reply(errorReply('ERR Invalid quorum'));
  if (Number.isNaN(port)) return reply(errorReply('ERR Invalid port'));
  if (quorum <= 0) return reply(errorReply('ERR Quorum must be 1 or greater.'));
  const add = (): void => {
    const address = addressOf(state, host, port);
    if (!address?.ip) return reply(errorReply('ERR Invalid IP address or hostname specified'));
    if (!isPort(port)) return reply(errorReply('ERR Invalid port number.'));
    if (state.primaries.has(name)) return reply(errorReply('ERR Duplicate master name.'));
    const primary = addPrimary(state, name, address, quorum);
    saveAndReply(call);
    state.emit('warning', '+monitor', primary, `quorum ${quorum}`);
  };
  if (needsLookup(state, host)) lookUp(state, host).waiting.push(add);
  else add();
}

/** SENTINEL SET. As in Redis, the options before an invalid one stay applied. */
export function setCommand(call: Call, primary: Primary): void {
  const { state, args } = call;
  for (let i = 1; i < args.length; ) {
    const typed = args[i] ?? '';
    const count = optionName(typed) === 'rename-command' ? 2 : 1;
    const values = args.slice(i + 1, i + 1 + count);
    const error = values.length < count ? unknownOption('SET', typed) : setOption(state, primary, typed, values);
    if (error !== null) return call.reply(errorReply(error));
    state.emit(
      'warning',
      '+set',
      primary,
      `${typed} ${optionName(typed) === 'auth-pass' ? '******' : values.join(' ')}`,
    );
    state.save();
    i += 1 + count;
  }
  saveAndReply(call);
}

function unknownOption(subcommand: string, option: string): string {
  return `ERR Unknown option or number of arguments for SENTINEL ${subcommand} '${option}'`;
}

function invalidArgument(subcommand: string, option: string, value: string): string {
  return `ERR Invalid argument '${value}' for SENTINEL ${subcommand} '${option}'`;
}

function setOption(state: State, primary: Primary, typed: string, values: readonly string[]): string | null {
  const name = optionName(typed);
  const [value = '', newName = ''] = values;
  const { options, renamedCommands } = primary;
  if (name === 'rename-command') {
    if (value === '' || newName === '') return invalidArgument('SET', typed, '');
    renamedCommands.delete(value.toLowerCase());
    if (value.toLowerCase() !== newName.toLowerCase()) renamedCommands.set(value.toLowerCase(), [value, newName]);
  } else if (name !== 'quorum' && !isKeyOf(options, name)) {
    return unknownOption('SET', typed);
  } else if (isKeyOf(SCRIPT_TITLES, name)) {
    if (state.globals['deny-scripts-reconfig']) return SCRIPTS_DENIED;
    if (value !== '' && !state.environment.isExecutable(value))
      return `ERR ${SCRIPT_TITLES[name]} seems non existing or non executable`;
    options[name] = value;
  } else if (name === 'auth-user' || name === 'auth-pass') {
    options[name] = value;
    for (const server of [primary, ...primary.replicas]) dropConnections(state, server.link);
  } else {
    const number = parseWhole(value);
    if (!(number >= (name === 'master-reboot-down-after-period' ? 0 : 1))) return invalidArgument('SET', typed, value);
    if (name === 'quorum') primary.quorum = number;
    else options[name] = number;
  }
  return null;
}

export function debugCommand({ state: { periods }, args, reply }: Call): void {
  if (args.length === 0) return reply(mapOf(Object.entries(periods).map(([name, ms]) => [name.toUpperCase(), ms])));
  for (let i = 0; i < args.length; i += 2) {
    const [typed = '', value] = [args[i], args[i + 1]];
    const name = typed.toLowerCase();
    if (!isKeyOf(periods, name) || value === undefined) return reply(errorReply(unknownOption('DEBUG', typed)));
    if (!(parseWhole(value) > 0)) return reply(errorReply(invalidArgument('DEBUG', typed, value)));
    periods[name] = parseWhole(value);
  }
  reply(OK);
}

const SIMULATED_FAILURES = {
  'crash-after-election': 'it wins an election',
  'crash-after-promotion': 'it promotes a replica',
};

export function simulateFailureCommand({ state, args, reply }: Call): void {
  state.simulatedFailures.clear();
  for (const name of args.map((arg) => arg.toLowerCase())) {
    if (name === 'help') return reply(Object.keys(SIMULATED_FAILURES));
    if (!isKeyOf(SIMULATED_FAILURES, name)) return reply(errorReply('ERR Unknown failure simulation specified'));
    state.simulatedFailures.add(name);
    state.log('warning', `SIMULATE-FAILURE: the process will exit once ${SIMULATED_FAILURES[name]}`);
  }
  reply(OK);
}

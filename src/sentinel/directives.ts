/** Reads and writes the `sentinel …` lines of the configuration file, which also hold the sentinel's state. */
import { addPeer, addPrimary, addReplica, findReplica } from './instances.js';
import { type Address, currentAddress, isSameAddress, type Primary } from './model.js';
import { addressOf } from './names.js';
import { DEFAULT_GLOBALS, DEFAULT_PERIODS, defaultOptions, formatSetting, isKeyOf, isPort } from './settings.js';
import { type Globals, type Options, optionName, parseEpoch, parseYesNo, SCRIPT_TITLES } from './settings.js';
import type { State } from './state.js';

/** A line without the word `sentinel`. */
export interface Directive {
  readonly args: readonly [name: string, ...values: string[]];
  /** True if the line is written only to replace one that the file already has. */
  readonly isDefault?: boolean;
}

const UNRECOGNIZED = 'Unrecognized sentinel configuration statement.';
const BAD_EPOCH = 'The epoch must be a non-negative 64-bit integer.';
const ID_LENGTH = 40;

/** Returns the name under which a directive is written. */
export function directiveName(typed: string): string {
  const name = optionName(typed);
  return name === 'known-slave' ? 'known-replica' : name;
}

/** Applies the lines. Returns the index of the first invalid one with the reason, or null. */
export function loadDirectives(
  state: State,
  lines: readonly (readonly string[])[],
): { readonly index: number; readonly error: string } | null {
  const parsed = lines.map(([typed = '', ...args], index) => ({ name: directiveName(typed), args, index }));
  // A line may precede the lines that it depends on.
  const phaseOf = (name: string): number => (isGlobal(name) ? 0 : name === 'monitor' ? 1 : 2);
  for (const { name, args, index } of parsed.sort((a, b) => phaseOf(a.name) - phaseOf(b.name))) {
    const load = isGlobal(name) ? loadGlobal : name === 'monitor' ? loadMonitor : loadForPrimary;
    const error = load(state, name, args);
    if (error !== null) return { index, error };
  }
  return null;
}

function isGlobal(name: string): boolean {
  return name === 'myid' || name === 'current-epoch' || isKeyOf(DEFAULT_GLOBALS, name);
}

/** Reads a number as C's atoi does, so that every file that Redis accepts has the same meaning. */
function readNumber(state: State, text: string): number {
  const value = Number.parseInt(text, 10);
  if (!Number.isSafeInteger(value)) return Number.NaN;
  if (!/^[+-]?\d+$/.test(text)) state.log('warning', `WARNING: '${text}' in the configuration is read as ${value}.`);
  return value;
}

function loadGlobal(state: State, name: string, args: readonly string[]): string | null {
  const [value] = args;
  if (value === undefined || args.length !== 1) return UNRECOGNIZED;
  if (name === 'myid') {
    state.myId = value;
    return value.length === ID_LENGTH ? null : 'Malformed Sentinel id in myid option.';
  }
  if (!isKeyOf(DEFAULT_GLOBALS, name)) return loadEpoch(state, value, () => {});
  let parsed: Globals[typeof name] | null = value;
  if (typeof DEFAULT_GLOBALS[name] === 'boolean') parsed = parseYesNo(value);
  if (parsed === null)
    return `Please specify yes or no for the ${name} option${name === 'deny-scripts-reconfig' ? 's' : ''}.`;
  if (name === 'announce-port') parsed = readNumber(state, value);
  if (typeof parsed === 'number' && !isPort(parsed)) return 'Invalid port number.';
  Object.assign(state.globals, { [name]: parsed });
  return null;
}

/** Parses an epoch and passes it to `set`. The current epoch is never lower than any other. */
function loadEpoch(state: State, text: string, set: (epoch: bigint) => void): string | null {
  const epoch = parseEpoch(text);
  if (epoch === null) return BAD_EPOCH;
  if (epoch > state.currentEpoch) state.currentEpoch = epoch;
  set(epoch);
  return null;
}

function loadAddress(state: State, host: string, portText: string): Address | string {
  const port = readNumber(state, portText);
  if (!isPort(port)) return 'Invalid port number.';
  const hint = "Host names need the line 'sentinel resolve-hostnames yes'.";
  return addressOf(state, host, port) ?? `Can't resolve instance hostname.\n${hint}`;
}

function loadMonitor(state: State, _name: string, args: readonly string[]): string | null {
  const [name = '', host = '', port = '', quorumText = ''] = args;
  if (args.length !== 4) return UNRECOGNIZED;
  const quorum = readNumber(state, quorumText);
  if (!(quorum > 0)) return 'Quorum must be 1 or greater.';
  const address = loadAddress(state, host, port);
  if (typeof address === 'string') return address;
  if (state.primaries.has(name)) return 'Duplicate master name.';
  addPrimary(state, name, address, quorum);
  return null;
}

/** The number of values after the primary's name, for the directives that are not options. */
const VALUE_COUNTS = {
  'config-epoch': 1,
  'leader-epoch': 1,
  'known-replica': 2,
  'known-sentinel': 3,
  'rename-command': 2,
};

function loadForPrimary(state: State, name: string, [primaryName = '', ...values]: readonly string[]): string | null {
  if (name === 'known-sentinel' && values.length === 2) return null; // Redis ignores this old form without an ID
  const isOption = isKeyOf(defaultOptions(DEFAULT_PERIODS), name);
  if (values.length !== (isKeyOf(VALUE_COUNTS, name) ? VALUE_COUNTS[name] : isOption ? 1 : -1)) return UNRECOGNIZED;
  const primary = state.primaries.get(primaryName);
  if (primary === undefined) return 'No such master with specified name.';
  const [first = '', second = '', runId = ''] = values;
  if (isKeyOf(primary.options, name)) return loadOption(state, primary.options, name, first);
  if (name === 'config-epoch') return loadEpoch(state, first, (epoch) => (primary.configEpoch = epoch));
  if (name === 'leader-epoch')
    return loadEpoch(state, first, (epoch) => (primary.vote = { leader: null, epoch, isSaved: true }));
  if (name === 'rename-command') {
    if (primary.renamedCommands.has(first.toLowerCase()))
      return 'Same command renamed multiple times with rename-command.';
    primary.renamedCommands.set(first.toLowerCase(), [first, second]);
    return null;
  }
  const address = loadAddress(state, first, second);
  if (typeof address === 'string') return address;
  if (name === 'known-replica') {
    // Redis can write a replica twice, and then refuses its own file.
    if (findReplica(primary, address) === undefined) addReplica(state, primary, address);
  } else if (primary.peers.some((peer) => peer.runId === runId)) return 'Duplicate runid for sentinel.';
  // An entry for this sentinel itself, as in a file that was copied, would count its vote twice.
  else if (runId !== state.myId) addPeer(state, primary, address, runId);
  return null;
}

function loadOption(state: State, options: Options, name: keyof Options, text: string): string | null {
  if (isKeyOf(SCRIPT_TITLES, name) && !state.environment.isExecutable(text))
    return `${SCRIPT_TITLES[name]} seems non existing or non executable.`;
  const value = typeof options[name] === 'number' ? readNumber(state, text) : text;
  if (typeof value === 'number') {
    if (Number.isNaN(value)) return `The value of ${name} must be an integer.`;
    if (name === 'master-reboot-down-after-period' && value < 0) return 'negative time parameter.';
    if ((name === 'down-after-milliseconds' || name === 'failover-timeout') && value <= 0)
      return 'negative or zero time parameter.';
  }
  Object.assign(options, { [name]: value });
  return null;
}

/** Returns the lines that restore this state. Corresponds to Redis' `rewriteConfigSentinelOption`. */
export function directivesOf(state: State): Directive[] {
  const flags: Directive[] = [];
  const values: Directive[] = [];
  for (const [name, value] of Object.entries(state.globals)) {
    const isDefault = value === DEFAULT_GLOBALS[name as keyof Globals];
    if (typeof value === 'boolean') flags.push({ args: [name, formatSetting(value)], isDefault });
    else if (!isDefault) values.push({ args: [name, formatSetting(value)] });
  }
  const primaries = [...state.primaries.values()].flatMap((primary) => primaryDirectives(state, primary));
  const epoch: Directive = { args: ['current-epoch', String(state.currentEpoch)] };
  return [{ args: ['myid', state.myId] }, ...flags, ...primaries, epoch, ...values];
}

function primaryDirectives(state: State, primary: Primary): Directive[] {
  const lines: Directive[] = [];
  const add = (name: string, ...values: (string | number | bigint)[]): void =>
    void lines.push({ args: [name, primary.name, ...values.map(String)] });
  const locate = (address: Address): [string, number] => [state.hostOf(address), address.port];
  const current = currentAddress(primary);
  add('monitor', ...locate(current), primary.quorum);
  // SENTINEL DEBUG changes the defaults only until the next start.
  const defaults = defaultOptions(DEFAULT_PERIODS);
  for (const [name, value] of Object.entries(primary.options))
    if (value !== defaults[name as keyof Options]) add(name, value);
  add('config-epoch', primary.configEpoch);
  add('leader-epoch', primary.vote.epoch);
  // After a promotion, the former primary takes the place of the promoted replica.
  for (const { address } of primary.replicas)
    add('known-replica', ...locate(isSameAddress(address, current) ? primary.address : address));
  for (const peer of primary.peers) add('known-sentinel', ...locate(peer.address), peer.runId);
  for (const names of primary.renamedCommands.values()) add('rename-command', ...names);
  return lines;
}

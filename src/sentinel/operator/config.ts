/** SENTINEL CONFIG. Since Redis 7.2 it takes several parameters, and also has `loglevel`. */
import { wrongArity } from '../../base/errors.js';
import { Glob } from '../../base/glob.js';
import { dropConnections } from '../links.js';
import { formatSetting, isKeyOf, isPort, parseWhole, parseYesNo } from '../settings.js';
import type { State } from '../state.js';
import { errorReply } from '../step.js';
import { type Call, saveAndReply } from './call.js';
import { mapOf } from './reports.js';

type Settings = Record<string, string | number | boolean>;

const LOG_LEVELS = ['debug', 'verbose', 'notice', 'warning', 'nothing'];
const USAGE = 'ERR Only SENTINEL CONFIG GET <option> / SET <option> <value> are supported.';
const NEWER_USAGE =
  'ERR Only SENTINEL CONFIG GET <param> [<param> <param> ...] / SET <param> <value> [<param> <value> ...] are supported.';

export function configCommand(call: Call): void {
  const { state, args, reply } = call;
  const { environment, globals } = state;
  const isNewer = environment.profile.newerSentinelConfig;
  const [action = '', ...words] = args;
  if (isNewer && words.length === 0) return reply(errorReply(wrongArity('sentinel|config')));
  const { 'deny-scripts-reconfig': _fileOnly, ...settable } = globals;
  const settings: Settings = isNewer ? { ...settable, loglevel: environment.logLevel() } : settable;
  const isCall = (name: string, count: number): boolean =>
    action.toLowerCase() === name && (isNewer ? words.length >= count : words.length === count);
  if (isCall('get', 1)) return reply(mapOf([...matching(settings, words)]));
  if (!isCall('set', 2)) return reply(errorReply(isNewer ? NEWER_USAGE : USAGE));
  const changes = parseChanges(settings, words);
  if (typeof changes === 'string') return reply(errorReply(changes));
  apply(state, changes);
  saveAndReply(call);
}

function matching(settings: Settings, patterns: readonly string[]): Map<string, string> {
  const found = new Map<string, string>();
  for (const pattern of patterns) {
    const glob = new Glob(Buffer.from(pattern, 'latin1'), 'any-case');
    for (const [name, value] of Object.entries(settings))
      if (glob.matches(Buffer.from(name))) found.set(name, formatSetting(value));
  }
  return found;
}

/** Returns the new values, or the error for the first invalid pair. */
function parseChanges(settings: Settings, words: readonly string[]): Settings | string {
  const changes: Settings = {};
  for (let i = 0; i < words.length; i += 2) {
    const [typed = '', value] = [words[i], words[i + 1]];
    const name = typed.toLowerCase();
    if (!isKeyOf(settings, name)) return `ERR Invalid argument '${typed}' to SENTINEL CONFIG SET`;
    if (name in changes) return `ERR Duplicate argument '${typed}' to SENTINEL CONFIG SET`;
    if (value === undefined) return `ERR Missing argument '${typed}' value`;
    const parsed = parseValue(name, typeof settings[name], value);
    if (parsed === null) return `ERR Invalid value '${value}' to SENTINEL CONFIG SET '${typed}'`;
    changes[name] = parsed;
  }
  return changes;
}

function parseValue(name: string, type: string, text: string): Settings[string] | null {
  if (name === 'loglevel') return LOG_LEVELS.find((level) => level === text.toLowerCase()) ?? null;
  if (type === 'number') return isPort(parseWhole(text)) ? parseWhole(text) : null;
  return type === 'boolean' ? parseYesNo(text) : text;
}

function apply(state: State, { loglevel, ...globals }: Settings): void {
  if (loglevel !== undefined) state.effects.push({ kind: 'SetLogLevel', level: String(loglevel) });
  Object.assign(state.globals, globals);
  if ('sentinel-user' in globals || 'sentinel-pass' in globals)
    for (const { peers } of state.primaries.values()) for (const peer of peers) dropConnections(state, peer.link);
}

/**
 * Turns `--config` and the user's redis.conf into directives for the nodes.
 *
 * The nodes do not include the user's file. `up` copies its directives into their own files, so that it can leave out
 * the ports and paths of a container, and so that a running node does not depend on a file that is being edited.
 * cluster.json has a hash of each directive, from which the next start sees what was edited.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { moduleOfPath } from '../../base/modules.js';
import { isLoopback } from '../../client/address.js';
import { QUORUM_DIRECTIVES } from '../../client/durability.js';
import { matching } from '../../server/config-env.js';
import { asFileError } from '../../server/file-error.js';
import { UserError } from '../user-error.js';
import type { ClusterDirectory } from './cluster-directory.js';
import {
  argsOf,
  configText,
  defaultOf,
  inQuotes,
  lineOf,
  type Setting,
  settingsIn,
  withReplicaPassword,
} from '../../deploy/redis-conf.js';

export interface UserSettings {
  readonly conf?: string | null;
  readonly settings: readonly Setting[];
  /** The directives that return to their defaults unless they are set again. `include` stands for the user's file. */
  readonly resets?: readonly string[];
  /** Leaves the edits of the user's file for a later start. */
  readonly keepsConf?: boolean;
}

export interface ConfRecord {
  /** Relative to the data directory. */
  readonly paths: readonly string[];
  /** By directive name. */
  readonly hashes: Readonly<Record<string, string>>;
}

/** Where the user wrote each line that a server gets, such as "redis.conf, at line 7". */
export type Origins = ReadonlyMap<string, string>;

interface UserConf {
  readonly settings: Setting[];
  readonly notes: string[];
  readonly origins: Origins;
}

interface Directive {
  readonly setting: Setting;
  readonly origin: string;
}

/** Unlike a file that cannot be read, this also stops a start that only remembers the file. */
class DirectiveError extends UserError {}

const READ_PATH = /^(aclfile|tls-.*-file|tls-ca-cert-dir)$/;
const WRITTEN_PATH = /^(logfile|pidfile|unixsocket)$/;

/** The directives that Redis accepts without a value. */
const MAY_LACK_VALUE = ['save', 'bind', 'sentinel', 'latency-tracking-info-percentiles', 'client-output-buffer-limit'];

/** The directives that say where a server listens, how others reach it and where its files are. */
const OWN = [
  /^(|tls-|cluster-|metrics-|rest-|rdma-)port$/,
  /^(|metrics-|rest-|rdma-)bind$|^(protected-mode|bind-source-addr|rest-.*token)$/,
  /^(cluster|replica|slave)-announce-|^cluster-preferred-endpoint-type$/,
  /^(dir|dbfilename|appendfilename|appenddirname|cluster-config-file)$/,
  /^(daemonize|supervised|cluster-enabled|replicaof|slaveof)$/,
  WRITTEN_PATH,
];

/** Several servers cannot share a file that they write, so for them such a path stays relative to each node. */
export function resolvedSettings(settings: readonly Setting[], serverCount: number): Setting[] {
  const isShared = (name: string) => READ_PATH.test(name) || (serverCount === 1 && WRITTEN_PATH.test(name));
  return settings
    .filter(([name]) => name !== 'include')
    .map((setting) => (isShared(setting[0]) ? withAbsolutePath(setting, '.') : setting));
}

/** A shell has removed the quotes around a path with spaces. */
function pathIn(value: string): string {
  return /^["']/.test(value) ? argsOf(value).join(' ') : value;
}

function withAbsolutePath([name, value]: Setting, base: string): Setting {
  return [name, pathIn(value) === '' ? value : inQuotes(resolve(base, pathIn(value)))];
}

/** Returns the directives of the files and their includes that apply to any node, and notes about the others. */
export function readUserConf(paths: readonly string[]): UserConf {
  const directives = paths.flatMap((path) => directivesOf(resolve(path), []));
  const all = directives.map(({ setting }) => setting);
  const argsFor = (name: string) => argsOf(all.findLast(([other]) => other === name)?.[1] ?? '');
  const is = (name: string, value: string) => argsFor(name)[0]?.toLowerCase() === value;
  // A node has one client port, so it uses TLS for everything or for nothing.
  const links = ['tls-cluster', 'tls-replication'];
  const isTls = Number(argsFor('tls-port')[0]) > 0 && (is('port', '0') || links.some((name) => is(name, 'yes')));
  const ignored = new Set(all.map(([name]) => name).filter((name) => OWN.some((pattern) => pattern.test(name))));
  const kept = all.filter(([name]) => !ignored.has(name) && !links.includes(name));
  const isExposed = !argsFor('bind').every((address) => isLoopback(address.replace(/^-/, '')));
  const advice = isExposed ? ' Only --bind opens the servers to other machines.' : '';
  return {
    settings: [...withReplicaPassword(kept), ...(isTls ? links.map((name): Setting => [name, 'yes']) : [])],
    notes: ignored.size === 0 ? [] : [`Ignoring ${[...ignored].join(', ')} in ${shown(paths)}.${advice}`],
    // A server stops at the first of two equal lines.
    origins: new Map(directives.toReversed().map(({ setting, origin }) => [lineOf(setting), origin])),
  };
}

/** Adds the directives of options, which replace those of a file. */
export function withOptionOrigins(origins: Origins, settings: readonly Setting[]): Origins {
  return new Map([...origins, ...settings.map((setting) => [lineOf(setting), 'the options'] as const)]);
}

/** A server reports a wrong directive by its line in a generated file. Names the user's file and line instead. */
export function withOrigin(message: string, origins: Origins): string {
  return message.replace(/(?<=^Reading )the configuration file, at line \d+(?=\n>>> '(.*)'$)/m, (place, line) => {
    return origins.get(`${line}\n`) ?? place;
  });
}

function shown(paths: readonly string[]): string {
  return paths.map((path) => relative('.', path)).join(', ');
}

function directivesOf(pattern: string, parents: readonly string[]): Directive[] {
  const paths = /[*?[]/.test(pattern) && !existsSync(pattern) ? matching(pattern) : [pattern];
  if (paths.length === 0 && parents.length === 0) throw new UserError(`No file matches ${pattern}`);
  return paths.flatMap((path) => {
    if (parents.includes(path)) throw new UserError(`${path} includes itself`);
    const shownPath = shown([path]);
    return settingsIn(read(path, parents.at(-1))).flatMap(([name, value], i): Directive[] => {
      if (name === '' || name.startsWith('#')) return [];
      const origin = `${shownPath}, at line ${i + 1}`;
      // The nodes would get an empty string, which for `requirepass` means no password.
      const loneName = value === '' ? (argsOf(name)[0] ?? '') : '';
      if (/^[a-z][\w.-]*$/.test(loneName) && !MAY_LACK_VALUE.includes(loneName))
        throw new DirectiveError(`${origin}: ${loneName} has no value. Add one, or remove the line`);
      if (name === 'include') return directivesOf(resolve(dirname(path), pathIn(value)), [...parents, path]);
      const setting: Setting = READ_PATH.test(name) ? withAbsolutePath([name, value], dirname(path)) : [name, value];
      return [{ setting, origin }];
    });
  });
}

function read(path: string, parent: string | undefined): string {
  try {
    return configText(readFileSync(path));
  } catch (error) {
    const origin = parent === undefined ? '' : `, which ${parent} includes`;
    throw new UserError(`Cannot read ${path}${origin}: ${asFileError(error).message}`);
  }
}

interface ConfChange {
  readonly settings: readonly Setting[];
  readonly record: ConfRecord | undefined;
  readonly notes: readonly string[];
  /** The directives that differ from those of the last start. */
  readonly edited: readonly string[];
  readonly origins: Origins;
}

/**
 * A file that the options name applies as a whole. Of a file that only the directory remembers, just the edits apply,
 * because the other directives would undo the options of the earlier start.
 */
function confChangeOf(dir: ClusterDirectory, { conf, settings, resets, keepsConf }: UserSettings): ConfChange {
  const before = dir.describe()?.conf;
  const included = settings.filter(([name]) => name === 'include').map(([, value]) => pathIn(value));
  const given = [...(conf ? [conf] : []), ...included];
  const paths = given.length > 0 ? given : (before?.paths ?? []).map((path) => resolve(dir.path, path));
  const unchanged = { settings: [], record: before, notes: [], edited: [], origins: new Map() };
  if (paths.length === 0 || keepsConf) return unchanged;
  if (given.length === 0 && resets?.includes('include')) {
    const edited = Object.keys(before?.hashes ?? {});
    return { ...unchanged, settings: edited.map(defaultOf), record: undefined, edited };
  }
  let file: UserConf;
  try {
    file = readUserConf(paths);
  } catch (error) {
    if (given.length > 0 || !(error instanceof UserError) || error instanceof DirectiveError) throw error;
    return { ...unchanged, notes: [`${error.message}. The nodes keep the settings of their last start.`] };
  }
  const linesOf = (name: string) => file.settings.filter(([other]) => other === name);
  const hashOf = (name: string) =>
    createHash('sha256')
      .update(JSON.stringify(linesOf(name)))
      .digest('hex');
  const hashes = new Map(file.settings.map(([name]) => [name, hashOf(name)]));
  const oldHashes = new Map(Object.entries(before?.hashes ?? {}));
  const names = [...new Set([...hashes.keys(), ...oldHashes.keys()])];
  const edited = names.filter((name) => hashes.get(name) !== oldHashes.get(name));
  return {
    settings: [
      ...edited.filter((name) => !hashes.has(name)).map(defaultOf),
      ...file.settings.filter(([name]) => given.length > 0 || edited.includes(name)),
    ],
    record: { paths: paths.map((path) => relative(dir.path, path)), hashes: Object.fromEntries(hashes) },
    notes: given.length > 0 ? file.notes : edited.length > 0 ? [`Applying the changes in ${shown(paths)}.`] : [],
    edited,
    origins: file.origins,
  };
}

/** Returns the directives in which the user's redis.conf differs from the one that the nodes were started with. */
export function editedDirectives(dir: ClusterDirectory, options: UserSettings = { settings: [] }): readonly string[] {
  return confChangeOf(dir, options).edited;
}

/** Returns the directives for a start. An option replaces the file's directive, except that modules add up. */
export function userSettingsOf(dir: ClusterDirectory, options: UserSettings, serverCount: number): ConfChange {
  const change = confChangeOf(dir, options);
  const given = withReplicaPassword(resolvedSettings(options.settings, serverCount));
  const keyOf = ([name, value]: Setting): string => {
    if (name === 'loadmodule') return `${name} ${moduleOfPath(argsOf(value)[0] ?? '')}`;
    return name === 'user' && argsOf(value)[0] === 'default' ? 'requirepass' : name;
  };
  const replaced = new Set([...given.map(keyOf), ...(dir.isDurable ? Object.keys(QUORUM_DIRECTIVES) : [])]);
  const resets = (options.resets ?? []).filter((name) => !change.settings.some(([other]) => other === name));
  const weaker = [...resets.filter((name) => name !== 'include').map(defaultOf), ...change.settings];
  const settings = [...weaker.filter((setting) => !replaced.has(keyOf(setting))), ...given];
  return { ...change, settings, origins: withOptionOrigins(change.origins, given) };
}

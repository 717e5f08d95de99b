/**
 * Turns `--config` and the user's redis.conf into directives for the nodes.
 *
 * The nodes do not include the user's file. `up` copies its directives into their own files, so that it can leave out
 * the ports and paths of a container, and so that a running node does not depend on a file that is being edited.
 * cluster.json has a hash of each directive, from which the next start sees what was edited.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { moduleOfPath } from '../../base/modules.js';
import { isLoopback } from '../../parsers/address.js';
import { QUORUM_DIRECTIVES } from '../../parsers/durability.js';
import { directiveNames } from '../../node/config/directive-names.js';
import { linesOf as fileLinesOf } from '../../node/config/file/text.js';
import { describeNewerDirectives, findLike, isNewerDirective, type Like } from '../../node/config/like.js';
import { textOfBytes } from '../../base/raw-text.js';
import { matching } from '../../server/config-env.js';
import { asFileError } from '../../server/file-error.js';
import { orNull, UserError, withFile } from '../../system/user-error.js';
import type { ClusterDirectory } from './cluster-directory.js';
import {
  argsOf,
  configText,
  defaultOf,
  inQuotes,
  lineOf,
  passwordIn,
  type Setting,
  settingsIn,
  withReplicaPassword,
} from '../redis-conf.js';

export interface UserSettings {
  readonly conf?: string | null;
  readonly like?: Like | null;
  readonly settings: readonly Setting[];
  /** The directives that return to their defaults unless they are set again. `include` stands for the user's file. */
  readonly resets?: readonly string[];
  /** Leaves the edits of the user's file for a later start. */
  readonly keepsConf?: boolean;
}

export interface ConfRecord {
  /** Relative to the data directory. */
  readonly paths: readonly string[];
  /** The project's folder, relative to the data directory. Releases up to 0.9.0 did not write this field. */
  readonly base?: string;
  /** The image that the nodes imitate. It decides whether an unknown directive is an error. */
  readonly like?: string;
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
  /** The folder of the file that has the line. */
  readonly folder: string;
}

/** The state of Redis while it reads a file, if it was started in the project's folder. */
interface Reading {
  readonly base: string;
  /** The working directory, which each `dir` line changes. */
  cwd: string;
  readonly notes: string[];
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
export function pathIn(value: string): string {
  return /^["']/.test(value) ? argsOf(value).join(' ') : value;
}

function withAbsolutePath([name, value]: Setting, base: string): Setting {
  return [name, pathIn(value) === '' ? value : inQuotes(resolve(base, pathIn(value)))];
}

/** Returns the directives of the files and their includes that apply to any node, and notes about the others. */
export function readUserConf(paths: readonly string[], base = paths.length > 0 ? projectFolder() : '.'): UserConf {
  const reading: Reading = { base, cwd: base, notes: [] };
  // Redis opens the other files when it has read every line.
  const directives = paths
    .flatMap((path) => directivesOf(resolve(path), [], reading))
    .map((line) => {
      const [name, value] = line.setting;
      if (!READ_PATH.test(name) || pathIn(value) === '') return line;
      return { ...line, setting: [name, inQuotes(locate(pathIn(value), line, reading, []))] as const };
    });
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
    settings: [
      ...withReplicaPassword(withAclPassword(kept)),
      ...(isTls ? links.map((name): Setting => [name, 'yes']) : []),
    ],
    notes: [
      ...(ignored.size === 0 ? [] : [`Ignoring ${[...ignored].join(', ')} in ${shown(paths)}.${advice}`]),
      ...reading.notes,
    ],
    // A server stops at the first of two equal lines.
    origins: new Map(directives.toReversed().map(({ setting, origin }) => [lineOf(setting), origin])),
  };
}

/** Returns the folder of the project's sextet.toml, or else the working directory. */
function projectFolder(): string {
  for (let folder = resolve('.'); ; folder = dirname(folder)) {
    if (existsSync(join(folder, 'sextet.toml'))) return folder;
    if (existsSync(join(folder, '.git')) || dirname(folder) === folder) return resolve('.');
  }
}

/** Returns the file that Redis would open, and if that is missing, the one beside the file that names it. */
function locate(name: string, { folder, origin }: Directive, reading: Reading, parents: readonly string[]): string {
  const candidates = new Set([reading.cwd, folder, reading.base, '.'].map((from) => resolve(from, name)));
  const isUsable = (path: string) => existsSync(path) && !parents.includes(path);
  const found = [...candidates].filter((pattern) => pathsOf(pattern).length > 0 && pathsOf(pattern).every(isUsable));
  const beside = resolve(folder, name);
  if (found.indexOf(beside) > 0)
    reading.notes.push(`${origin}: using ${shown(found.slice(0, 1))} as Redis would, and not ${shown([beside])}.`);
  return found[0] ?? beside;
}

function pathsOf(pattern: string): readonly string[] {
  return /[*?[]/.test(pattern) && !existsSync(pattern) ? matching(pattern) : [pattern];
}

/** Returns the users of an ACL file as redis.conf lines. That file has no quotes and no escapes. */
export function userLinesOf(path: string): string {
  const quoted = (word: string) => (/^\w+$/.test(word) ? word : inQuotes(textOfBytes(Buffer.from(word, 'latin1'))));
  const lines = withFile(path, () => fileLinesOf(readFileSync(path)));
  return lines
    .map((line) =>
      line
        .split(/[ \t]+/)
        .map(quoted)
        .join(' '),
    )
    .join('\n');
}

/** Reads the rules of the default user in the settings and in their ACL file. A hashed password gives ''. */
export function defaultUserOf(settings: readonly Setting[]): { password: string; isOff: boolean } {
  const path = pathIn(settings.findLast(([name]) => name === 'aclfile')?.[1] ?? '');
  // The server reports a file that cannot be read.
  const users = [...settings, ...settingsIn((path && orNull(() => userLinesOf(path))) || '')];
  const line = users.find(([name, value]) => name === 'user' && argsOf(value)[0] === 'default');
  if (line === undefined) return { password: '', isOff: false };
  const state = argsOf(line[1]).findLast((rule) => /^(on|off|reset)$/i.test(rule));
  return { password: passwordIn(lineOf(line)), isOff: state?.toLowerCase() !== 'on' };
}

/** Repeats the password of an ACL file as `requirepass`, from which replicas, sentinels and the proxy get it. */
export function withAclPassword(settings: readonly Setting[]): readonly Setting[] {
  const password = settings.some(([name]) => name === 'aclfile') ? defaultUserOf(settings).password : '';
  if (password === '') return settings;
  return [...settings.filter(([name]) => name !== 'requirepass'), ['requirepass', inQuotes(password)]];
}

/** Leaves out the directives that only a release which is newer than the profile may have, and names them. */
export function withoutNewer(settings: readonly Setting[], like: Like | null): Pick<UserConf, 'settings' | 'notes'> {
  // Naming `directiveNames` would already load its part of the bundle.
  const isNewer = ([name]: Setting) => like !== null && isNewerDirective(like, name, () => directiveNames());
  const names = [...new Set(settings.filter(isNewer).map(([name]) => name))];
  return {
    settings: settings.filter(([name]) => !names.includes(name)),
    notes: like && names.length > 0 ? [describeNewerDirectives(like, names)] : [],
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

function directivesOf(pattern: string, parents: readonly string[], reading: Reading): Directive[] {
  const paths = pathsOf(pattern);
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
      const line: Directive = { setting: [name, value], origin, folder: dirname(path) };
      if (name === 'dir') reading.cwd = resolve(reading.cwd, pathIn(value));
      if (name !== 'include') return [line];
      return directivesOf(locate(pathIn(value), line, reading, [...parents, path]), [...parents, path], reading);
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
  const base = given.length === 0 && before?.base !== undefined ? resolve(dir.path, before.base) : projectFolder();
  let file: UserConf;
  try {
    file = readUserConf(paths, base);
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
    record: {
      paths: paths.map((path) => relative(dir.path, path)),
      base: relative(dir.path, base),
      hashes: Object.fromEntries(hashes),
    },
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
  const own = resolvedSettings(options.settings, serverCount);
  const given = withReplicaPassword(own.some(([name]) => name === 'requirepass') ? own : withAclPassword(own));
  const keyOf = ([name, value]: Setting): string => {
    if (name === 'loadmodule') return `${name} ${moduleOfPath(argsOf(value)[0] ?? '')}`;
    return name === 'user' && argsOf(value)[0] === 'default' ? 'requirepass' : name;
  };
  const replaced = new Set([...given.map(keyOf), ...(dir.isDurable ? Object.keys(QUORUM_DIRECTIVES) : [])]);
  const resets = (options.resets ?? []).filter((name) => !change.settings.some(([other]) => other === name));
  const weaker = [...resets.filter((name) => name !== 'include').map(defaultOf), ...change.settings];
  // The nodes keep the profile of an earlier --like, unless this start sets another.
  const hasProfile = replaced.has('compat') || resets.includes('compat');
  const like = options.like ?? (hasProfile ? null : findLike(dir.describe()?.conf?.like ?? ''));
  const { settings, notes } = withoutNewer([...weaker.filter((one) => !replaced.has(keyOf(one))), ...given], like);
  const { like: _, ...record } = change.record ?? { paths: [], hashes: {} };
  return {
    ...change,
    settings,
    record: change.record && { ...record, ...(like && { like: like.name }) },
    notes: [...change.notes, ...notes],
    origins: withOptionOrigins(change.origins, given),
  };
}

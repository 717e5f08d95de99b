/**
 * The data directory of `sextet up`. It lets a later start restore the same nodes.
 *
 *    sextet-data/
 *      cluster.json     node names, ports and replica count
 *      running.json     pids; exists only while the cluster runs
 *      node-1/          redis.conf, node.log, last-run.json, nodes.conf and the server's data files
 *
 * It refers to its own files by relative paths, so it can be moved while the cluster is stopped. Node directories are
 * not named after ports, because a node may get a new port.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, realpathSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import {
  isDirectory,
  isMissing,
  makeDirectory,
  removeDurably,
  syncPath,
  writeFilesSync,
  writeTransient,
} from '../../system/durable-files.js';
import { QUORUM_DIRECTIVES } from '../../parsers/durability.js';
import { LOG_SUFFIXES } from '../../node/cluster/state-record.js';
import { asFileError } from '../../server/file-error.js';
import type { Login } from '../../client/connection.js';
import {
  configText,
  defaultOf,
  isSecure,
  newConfig,
  passwordIn,
  type Setting,
  settingsIn,
  sharedPartOf,
  valueIn,
  valuesIn,
  without,
  withPort,
  withSettings,
} from '../redis-conf.js';
import { changeTogether, PENDING_CHANGE_FILE, type TextFile } from './pending-change.js';
import { isFreeForNode, isOwn, isTaken, OWN_NAMES, removeOwn, requireFree, takenError } from './own-files.js';
import { rebuildDescription } from './rebuilt-description.js';
import { withIncludes } from '../recovery/includes.js';
import { sentinelConfig, serversOf } from '../up/sentinels.js';
import { configuredPrimaryOf, replicaofFor } from '../up/standalone.js';
import { HOST_NAME } from '../host-name.js';
import {
  foreignTlsPath,
  isNamed,
  lacksCertificates,
  removeCertificates,
  usesGeneratedCertificates,
} from '../tls/local.js';
import { type TlsClientOptions, tlsOf } from '../../client/tls.js';
import { LOCALHOST } from '../ports.js';
import { isCode, orNull, UserError, withFile } from '../../system/user-error.js';
import { type ConfRecord, userLinesOf } from './user-settings.js';
import type { Shape } from '../spec.js';
import { hostSettings } from './moved-nodes.js';
import { likeSettings, settingsFor } from './own-like.js';

export interface Member {
  readonly name: string;
  readonly port: number;
  /** Set if another deployment has named the usual port of the cluster bus. */
  readonly busPort?: number;
  /** Set while the node is on a loopback address other than 127.0.0.1. */
  readonly host?: string;
  /** The ports that the node had before `sextet node restart` moved it (moved-nodes.ts). */
  readonly movedFrom?: { readonly port: number; readonly busPort?: number };
  /** The image that `sextet node restart` has given this node (own-like.ts). */
  readonly like?: string;
  /** True if `sextet add-node` created the node. `up` then leaves its role alone, even if it has no slots. */
  readonly isAdded?: boolean;
  readonly isSentinel?: boolean;
  /** The ID with which a sentinel is created. */
  readonly id?: string;
}

/** Content of cluster.json. */
export interface ClusterDescription {
  readonly replicas: number;
  readonly members: readonly Member[];
  /** True for a primary and its replicas without cluster mode. */
  readonly standalone?: boolean;
  /** The ports that may not move. Releases up to 0.8.0 did not write this field. */
  readonly namedPorts?: NamedPorts;
  /** The user's redis.conf at the last start. */
  readonly conf?: ConfRecord;
  /** The hash of the ACL file that the nodes have loaded. */
  readonly usersHash?: string | undefined;
  readonly applied?: Applied;
  readonly seed?: SeedRecord | undefined;
  /** The keys that sextet.toml had at the last `up` of 0.9.0. Later releases write `applied` instead. */
  readonly fileKeys?: readonly string[];
  /** The ports to which the next start returns, by the name of a member, `proxy` or `rest` (home-ports.ts). */
  readonly homePorts?: Readonly<Record<string, number>>;
  /** The directory in which the nodes were last started. Earlier releases did not write this field. */
  readonly origin?: DirectoryIdentity;
  /** The names of the nodes that have yet to join the cluster. Releases up to 0.3.0 did not write this field. */
  readonly joining?: readonly string[];
  /** The `pathHash` of each place in which nodes were started. Releases up to 0.3.0 did not write this field. */
  readonly pathHashes?: readonly string[];
  /** True if the directory had a .gitignore before the first start. Its content may equal that of ours. */
  readonly keepsGitIgnore?: boolean;
}

export interface SeedRecord {
  /** Relative to the data directory. */
  readonly path: string;
  /** True until the first start has loaded it. */
  readonly isDue?: boolean;
}

/** The value of each key of sextet.toml, or a hash in place of a secret. */
export type Entries = Readonly<Record<string, string>>;

/** What `up` has last applied of a table in sextet.toml. */
export interface Applied {
  readonly file: Entries;
  /** The flags and variables that are in force beside the table. */
  readonly flags: Entries;
  /** The numbers that the table alone stands for. */
  readonly shape: Shape;
  /** The names of the added nodes that these numbers stand for. */
  readonly nodes?: readonly string[];
}

/** True if the user has added the node, and no number in sextet.toml stands for it. */
export function isUsersNode({ applied }: ClusterDescription, { name, isAdded }: Member): boolean {
  return isAdded === true && !applied?.nodes?.includes(name);
}

export interface NamedPorts {
  /** True if the user has named the ports of the members. */
  readonly nodes?: boolean;
  readonly proxy?: number;
  readonly rest?: number;
}

export interface DirectoryIdentity {
  readonly inode: string;
  readonly pathHash: string;
}

/** Content of running.json. */
export interface RunningState {
  /** The pid of the `sextet up` process that started the nodes. It may have exited. */
  readonly launcher: number;
  /** True if the nodes are meant to outlive the launcher. Earlier releases did not write this field. */
  readonly detached?: boolean;
  readonly pids: Readonly<Record<string, number>>;
}

/** Marks the directory of a development server, which has another layout. */
export const DEV_LOCK_FILE = 'sextet-dev.lock';

export const DEFAULT_DEV_DIR = '.sextet';

const OWN_FILES = [
  ...['node-[0-9]*', 'sentinel-[0-9]*', 'cluster.json', 'running.json', 'rest.env', 'tls'],
  ...['proxy.conf', 'proxy.log', 'proxy.pid', PENDING_CHANGE_FILE],
];

const SERVICE_FILES = ['rest.env', 'proxy.conf'] as const;
/** Either of the two texts of `gitIgnoreFiles`, without lines that the user has added. */
const OWN_GIT_IGNORE = /^\*\n$|^\/node-\[0-9\]\*\n(\/\S+\n)*\/pending-change\.json\n(!\/\S+\n)*$/;

const EMPTY = Symbol('empty file');

export class ClusterDirectory {
  readonly path: string;

  constructor(path: string) {
    this.path = resolve(path);
  }

  /**
   * The path to show in messages: relative if the data directory is inside the working directory, otherwise absolute.
   */
  get displayPath(): string {
    const fromHere = relative(process.cwd(), this.path);
    return fromHere === '' ? '.' : fromHere.startsWith('..') ? this.path : fromHere;
  }

  get identity(): DirectoryIdentity {
    const pathHash = hashOf(realpathSync.native(this.path));
    return { inode: String(statSync(this.path, { bigint: true }).ino), pathHash };
  }

  /** True for a copy that has not run yet. A moved directory keeps its inode, and a remounted one keeps its path. */
  get isCopy(): boolean {
    const origin = this.describe()?.origin;
    return !!origin && origin.inode !== this.identity.inode && origin.pathHash !== this.identity.pathHash;
  }

  dirOf(member: Member): string {
    return join(this.path, member.name);
  }

  /** The node's working directory, which holds nodes.conf and the data. The user may have set it with `dir`. */
  dataDirOf(member: Member): string {
    const [home, config] = [this.dirOf(member), orNull(() => this.configOf(member)) ?? ''];
    return resolve(home, ...valuesIn(withIncludes(config, home) ?? config, 'dir'));
  }

  /** Adds what a start must remember about the directory as it is now. */
  withCurrentPath(description: ClusterDescription): ClusterDescription {
    const pathHashes = [...new Set([...(description.pathHashes ?? []), this.identity.pathHash])];
    const keepsGitIgnore = this.describe() === null && existsSync(join(this.path, '.gitignore'));
    return { ...description, pathHashes, ...(keepsGitIgnore && { keepsGitIgnore }) };
  }

  hasDirOf(member: Member): boolean {
    return isDirectory(this.dirOf(member));
  }

  logOf(member: Member): string {
    return join(this.dirOf(member), 'node.log');
  }

  confOf(member: Member): string {
    return join(this.dirOf(member), 'redis.conf');
  }

  describe(): ClusterDescription | null {
    const found = this.readJson('cluster.json');
    if (found === null) return null;
    const description = found === EMPTY ? rebuildDescription(this.path) : found;
    if (description === null || isDescription(description)) return description;
    const advice =
      found === EMPTY
        ? 'To rebuild it, each node needs a redis.conf with its port'
        : "Correct it, or empty the file to have it rebuilt from the nodes' files. " +
          'If it belongs to another program, use another data directory';
    throw new UserError(`${join(this.displayPath, 'cluster.json')} is corrupt. ${advice}`);
  }

  /**
   * Returns a function that restores the present settings, so that a mistyped one does not outlast its start. That
   * function also removes the directories of new members, unless `keepsData` is true. Throws if the user has a file
   * with a name that every start needs.
   */
  checkpoint(members: readonly Member[]): (keepsData: boolean) => void {
    requireFree(this.path, ['running.json', PENDING_CHANGE_FILE]);
    const known = this.describe()?.members ?? [];
    for (const member of members) if (!known.some(({ name }) => name === member.name)) this.requireFreeFor(member);
    const services = SERVICE_FILES.filter((name) => !isTaken(this.path, name));
    const names = ['cluster.json', '.gitignore', ...services].map((name) => join(this.path, name));
    // Before the first start, a member has a directory if the user has put a dump.rdb there.
    const states = (this.describe() === null ? members : []).flatMap((member) =>
      ['', ...LOG_SUFFIXES].map((suffix) => join(this.dirOf(member), `nodes.conf${suffix}`)),
    );
    const absent = [join(this.path, 'proxy.log'), ...states].filter((path) => !existsSync(path));
    const undo = [...members.map((member) => this.confOf(member)), ...names, ...absent].map((path) => undoOf({ path }));
    const newMembers = members.filter((member) => !this.hasDirOf(member));
    const hadCertificates = existsSync(join(this.path, 'tls'));
    return (keepsData) => {
      if (!existsSync(this.path)) return;
      withFile(this.path, () => syncPath(this.path)); // otherwise the pending change could return
      for (const revert of undo) revert();
      if (!keepsData) for (const member of newMembers) this.removeDirOf(member);
      if (!hadCertificates) removeCertificates(this.path);
    };
  }

  private requireFreeFor(member: Member): void {
    if (!withFile(this.dirOf(member), () => isFreeForNode(this.dirOf(member)))) throw takenError(this.dirOf(member));
  }

  /** Deletes what `up` has written, and the directory if nothing else is in it. The nodes must have stopped. */
  delete({ members, keepsGitIgnore }: ClusterDescription): void {
    const ignore = join(this.path, '.gitignore');
    withFile(this.path, () => {
      for (const member of members) this.removeDirOf(member);
      removeCertificates(this.path);
      if (!keepsGitIgnore && existsSync(ignore) && OWN_GIT_IGNORE.test(readFileSync(ignore, 'utf8')))
        removeDurably(ignore);
      // cluster.json goes last, so that an interrupted deletion can be repeated.
      for (const name of OWN_NAMES.toReversed()) removeOwn(this.path, name);
      removeDurably(join(this.path, 'cluster.json'));
    });
    this.clearRunning();
  }

  /** Creates any missing files and writes the ports and settings, preserving all other content. */
  async prepare(
    description: ClusterDescription,
    settings: readonly Setting[],
    metricsPort: number | null = null,
    firstSettings: readonly Setting[] = [],
  ): Promise<void> {
    const previous = this.describe();
    const survivor = this.modelOf(description);
    const formerOf = ({ name }: Member) => previous?.members.find((member) => member.name === name);
    const primary = configuredPrimaryOf(previous, description, this);
    const template = survivor ? this.templateOf(formerOf(survivor) ?? survivor) : '';
    const survivorPort = Number(valueIn(template, 'metrics-port'));
    const inheritedPort = survivor && survivorPort > 0 ? survivorPort - description.members.indexOf(survivor) : null;
    const durability = !survivor && this.isDurable ? Object.entries(QUORUM_DIRECTIVES) : [];
    const configs = description.members.map((member, i) => {
      const existing = this.configOf(member);
      const firstPort = metricsPort ?? (existing === null ? inheritedPort : null);
      const metrics: Setting[] = firstPort === null ? [] : [['metrics-port', String(firstPort && firstPort + i)]];
      if (member.isSentinel) {
        const given = existing === null ? settingsIn(withSettings(template, settings)) : settings;
        const own = sentinelConfig(member, existing, previous, description, given, primary);
        return this.configFile(member, own.config, [...metrics, ...own.settings]);
      }
      const source = existing ?? (template || newConfig(member.port, durability, description.standalone));
      const before = withMemberSettings(source, existing === null ? undefined : formerOf(member), member);
      const role = description.standalone ? replicaofFor(member, existing, previous, description, primary) : [];
      // These files come first, because a node with a redis.conf counts as complete.
      if (survivor && existing === null) this.copyFiles(survivor, member, valuesIn(before, 'aclfile'));
      return this.configFile(member, before, [
        ...role,
        ...metrics,
        ...(i === 0 ? firstSettings : []),
        ...settingsFor(member, settings),
      ]);
    });
    await changeTogether(this.path, [
      ...configs,
      this.descriptionFile(description),
      ...this.gitIgnoreFiles(description),
    ]);
  }

  /** Returns the server whose redis.conf a new node inherits: the first one, unless it has a `like` of its own. */
  modelOf(description: ClusterDescription): Member | undefined {
    const servers = serversOf(description).filter((member) => this.hasConfig(member));
    return servers.find(({ like }) => like === undefined) ?? servers[0];
  }

  /** Returns the part of a member's redis.conf that a new node inherits. */
  templateOf(member: Member): string {
    const shared = sharedPartOf(this.configOf(member) ?? '');
    return member.host ? withSettings(shared, hostSettings(member.host, undefined)) : shared;
  }

  /** Gives a stopped node another address or other settings. `config` is its redis.conf. */
  replaceMember(member: Member, config: string, settings: readonly Setting[]): Promise<void> {
    const former = this.describe()?.members.find(({ name }) => name === member.name);
    return this.restoreMember(member, withSettings(withMemberSettings(config, former, member), settings));
  }

  /** Writes a member's entry in cluster.json together with its redis.conf. */
  async restoreMember(member: Member, config: string): Promise<void> {
    const description = this.describe();
    if (description === null) throw new UserError(`No cluster found in ${this.displayPath}`);
    const members = description.members.map((one) => (one.name === member.name ? member : one));
    const files = [this.configFile(member, config, []), this.descriptionFile({ ...description, members })];
    await changeTogether(this.path, files);
  }

  /** Names our files if there are others, because `--dir .` must not hide a project. */
  private gitIgnoreFiles({ members }: ClusterDescription): TextFile[] {
    const path = join(this.path, '.gitignore');
    // The user empties the file to commit the directory.
    if (!isMissing(path) || statSync(path, { throwIfNoEntry: false })?.size === 0) return [];
    const hasOwnName = (name: string) =>
      [...OWN_FILES, '.gitignore'].includes(name.replace(/\.new$/, '').replace(/-\d+$/, '-[0-9]*'));
    const names = existsSync(this.path) ? readdirSync(this.path) : [];
    const isUsers = (name: string): boolean =>
      OWN_NAMES.some((own) => own === name && isTaken(this.path, own)) ||
      (name === 'tls' && foreignTlsPath(this.path) !== null) ||
      (/^(node|sentinel)-\d\S*$/.test(name) && !members.some((member) => member.name === name));
    const exceptions = names.filter(isUsers).map((name) => `!/${name}`);
    const isOurs = exceptions.length === 0 && names.every(hasOwnName);
    const patterns = isOurs ? ['*'] : [...OWN_FILES.map((name) => `/${name}`), ...exceptions];
    return [{ path, content: `${patterns.join('\n')}\n`, mode: 0o666 }];
  }

  private copyFiles(from: Member, to: Member, names: readonly string[]): void {
    for (const name of names) {
      const [source, target] = [resolve(this.dirOf(from), name), resolve(this.dirOf(to), name)];
      if (!existsSync(source) || !isMissing(target)) continue;
      try {
        writeFilesSync([{ path: target, content: readFileSync(source), mode: statSync(source).mode & 0o777 }]);
      } catch (error) {
        const reason = asFileError((error as Error).cause ?? error).message;
        throw new UserError(`Cannot recreate ${to.name} from ${from.name}: ${reason}`);
      }
    }
  }

  /** True if the nodes run with `durability quorum`. If every redis.conf is lost, their nodes.conf still tells. */
  get isDurable(): boolean {
    const members = this.describe()?.members ?? [];
    if (members.some((member) => this.hasConfig(member)))
      return members.some((member) => valueIn(this.configOf(member) ?? '', 'durability') === 'quorum');
    return members.some((member) => /^quorum /m.test(this.nodesConfOf(member)));
  }

  /** Writes cluster.json. Returns an undo function. */
  record(description: ClusterDescription): () => void {
    return changeFile(this.descriptionFile(description));
  }

  private descriptionFile(description: ClusterDescription): TextFile {
    return { path: join(this.path, 'cluster.json'), content: `${JSON.stringify(description, null, 2)}\n` };
  }

  private hasConfig(member: Member): boolean {
    return !isMissing(this.confOf(member));
  }

  /** Returns the text of a node's redis.conf, or null if it has none yet. */
  configOf(member: Member): string | null {
    return this.hasConfig(member) ? this.withoutStaleDir(readText(this.confOf(member)), member) : null;
  }

  /** Writes `config` with the node's port and the settings as the node's redis.conf. Returns an undo function. */
  writeConfig(member: Member, config: string, settings: readonly Setting[]): () => void {
    const isNew = !this.hasDirOf(member);
    if (isNew) this.requireFreeFor(member);
    const restoreConf = changeFile(this.configFile(member, config, settings));
    return isNew ? () => this.removeDirOf(member) : restoreConf;
  }

  /** A file with a password is never left open to every user. */
  private configFile(member: Member, config: string, settings: readonly Setting[]): TextFile {
    const content = withSettings(config, withPort(config, settings, member.port));
    const hasSecret = passwordIn(content) !== '' || !!valueIn(content, 'rest-token');
    return { path: this.confOf(member), content, umask: hasSecret ? 0o007 : 0 };
  }

  removeDirOf(member: Member): void {
    removeDurably(this.dirOf(member));
  }

  /**
   * Removes a `dir` directive that points to the node's previous location. CONFIG REWRITE records an absolute `dir`,
   * which becomes stale when the data directory is moved or copied. Any other `dir` is the user's.
   */
  private withoutStaleDir(conf: string, member: Member): string {
    const dir = valueIn(conf, 'dir');
    if (dir === null || !isAbsolute(dir) || basename(dir) !== member.name || resolve(dir) === this.dirOf(member))
      return conf;
    const { origin, pathHashes } = this.describe() ?? {};
    const isOld =
      [origin?.pathHash, ...(pathHashes ?? [])].includes(hashOf(dirname(dir))) ||
      existsSync(join(dirname(dir), 'cluster.json')) ||
      // Earlier releases did not record each place.
      (!pathHashes && !existsSync(dir) && /^# Generated by CONFIG REWRITE[\s\S]*^dir "/m.test(conf));
    return isOld ? without(conf, 'dir') : conf;
  }

  /**
   * Returns the password and TLS settings for connecting to the nodes, as configured in the first node's redis.conf.
   */
  loginOf(description: ClusterDescription): Login {
    const { password, tlsFiles } = this.accessOf(description);
    // The mark also keeps the faults that are meant for applications away.
    return { password, tls: tlsFiles && tlsOf(tlsFiles), hasService: true };
  }

  /** The redis.conf of the first node that has one, or ''. */
  get firstConfig(): string {
    const first = this.describe()?.members.find((member) => this.hasConfig(member));
    return (first && this.configOf(first)) ?? '';
  }

  /** The host that the nodes' certificate accepts. */
  get clientHost(): string {
    return isNamed(this.firstConfig) ? HOST_NAME : LOCALHOST;
  }

  /** True if the nodes use the generated certificates, and one of those files is missing. */
  hasLostCertificates({ members }: ClusterDescription): boolean {
    return (
      lacksCertificates(this.path) && members.some((member) => usesGeneratedCertificates(this.configOf(member) ?? ''))
    );
  }

  /** The hash of the user's ACL file. A relative path names a file of the node. */
  get usersHash(): string | undefined {
    const path = valueIn(this.firstConfig, 'aclfile') ?? '';
    return isAbsolute(path) && existsSync(path) ? hashOf(userLinesOf(path)) : undefined;
  }

  hasEditedUsers({ usersHash }: ClusterDescription): boolean {
    return usersHash !== undefined && usersHash !== this.usersHash;
  }

  /** Like `loginOf`, with the paths of the certificates instead of their content. */
  accessOf(description: ClusterDescription): { password: string | null; tlsFiles: TlsClientOptions | null } {
    const first = description.members.find((member) => this.hasConfig(member));
    if (!first) return { password: null, tlsFiles: null };
    const own = readText(this.confOf(first));
    const conf = withIncludes(own, this.dirOf(first)) ?? own;
    const fileOf = (name: string): string | null => {
      const value = valueIn(conf, name);
      return value ? resolve(this.dirOf(first), value) : null;
    };
    // After an edit of the ACL file, the nodes still have the password that `requirepass` repeats.
    const users = this.hasEditedUsers(description) ? null : fileOf('aclfile');
    const password = passwordIn(users !== null && existsSync(users) ? `${conf}\n${userLinesOf(users)}` : conf) || null;
    if (!isSecure(conf)) return { password, tlsFiles: null };
    const [cacert, cacertdir] = [fileOf('tls-ca-cert-file'), fileOf('tls-ca-cert-dir')];
    const role = fileOf('tls-client-cert-file') === null ? 'tls' : 'tls-client';
    const files = { cacert, cert: fileOf(`${role}-cert-file`), key: fileOf(`${role}-key-file`) };
    return { password, tlsFiles: { ...files, ...(cacertdir && { cacertdir }), insecure: false } };
  }

  /** Reads the node id from nodes.conf. Returns null before the node's first start. */
  nodeIdOf(member: Member): string | null {
    const me = this.nodesConfOf(member)
      .split('\n')
      .find((line) => line.split(' ')[2]?.split(',').includes('myself'));
    return me?.split(' ')[0] ?? null;
  }

  private nodesConfOf(member: Member): string {
    const path = join(this.dataDirOf(member), 'nodes.conf');
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  }

  running(): RunningState | null {
    const found = this.readJson('running.json');
    return isRunning(found) ? found : null;
  }

  get isDevelopment(): boolean {
    return existsSync(join(this.path, DEV_LOCK_FILE));
  }

  refuseIfDevelopment(): void {
    if (!this.isDevelopment) return;
    throw new UserError(
      `${this.displayPath} belongs to a development server, which starts and stops with its users. ` +
        'Use another --dir.',
    );
  }

  /** Creates the directory and its parents. */
  make(): void {
    try {
      makeDirectory(this.path);
    } catch (error) {
      const isForbidden = ['EACCES', 'EPERM', 'EROFS'].some((code) => isCode(error, code));
      const other = isForbidden ? '. Use --dir to choose another directory' : '';
      throw new UserError(
        `Cannot use ${this.displayPath} as the data directory: ${asFileError(error).message}${other}`,
      );
    }
  }

  /** The file is not synced, because a power failure ends the processes that it lists. */
  recordRunning(running: RunningState): void {
    writeTransient(join(this.path, 'running.json'), `${JSON.stringify(running, null, 2)}\n`);
  }

  /** Removes running.json. Also removes the data directory if that leaves it empty. */
  clearRunning(): void {
    if (isOwn(this.path, 'running.json')) rmSync(join(this.path, 'running.json'), { force: true });
    if (!isDirectory(this.path) || this.path === process.cwd() || readdirSync(this.path).length > 0) return;
    try {
      rmdirSync(this.path);
    } catch {
      // A mount point or a symbolic link stays.
    }
  }

  private readJson(name: string): unknown {
    try {
      const text = configText(readFileSync(join(this.path, name)));
      return text.replaceAll('\0', '').trim() === '' ? EMPTY : JSON.parse(text);
    } catch (error) {
      if (isCode(error, 'ENOENT') || isCode(error, 'ENOTDIR')) return null;
      if (error instanceof SyntaxError) return undefined;
      throw new UserError(`Cannot read ${join(this.displayPath, name)}: ${asFileError(error).message}`);
    }
  }
}

/** Adds the directives for a member's fields to a redis.conf that was written for `former`, or for no node. */
function withMemberSettings(config: string, former: Member | undefined, member: Member): string {
  const bus: Setting[] = member.busPort
    ? [['cluster-port', String(member.busPort)]]
    : former?.busPort
      ? [defaultOf('cluster-port')]
      : [];
  const like = former ? [] : likeSettings(member.like, config);
  return withSettings(config, [...bus, ...hostSettings(former?.host, member.host), ...like]);
}

function readText(path: string): string {
  return withFile(path, () => configText(readFileSync(path)));
}

function hashOf(path: string): string {
  return createHash('sha256').update(path).digest('hex').slice(0, 16);
}

function isDescription(value: unknown): value is ClusterDescription {
  if (typeof value !== 'object' || value === null) return false;
  if (!('replicas' in value) || !Number.isInteger(value.replicas)) return false;
  if ('seed' in value && typeof (value.seed as Partial<SeedRecord> | null)?.path !== 'string') return false;
  if ('applied' in value && !isApplied(value.applied as Partial<Applied> | null)) return false;
  if ('homePorts' in value && !(value.homePorts && Object.values(value.homePorts).every(Number.isInteger)))
    return false;
  return (
    'members' in value && Array.isArray(value.members) && value.members.length > 0 && value.members.every(isMember)
  );
}

function isApplied(applied: Partial<Applied> | null): boolean {
  const { file, flags, shape } = applied ?? {};
  return !!file && !!flags && !!shape && shape.replicas >= 0 && shape.nodes > shape.replicas;
}

function isMember(value: unknown): value is Member {
  if (typeof value !== 'object' || value === null) return false;
  if (!('name' in value) || typeof value.name !== 'string' || !/^[\w-]+$/.test(value.name)) return false;
  const { port, host = '', like = '', movedFrom = { port } } = value as Partial<Member>;
  return [port, movedFrom?.port].every(Number.isInteger) && typeof host === 'string' && typeof like === 'string';
}

function isRunning(value: unknown): value is RunningState {
  if (typeof value !== 'object' || value === null) return false;
  return 'launcher' in value && typeof value.launcher === 'number' && 'pids' in value && typeof value.pids === 'object';
}

/** Replaces a file's content and returns an undo function. */
function changeFile(file: TextFile): () => void {
  const undo = undoOf(file);
  writeFilesSync([file]);
  return undo;
}

/** Returns a function that puts back what the file contains now. */
function undoOf({ path }: Pick<TextFile, 'path'>): () => void {
  const content = existsSync(path) ? withFile(path, () => readFileSync(path)) : null;
  return () => (content === null ? removeDurably(path) : writeFilesSync([{ path, content }]));
}

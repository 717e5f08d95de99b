/**
 * The data directory of `sextet up`. It lets a later start restore the same nodes.
 *
 *
 *    sextet-data/
 *      cluster.json     node names, ports and replica count
 *      running.json     pids; exists only while the cluster runs
 *      node-1/          redis.conf, node.log, nodes.conf and the server's data files
 *
 * It contains no absolute paths, so it can be moved while the cluster is stopped. Node directories are not named after
 * ports, because a node gets a new port when its old one is in use.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { asFileError } from '../server/file-error.js';
import type { Login } from './connection.js';
import {
  configText,
  isSecure,
  newConfig,
  passwordIn,
  type Setting,
  valueIn,
  without,
  withPort,
  withSettings,
} from './redis-conf.js';
import { tlsOf } from './tls/secure.js';
import { UserError } from './trouble.js';

export interface Member {
  readonly name: string;
  readonly port: number;
}

/** Content of cluster.json. */
export interface Description {
  readonly replicas: number;
  readonly members: readonly Member[];
}

/** Content of running.json. */
export interface Running {
  /** The pid of the `sextet up` process that started the nodes. It may have exited. */
  readonly launcher: number;
  /** True if the nodes are meant to outlive the launcher. Earlier releases did not write this field. */
  readonly detached?: boolean;
  readonly pids: Readonly<Record<string, number>>;
}

export class ClusterFolder {
  readonly path: string;

  constructor(path: string) {
    this.path = resolve(path);
  }

  /** The path for messages: relative if it is inside the working directory, otherwise absolute. */
  get shown(): string {
    const fromHere = relative(process.cwd(), this.path);
    return fromHere === '' ? '.' : fromHere.startsWith('..') ? this.path : fromHere;
  }

  folderOf(member: Member): string {
    return join(this.path, member.name);
  }

  hasFolderOf(member: Member): boolean {
    return isFolder(this.folderOf(member));
  }

  logOf(member: Member): string {
    return join(this.folderOf(member), 'node.log');
  }

  confOf(member: Member): string {
    return join(this.folderOf(member), 'redis.conf');
  }

  describe(): Description | null {
    const found = this.readJson('cluster.json');
    if (found === null) return null;
    if (isDescription(found)) return found;
    throw new UserError(
      `${join(this.shown, 'cluster.json')} is corrupt. Remove ${this.shown} to start over, or use another --dir`,
    );
  }

  /**
   * Creates missing files and writes the ports and settings, preserving everything else. Returns an undo function, so
   * that a mistyped setting that prevents startup is not kept.
   */
  prepare(description: Description, settings: readonly Setting[]): () => void {
    const undo = description.members.map((member) => this.prepareMember(member, settings));
    undo.push(changeFile(join(this.path, 'cluster.json'), `${JSON.stringify(description, null, 2)}\n`));
    return () => {
      for (const takeBack of undo) takeBack();
    };
  }

  private prepareMember(member: Member, settings: readonly Setting[]): () => void {
    const isNew = mkdirSync(this.folderOf(member), { recursive: true }) !== undefined;
    const conf = this.confOf(member);
    const before = existsSync(conf)
      ? this.withoutOldPlace(configText(readFileSync(conf)), member)
      : newConfig(member.port, []);
    const restoreConf = changeFile(conf, withSettings(before, withPort(before, settings, member.port)));
    return isNew ? () => rmSync(this.folderOf(member), { recursive: true, force: true }) : restoreConf;
  }

  /** Removes a `dir` that CONFIG REWRITE recorded before the data directory was moved or copied. */
  private withoutOldPlace(conf: string, member: Member): string {
    const place = valueIn(conf, 'dir');
    const isOld = place !== null && basename(place) === member.name && resolve(place) !== this.folderOf(member);
    return isOld ? without(conf, 'dir') : conf;
  }

  /** Reads the password and TLS files needed to connect to the nodes from the first node's configuration. */
  loginOf(description: Description): Login {
    const [first] = description.members;
    if (!first || !existsSync(this.confOf(first))) return { password: null, tls: null };
    const conf = configText(readFileSync(this.confOf(first)));
    const fileOf = (name: string): string => resolve(this.folderOf(first), valueIn(conf, name) ?? '');
    const users = valueIn(conf, 'aclfile') && existsSync(fileOf('aclfile')) ? readFileSync(fileOf('aclfile')) : null;
    const password = passwordIn(users === null ? conf : `${conf}\n${configText(users)}`) || null;
    if (!isSecure(conf)) return { password, tls: null };
    const papers = { cacert: fileOf('tls-ca-cert-file'), cert: fileOf('tls-cert-file'), key: fileOf('tls-key-file') };
    return { password, tls: tlsOf({ ...papers, insecure: false }) };
  }

  /** Reads the node id from nodes.conf. Returns null before the node's first start. */
  nodeIdOf(member: Member): string | null {
    const conf = join(this.folderOf(member), 'nodes.conf');
    if (!existsSync(conf)) return null;
    const me = readFileSync(conf, 'utf8')
      .split('\n')
      .find((line) => line.split(' ')[2]?.split(',').includes('myself'));
    return me?.split(' ')[0] ?? null;
  }

  running(): Running | null {
    const found = this.readJson('running.json');
    return isRunning(found) ? found : null;
  }

  /** Creates the directory and its parents. */
  make(): void {
    try {
      makeDirectory(this.path);
    } catch (error) {
      const isForbidden = ['EACCES', 'EPERM', 'EROFS'].some((code) => isCode(error, code));
      const other = isForbidden ? '. Use --dir to choose another' : '';
      throw new UserError(`Cannot use ${this.shown} as the data directory: ${asFileError(error).message}${other}`);
    }
  }

  noteRunning(running: Running): void {
    replaceFile(join(this.path, 'running.json'), `${JSON.stringify(running, null, 2)}\n`);
  }

  /** Removes running.json, and the directory too if it is then empty. */
  forgetRunning(): void {
    rmSync(join(this.path, 'running.json'), { force: true });
    if (existsSync(this.path) && readdirSync(this.path).length === 0) rmdirSync(this.path);
  }

  private readJson(name: string): unknown {
    try {
      return JSON.parse(readFileSync(join(this.path, name), 'utf8'));
    } catch (error) {
      if (isCode(error, 'ENOENT') || isCode(error, 'ENOTDIR')) return null;
      if (error instanceof SyntaxError) return undefined;
      throw new UserError(`Cannot read ${join(this.shown, name)}: ${asFileError(error).message}`);
    }
  }
}

/**
 * Creates a directory and its parents. Node's `recursive` option loops forever if mkdir returns ENOENT although the
 * parent exists.
 */
function makeDirectory(path: string): void {
  if (isFolder(path)) return;
  if (dirname(path) !== path && !existsSync(dirname(path))) makeDirectory(dirname(path));
  try {
    mkdirSync(path);
  } catch (error) {
    if (!isFolder(path)) throw error; // another process may have created it
  }
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

function isDescription(value: unknown): value is Description {
  if (typeof value !== 'object' || value === null) return false;
  if (!('replicas' in value) || !Number.isInteger(value.replicas)) return false;
  return (
    'members' in value && Array.isArray(value.members) && value.members.length > 0 && value.members.every(isMember)
  );
}

function isMember(value: unknown): value is Member {
  if (typeof value !== 'object' || value === null) return false;
  if (!('name' in value) || typeof value.name !== 'string' || !/^[\w-]+$/.test(value.name)) return false;
  return 'port' in value && Number.isInteger(value.port);
}

function isRunning(value: unknown): value is Running {
  if (typeof value !== 'object' || value === null) return false;
  return 'launcher' in value && typeof value.launcher === 'number' && 'pids' in value && typeof value.pids === 'object';
}

export function isCode(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code;
}

/** Replaces a file's content and returns an undo function. */
function changeFile(path: string, text: string): () => void {
  const before = existsSync(path) ? readFileSync(path, 'utf8') : null;
  replaceFile(path, text);
  return () => (before === null ? rmSync(path, { force: true }) : replaceFile(path, before));
}

function replaceFile(path: string, text: string): void {
  writeFileSync(`${path}.new`, text, { mode: 0o600 }); // may contain a password
  renameSync(`${path}.new`, path);
}

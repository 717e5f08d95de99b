/**
 * Finds the processes that sextet has launched for data directories, without reading a file of those directories.
 *
 * On Linux, a variable in its environment identifies such a process. Without /proc, lsof shows a server whose output
 * goes to the log in its working directory. The working directory follows a move, and the system tells when it has been
 * deleted, even if a new one has the same path.
 */
import { existsSync, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { mayRead, MAY_SPAWN } from '../../server/permissions.js';
import { DEVELOPMENT_VARIABLE, NODE_VARIABLE, PROXY_VARIABLE } from '../../server/start/launcher-protocol.js';
import { hasProc, openFilesOf, processesMatching } from '../../system/processes.js';

/** The launcher's `Origin` as JSON. The nodes inherit it, so it outlasts sextet.toml and the data directory. */
export const ORIGIN_VARIABLE = 'SEXTET_ORIGIN';

export interface Origin {
  /** The folder of sextet.toml. */
  readonly folder: string;
  /** The name of each table, by the real path of its directory. */
  readonly names: Readonly<Record<string, string>>;
}

export interface Launched {
  readonly role: 'node' | 'proxy' | 'development';
  readonly pid: number;
  /** The real path of the data directory. */
  readonly dir: string;
  /** The name of a node, or else the role. */
  readonly name: string;
  readonly isRemoved: boolean;
  /** False for another user's process, which only root can see. */
  readonly isOwn: boolean;
  /** Null without sextet.toml, without /proc, and for the nodes of earlier releases. */
  readonly origin: Origin | null;
}

export function launchedProcesses(): Launched[] {
  if (!mayRead('/proc')) return [];
  const found = hasProc() ? readdirSync('/proc').flatMap(inProc) : MAY_SPAWN ? inOpenFiles() : [];
  return found.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
}

function placeOf(role: Launched['role'], home: string): Pick<Launched, 'role' | 'dir' | 'name'> {
  return role === 'node' ? { role, dir: dirname(home), name: basename(home) } : { role, dir: home, name: role };
}

function inProc(entry: string): Launched[] {
  if (!/^\d+$/.test(entry)) return [];
  try {
    const variables = readFileSync(`/proc/${entry}/environ`, 'utf8').split('\0');
    const variable = (name: string) => variables.find((text) => text.startsWith(`${name}=`))?.slice(name.length + 1);
    const [firstHome, isDevelopment] = [variable(NODE_VARIABLE), variable(DEVELOPMENT_VARIABLE) !== undefined];
    const isProxy = variable(PROXY_VARIABLE)?.includes('"followsPidFile":true');
    if (firstHome === undefined && !isDevelopment && !isProxy) return [];
    const link = readlinkSync(`/proc/${entry}/cwd`);
    const removed = existsSync(link) ? undefined : /^(.*) \(deleted\)$/s.exec(link)?.[1];
    const cwd = removed ?? link;
    // The user may have given a node another `dir`.
    const home = firstHome === undefined || basename(firstHome) === basename(cwd) ? cwd : firstHome;
    return [
      {
        ...placeOf(firstHome !== undefined ? 'node' : isProxy ? 'proxy' : 'development', home),
        pid: Number(entry),
        isRemoved: removed !== undefined,
        isOwn: statSync(`/proc/${entry}`).uid === process.geteuid?.(),
        origin: originIn(variable(ORIGIN_VARIABLE)),
      },
    ];
  } catch {
    return []; // another user's process, or it has exited
  }
}

function originIn(text = ''): Origin | null {
  try {
    const origin = JSON.parse(text);
    return typeof origin.folder === 'string' && origin.names ? origin : null;
  } catch {
    return null;
  }
}

const PROXY_TITLE = /sextet\.js proxy -c \/.*\/proxy\.conf$/;
/** Narrows the search, because lsof is slow on all processes. */
const TITLE = new RegExp(`(sextet|redis|valkey)-(server|sentinel)|redis\\.conf|dev-server\\.cjs|${PROXY_TITLE.source}`);

function inOpenFiles(): Launched[] {
  const candidates = processesMatching(TITLE);
  const pids = candidates.map(({ pid }) => pid);
  const outputs = openFilesOf(pids, '1') ?? [];
  return (openFilesOf(pids, 'cwd') ?? []).flatMap(({ pid, path, inode }) => {
    const { uid, commandLine = '' } = candidates.find((one) => one.pid === pid) ?? {};
    const logsTo = (name: string) => outputs.some((output) => output.pid === pid && output.path === join(path, name));
    const isProxy = PROXY_TITLE.test(commandLine);
    const role = isProxy ? 'proxy' : logsTo('node.log') ? 'node' : logsTo('server.log') ? 'development' : null;
    if (role === null) return [];
    const isRemoved = !existsSync(path) || (inode !== '' && inode !== String(statSync(path, { bigint: true }).ino));
    return { ...placeOf(role, path), pid, isRemoved, isOwn: uid === process.geteuid?.(), origin: null };
  });
}

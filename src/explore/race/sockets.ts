/** Lists the sockets of a program and its descendants: from /proc where it exists, and otherwise with lsof. */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { SocketAddress } from 'node:net';
import { endianness } from 'node:os';

/** The other end of a connection. For a Unix socket, `host` is the path and `port` is 0. */
export interface Peer {
  readonly host: string;
  readonly port: number;
}

export interface OpenSocket {
  readonly localPort: number;
  /** Null for a listener. */
  readonly peer: Peer | null;
}

export interface SocketSource {
  readonly seesUnixSockets: boolean;
  /** May leave out sockets that it has returned before. A quick call may miss processes that are new. */
  list(isQuick: boolean): Promise<OpenSocket[]>;
}

type ProcessRow = readonly [pid: number, parent: number, group: number];

const LISTENING = '0A';
const TIME_WAIT = '06';
/** The groups are the two ends, the state and the timer. */
const CONNECTION = /: (\w+:\w+ \w+:(?!0000)\w+) (\w+) \S+ \w+:(\w+)/g;
const TOOL_TIMEOUT_MS = 10_000;

export class ProcSockets implements SocketSource {
  seesUnixSockets = true;
  private pids: number[] = [];
  /** The kernel's tables take milliseconds to read, so they are read only for a new socket. */
  private readonly seen = new Set<string>();

  constructor(private readonly root: number) {}

  async list(isQuick: boolean): Promise<OpenSocket[]> {
    if (!isQuick) this.pids = familyOf(this.root, readdirSync('/proc').filter(Number).map(processRowOf));
    const inodes = new Set(this.pids.flatMap(socketInodesOf).filter((inode) => !this.seen.has(inode)));
    const take = (inode = ''): boolean => inodes.delete(inode) && Boolean(this.seen.add(inode));
    // A long table must not block this process, which is also the application's Redis, unless a socket may close first.
    const read = isQuick ? readProc : (path: string) => readFile(`/proc/${path}`, 'latin1').catch(() => '');
    const table = async (name: string): Promise<string[][]> =>
      inodes.size > 0 ? rowsOf(await read(`net/${name}`)) : [];
    const sockets: OpenSocket[] = [];
    for (const name of ['tcp', 'tcp6'])
      for (const [, local, remote, state, , , , , , inode] of await table(name))
        if (take(inode))
          sockets.push({ localPort: decode(local!).port, peer: state === LISTENING ? null : decode(remote!) });
    const isConnected = (row: string[]): boolean => row[5] === '03' && inodes.has(row[6]!);
    if (!this.seesUnixSockets || !(await table('unix')).some(isConnected)) return sockets;
    // /proc shows that a Unix socket is connected, but not to what.
    const output = await outputOf('ss', '-xna');
    this.seesUnixSockets = Boolean(output);
    for (const [, host, inode] of output.matchAll(/^u_\w+ +\S+ +\d+ +\d+ +(.+?) +\d+ +\S+ +(\d+) *$/gm))
      if (take(inode) && !/^[*@]/.test(host!)) sockets.push({ localPort: 0, peer: { host: host!, port: 0 } });
    return sockets;
  }
}

export class LsofSockets implements SocketSource {
  readonly seesUnixSockets = true;

  constructor(private readonly root: number) {}

  async list(): Promise<OpenSocket[]> {
    const [processes, files] = await Promise.all([
      outputOf('ps', '-A', '-o', 'pid,ppid,pgid'),
      outputOf('lsof', '-nPw', '-iTCP', '-U', '-Fpfdn'),
    ]);
    const rows = rowsOf(processes).map(([pid, parent, group]) => [Number(pid), Number(parent), Number(group)] as const);
    return parseLsof(files, familyOf(this.root, rows));
  }
}

/**
 * Returns a function that lists the ends of all programs' TCP connections that are newer than this call, also if they
 * have closed in the last minute. The list is empty without /proc.
 */
export function recordConnections(): () => Peer[] {
  const list = (): [ends: string, lingers: number][] =>
    [...(readProc('net/tcp') + readProc('net/tcp6')).matchAll(CONNECTION)].map(([, ends, state, timer]) => [
      ends!,
      state === TIME_WAIT ? Number.parseInt(timer!, 16) : Infinity,
    ]);
  const before = new Map(list());
  // A new connection may take the ports of a closed one, whose remaining time in the table then rises.
  const newEnds = (): string[] =>
    list().flatMap(([ends, lingers]) => (lingers > (before.get(ends) ?? -1) ? ends.split(' ') : []));
  return () => [...new Set(newEnds())].map(decode);
}

/** On macOS, the name of a client's Unix socket is the device of the server's, whose name is the path. */
export function parseLsof(output: string, pids: readonly number[]): OpenSocket[] {
  const paths = new Map([...output.matchAll(/^d(\w+)\nn(\/.*)/gm)].map(([, device, path]) => [`->${device}`, path!]));
  const own = output.split(/^p/m).filter((fields) => pids.includes(Number.parseInt(fields, 10)));
  return [...own.join('').matchAll(/^n(.*)/gm)].flatMap(([, name = '']): OpenSocket[] => {
    if (paths.has(name)) return [{ localPort: 0, peer: { host: paths.get(name)!, port: 0 } }];
    const [, local, host, port] = /^[^>]*:(\d+)(?:->\[?(.*?)\]?:(\d+))?$/.exec(name) ?? [];
    const peer = host === undefined ? null : { host: unmapped(host), port: Number(port) };
    return local === undefined ? [] : [{ localPort: Number(local), peer }];
  });
}

/** The root leads a process group, which keeps the children whose parent has exited. */
function familyOf(root: number, rows: readonly ProcessRow[]): number[] {
  const family = new Set([root]);
  for (const member of family)
    for (const [pid, parent, group] of rows) if (parent === member || group === member) family.add(pid);
  return [...family];
}

function processRowOf(pid: string): ProcessRow {
  const [, parent, group] = /^.*\) \S (\d+) (\d+)/s.exec(readProc(`${pid}/stat`)) ?? [];
  return [Number(pid), Number(parent), Number(group)];
}

function socketInodesOf(pid: number): string[] {
  const dir = `/proc/${pid}/fd`;
  const links = (ifPresent(() => readdirSync(dir)) ?? []).map((fd) => ifPresent(() => readlinkSync(`${dir}/${fd}`)));
  return links.flatMap((link) => /^socket:\[(\d+)\]$/.exec(link ?? '')?.[1] ?? []);
}

/** /proc prints an address as 32-bit words in the byte order of the machine. */
function decode(text: string): Peer {
  const [hex = '', port = ''] = text.split(':');
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  const address = bytes.toString('hex').replace(/.{4}\B/g, '$&:');
  const host = bytes.length === 4 ? bytes.join('.') : new SocketAddress({ address, family: 'ipv6' }).address;
  return { host: unmapped(host), port: Number.parseInt(port, 16) };
}

function unmapped(host: string): string {
  return host.replace(/^::(ffff:)?(?=\d+\.)/, '');
}

function rowsOf(text: string): string[][] {
  return text.split('\n').map((line) => line.trim().split(/ +/));
}

function readProc(path: string): string {
  return ifPresent(() => readFileSync(`/proc/${path}`, 'latin1')) ?? '';
}

/** A process or a descriptor can disappear at any time, or belong to another user. */
function ifPresent<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}

/** Empty if the program is missing. It must not block, because this process is also the application's Redis. */
function outputOf(program: string, ...args: string[]): Promise<string> {
  if (process.platform === 'win32') return Promise.resolve('');
  const env = { PATH: `${process.env.PATH}:/bin:/usr/bin:/usr/sbin`, LC_ALL: 'C' };
  const options = { env, timeout: TOOL_TIMEOUT_MS, maxBuffer: 64 << 20 };
  return new Promise((resolve) => execFile(program, args, options, (_, stdout) => resolve(stdout)));
}

/**
 * Identifies the process that uses a port, for messages: "redis-server (pid 4242)".
 *
 *    sextet       the directory of the deployment, and the command that stops it
 *    Linux        /proc/net/tcp  port ─▶ socket inode ─▶ /proc/<pid>/fd/*  ─▶ process name
 *    any OS       INFO on that port returns the version and pid of a Redis server
 *    a launcher   reports its pid for ports that it has reserved
 *    macOS        lsof; AirPlay uses 5000 and 7000 since macOS 12
 *
 * This is best effort. If the process cannot be identified, as with another user's, the description is generic.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { sep } from 'node:path';
import { deploymentOn } from '../running/deployments.js';
import { listeningPortsOf } from '../running/listeners.js';
import { launcherAt } from '../running/port-claims.js';
import { hasProc, listenerOn } from '../../system/processes.js';
import { LOCALHOST } from '../ports.js';
import { shellQuote } from '../../system/shell-quote.js';
import { within } from '../../system/wait.js';

const AIRPLAY_PROCESS = 'ControlCenter';
const AIRPLAY_PORTS = [5000, 7000];
/**
 * The timeout for the INFO request. A local Redis server replies well within it, so no reply suggests that the port
 * uses another protocol.
 */
const REPLY_TIMEOUT_MS = 300;

export async function describePortOwner(port: number): Promise<string> {
  const known = deploymentListeningOn(port) ?? (hasProc() ? processListeningOn(port) : null);
  if (known) return known;
  const byInfo = await within(REPLY_TIMEOUT_MS, redisListeningOn(port));
  if (byInfo) return byInfo;
  const launcher = await launcherAt(port);
  if (launcher !== null) return launcher;
  const listener = hasProc() ? null : listenerOn(port);
  if (listener !== null && listener.name !== AIRPLAY_PROCESS) return `${listener.name} (pid ${listener.pid})`;
  if (process.platform === 'darwin' && AIRPLAY_PORTS.includes(port)) {
    return 'another process, probably the macOS AirPlay Receiver (turn it off in System Settings > General > AirDrop & Handoff)';
  }
  return process.platform === 'win32'
    ? 'another process (see "netstat -ano")'
    : 'a process of another user, or one that is exiting';
}

export async function describeTakenPort(port: number): Promise<string> {
  return `Port ${port} is in use by ${await describePortOwner(port)}.`;
}

/** Adds the owner of the port to the message of a server that could not bind it. */
export async function withPortOwner(message: string): Promise<string> {
  const port = /(\d+): (?:bind: )?Address already in use/.exec(message)?.[1];
  return port === undefined ? message : `${message}\n${await describeTakenPort(Number(port))}`;
}

/** Returns null unless one of this user's deployments has the port. */
function deploymentListeningOn(port: number): string | null {
  const found = deploymentOn(port);
  if (found === null) return null;
  const { dir, isDevelopment, folder } = found.deployment;
  const { role, name, pid } = found.listener;
  const project = folder === null || dir.path.startsWith(folder + sep) ? '' : ` in the project ${folder}`;
  const stop = isDevelopment ? 'it stops with its application' : `"sextet down --dir ${shellQuote(dir.path)}" stops it`;
  const subject = role === 'node' ? name : isDevelopment ? 'the development server' : 'the proxy';
  return `${subject} of ${dir.path}${project} (pid ${pid}; ${stop})`;
}

export function processListeningOn(port: number): string | null {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  const [pid] = [...listeningPortsOf(pids)].find(([, ports]) => ports.includes(port)) ?? [];
  return pid === undefined ? null : `${nameOf(pid)} (pid ${pid})`;
}

/**
 * Returns the name of a process. Redis and similar servers append their listening address to the name, but the kernel
 * truncates it, so the address is stripped.
 */
function nameOf(pid: number): string {
  return readText(`/proc/${pid}/comm`)
    .trim()
    .replace(/^(\S+-server) .*$/, '$1');
}

/** Sends INFO and extracts the version and pid from the raw reply. */
function redisListeningOn(port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = connect({ host: LOCALHOST, port });
    let received = '';
    socket.on('data', (bytes) => {
      received += bytes.toString('latin1');
      const version = /redis_version:(\S+)/.exec(received)?.[1];
      const pid = /process_id:(\d+)/.exec(received)?.[1];
      const isLocked = received.startsWith('-NOAUTH');
      if (isLocked) resolve('a password-protected Redis server');
      if (version && pid) resolve(`a Redis server ${version} (pid ${pid})`);
      if (isLocked || (version && pid)) socket.destroy();
    });
    socket.on('error', () => resolve(null));
    socket.on('close', () => resolve(null));
    socket.setTimeout(REPLY_TIMEOUT_MS, () => socket.destroy());
    socket.write('*2\r\n$4\r\nINFO\r\n$6\r\nserver\r\n');
  });
}

function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

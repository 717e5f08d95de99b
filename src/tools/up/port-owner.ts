/**
 * Identifies the process that uses a port, for messages: "redis-server (pid 4242)".
 *
 *    Linux        /proc/net/tcp  port ─▶ socket inode ─▶ /proc/<pid>/fd/*  ─▶ process name
 *    any OS       INFO on that port returns the version and pid of a Redis server
 *    a launcher   reports its pid for ports that it has reserved
 *    macOS        lsof; AirPlay uses 5000 and 7000 since macOS 12
 *
 * This is best effort. If the process cannot be identified, as with another user's, the description is generic.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { connect } from 'node:net';
import { launcherAt } from '../running/port-claims.js';
import { hasProc, listenerOn } from '../running/processes.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { within } from '../wait.js';

const LISTENING = '0A';
const AIRPLAY_PROCESS = 'ControlCenter';
const AIRPLAY_PORTS = [5000, 7000];
/**
 * The timeout for the INFO request. A local Redis server replies well within it, so no reply suggests that the port
 * uses another protocol.
 */
const REPLY_TIMEOUT_MS = 300;

export async function describePortOwner(port: number): Promise<string> {
  const byProc = hasProc() ? processListeningOn(port) : null;
  if (byProc) return byProc;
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

export function processListeningOn(port: number): string | null {
  const inodes = new Set([...inodesListening('/proc/net/tcp', port), ...inodesListening('/proc/net/tcp6', port)]);
  if (inodes.size === 0) return null;
  for (const pid of readDirectory('/proc')) {
    if (!/^\d+$/.test(pid)) continue;
    const holds = readDirectory(`/proc/${pid}/fd`).some((fd) => inodes.has(readLink(`/proc/${pid}/fd/${fd}`)));
    if (holds) return `${nameOf(pid)} (pid ${pid})`;
  }
  return null;
}

/**
 * Returns the name of a process. Redis and similar servers append their listening address to the name, but the kernel
 * truncates it, so the address is stripped.
 */
function nameOf(pid: string): string {
  return readText(`/proc/${pid}/comm`)
    .trim()
    .replace(/^(\S+-server) .*$/, '$1');
}

/** Returns the sockets listening on `port`, formatted like the link targets in /proc/<pid>/fd: `socket:[12345]`. */
function inodesListening(table: string, port: number): string[] {
  const wanted = port.toString(16).toUpperCase().padStart(4, '0');
  return readText(table)
    .split('\n')
    .slice(1)
    .map((line) => line.trim().split(/\s+/))
    .filter((columns) => columns[3] === LISTENING && columns[1]?.endsWith(`:${wanted}`))
    .map((columns) => `socket:[${columns[9]}]`);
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

function readDirectory(path: string): string[] {
  try {
    return readdirSync(path);
  } catch {
    return [];
  }
}

function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function readLink(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return '';
  }
}

/** Tells which processes listen on which TCP ports. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { BUS_OFFSET } from '../ports.js';
import { hasProc, outputOf } from '../../system/processes.js';

const LISTENING = '0A';

/** Returns the ports of each process, in ascending order. */
export function listeningPortsOf(pids: readonly number[]): Map<number, number[]> {
  if (pids.length === 0) return new Map();
  const found = hasProc() ? inProc(pids) : inOpenFiles(pids);
  return new Map(found.map(([pid, ports]) => [pid, [...new Set(ports)].sort((a, b) => a - b)]));
}

export function withoutBusPorts(ports: readonly number[]): number[] {
  return ports.filter((port) => !ports.includes(port - BUS_OFFSET));
}

/** The tables give the inode of each socket, and the links in /proc/<pid>/fd read `socket:[inode]`. */
function inProc(pids: readonly number[]): [number, number[]][] {
  const sockets = new Map(
    ['tcp', 'tcp6']
      .flatMap((table) => orElse('', () => readFileSync(`/proc/net/${table}`, 'utf8')).split('\n'))
      .map((line) => line.trim().split(/\s+/))
      .filter((columns) => columns[3] === LISTENING)
      .map((columns) => [`socket:[${columns[9]}]`, Number.parseInt(columns[1]!.split(':')[1]!, 16)]),
  );
  return pids.map((pid) => {
    const descriptors = orElse([], () => readdirSync(`/proc/${pid}/fd`));
    const links = descriptors.map((fd) => orElse('', () => readlinkSync(`/proc/${pid}/fd/${fd}`)));
    return [pid, links.flatMap((link) => sockets.get(link) ?? [])];
  });
}

function inOpenFiles(pids: readonly number[]): [number, number[]][] {
  const output = outputOf('lsof', '-nPw', '-a', '-p', pids.join(), '-iTCP', '-sTCP:LISTEN', '-Fpn') ?? '';
  const portsIn = (fields: string) => [...fields.matchAll(/^n.*:(\d+)$/gm)].map(([, port]) => Number(port));
  return output
    .split(/^p/m)
    .slice(1)
    .map((fields) => [Number.parseInt(fields, 10), portsIn(fields)]);
}

/** A process may be another user's, or exit meanwhile. */
function orElse<T>(fallback: T, read: () => T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}

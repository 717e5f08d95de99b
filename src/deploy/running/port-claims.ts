/**
 * Reserves ports for a launcher's nodes, from before they listen until it detaches them or exits.
 *
 *    lock each port's name ─▶ check that the ports are free ─▶ start the nodes
 *
 * Without the locks, two concurrent launchers could both find the same port free.
 */
import { createServer, type Socket } from 'node:net';
import { isPortFree } from '../../server/net/port-probe.js';
import { type NamedLock, acquireLock, connectToHolder } from '../../system/named-lock.js';
import { takenOf, withBusPorts } from '../ports.js';
import { within } from '../../system/wait.js';

const REPLY_TIMEOUT_MS = 300;

export class PortClaims {
  private readonly locks: NamedLock[] = [];

  /**
   * Reserves all of the given ports and their cluster bus ports. If any is unavailable, reserves nothing. Returns the
   * unavailable ports that were found.
   */
  async take(ports: readonly number[], hasBus = true): Promise<number[]> {
    const held = await lockAll(withBusPorts(ports, hasBus));
    if (!Array.isArray(held)) return [held.unavailable];
    const taken = await takenOf(ports, isPortFree, hasBus);
    if (taken.length === 0) this.locks.push(...held);
    else for (const one of held) one.drop();
    return taken;
  }

  drop(): void {
    for (const one of this.locks.splice(0)) one.drop();
  }
}

/** True if a node can listen on a port. One with a `host` of its own does not need that port on 127.0.0.1. */
export function isFreeFor({ host }: { readonly host?: string }, port: number): Promise<boolean> {
  if (host === undefined) return isPortFree(port);
  return new Promise((resolve) => {
    const server = createServer().once('error', () => resolve(false));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}

/**
 * Locks the ports in ascending order. The fixed order prevents two competing launchers from each holding part of the
 * range.
 */
async function lockAll(ports: readonly number[]): Promise<NamedLock[] | { unavailable: number }> {
  const locks: NamedLock[] = [];
  for (const port of ports.toSorted((a, b) => a - b)) {
    const one = await acquireLock(nameOf(port), sendPid);
    if (one === null) {
      for (const before of locks) before.drop();
      return { unavailable: port };
    }
    locks.push(one);
  }
  return locks;
}

function nameOf(port: number): string {
  return `port ${port}`;
}

function sendPid(caller: Socket): void {
  caller.end(String(process.pid));
}

/** Describes the launcher that has reserved a port. Returns null if there is none. */
export async function launcherAt(port: number): Promise<string | null> {
  const socket = await connectToHolder(nameOf(port));
  if (socket === null) return null;
  let pid = '';
  socket.on('data', (bytes) => (pid += bytes));
  await within(REPLY_TIMEOUT_MS, new Promise((resolve) => socket.once('close', resolve)));
  socket.destroy();
  return pid === '' ? 'another "sextet up"' : `another "sextet up" (pid ${pid})`;
}

/**
 * Reserves ports for a launcher's nodes, from before they listen until the launcher exits.
 *
 *
 *    lock each port's name ─▶ check that the ports are free ─▶ start the nodes
 *
 * Without the locks, two concurrent launchers could both find the same port free.
 */
import type { Socket } from 'node:net';
import { type Hold, hold, knock } from './hold.js';
import { BUS_OFFSET, portIsFree, takenOf } from '../ports.js';
import { within } from '../wait.js';

const ANSWER_MS = 300;

export class PortClaims {
  private readonly holds: Hold[] = [];

  /** Reserves all of the ports and their bus ports, or none. Returns the unavailable ones. */
  async take(ports: readonly number[]): Promise<number[]> {
    const held = await holdAll(ports);
    if (!Array.isArray(held)) return [held.inTheWay];
    const taken = await takenOf(ports, portIsFree);
    if (taken.length === 0) this.holds.push(...held);
    else for (const one of held) one.drop();
    return taken;
  }

  drop(): void {
    for (const one of this.holds.splice(0)) one.drop();
  }
}

/** Locks the ports in ascending order, so that one of two competing launchers gets them all. */
async function holdAll(ports: readonly number[]): Promise<Hold[] | { inTheWay: number }> {
  const holds: Hold[] = [];
  const all = [...ports, ...ports.map((port) => port + BUS_OFFSET)].sort((a, b) => a - b);
  for (const port of all) {
    const one = await hold(nameOf(port), sayPid);
    if (one === null) {
      for (const before of holds) before.drop();
      return { inTheWay: port };
    }
    holds.push(one);
  }
  return holds;
}

function nameOf(port: number): string {
  return `port ${port}`;
}

function sayPid(caller: Socket): void {
  caller.end(String(process.pid));
}

/** Describes the launcher that has reserved a port. Returns null if there is none. */
export async function launcherAt(port: number): Promise<string | null> {
  const socket = await knock(nameOf(port));
  if (socket === null) return null;
  let pid = '';
  socket.on('data', (bytes) => (pid += bytes));
  await within(ANSWER_MS, new Promise((resolve) => socket.once('close', resolve)));
  socket.destroy();
  return pid === '' ? 'another "sextet up"' : `another "sextet up" (pid ${pid})`;
}

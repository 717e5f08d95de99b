/**
 * Ports that a launcher has taken for its nodes, before they listen there and for as long as it is in front.
 *
 *    hold the name of each port ─▶ does anybody listen there? ─▶ start the nodes
 *
 * That a port is free says nothing about a moment later: two launchers at the same time would both find it so. A name
 * is held by one of them only.
 */
import type { Socket } from 'node:net';
import { type Hold, hold, knock } from './hold.js';
import { BUS_OFFSET, portIsFree, takenOf } from '../ports.js';
import { within } from '../wait.js';

const ANSWER_MS = 300;

export class PortClaims {
  private readonly holds: Hold[] = [];

  /** Takes all of them, with those of the bus, or none. Names those that are in the way. */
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

/**
 * Takes the names from the lowest port on: of two launchers that want the same ports, the first one at the lowest gets
 * all.
 */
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

/** The launcher that has taken a port, in words; null when none has. */
export async function launcherAt(port: number): Promise<string | null> {
  const socket = await knock(nameOf(port));
  if (socket === null) return null;
  let pid = '';
  socket.on('data', (bytes) => (pid += bytes));
  await within(ANSWER_MS, new Promise((resolve) => socket.once('close', resolve)));
  socket.destroy();
  return pid === '' ? 'another "sextet up"' : `another "sextet up" (pid ${pid})`;
}

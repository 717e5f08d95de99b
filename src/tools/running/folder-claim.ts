/**
 * The claim of a launcher on the folder of a cluster: at most one launcher tends a folder at a time.
 *
 * A launcher that comes second asks the first one for what it would have done itself, which is to see to it that all
 * nodes run:
 *
 *    second            first, as soon as its cluster is up
 *      │  knocks  ──────▶ │ {"pid":4711}
 *      │                  │ starts again what has died
 *      │ ◀────────────────┤ {"broughtBack":["node-3"]}
 */
import { realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Socket } from 'node:net';
import { within } from '../wait.js';
import { hold, knock } from './hold.js';

export interface FolderClaim {
  /** Sets what is done for launchers that come second, once there is a cluster. */
  serve(bringBack: () => Promise<readonly string[]>): void;
  drop(): void;
}

/** Claims a folder; null while another launcher tends it. */
export async function claimFolder(path: string): Promise<FolderClaim | null> {
  let serve: (bringBack: () => Promise<readonly string[]>) => void = () => {};
  const served = new Promise<() => Promise<readonly string[]>>((resolve) => (serve = resolve));
  const held = await hold(nameOf(path), (caller) => void welcome(caller, served));
  return held && { serve, drop: () => held.drop() };
}

async function welcome(caller: Socket, served: Promise<() => Promise<readonly string[]>>): Promise<void> {
  say(caller, { pid: process.pid });
  const bringBack = await served;
  try {
    say(caller, { broughtBack: await bringBack() });
  } catch (error) {
    say(caller, { trouble: error instanceof Error ? error.message : String(error) });
  }
  caller.end();
}

function say(caller: Socket, words: object): void {
  if (!caller.destroyed) caller.write(`${JSON.stringify(words)}\n`);
}

/** The launcher that tends a folder, as far as it answered. */
export interface Tender {
  readonly pid: number;
  /** Names of nodes; null when it went before it had a cluster. */
  readonly broughtBack: readonly string[] | null;
  readonly trouble: string | null;
}

/** A launcher tells its pid at once, even while it starts nodes. */
const ANSWER_MS = 10_000;
const SUSPENDED = 'Another "sextet up" holds this folder and does not answer: was it suspended with Ctrl-Z?';

/** Waits until the other launcher has its cluster. Null if no launcher tends the folder. */
export async function askTender(path: string, onPid: (pid: number) => void): Promise<Tender | null> {
  const socket = await knock(nameOf(path));
  if (socket === null) return null;
  let tender: Tender = { pid: 0, broughtBack: null, trouble: null };
  let heard = '';
  socket.on('data', (bytes) => {
    const lines = (heard + bytes).split('\n');
    heard = lines.pop() ?? '';
    const isFirst = tender.pid === 0;
    for (const line of lines) tender = { ...tender, ...saidIn(line) };
    if (isFirst && tender.pid !== 0) onPid(tender.pid);
  });
  socket.on('error', () => {}); // it went: `close` follows
  const closed = new Promise((resolve) => socket.once('close', resolve));
  await within(ANSWER_MS, closed);
  if (tender.pid === 0 && !socket.closed) {
    socket.destroy();
    return { ...tender, trouble: SUSPENDED };
  }
  await closed;
  return tender;
}

/** The facts in a line. Whoever else holds the name, as a later version may, says none that we know. */
function saidIn(line: string): Partial<Tender> {
  try {
    return JSON.parse(line) as Partial<Tender>;
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}

function nameOf(path: string): string {
  return `folder ${canonical(path)}`;
}

/** The one name of a folder, whichever link leads to it, and whether it exists already or not. */
function canonical(path: string): string {
  try {
    return realpathSync.native(path);
  } catch {
    return dirname(path) === path ? path : join(canonical(dirname(path)), basename(path));
  }
}

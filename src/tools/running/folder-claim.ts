/**
 * Ensures that at most one launcher manages a data directory at a time.
 *
 * A second launcher asks the first to restart any stopped nodes:
 *
 *
 *    second            first
 *      │ connects ──────▶ │ {"pid":4711}
 *      │                  │ waits until its cluster is up, then restarts stopped nodes
 *      │ ◀────────────────┤ {"broughtBack":["node-3"]}
 */
import { realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Socket } from 'node:net';
import { within } from '../wait.js';
import { hold, knock } from './hold.js';

export interface FolderClaim {
  /** Sets the handler for requests from other launchers. Requests wait until it is set. */
  serve(bringBack: () => Promise<readonly string[]>): void;
  drop(): void;
}

/** Claims a data directory. Returns null if another launcher holds it. */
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

/** The response of the launcher that holds a data directory. The field names are part of the protocol. */
export interface Tender {
  readonly pid: number;
  /** The names of the restarted nodes. Null if the launcher failed or exited before its cluster was up. */
  readonly broughtBack: readonly string[] | null;
  readonly trouble: string | null;
}

/** A launcher sends its pid immediately, even while it is starting nodes. */
const ANSWER_MS = 10_000;
const SUSPENDED =
  'Another "sextet up" is using this data directory but is not responding. Was it suspended with Ctrl-Z?';

/** Waits until the other launcher's cluster is up. Returns null if no launcher holds the directory. */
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
  socket.on('error', () => {}); // `close` follows
  const closed = new Promise((resolve) => socket.once('close', resolve));
  await within(ANSWER_MS, closed);
  if (tender.pid === 0 && !socket.closed) {
    socket.destroy();
    return { ...tender, trouble: SUSPENDED };
  }
  await closed;
  return tender;
}

/** Parses a response line. Lines that are not JSON, perhaps from a later version, are ignored. */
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

/** Resolves symbolic links in a path, even if the directory does not exist yet. */
function canonical(path: string): string {
  try {
    return realpathSync.native(path);
  } catch {
    return dirname(path) === path ? path : join(canonical(dirname(path)), basename(path));
  }
}

/**
 * Ensures that at most one launcher manages a data directory at a time.
 *
 * A second launcher asks the first to restart any stopped nodes:
 *
 *    second            first
 *      │ connects ──────▶ │ {"pid":4711}
 *      ├────────────────▶ │ {} or another `LauncherRequest`
 *      │                  │ waits until its cluster is up, then restarts stopped nodes
 *      │ ◀────────────────┤ {"broughtBack":["node-3"]}
 */
import { realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Socket } from 'node:net';
import { within } from '../../system/wait.js';
import { acquireLock, connectToHolder } from '../../system/named-lock.js';

/** An empty request asks to restart all stopped nodes. */
export interface LauncherRequest {
  /** The names of the nodes to restart. */
  readonly only?: readonly string[] | undefined;
  /** Restarts nothing, and announces that the user is about to end these nodes. */
  readonly hold?: readonly string[];
}

/** Returns the names of the restarted nodes. `note` takes the messages for the user who asked. */
type Restart = (note: (text: string) => void, request: LauncherRequest) => Promise<readonly string[]>;

export interface DirectoryClaim {
  /** Sets the handler for requests from other launchers. Requests that arrive earlier are queued. */
  serve(restartStopped: Restart): void;
  drop(): void;
}

/** Claims a data directory. Returns null if another launcher holds it. */
export async function claimDirectory(path: string): Promise<DirectoryClaim | null> {
  let serve: (restartStopped: Restart) => void = () => {};
  const served = new Promise<Restart>((resolve) => (serve = resolve));
  const held = await acquireLock(nameOf(path), (caller) => void respond(caller, served));
  return held && { serve, drop: () => held.drop() };
}

async function respond(caller: Socket, served: Promise<Restart>): Promise<void> {
  send(caller, { pid: process.pid });
  const line = await within(
    REPLY_TIMEOUT_MS,
    new Promise<string>((resolve) => {
      let received = '';
      caller.on('data', (bytes) => (received += bytes).endsWith('\n') && resolve(received)).once('close', resolve);
    }),
  );
  if (caller.destroyed) return;
  const request = parseLine<LauncherRequest>(line ?? '');
  const restartStopped = await served;
  const notes: string[] = [];
  try {
    send(caller, { broughtBack: await restartStopped((text) => notes.push(text), request) });
  } catch (error) {
    send(caller, { trouble: error instanceof Error ? error.message : String(error) });
  }
  if (notes.length > 0) send(caller, { notes });
  caller.end();
}

function send(caller: Socket, message: object): void {
  if (!caller.destroyed) caller.write(`${JSON.stringify(message)}\n`);
}

/** The response of the launcher that holds a data directory. The field names are part of the protocol. */
export interface LauncherResponse {
  readonly pid: number;
  /** The names of the restarted nodes. Null if the launcher failed or exited before its cluster was up. */
  readonly broughtBack: readonly string[] | null;
  readonly trouble: string | null;
  readonly notes?: readonly string[];
}

/**
 * The time to wait for the other launcher's pid. A running launcher sends it immediately, even while it is starting
 * nodes.
 */
const REPLY_TIMEOUT_MS = 10_000;
const SUSPENDED =
  'Another "sextet up" is using this data directory but is not responding. Was it suspended with Ctrl-Z?';

/**
 * Asks the launcher that holds the directory to restart any stopped nodes, and waits until its cluster is up. Returns
 * null if no launcher holds the directory.
 */
export async function askLauncher(
  path: string,
  onPid: (pid: number) => void,
  request: LauncherRequest = {},
): Promise<LauncherResponse | null> {
  const socket = await connectToHolder(nameOf(path));
  if (socket === null) return null;
  send(socket, request);
  let response: LauncherResponse = { pid: 0, broughtBack: null, trouble: null };
  let partialLine = '';
  socket.on('data', (bytes) => {
    const lines = (partialLine + bytes).split('\n');
    partialLine = lines.pop() ?? '';
    const isFirst = response.pid === 0;
    for (const line of lines) response = { ...response, ...parseLine<LauncherResponse>(line) };
    if (isFirst && response.pid !== 0) onPid(response.pid);
  });
  socket.on('error', () => {}); // `close` follows
  const closed = new Promise((resolve) => socket.once('close', resolve));
  await within(REPLY_TIMEOUT_MS, closed);
  if (response.pid === 0 && !socket.closed) {
    socket.destroy();
    return { ...response, trouble: SUSPENDED };
  }
  await closed;
  return response;
}

/** Lines that are not JSON, perhaps from a later version, are ignored. */
function parseLine<Message>(line: string): Partial<Message> {
  try {
    return JSON.parse(line) as Partial<Message>;
  } catch (error) {
    if (error instanceof SyntaxError) return {};
    throw error;
  }
}

function nameOf(path: string): string {
  return `folder ${canonical(path)}`;
}

/** Resolves symbolic links in a path, even if the directory does not exist yet. */
export function canonical(path: string): string {
  try {
    return realpathSync.native(path);
  } catch {
    return dirname(path) === path ? path : join(canonical(dirname(path)), basename(path));
  }
}

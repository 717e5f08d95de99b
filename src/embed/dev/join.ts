/** The user's side of protocol.ts: joins the development server of a directory, and starts one if there is none. */
import type { Socket } from 'node:net';
import { isPortInUse } from '../../deploy/ports.js';
import { Connection } from '../../client/connection.js';
import { connectToHolder } from '../../system/named-lock.js';
import { hasService } from '../../deploy/redis-conf.js';
import { until, within } from '../../system/wait.js';
import { SextetError } from '../error.js';
import { HOST } from '../ports.js';
import { invalidOption } from '../validate.js';
import { FILES, prepareDirectory, readSettings } from './directory.js';
import { type Launch, launchServer } from './launch.js';
import { lockNameOf, MESSAGE } from './protocol.js';
import { isEquivalent, missingOptions, type Settings, withSyncAlways } from './settings.js';

/** Includes the time to load the data. */
const TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 20;
/** Another process can take a free port before the server binds it. */
const MAX_LAUNCHES = 3;

/** The server runs at least as long as `socket` is open. */
export interface Lease {
  readonly socket: Socket;
  settings: Settings;
}

export async function joinServer(root: string, dir: string, wanted: Settings): Promise<Lease> {
  const launches: Launch[] = [];
  const attempt = async (): Promise<Lease | null> => {
    const socket = await connectToServer(dir);
    if (socket !== null) return handshake(socket, dir, wanted);
    const { isRunning = false, failure = null } = launches.at(-1) ?? {};
    const mayRetry = wanted.port === 0 && isPortInUse(failure) && launches.length < MAX_LAUNCHES;
    if (failure !== null && !mayRetry) throw failure;
    if (!isRunning) launches.push(launchServer(root, { dir: prepareDirectory(dir), settings: wanted }));
    return null;
  };
  try {
    const lease = await until(attempt, { everyMs: POLL_INTERVAL_MS, atMostMs: TIMEOUT_MS });
    if (lease !== null) return lease;
    const problem = `The development server in ${dir} was not ready within ${TIMEOUT_MS / 1000} seconds`;
    throw new SextetError('TIMEOUT', `${problem}. See ${FILES.log} in that directory.`);
  } finally {
    for (const launch of launches) launch.detach();
  }
}

/**
 * Returns null unless a server has answered. A connection alone is no evidence of one, because nock and msw report a
 * connection for every socket.
 */
async function connectToServer(dir: string): Promise<Socket | null> {
  const socket = await connectToHolder(lockNameOf(dir));
  if (socket === null) return null;
  socket.on('error', () => {}); // `close` follows
  if (await isAcknowledged(socket)) return socket;
  socket.destroy();
  return null;
}

/** Returns the settings of the directory's server without joining it, or null if none is running. */
export async function runningSettings(dir: string): Promise<Settings | null> {
  const socket = await connectToServer(dir);
  socket?.destroy();
  return socket === null ? null : readSettings(dir);
}

/** Stops the directory's server unless it has users, who would start it again at once. */
export async function stopIfIdle(dir: string): Promise<'not-running' | 'stopped' | 'in-use' | 'no-reply'> {
  const socket = await connectToHolder(lockNameOf(dir));
  if (socket === null) return 'not-running';
  socket.on('error', () => {}); // `close` follows
  const isInUse = (await isAcknowledged(socket)) && (await send(socket, MESSAGE.STOP_IF_IDLE));
  const hasExited = socket.destroyed;
  socket.destroy();
  return isInUse ? 'in-use' : hasExited ? 'stopped' : 'no-reply';
}

/** Returns null if the server has exited or is about to. */
async function handshake(socket: Socket, dir: string, wanted: Settings): Promise<Lease | null> {
  let isJoined = false;
  try {
    const settings = readSettings(dir);
    if (settings === null) return null;
    if (!isEquivalent(wanted, settings) && !(await send(socket, MESSAGE.STOP_IF_IDLE))) return null;
    const lease = { socket, settings };
    await adaptServer(dir, wanted, lease);
    isJoined = await send(socket, MESSAGE.JOIN);
    socket.unref();
    return isJoined ? lease : null;
  } finally {
    if (!isJoined) socket.destroy();
  }
}

/**
 * Throws if a server in use lacks an option of `wanted`. The only one that it takes on while it runs is
 * `appendfsync always` in place of the default, because that breaks no promise to its other users.
 */
export async function adaptServer(dir: string, wanted: Settings, lease: Lease): Promise<void> {
  const running = lease.settings;
  const names = missingOptions(wanted, running);
  if (names.length === 0) return;
  const synced = withSyncAlways(running);
  if (missingOptions(wanted, synced).length === 0 && (await setSyncAlways(running))) {
    lease.settings = synced;
    return;
  }
  throw invalidOption(
    `The development server in ${dir} is in use with other options: ${names.join(', ')}. ` +
      'Stop all processes that use it, and give them the same options.',
  );
}

/** Returns false if the server refuses, as it does if its options have disabled CONFIG. */
async function setSyncAlways({ port, password, lines }: Settings): Promise<boolean> {
  let connection: Connection | undefined;
  try {
    const login = { password: password ?? null, tls: null, hasService: hasService(lines.join('\n')) };
    connection = await Connection.open({ host: HOST, port }, login, { silenceMs: TIMEOUT_MS });
    await connection.call('CONFIG', 'SET', 'appendfsync', 'always');
    return true;
  } catch {
    return false;
  } finally {
    connection?.close();
  }
}

/** Ends a lease. If it was the last one, resolves when the server has exited. */
export async function leaveServer({ socket }: Lease): Promise<void> {
  await send(socket, MESSAGE.STOP_IF_IDLE);
  socket.destroy();
}

function send(socket: Socket, message: string): Promise<boolean> {
  socket.write(message);
  return isAcknowledged(socket);
}

async function isAcknowledged(socket: Socket): Promise<boolean> {
  if (socket.destroyed) return false;
  const reply = new Promise((resolve) => socket.once('data', resolve).once('close', resolve));
  return String(await within(TIMEOUT_MS, reply)) === MESSAGE.OK;
}

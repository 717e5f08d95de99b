/**
 * The protocol between a development server and the processes that use it.
 *
 * The server holds a named lock for its directory, and each user keeps a connection to that lock. The OS closes the
 * connection when either side exits or is killed, so there is no count or pid file that could go stale.
 *
 *    user                  server
 *      │ connects ─────────▶ │
 *      │ ◀────────────── OK  │ once the data is loaded; the user then reads settings.json
 *      │ STOP_IF_IDLE ─────▶ │ only if the user wants other settings
 *      │ ◀────────────── OK  │ if the server has other users
 *      │ JOIN ─────────────▶ │
 *      │ ◀────────────── OK  │
 *
 * A server that is stopping sends nothing. The connection closes when it has exited, and the user starts the next one.
 * Every account on the machine can connect to a lock, so the settings never pass through the connection.
 */
import { DEVELOPMENT_VARIABLE } from '../../server/start/launcher-protocol.js';
import type { Settings } from './settings.js';

/** Each message is one byte. STOP_IF_IDLE also ends the sender's own use of the server. */
export const MESSAGE = { OK: '+', JOIN: 'j', STOP_IF_IDLE: 's' } as const;

/** Passes a `StartRequest` as JSON. An argument would show the password in the process list. */
export const REQUEST_VARIABLE = DEVELOPMENT_VARIABLE;

export interface StartRequest {
  readonly dir: string;
  readonly settings: Settings;
}

export function lockNameOf(dir: string): string {
  return `development server ${dir}`;
}

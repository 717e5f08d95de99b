/**
 * Connects and authenticates for `sextet doctor`, and determines the cause of a failure. A TLS mismatch produces no
 * useful error, so it is detected by retrying in the other mode.
 */
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { type ClientAddress, Connection, withoutArguments } from '../connection.js';
import { type Tls, TlsObstacle, tlsOf } from '../tls/secure.js';
import { within } from '../wait.js';
import type { Closed } from './patient.js';

/** The reply timeout. It leaves a healthy server enough time even on an intercontinental link. */
export const ANSWER_MS = 3_000;

/** Credentials and TLS files for one server. */
export interface Key {
  readonly user: string | null;
  readonly password: string | null;
  readonly tls: Tls | null;
}

export interface Door {
  readonly address: ClientAddress;
  readonly key: Key;
}

/** Returns a connection, or the reason why connecting failed. */
export async function open(address: ClientAddress, tls: Tls | null): Promise<Connection | Closed> {
  const attempt = Connection.reach(address, tls).catch(whyNot);
  const opened = await within(ANSWER_MS, attempt);
  if (opened === null) void attempt.then((late) => late instanceof Connection && late.close());
  const found = opened ?? { kind: 'unreachable', reason: 'connection timed out' };
  if (tls === null || found instanceof Connection || found.kind !== 'unreachable') return found;
  return (await speaksPlainly(address)) ? SPEAKS_NO_TLS : found;
}

const ASKS_FOR_TLS: Closed = { kind: 'insecure', why: 'asks for TLS' };
const SPEAKS_NO_TLS: Closed = { kind: 'insecure', why: 'speaks no TLS' };

function whyNot(error: unknown): Closed {
  if (error instanceof TlsObstacle) return { kind: 'insecure', why: error.kind };
  return { kind: 'unreachable', reason: error instanceof Error ? error.message : String(error) };
}

/** Determines why an established connection was lost. */
export async function whyLost(error: unknown, address: ClientAddress, tls: Tls | null): Promise<Closed> {
  const access = whyNot(error);
  return access.kind === 'unreachable' && tls === null && (await speaksTls(address)) ? ASKS_FOR_TLS : access;
}

/** Returns true if the server uses TLS. A TLS server closes plaintext connections without a reply. */
async function speaksTls(address: ClientAddress): Promise<boolean> {
  const anybody = tlsOf({ cacert: null, cert: null, key: null, insecure: true });
  const opened = await open(address, anybody);
  if (opened instanceof Connection) opened.close();
  return opened instanceof Connection || (opened.kind === 'insecure' && opened.why !== 'speaks no TLS');
}

/**
 * Returns true if the server replies in plaintext. Redis parses a TLS ClientHello as the start of a request, and then
 * waits for the rest or closes the connection.
 */
async function speaksPlainly(address: ClientAddress): Promise<boolean> {
  const opened = await open(address, null);
  if (!(opened instanceof Connection)) return false;
  const reply = await within(
    ANSWER_MS,
    opened.ask('PING').catch(() => null),
  );
  opened.close();
  return reply !== null;
}

/** Sends AUTH if there are credentials. Returns the error text if it fails, otherwise null. */
export async function logIn(
  ask: (...args: string[]) => Promise<Reply>,
  { user, password }: Key,
): Promise<string | null> {
  if (user === null && password === null) return null;
  const words = user === null ? [] : [user];
  const reply = await ask('AUTH', ...words, password ?? '');
  if (!(reply instanceof ReplyError)) return null;
  return password === null && reply.text.startsWith('WRONGPASS')
    ? `NOAUTH ${user} requires a password`
    : withoutArguments(reply);
}

/**
 * How the doctor gets in: with or without TLS, as which user, with which password. Where it does not, it finds out what
 * is missing: a server with TLS and one without it have no word for each other.
 */
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { type ClientAddress, Connection, withoutArguments } from '../connection.js';
import { type Tls, TlsObstacle, tlsOf } from '../tls/secure.js';
import { within } from '../wait.js';
import type { Closed } from './patient.js';

/** A server that is well answers at once, also over an ocean. */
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

/** The connection, or why there is none. */
export async function open(address: ClientAddress, tls: Tls | null): Promise<Connection | Closed> {
  const attempt = Connection.reach(address, tls).catch(whyNot);
  const opened = await within(ANSWER_MS, attempt);
  if (opened === null) void attempt.then((late) => late instanceof Connection && late.close());
  const found = opened ?? { kind: 'unreachable', reason: 'no connection in time' };
  if (tls === null || found instanceof Connection || found.kind !== 'unreachable') return found;
  return (await speaksPlainly(address)) ? SPEAKS_NO_TLS : found;
}

const ASKS_FOR_TLS: Closed = { kind: 'insecure', why: 'asks for TLS' };
const SPEAKS_NO_TLS: Closed = { kind: 'insecure', why: 'speaks no TLS' };

function whyNot(error: unknown): Closed {
  if (error instanceof TlsObstacle) return { kind: 'insecure', why: error.kind };
  return { kind: 'unreachable', reason: error instanceof Error ? error.message : String(error) };
}

/** Why a server that took the connection is lost after all. */
export async function whyLost(error: unknown, address: ClientAddress, tls: Tls | null): Promise<Closed> {
  const access = whyNot(error);
  return access.kind === 'unreachable' && tls === null && (await speaksTls(address)) ? ASKS_FOR_TLS : access;
}

/** Tells whether the server speaks TLS. Such a server closes other connections without an answer. */
async function speaksTls(address: ClientAddress): Promise<boolean> {
  const anybody = tlsOf({ cacert: null, cert: null, key: null, insecure: true });
  const opened = await open(address, anybody);
  if (opened instanceof Connection) opened.close();
  return opened instanceof Connection || (opened.kind === 'insecure' && opened.why !== 'speaks no TLS');
}

/**
 * Tells whether the server speaks without TLS. Redis takes the greeting of TLS for the beginning of a request: it waits
 * for the rest, or hangs up.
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

/** Logs in, and returns the text of a refusal; null if there is none, or nothing to log in with. */
export async function logIn(
  ask: (...args: string[]) => Promise<Reply>,
  { user, password }: Key,
): Promise<string | null> {
  if (user === null && password === null) return null;
  const words = user === null ? [] : [user];
  const reply = await ask('AUTH', ...words, password ?? '');
  if (!(reply instanceof ReplyError)) return null;
  return password === null && reply.text.startsWith('WRONGPASS')
    ? `NOAUTH ${user} has a password`
    : withoutArguments(reply);
}

/**
 * Connects to a server that may be down, and determines the cause of a failure. If only one side uses TLS, the
 * connection fails without a useful error. That case is detected by connecting again with the opposite TLS setting.
 */
import type { Address } from '../../client/address.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import { authArguments, Connection, type Credentials } from './connection.js';
import { NotRedisError, socketErrorOf, withoutArguments } from './errors.js';
import { type Tls, TlsError, type TlsErrorKind, tlsOf } from '../tls/secure.js';
import { within } from '../wait.js';

/**
 * The timeout for connecting and for each reply. It is long enough for a healthy server on an intercontinental link.
 */
export const REPLY_TIMEOUT_MS = 3_000;

export interface Endpoint {
  readonly address: Address;
  readonly key: Credentials;
}

/** The result of connecting and authenticating. */
export type Access =
  | { readonly kind: 'open' }
  /** The connection failed or the server did not reply. With `remedy`, another program has the port. */
  | { readonly kind: 'unreachable'; readonly reason: string; readonly remedy?: string }
  /** The server is reachable, but TLS failed or only one side uses it. */
  | { readonly kind: 'insecure'; readonly why: TlsErrorKind }
  /** The server denied access with this error reply. */
  | { readonly kind: 'refused'; readonly text: string };

/** The reason why a server is inaccessible. */
export type AccessFailure = Exclude<Access, { readonly kind: 'open' }>;

/** Returns an authenticated connection, or the reason for the failure. */
export async function connect({ address, key }: Endpoint): Promise<Connection | AccessFailure> {
  const opened = await open(address, key.tls);
  if (!(opened instanceof Connection)) return opened;
  const refusal = await logIn((...words) => opened.ask(...words), key);
  if (refusal === null || refusal.includes('without any password')) return opened;
  opened.close();
  return { kind: 'refused', text: refusal };
}

/** Returns a connection, or the reason why connecting failed. */
export async function open(address: Address, tls: Tls | null): Promise<Connection | AccessFailure> {
  const attempt = Connection.reach(address, tls).catch(classifyError);
  const opened = await within(REPLY_TIMEOUT_MS, attempt);
  if (opened === null) void attempt.then((late) => late instanceof Connection && late.close());
  const found = opened ?? { kind: 'unreachable', reason: 'connection timed out' };
  if (tls === null || found instanceof Connection || found.kind !== 'unreachable') return found;
  return (await usesPlaintext(address)) ? SPEAKS_NO_TLS : found;
}

export async function acceptsConnections(address: Address, tls: Tls | null): Promise<boolean> {
  const opened = await open(address, tls);
  if (!(opened instanceof Connection)) return opened.kind !== 'unreachable';
  opened.close();
  return true;
}

const ASKS_FOR_TLS: AccessFailure = { kind: 'insecure', why: 'asks for TLS' };
const SPEAKS_NO_TLS: AccessFailure = { kind: 'insecure', why: 'speaks no TLS' };

function classifyError(failure: unknown): AccessFailure {
  const error = socketErrorOf(failure);
  if (error instanceof NotRedisError) return { kind: 'unreachable', reason: error.what, remedy: error.remedy };
  if (error instanceof TlsError) return { kind: 'insecure', why: error.kind };
  return { kind: 'unreachable', reason: error instanceof Error ? error.message : String(error) };
}

/** Determines why an established connection was lost. */
export async function whyLost(error: unknown, address: Address, tls: Tls | null): Promise<AccessFailure> {
  const access = classifyError(error);
  if (error instanceof NotRedisError) return access;
  return access.kind === 'unreachable' && tls === null && (await usesTls(address)) ? ASKS_FOR_TLS : access;
}

/**
 * Returns true if the server uses TLS. This takes a separate TLS connection attempt, because a TLS server closes
 * plaintext connections without saying why.
 */
async function usesTls(address: Address): Promise<boolean> {
  const insecureTls = tlsOf({ cacert: null, cert: null, key: null, insecure: true });
  const opened = await open(address, insecureTls);
  if (opened instanceof Connection) opened.close();
  return opened instanceof Connection || (opened.kind === 'insecure' && opened.why !== 'speaks no TLS');
}

/**
 * Returns true if the server replies to a plaintext PING. A failed TLS handshake is inconclusive, because Redis parses
 * the ClientHello as the start of a request and then waits for more data or closes the connection.
 */
async function usesPlaintext(address: Address): Promise<boolean> {
  const opened = await open(address, null);
  if (!(opened instanceof Connection)) return false;
  const reply = await within(
    REPLY_TIMEOUT_MS,
    opened.ask('PING').catch(() => null),
  );
  opened.close();
  return reply !== null;
}

/** Sends AUTH if there are credentials. Returns the error text if it fails, otherwise null. */
export async function logIn(
  ask: (...args: string[]) => Promise<Reply>,
  credentials: Credentials,
): Promise<string | null> {
  const { user, password } = credentials;
  const args = authArguments(credentials);
  if (args === null) return null;
  const reply = await ask('AUTH', ...args);
  if (!(reply instanceof ReplyError)) return null;
  return password === null && reply.text.startsWith('WRONGPASS')
    ? `NOAUTH ${user} requires a password`
    : withoutArguments(reply);
}

/**
 * Connects to a server that may be down, and determines the cause of a failure. If only one side uses TLS, the
 * connection fails without a useful error. That case is detected by connecting again with the opposite TLS setting.
 */
import type { Address } from '../parsers/address.js';
import { type Reply, ReplyError } from '../resp/reply-reader.js';
import { type ClientHost, REAL_HOST } from './client-host.js';
import { authArguments, Connection, type Credentials } from './connection.js';
import { NoReply, NotRedisError, socketErrorOf, withoutArguments } from './errors.js';
import { type Tls, TlsError, type TlsErrorKind, tlsOf } from './tls.js';

/**
 * The deadline for a usable connection, and the timeout for each reply. It is long enough for a healthy server on an
 * intercontinental link.
 */
export const REPLY_TIMEOUT_MS = 3_000;

export interface Endpoint {
  readonly address: Address;
  readonly key: Credentials;
  /** Default: real sockets and timers. */
  readonly host?: ClientHost | undefined;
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

/** The failure of a server that accepts connections and does not reply. */
export const SILENT: AccessFailure = { kind: 'unreachable', reason: 'no reply' };

/**
 * Returns an authenticated connection, or the reason for the failure. `prepare` sends the first requests, within the
 * connection's deadline.
 */
export async function connect(
  { address, key, host }: Endpoint,
  prepare?: (connection: Connection) => Promise<unknown>,
): Promise<Connection | AccessFailure> {
  let refusal: string | null = null;
  const opened = await open(address, key.tls, host, async (connection) => {
    connection.markAsOwn(key);
    const reply = await logIn((...words) => connection.ask(...words), key);
    connection.needsNoLogin = reply?.includes('without any password') ?? false;
    if (reply === null || connection.needsNoLogin) await prepare?.(connection);
    else refusal = reply;
  });
  if (refusal === null || !(opened instanceof Connection)) return opened;
  opened.close();
  return { kind: 'refused', text: refusal };
}

/** Returns a connection, or the reason why connecting or `prepare` failed. */
export async function open(
  address: Address,
  tls: Tls | null,
  host: ClientHost = REAL_HOST,
  prepare?: (connection: Connection) => Promise<unknown>,
): Promise<Connection | AccessFailure> {
  let isUp = false;
  const onUp = async (connection: Connection): Promise<void> => {
    isUp = true;
    await prepare?.(connection);
  };
  try {
    return await Connection.reach(address, tls, { host, connectTimeoutMs: REPLY_TIMEOUT_MS, prepare: onUp });
  } catch (error) {
    return (isUp ? whyLost : whyNotConnected)(error, address, tls, host);
  }
}

/** Determines why a connection or its TLS handshake failed. */
export async function whyNotConnected(
  error: unknown,
  address: Address,
  tls: Tls | null,
  host: ClientHost = REAL_HOST,
): Promise<AccessFailure> {
  const failure = classifyError(error);
  const mayLackTls = tls !== null && failure.kind === 'unreachable';
  return mayLackTls && (await usesPlaintext(address, host)) ? SPEAKS_NO_TLS : failure;
}

export async function acceptsConnections(address: Address, tls: Tls | null): Promise<boolean> {
  const opened = await open(address, tls);
  if (!(opened instanceof Connection)) return opened.kind !== 'unreachable';
  opened.close();
  return true;
}

const ASKS_FOR_TLS: AccessFailure = { kind: 'insecure', why: 'asks for TLS' };
const SPEAKS_NO_TLS: AccessFailure = { kind: 'insecure', why: 'speaks no TLS' };

export function classifyError(failure: unknown): AccessFailure {
  const error = socketErrorOf(failure);
  if (error instanceof NotRedisError) return { kind: 'unreachable', reason: error.what, remedy: error.remedy };
  if (error instanceof TlsError) return { kind: 'insecure', why: error.kind };
  return { kind: 'unreachable', reason: error instanceof Error ? error.message : String(error) };
}

/** Determines why an established connection was lost. */
export async function whyLost(
  error: unknown,
  address: Address,
  tls: Tls | null,
  host: ClientHost = REAL_HOST,
): Promise<AccessFailure> {
  if (error instanceof NoReply) return SILENT;
  const access = classifyError(error);
  // Only real sockets have TLS.
  if (error instanceof NotRedisError || host !== REAL_HOST) return access;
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
async function usesPlaintext(address: Address, host: ClientHost): Promise<boolean> {
  const prepare = (connection: Connection): Promise<Reply> => connection.ask('PING');
  const opened = await Connection.reach(address, null, { host, connectTimeoutMs: REPLY_TIMEOUT_MS, prepare }).catch(
    () => null,
  );
  opened?.close();
  return opened !== null;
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

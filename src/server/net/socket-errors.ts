/**
 * Converts connection errors to the strerror() and OpenSSL texts that operators expect in Redis logs. Node's own
 * messages are worded differently, and its OpenSSL errors span two lines and include source locations.
 */
import type { Socket } from 'node:net';

const STRERROR: ReadonlyMap<string, string> = new Map([
  ['EADDRNOTAVAIL', 'Cannot assign requested address'],
  ['ECONNREFUSED', 'Connection refused'],
  ['ECONNRESET', 'Connection reset by peer'],
  ['EINVAL', 'Invalid argument'],
  ['EHOSTUNREACH', 'No route to host'],
  ['ENETUNREACH', 'Network is unreachable'],
  ['EPIPE', 'Broken pipe'],
  ['ETIMEDOUT', 'Connection timed out'],
]);

export const UNVERIFIED = 'certificate verify failed';

interface BrokenSocket extends Socket {
  /** TLS only: why the peer's certificate was rejected. */
  readonly authorizationError?: unknown;
}

interface BreakError extends NodeJS.ErrnoException {
  /** TLS only: OpenSSL's reason string. */
  readonly reason?: string;
}

export function describeSocketError(error: BreakError, { authorizationError }: BrokenSocket): string {
  const { code = '', syscall, reason, message } = error;
  if (authorizationError) return UNVERIFIED;
  // Node reports EOF during a handshake as ECONNRESET. Only a real connection reset has a `syscall` property.
  if (code === 'ECONNRESET' && syscall === undefined) return 'unexpected eof while reading';
  return STRERROR.get(code) ?? reason ?? message;
}

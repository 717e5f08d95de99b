/**
 * Client-side TLS: loads the certificate files, verifies the server and classifies errors.
 *
 * With --cacert, the host name is not checked, as in redis-cli. Nodes are addressed by IP address, which certificates
 * rarely list. Without --cacert, the well-known public CAs are trusted, so the host name must match the certificate.
 */
import { readFileSync } from 'node:fs';
import { isIP, type Socket } from 'node:net';
import {
  connect,
  type ConnectionOptions,
  createSecureContext,
  type SecureContext,
  type SecureContextOptions,
  TLSSocket,
} from 'node:tls';
import type { Address } from '../../client/address.js';
import { parseAuthorities } from '../../server/tls/authorities.js';
import { UserError, withFile } from '../user-error.js';

/** The TLS options, named as in redis-cli. */
export interface TlsClientOptions {
  readonly cacert: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  readonly insecure: boolean;
}

export interface Tls {
  readonly context: SecureContext;
  readonly trusts: 'anybody' | 'named authority' | 'known names';
  /** True if a client certificate is configured. */
  readonly hasCertificate: boolean;
}

export function tlsOf({ cacert, cert, key, insecure }: TlsClientOptions): Tls {
  const ca = read(cacert);
  const files: SecureContextOptions = { ca, cert: read(cert), key: read(key) };
  try {
    if (ca !== undefined) parseAuthorities(ca);
    return {
      context: createSecureContext(files),
      trusts: insecure ? 'anybody' : cacert === null ? 'known names' : 'named authority',
      hasCertificate: cert !== null,
    };
  } catch (error) {
    const named = [cacert, cert, key].filter((path) => path !== null).join(', ');
    throw new UserError(`Cannot load the TLS certificates and key from ${named}: ${reasonOf(error)}`);
  }
}

function read(path: string | null): Buffer | undefined {
  return path === null ? undefined : withFile(path, () => readFileSync(path));
}

/** Returns OpenSSL's reason string without its source location. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return 'reason' in error && typeof error.reason === 'string' ? error.reason : error.message;
}

export type TlsErrorKind =
  | 'asks for TLS'
  | 'speaks no TLS'
  | 'untrusted'
  | 'other name'
  | 'out of date'
  | 'asks for a certificate'
  | 'refuses the certificate';

// biome-ignore format: a table
const ERROR_KINDS: readonly (readonly [code: RegExp, TlsErrorKind])[] = [
  [/ALTNAME_INVALID/,                                                     'other name'],
  [/^CERT_(HAS_EXPIRED|NOT_YET_VALID)/,                                   'out of date'],
  [/SELF_SIGNED|^UNABLE_TO_|^CERT_|INVALID_CA/,                           'untrusted'],
  [/CERTIFICATE_REQUIRED|ALERT_HANDSHAKE_FAILURE/,                        'asks for a certificate'],
  [/ALERT_(UNKNOWN_CA|(BAD|UNSUPPORTED)_CERT|CERTIFICATE|DECRYPT_ERROR)/, 'refuses the certificate'],
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|HTTP_REQUEST/,            'speaks no TLS'],
];

/** The server is reachable, but a TLS connection cannot be established. */
export class TlsError extends UserError {
  constructor(
    readonly kind: TlsErrorKind,
    reason: string,
  ) {
    super(reason);
  }

  /** Classifies a socket error. Returns null if it is unrelated to TLS. */
  static of(error: Error): TlsError | null {
    const code = 'code' in error ? String(error.code) : '';
    const row = ERROR_KINDS.find(([pattern]) => pattern.test(code));
    return row ? new TlsError(row[1], reasonOf(error)) : null;
  }
}

/** Returns the expiry time of the peer's certificate, or null without TLS. */
export function certificateExpiryOf(socket: Socket): number | null {
  return socket instanceof TLSSocket ? Date.parse(socket.getPeerCertificate().valid_to) : null;
}

export function connectSecurely({ host, port }: Address, { context, trusts }: Tls): Socket {
  const options: ConnectionOptions = { host, port, secureContext: context, rejectUnauthorized: trusts !== 'anybody' };
  if (isIP(host) === 0) options.servername = host;
  if (trusts === 'named authority') options.checkServerIdentity = () => undefined;
  return connect(options);
}

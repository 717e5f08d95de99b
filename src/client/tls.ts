/**
 * Client-side TLS: loads the certificate files, verifies the server and classifies errors.
 *
 * With --cacert, the host name is not checked, as in redis-cli. Nodes are addressed by IP address, which certificates
 * rarely list. Without --cacert, the well-known public CAs are trusted, so the host name must match the certificate.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { isIP, type Socket } from 'node:net';
import { join } from 'node:path';
import {
  connect,
  type ConnectionOptions,
  createSecureContext,
  type SecureContext,
  type SecureContextOptions,
  TLSSocket,
} from 'node:tls';
import type { Address } from '../parsers/address.js';
import { parseAuthorities } from '../server/tls/authorities.js';
import { UserError, withFile } from '../system/user-error.js';

/** The TLS options, named as in redis-cli. */
export interface TlsClientOptions {
  readonly cacert: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  readonly insecure: boolean;
  readonly cacertdir?: string | null;
  readonly sni?: string | null;
  readonly tlsCiphers?: string | null;
  readonly tlsCiphersuites?: string | null;
}

export interface Tls {
  readonly context: SecureContext;
  readonly trusts: 'anybody' | 'named authority' | 'known names';
  /** True if a client certificate is configured. */
  readonly hasCertificate: boolean;
  /** The name to ask the server for, instead of its host. */
  readonly sni?: string | null;
}

export function tlsOf(options: TlsClientOptions): Tls {
  const { cacert, cacertdir = null, cert, key, insecure, sni = null, tlsCiphers, tlsCiphersuites } = options;
  const authorities = [cacert, ...certificatesIn(cacertdir)].flatMap((path) => read(path) ?? []);
  const ca = authorities.length > 0 ? authorities : undefined;
  const files: SecureContextOptions = { ca, cert: read(cert), key: read(key) };
  // Node.js takes both lists as one, and tells them apart by the prefix TLS_.
  if (tlsCiphers || tlsCiphersuites)
    files.ciphers = [tlsCiphersuites, tlsCiphers || 'DEFAULT'].filter(Boolean).join(':');
  try {
    for (const pem of authorities) parseAuthorities(pem);
    return {
      context: createSecureContext(files),
      trusts: insecure ? 'anybody' : ca === undefined ? 'known names' : 'named authority',
      hasCertificate: cert !== null,
      sni,
    };
  } catch (error) {
    const named = [cacert, cacertdir, cert, key].filter((path) => path !== null).join(', ');
    throw new UserError(`Cannot load the TLS certificates and key from ${named}: ${reasonOf(error)}`);
  }
}

/** OpenSSL trusts only the files that are named after a subject's hash. */
function certificatesIn(dir: string | null): string[] {
  if (dir === null) return [];
  const names = withFile(dir, () => readdirSync(dir)).filter((name) => /^[\da-f]{8}\.\d+$/.test(name));
  if (names.length === 0) throw new UserError(`${dir} has no hashed certificates. Run "openssl rehash" on it`);
  return names.map((name) => join(dir, name));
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

export function connectSecurely({ host, port }: Address, { context, trusts, sni }: Tls): Socket {
  const options: ConnectionOptions = { host, port, secureContext: context, rejectUnauthorized: trusts !== 'anybody' };
  if (isIP(sni || host) === 0) options.servername = sni || host;
  if (trusts === 'named authority') options.checkServerIdentity = () => undefined;
  return connect(options);
}

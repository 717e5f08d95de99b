/**
 * TLS, as a client of a node speaks it: its files, the servers that it trusts, and the errors that can arise.
 *
 * A server whose authority was named with --cacert is trusted under any name, as in redis-cli: nodes are found by their
 * addresses, and certificates seldom have these. Without it the well-known authorities count, so the name has to fit
 * too.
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
import type { ClientAddress } from '../connection.js';
import { UserError, withFile } from '../trouble.js';

/** The options of redis-cli, by the same names. */
export interface TlsWishes {
  readonly cacert: string | null;
  readonly cert: string | null;
  readonly key: string | null;
  readonly insecure: boolean;
}

export interface Tls {
  readonly context: SecureContext;
  readonly trusts: 'anybody' | 'named authority' | 'known names';
  /** Whether there is a certificate of ours to show. */
  readonly hasCertificate: boolean;
}

export function tlsOf({ cacert, cert, key, insecure }: TlsWishes): Tls {
  const files: SecureContextOptions = { ca: read(cacert), cert: read(cert), key: read(key) };
  try {
    return {
      context: createSecureContext(files),
      trusts: insecure ? 'anybody' : cacert === null ? 'known names' : 'named authority',
      hasCertificate: cert !== null,
    };
  } catch (error) {
    const named = [cacert, cert, key].filter((path) => path !== null).join(', ');
    throw new UserError(`${named}: no certificates and key that fit together (${reasonOf(error)})`);
  }
}

function read(path: string | null): Buffer | undefined {
  return path === null ? undefined : withFile(path, () => readFileSync(path));
}

/** OpenSSL's reason without its place in OpenSSL. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return 'reason' in error && typeof error.reason === 'string' ? error.reason : error.message;
}

export type Obstacle =
  | 'asks for TLS'
  | 'speaks no TLS'
  | 'untrusted'
  | 'other name'
  | 'out of date'
  | 'asks for a certificate'
  | 'refuses the certificate';

// biome-ignore format: a table
const OBSTACLES: readonly (readonly [code: RegExp, Obstacle])[] = [
  [/ALTNAME_INVALID/,                                                     'other name'],
  [/^CERT_(HAS_EXPIRED|NOT_YET_VALID)/,                                   'out of date'],
  [/SELF_SIGNED|^UNABLE_TO_|^CERT_|INVALID_CA/,                           'untrusted'],
  [/CERTIFICATE_REQUIRED|ALERT_HANDSHAKE_FAILURE/,                        'asks for a certificate'],
  [/ALERT_(UNKNOWN_CA|(BAD|UNSUPPORTED)_CERT|CERTIFICATE|DECRYPT_ERROR)/, 'refuses the certificate'],
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|HTTP_REQUEST/,            'speaks no TLS'],
];

/** Error for a server that is there, but with which TLS is not possible. */
export class TlsObstacle extends UserError {
  constructor(
    readonly kind: Obstacle,
    reason: string,
  ) {
    super(reason);
  }

  /** null: the error has nothing to do with TLS. */
  static of(error: Error): TlsObstacle | null {
    const code = 'code' in error ? String(error.code) : '';
    const row = OBSTACLES.find(([pattern]) => pattern.test(code));
    return row ? new TlsObstacle(row[1], reasonOf(error)) : null;
  }
}

/** Moment at which the certificate ends that the other end has shown; null without TLS. */
export function certificateEndOf(socket: Socket): number | null {
  return socket instanceof TLSSocket ? Date.parse(socket.getPeerCertificate().valid_to) : null;
}

export function openSecurely({ host, port }: ClientAddress, { context, trusts }: Tls): Promise<Socket> {
  const options: ConnectionOptions = { host, port, secureContext: context, rejectUnauthorized: trusts !== 'anybody' };
  if (isIP(host) === 0) options.servername = host;
  if (trusts === 'named authority') options.checkServerIdentity = () => undefined;
  return new Promise((resolve, reject) => {
    const fail = (error: Error) => reject(TlsObstacle.of(error) ?? error);
    const socket = connect(options, () => {
      socket.off('error', fail);
      resolve(socket);
    });
    socket.once('error', fail);
  });
}

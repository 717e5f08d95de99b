/**
 * Loads and validates the certificates, keys, CAs and ciphers of the `tls-…` directives.
 *
 *   tls-cert-file     /etc/redis/node.crt ─▶ read ─▶ OpenSSL accepts it ─▶ Credentials
 *   tls-key-file      /etc/redis/node.key ─▶ read ─▶ OpenSSL rejects it ─▶ a log line that names the file
 *
 * Only the configured CAs are trusted. Node's bundled CAs would admit anyone with a public certificate.
 */
import { constants, createPrivateKey, X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SecureContextOptions } from 'node:tls';
import type { CertificateInfo, CertificateRole } from '../../base/host.js';
import { decodeText } from '../../base/text.js';
import type { Config } from '../../node/config/config.js';
import { asFileError } from '../file-error.js';
import { parseAuthorities } from './authorities.js';

export interface Credentials {
  /** The TLS options for inbound connections. */
  readonly server: SecureContextOptions;
  /** The TLS options for outbound connections. */
  readonly client: SecureContextOptions;
  readonly certificates: Readonly<Record<CertificateRole, CertificateInfo | null>>;
}

/** An invalid TLS configuration. The message is written to the log. */
export class TlsConfigError extends Error {}

type MakeContext = (options: SecureContextOptions) => unknown;
type Warn = (line: string) => void;

interface Identity {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly passphrase: string;
}

const NO_AUTHORITY =
  'tls-auth-clients, tls-cluster and tls-replication verify peers, which needs a CA. ' +
  'Set tls-ca-cert-file or tls-ca-cert-dir.';
const NO_PROTOCOL = 'tls-protocols names an unknown version. The versions are TLSv1 and TLSv1.1 to TLSv1.3.';

/** The protocol versions, oldest first, each with the option that disables it. */
const PROTOCOLS = [
  ['TLSv1', constants.SSL_OP_NO_TLSv1],
  ['TLSv1.1', constants.SSL_OP_NO_TLSv1_1],
  ['TLSv1.2', constants.SSL_OP_NO_TLSv1_2],
  ['TLSv1.3', constants.SSL_OP_NO_TLSv1_3],
] as const;
const ALLOWED_BY_DEFAULT = 'TLSv1.2 TLSv1.3';
/**
 * Matches the name of a TLS 1.3 cipher suite. The IANA names of older ciphers also begin with `TLS_`, but they contain
 * `_WITH_`.
 */
const TLS_1_3_SUITE = /^TLS_(?!.*_WITH_)/;
const DH_PARAMETERS = /-----BEGIN DH PARAMETERS-----([^-]+)-----END DH PARAMETERS-----/;
/** The file names that OpenSSL looks up in a CA directory: the subject hash and a sequence number. */
const AUTHORITY_FILE = /^[0-9a-f]{8}\.\d+$/;

/**
 * Loads the configured credentials. Throws a `TlsConfigError` if a setting is missing or invalid, or if no handshake
 * could succeed.
 */
export function readCredentials(config: Config, makeContext: MakeContext, warn: Warn): Credentials {
  if (config.tlsCertFile === '') throw new TlsConfigError('No tls-cert-file configured!');
  if (config.tlsKeyFile === '') throw new TlsConfigError('No tls-key-file configured!');
  const wantsAuthority = config.tlsAuthClients !== 'no' || config.tlsCluster || config.tlsReplication;
  if (wantsAuthority && config.tlsCaCertFile === '' && config.tlsCaCertDir === '')
    throw new TlsConfigError(NO_AUTHORITY);
  const ca = authoritiesOf(config, warn);
  const common = {
    ca,
    ...ciphersOf(config, makeContext),
    ...protocolsOf(config.tlsProtocols),
  };
  // Validate keys together with the cipher list. The list sets OpenSSL's security level, which determines the minimum
  // key length.
  const withCommon: MakeContext = (options) => makeContext({ ...common, ...options });
  const { tlsCertFile, tlsKeyFile, tlsKeyFilePass, tlsClientCertFile, tlsClientKeyFile } = config;
  const own = identityOf(tlsCertFile, tlsKeyFile, tlsKeyFilePass, withCommon);
  const hasOther = tlsClientCertFile !== '' && tlsClientKeyFile !== '';
  const other = hasOther
    ? identityOf(tlsClientCertFile, tlsClientKeyFile, config.tlsClientKeyFilePass, withCommon)
    : own;
  const server = { ...common, ...own, ...forServer(config, withCommon) };
  if (server.maxVersion !== 'TLSv1.3') checkCipherFits(config, { ...server, ...own }, makeContext);
  if (!config.tlsSessionCaching) server.secureOptions = (server.secureOptions ?? 0) | constants.SSL_OP_NO_TICKET;
  const certificates = {
    server: firstToExpire([new X509Certificate(own.cert)]),
    client: hasOther ? firstToExpire([new X509Certificate(other.cert)]) : null,
    ca: firstToExpire(ca.flatMap((file) => parseAuthorities(file).certificates)),
  };
  return { server, client: { ...common, ...other }, certificates };
}

function firstToExpire(certificates: readonly X509Certificate[]): CertificateInfo | null {
  const all = certificates.map(({ serialNumber, validTo }) => ({
    serial: serialNumber,
    expiresAt: Date.parse(validTo),
  }));
  return all.sort((a, b) => a.expiresAt - b.expiresAt)[0] ?? null;
}

/** Loads a certificate and its private key, and checks that they match. */
function identityOf(certFile: string, keyFile: string, pass: string, makeContext: MakeContext): Identity {
  const { cert } = tried(
    (reason) => `Failed to load certificate: ${certFile}: ${reason}`,
    makeContext,
    () => ({ cert: read(certFile) }),
  );
  return orRefuse(
    (reason) => `Failed to load private key: ${keyFile}: ${reason}`,
    () => {
      // Pass the passphrase even if it is empty, because that gives a clearer error for an encrypted key.
      const identity = { cert, key: read(keyFile), passphrase: decodeText(pass) };
      makeContext(identity);
      // OpenSSL stores a separate certificate and key per algorithm, so it does not reject an RSA key combined with an
      // EC certificate. Check the pair explicitly.
      if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(identity)))
        throw new Error('key values mismatch');
      return identity;
    },
  );
}

/**
 * Combines `tls-ciphers` and `tls-ciphersuites` into Node's single cipher list. Node treats every name that begins with
 * `TLS_` as a TLS 1.3 suite, so such a name in `tls-ciphers` would replace the default suites. A name in the wrong
 * directive is therefore ignored, just as OpenSSL ignores unknown names.
 */
function ciphersOf({ tlsCiphers, tlsCiphersuites }: Config, makeContext: MakeContext): SecureContextOptions {
  const select = (list: string, keep: (name: string) => boolean): string => {
    const names = list.split(':').filter(keep).join(':');
    if (names === '') throw new Error('no cipher match');
    return names;
  };
  const { ciphers } = tried(
    () => `Failed to configure ciphers: ${tlsCiphers}`,
    makeContext,
    () => ({ ciphers: select(tlsCiphers || 'DEFAULT', (name) => !/^!?TLS_/.test(name)) }),
  );
  if (tlsCiphersuites === '') return { ciphers };
  return tried(
    () => `Failed to configure ciphersuites: ${tlsCiphersuites}`,
    makeContext,
    () => ({ ciphers: `${select(tlsCiphersuites, (name) => TLS_1_3_SUITE.test(name))}:${ciphers}` }),
  );
}

/**
 * Checks that at least one configured cipher works with the certificate's key. Before TLS 1.3, each cipher requires a
 * specific key type. The check excludes the ciphers for other key types, and OpenSSL rejects the list if none is left.
 */
function checkCipherFits(config: Config, server: Identity & SecureContextOptions, makeContext: MakeContext): void {
  const type = new X509Certificate(server.cert).publicKey.asymmetricKeyType ?? '';
  const otherKeys = type.startsWith('rsa') ? '!aECDSA:!aDSS' : type === 'dsa' ? '!aRSA:!aECDSA' : '!aRSA:!aDSS';
  const isLegacy = server.maxVersion !== 'TLSv1.2';
  const ciphers = `${server.ciphers}:${otherKeys}:!PSK:!SRP${isLegacy ? ':!TLSv1.2' : ''}`;
  const failure = `No TLS handshake can succeed with ${config.tlsCertFile} and tls-protocols "${config.tlsProtocols}"`;
  tried(
    () => `${failure}: tls-ciphers has no cipher for its ${type.toUpperCase()} key`,
    makeContext,
    () => ({ ciphers }),
  );
  if (isLegacy && !ciphers.includes('@SECLEVEL=0'))
    throw new TlsConfigError(`${failure}: OpenSSL 3 needs @SECLEVEL=0 in tls-ciphers for versions before TLSv1.2`);
}

function authoritiesOf(config: Config, warn: Warn): Buffer[] {
  const { tlsCaCertFile: file, tlsCaCertDir: directory } = config;
  const failure = (path: string) => (reason: string) => `Can't load the trusted CAs: ${reason} (${path})`;
  const found = file === '' ? [] : [orRefuse(failure(file), () => readAuthorities(file, warn))];
  if (directory === '') return found;
  // A directory prepared by `openssl rehash` often contains dangling links to removed certificates, so unreadable
  // entries are skipped.
  const skipping = <T>(path: string, run: () => T[]): T[] => {
    try {
      return run();
    } catch (error) {
      warn(`Ignoring ${path} of tls-ca-cert-dir: ${reasonOf(error)}`);
      return [];
    }
  };
  for (const name of skipping(directory, () => readdirSync(decodeText(directory)))) {
    const path = join(directory, name);
    if (AUTHORITY_FILE.test(name)) found.push(...skipping(path, () => [readAuthorities(path, warn)]));
  }
  if (found.length === 0 && (config.tlsAuthClients === 'yes' || config.tlsCluster))
    throw new TlsConfigError(
      failure(directory)('no certificate has a hashed name; run "openssl rehash" on the directory'),
    );
  return found;
}

function readAuthorities(file: string, warn: Warn): Buffer {
  const found = read(file);
  for (const line of parseAuthorities(found).ignoredLines)
    warn(`Ignoring the PEM block at line ${line} of ${file}: its BEGIN marker is not on a line of its own`);
  return found;
}

function protocolsOf(text: string): SecureContextOptions {
  const wanted = (text || ALLOWED_BY_DEFAULT).toLowerCase().split(' ');
  const allowed = PROTOCOLS.filter(([name]) => wanted.includes(name.toLowerCase()));
  if (allowed.length !== new Set(wanted).size) throw new TlsConfigError(NO_PROTOCOL);
  const forbidden = PROTOCOLS.filter((protocol) => !allowed.includes(protocol));
  return {
    minVersion: allowed[0]![0],
    maxVersion: allowed.at(-1)![0],
    secureOptions: forbidden.reduce((options, [, option]) => options | option, constants.SSL_OP_NO_RENEGOTIATION),
  };
}

/** Builds the TLS options for the server side. Sessions are resumed with tickets, so no session cache is needed. */
function forServer(config: Config, makeContext: MakeContext): SecureContextOptions {
  const { tlsDhParamsFile, tlsSessionCacheTimeout, tlsPreferServerCiphers } = config;
  // Bun refuses 'auto', because BoringSSL has no DHE ciphers.
  const automatic = process.versions.bun === undefined ? 'auto' : undefined;
  const dhparam = tlsDhParamsFile === '' ? automatic : readDhParameters(tlsDhParamsFile);
  const parameters = tried(
    (reason) => `Can't use tls-dh-params-file ${tlsDhParamsFile}: ${reason}`,
    makeContext,
    () => (dhparam === undefined ? {} : { dhparam }),
  );
  return {
    ...parameters,
    honorCipherOrder: tlsPreferServerCiphers,
    sessionIdContext: 'redis',
    ...(tlsSessionCacheTimeout > 0 ? { sessionTimeout: tlsSessionCacheTimeout } : {}),
  };
}

/**
 * Reads and validates a DH parameters file. Node would silently ignore invalid parameters, and only prints a warning to
 * stderr if the prime is too short.
 */
function readDhParameters(file: string): Buffer {
  const found = orRefuse(
    (reason) => `Failed to load ${file}: ${reason}`,
    () => read(file),
  );
  const [, base64] = DH_PARAMETERS.exec(found.toString('latin1')) ?? [];
  if (base64 === undefined) throw new TlsConfigError(`${file}: failed to read DH params.`);
  if (isShort(Buffer.from(base64, 'base64')))
    throw new TlsConfigError(`Can't use tls-dh-params-file ${file}: dh key too small`);
  return found;
}

/**
 * Returns true if the prime has fewer than 2,048 bits, judging by the DER headers of the sequence and the prime:
 *
 *    30 82 .. ..   02 82 .. ..   00 …        lengths from 256 take two bytes; the zero is the sign byte
 */
function isShort(parameters: Buffer): boolean {
  return parameters.length < 256 || parameters[5] !== 0x82 || parameters.readUInt16BE(6) <= 256;
}

function read(file: string): Buffer {
  return readFileSync(decodeText(file));
}

/**
 * Validates a subset of the TLS options with OpenSSL, so that an error message can name the directive that caused it.
 */
function tried<T extends SecureContextOptions>(
  describe: (reason: string) => string,
  makeContext: MakeContext,
  make: () => T,
): T {
  return orRefuse(describe, () => {
    const options = make();
    makeContext(options);
    return options;
  });
}

function orRefuse<T>(describe: (reason: string) => string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw new TlsConfigError(describe(reasonOf(error)));
  }
}

/** Returns the strerror() text, or OpenSSL's reason string without its source location. */
function reasonOf(error: unknown): string {
  if (error instanceof Error && 'syscall' in error) return asFileError(error).message;
  if (error instanceof Error && 'reason' in error && typeof error.reason === 'string') return error.reason;
  return error instanceof Error ? error.message : String(error);
}

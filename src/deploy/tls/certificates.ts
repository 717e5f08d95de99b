/**
 * Generates a local CA and the certificates that it signs.
 *
 *   Certificate   SEQUENCE ┬ tbsCertificate: version, serial number, issuer, validity, subject, public key, extensions
 *                          ├ signature algorithm: ECDSA with SHA-256
 *                          └ signature
 *
 * Node can parse certificates but not create them, so this file has a minimal DER encoder (RFC 5280).
 */
import { createHash, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';
import { isIPv4, isIPv6 } from 'node:net';

/** A certificate and its private key, in PEM format. */
export interface Identity {
  readonly certificate: string;
  readonly key: string;
}

export interface Authority extends Identity {
  readonly name: string;
  readonly signer: KeyObject;
  readonly keyId: Buffer;
}

const DAY_MS = 86_400_000;

const TAG = {
  integer: 0x02,
  bits: 0x03,
  bytes: 0x04,
  oid: 0x06,
  text: 0x0c,
  time: 0x17,
  lateTime: 0x18,
  sequence: 0x30,
  set: 0x31,
};
const YES = Buffer.from([0x01, 0x01, 0xff]);

/** DER-encoded object identifiers. */
const OID = {
  ecdsaWithSha256: '2a8648ce3d040302',
  commonName: '550403',
  subjectKeyId: '551d0e',
  keyUsage: '551d0f',
  otherNames: '551d11',
  constraints: '551d13',
  authorityKeyId: '551d23',
  extendedUsage: '551d25',
  serverAuth: '2b06010505070301',
  clientAuth: '2b06010505070302',
} as const;

/** keyUsage bit strings. The first byte is the number of unused bits. */
const SIGNS_CERTIFICATES = Buffer.from([0x01, 0x06]);
const SIGNS = Buffer.from([0x07, 0x80]);

/** Context-specific tags for host names, the key identifier and optional certificate fields. */
const DNS_NAME = 0x82;
const IP_ADDRESS = 0x87;
const KEY_ID = 0x80;
const part = (n: number): number => 0xa0 + n;

export function makeAuthority(name: string, nowMs: number, days: number): Authority {
  const { privateKey, publicKey } = newKeys();
  const keyId = idOf(publicKey);
  const extensions = [
    extension(OID.constraints, der(TAG.sequence, YES), true),
    extension(OID.keyUsage, der(TAG.bits, SIGNS_CERTIFICATES), true),
    extension(OID.subjectKeyId, der(TAG.bytes, keyId)),
  ];
  const certificate = signed({ issuer: name, name, publicKey, signer: privateKey, nowMs, days, extensions });
  return { name, signer: privateKey, keyId, certificate, key: pemOf(privateKey) };
}

/** Issues a certificate for `hosts` that is valid for both server and client authentication. */
export function certify(authority: Authority, name: string, hosts: string[], nowMs: number, days: number): Identity {
  const { privateKey, publicKey } = newKeys();
  const uses = [OID.serverAuth, OID.clientAuth].map((use) => der(TAG.oid, Buffer.from(use, 'hex')));
  const extensions = [
    extension(OID.constraints, der(TAG.sequence), true),
    extension(OID.keyUsage, der(TAG.bits, SIGNS), true),
    extension(OID.extendedUsage, der(TAG.sequence, ...uses)),
    extension(OID.subjectKeyId, der(TAG.bytes, idOf(publicKey))),
    extension(OID.authorityKeyId, der(TAG.sequence, der(KEY_ID, authority.keyId))),
    extension(OID.otherNames, der(TAG.sequence, ...hosts.map(hostName))),
  ];
  const { name: issuer, signer } = authority;
  const certificate = signed({ issuer, name, publicKey, signer, nowMs, days, extensions });
  return { certificate, key: pemOf(privateKey) };
}

interface Statement {
  readonly issuer: string;
  readonly name: string;
  readonly publicKey: KeyObject;
  readonly signer: KeyObject;
  readonly nowMs: number;
  readonly days: number;
  readonly extensions: readonly Buffer[];
}

function signed({ issuer, name, publicKey, signer, nowMs, days, extensions }: Statement): string {
  const algorithm = der(TAG.sequence, der(TAG.oid, Buffer.from(OID.ecdsaWithSha256, 'hex')));
  const serial = randomBytes(16);
  serial[0] = (serial[0]! & 0x7f) | 0x40; // positive, no leading zero
  const tbsCertificate = der(
    TAG.sequence,
    der(part(0), der(TAG.integer, Buffer.from([2]))), // X.509 v3
    der(TAG.integer, serial),
    algorithm,
    distinguishedName(issuer),
    der(TAG.sequence, timeOf(nowMs - DAY_MS), timeOf(nowMs + days * DAY_MS)), // allow for clock skew
    distinguishedName(name),
    publicKey.export({ type: 'spki', format: 'der' }),
    der(part(3), der(TAG.sequence, ...extensions)),
  );
  const signature = sign('sha256', tbsCertificate, signer);
  const encoded = der(TAG.sequence, tbsCertificate, algorithm, der(TAG.bits, Buffer.from([0]), signature));
  const lines = encoded.toString('base64').match(/.{1,64}/g) ?? [];
  return ['-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----', ''].join('\n');
}

function newKeys(): { privateKey: KeyObject; publicKey: KeyObject } {
  return generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
}

function pemOf(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' }).toString();
}

function idOf(key: KeyObject): Buffer {
  return createHash('sha1')
    .update(key.export({ type: 'spki', format: 'der' }))
    .digest();
}

/** Encodes a DER value: tag, length, contents. */
function der(tag: number, ...parts: Uint8Array[]): Buffer {
  const contents = Buffer.concat(parts);
  const { length } = contents;
  if (length < 128) return Buffer.concat([Buffer.from([tag, length]), contents]);
  const digits = length < 256 ? [length] : [length >> 8, length & 255];
  return Buffer.concat([Buffer.from([tag, 0x80 | digits.length, ...digits]), contents]);
}

function extension(name: string, value: Buffer, isCritical = false): Buffer {
  const parts = [der(TAG.oid, Buffer.from(name, 'hex')), ...(isCritical ? [YES] : []), der(TAG.bytes, value)];
  return der(TAG.sequence, ...parts);
}

function distinguishedName(name: string): Buffer {
  const common = der(TAG.sequence, der(TAG.oid, Buffer.from(OID.commonName, 'hex')), der(TAG.text, Buffer.from(name)));
  return der(TAG.sequence, der(TAG.set, common));
}

/** Encodes a time as UTCTime (two-digit year) up to 2049 and as GeneralizedTime afterwards. */
function timeOf(ms: number): Buffer {
  const digits = `${new Date(ms).toISOString().slice(0, 19).replaceAll(/\D/g, '')}Z`;
  return digits < '2050' ? der(TAG.time, Buffer.from(digits.slice(2))) : der(TAG.lateTime, Buffer.from(digits));
}

function hostName(host: string): Buffer {
  if (isIPv4(host)) return der(IP_ADDRESS, Buffer.from(host.split('.').map(Number)));
  if (isIPv6(host)) return der(IP_ADDRESS, bytesOfIPv6(host));
  return der(DNS_NAME, Buffer.from(host));
}

/** Encodes an IPv6 address, expanding `::` to zero groups. */
function bytesOfIPv6(host: string): Buffer {
  const [front = [], back = []] = host.split('::').map((side) => (side === '' ? [] : side.split(':')));
  const groups = [...front, ...Array(8 - front.length - back.length).fill('0'), ...back];
  return Buffer.from(groups.map((group) => group.padStart(4, '0')).join(''), 'hex');
}

/**
 * Reads a file of CA certificates by OpenSSL's rules. Node stops at the first damaged PEM block without an error, and
 * would trust only the certificates before it.
 */
import { X509Certificate } from 'node:crypto';

/** A block begins on a line of its own. Files that were concatenated may each start with a byte order mark. */
const BEGIN = /^(?:\xef\xbb\xbf)?-----BEGIN (.+)-----$/;
const CERTIFICATE_LABEL = /^(?:X509 |TRUSTED )?CERTIFICATE$/;
const BASE64 = /^[A-Za-z0-9+/]+={0,2}$/;

export interface Authorities {
  readonly certificates: readonly X509Certificate[];
  /** The numbers of the lines with other text around a BEGIN marker. OpenSSL takes such a block for a comment. */
  readonly ignoredLines: readonly number[];
}

/** Throws an error with OpenSSL's reason if the file has a damaged block or no certificate. */
export function parseAuthorities(file: Buffer): Authorities {
  const lines = file
    .toString('latin1')
    .split('\n')
    .map((line) => line.trimEnd());
  const certificates: X509Certificate[] = [];
  const ignoredLines: number[] = [];
  for (let i = 0; i < lines.length; i++) {
    const label = BEGIN.exec(lines[i] ?? '')?.[1];
    if (label === undefined) {
      if (lines[i]?.includes('-----BEGIN ')) ignoredLines.push(i + 1);
      continue;
    }
    const first = ++i;
    while (lines[i]?.startsWith('-----END ') === false) i++;
    if (lines[i] !== `-----END ${label}-----`) throw new Error('bad end line');
    const body = lines.slice(first, i).filter((line) => !line.includes(':')); // an encrypted key has headers
    const base64 = body.join('').replaceAll(/\s/g, '');
    if (!BASE64.test(base64) || base64.length % 4 !== 0) throw new Error('bad base64 decode');
    if (CERTIFICATE_LABEL.test(label))
      certificates.push(new X509Certificate([`-----BEGIN ${label}-----`, ...body, lines[i]].join('\n')));
  }
  if (certificates.length === 0) throw new Error('no certificate or crl found');
  return { certificates, ignoredLines };
}

/**
 * Text that may have bytes which are not UTF-8, such as a password from a redis.conf in Latin-1. As with Python's
 * `surrogateescape`, each such byte is a lone surrogate from U+DC80 to U+DCFF, which no valid text contains.
 */
import { isUtf8 } from 'node:buffer';

const OFFSET = 0xdc00;
const RAW_BYTE = /([\udc80-\udcff])/u;

export function hasRawBytes(text: string): boolean {
  return RAW_BYTE.test(text);
}

export function textOfBytes(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString();
  return Array.from(bytes, (byte) => String.fromCharCode(byte < 0x80 ? byte : OFFSET + byte)).join('');
}

export function bytesOfText(text: string): Buffer {
  if (!hasRawBytes(text)) return Buffer.from(text);
  const parts = text.split(RAW_BYTE);
  return Buffer.concat(parts.map((part, i) => (i % 2 ? Buffer.of(part.charCodeAt(0) - OFFSET) : Buffer.from(part))));
}

/** Like `encodeURIComponent`, which throws on a raw byte. */
export function percentEncoded(text: string): string {
  const escaped = (byte: string): string => `%${(byte.charCodeAt(0) - OFFSET).toString(16).toUpperCase()}`;
  return text
    .split(RAW_BYTE)
    .map((part, i) => (i % 2 ? escaped(part) : encodeURIComponent(part)))
    .join('');
}

/** Like `decodeURIComponent`, but accepts escapes that are not UTF-8. */
export function percentDecoded(text: string): string {
  if (/%(?![\da-f]{2})/i.test(text)) throw new URIError('URI malformed');
  return text.replace(/(%[\da-f]{2})+/gi, (escapes) => textOfBytes(Buffer.from(escapes.replaceAll('%', ''), 'hex')));
}

/**
 * Splits RESP requests, from a client or a replication stream, into arguments with their byte ranges.
 *
 *   *2 $3 GET $7 user:17 *1 $4 PING      →      GET user:17 | PING
 */
import { quote } from '../../../base/quoting.js';
import type { PacketField } from '../types.js';

const MAX_SHOWN_BYTES = 200;

interface Argument {
  readonly text: string;
  readonly from: number;
  readonly length: number;
}

/**
 * Parses the bytes as RESP requests. Returns null if they are anything else, such as part of an RDB file or an
 * incomplete request.
 */
export function requestsIn(bytes: Uint8Array): Argument[][] | null {
  const requests: Argument[][] = [];
  for (let at = 0; at < bytes.length; ) {
    const count = numberAfter('*', bytes, at);
    if (count === null) return null;
    at = count.end;
    const words: Argument[] = [];
    for (let i = 0; i < count.value; i++) {
      const size = numberAfter('$', bytes, at);
      if (size === null || size.end + size.value + 2 > bytes.length) return null;
      const text = textOf(bytes.subarray(size.end, size.end + size.value));
      words.push({ text, from: size.end, length: size.value });
      at = size.end + size.value + 2;
    }
    requests.push(words);
  }
  return requests;
}

function numberAfter(mark: string, bytes: Uint8Array, at: number): { value: number; end: number } | null {
  const end = bytes.indexOf(0x0d, at);
  if (bytes[at] !== mark.charCodeAt(0) || end < 0) return null;
  const value = Number(Buffer.from(bytes.subarray(at + 1, end)).toString());
  return Number.isInteger(value) && value >= 0 ? { value, end: end + 2 } : null;
}

/** Returns printable text unchanged, and quotes anything else. Long values are truncated. */
export function textOf(bytes: Uint8Array): string {
  const quoted = quote(bytes.subarray(0, MAX_SHOWN_BYTES));
  const isPlain = !quoted.includes('\\');
  return (isPlain ? quoted.slice(1, -1) : quoted) + (bytes.length > MAX_SHOWN_BYTES ? '…' : '');
}

export function describeRequests(requests: readonly (readonly Argument[])[]): string {
  return requests.map((words) => words.map(({ text }) => text).join(' ')).join(' | ');
}

export function fieldsOfRequests(requests: readonly (readonly Argument[])[]): PacketField[] {
  return requests.flatMap((words) =>
    words.map(({ text, from, length }, i) => ({
      name: i === 0 ? 'command' : `argument ${i}`,
      value: text,
      from,
      length,
    })),
  );
}

/**
 * Splits RESP requests, from a client or a replication stream, into arguments with their byte ranges.
 *
 *   *2 $3 GET $7 user:17 *1 $4 PING      →      GET user:17 | PING
 */
import { quote } from '../../../base/quoting.js';
import type { PacketField } from '../terms.js';

const LONGEST_SHOWN = 200;

interface Word {
  readonly text: string;
  readonly from: number;
  readonly length: number;
}

/** Returns null if the bytes are not complete requests, such as an RDB file. */
export function requestsIn(bytes: Uint8Array): Word[][] | null {
  const requests: Word[][] = [];
  for (let at = 0; at < bytes.length; ) {
    const count = numberBehind('*', bytes, at);
    if (count === null) return null;
    at = count.end;
    const words: Word[] = [];
    for (let i = 0; i < count.value; i++) {
      const size = numberBehind('$', bytes, at);
      if (size === null || size.end + size.value + 2 > bytes.length) return null;
      const text = textOf(bytes.subarray(size.end, size.end + size.value));
      words.push({ text, from: size.end, length: size.value });
      at = size.end + size.value + 2;
    }
    requests.push(words);
  }
  return requests;
}

function numberBehind(mark: string, bytes: Uint8Array, at: number): { value: number; end: number } | null {
  const end = bytes.indexOf(0x0d, at);
  if (bytes[at] !== mark.charCodeAt(0) || end < 0) return null;
  const value = Number(Buffer.from(bytes.subarray(at + 1, end)).toString());
  return Number.isInteger(value) && value >= 0 ? { value, end: end + 2 } : null;
}

/** Returns printable text as is and anything else quoted. Long values are truncated. */
export function textOf(bytes: Uint8Array): string {
  const quoted = quote(bytes.subarray(0, LONGEST_SHOWN));
  const isPlain = !quoted.includes('\\');
  return (isPlain ? quoted.slice(1, -1) : quoted) + (bytes.length > LONGEST_SHOWN ? '…' : '');
}

export function describeRequests(requests: readonly (readonly Word[])[]): string {
  return requests.map((words) => words.map(({ text }) => text).join(' ')).join(' | ');
}

export function fieldsOfRequests(requests: readonly (readonly Word[])[]): PacketField[] {
  return requests.flatMap((words) =>
    words.map(({ text, from, length }, i) => ({
      name: i === 0 ? 'command' : `argument ${i}`,
      value: text,
      from,
      length,
    })),
  );
}

/**
 * Messages of pub/sub as they are sent: an array in RESP2, a push in RESP3, and otherwise the same bytes.
 *
 *   *3\r\n $7\r\nmessage\r\n $4\r\nnews\r\n $5\r\nhello\r\n
 *   ▲ or >
 *
 * A message is encoded once for all clients of one protocol, and never changed: they share the bytes.
 */
import { decimalLength, writeDigits, writeLatin1 } from '../../base/bytes.js';

const ARRAY = 0x2a; // *
const BULK = 0x24; // $
const PUSH = 0x3e; // >

/** A message for many clients, encoded once for each protocol. */
export class Frame {
  private readonly array: Buffer;
  private push: Buffer | null = null;

  constructor(...parts: readonly (string | Uint8Array)[]) {
    this.array = arrayOf(parts);
  }

  /** The message for a client of this protocol. */
  in(resp: number): Buffer {
    return resp === 3 ? (this.push ??= asPush(this.array)) : this.array;
  }
}

/** An array of bulk strings; texts are latin1. */
export function arrayOf(parts: readonly (string | Uint8Array)[]): Buffer {
  let size = decimalLength(parts.length) + 3;
  for (const { length } of parts) size += decimalLength(length) + length + 5;
  const bytes = Buffer.allocUnsafe(size);
  let at = writeHeader(bytes, 0, ARRAY, parts.length);
  for (const part of parts) {
    at = writeHeader(bytes, at, BULK, part.length);
    if (typeof part === 'string') writeLatin1(bytes, at, part);
    else bytes.set(part, at);
    at = writeLatin1(bytes, at + part.length, '\r\n');
  }
  return bytes;
}

function writeHeader(bytes: Buffer, at: number, type: number, n: number): number {
  bytes[at] = type;
  return writeLatin1(bytes, writeDigits(bytes, at + 1, n), '\r\n');
}

function asPush(array: Buffer): Buffer {
  const push = Buffer.from(array);
  push[0] = PUSH;
  return push;
}

/** The answer to a change of a subscription: `subscribe news 1`. A topic of null says that there was none. */
export function confirmation(word: string, topic: string | null, count: number, resp: number): Buffer {
  const nil = resp === 3 ? '_\r\n' : '$-1\r\n';
  const named = topic === null ? nil : `$${topic.length}\r\n${topic}\r\n`;
  return Buffer.from(`${resp === 3 ? '>' : '*'}3\r\n$${word.length}\r\n${word}\r\n${named}:${count}\r\n`, 'latin1');
}

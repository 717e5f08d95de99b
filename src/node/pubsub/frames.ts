/**
 * Encodes Pub/Sub messages. A message is an array in RESP2 and a push in RESP3; only the first byte differs.
 *
 *   *3\r\n $7\r\nmessage\r\n $4\r\nnews\r\n $5\r\nhello\r\n
 *   ▲ or >
 *
 * A message is encoded once per protocol version. All recipients share the bytes, so they must not be modified.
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

  /** Returns the message encoded for this protocol version. */
  encodedFor(resp: number): Buffer {
    return resp === 3 ? (this.push ??= asPush(this.array)) : this.array;
  }
}

/** Encodes an array of bulk strings. Strings are latin1. */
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

/**
 * Encodes a confirmation such as `subscribe news 1`. The topic is null if the client had no subscriptions to remove.
 */
export function confirmation(type: string, topic: string | null, count: number, resp: number): Buffer {
  const nil = resp === 3 ? '_\r\n' : '$-1\r\n';
  const named = topic === null ? nil : `$${topic.length}\r\n${topic}\r\n`;
  return Buffer.from(`${resp === 3 ? '>' : '*'}3\r\n$${type.length}\r\n${type}\r\n${named}:${count}\r\n`, 'latin1');
}

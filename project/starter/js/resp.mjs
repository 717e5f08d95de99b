/**
 * RESP, the protocol of the client port. Keys and values are bytes, held in latin1 strings: each character stands for
 * one byte. `Buffer.from(key, 'latin1')` returns the bytes. Without 'latin1', a key such as "é" gets the wrong slot.
 */

/** @typedef {Status | ReplyError | string | number | null | Reply[]} Reply */

export class Status {
  /** @param {string} text */
  constructor(text) {
    this.text = text;
  }
}

/** An error reply, such as `new ReplyError('MOVED 12182 127.0.0.1:7002')`. Return it; do not throw it. */
export class ReplyError extends Status {}

/** The other side has sent invalid bytes. */
export class ProtocolError extends Error {}

export const OK = new Status('OK');

/** @type {(reply: Reply) => string} */
export function encodeReply(reply) {
  if (reply === null) return '$-1\r\n';
  if (typeof reply === 'number') return `:${reply}\r\n`;
  if (typeof reply === 'string') return `$${reply.length}\r\n${reply}\r\n`;
  if (Array.isArray(reply)) return `*${reply.length}\r\n${reply.map(encodeReply).join('')}`;
  if (!(reply instanceof Status)) throw new TypeError(`${reply} is not a reply. For a missing value, return null.`);
  return `${reply instanceof ReplyError ? '-' : '+'}${reply.text.replace(/[\r\n]/g, ' ')}\r\n`;
}

/**
 * Returns the first command and its size, or null if it is incomplete.
 * @type {(bytes: Buffer) => [string[], number] | null}
 */
export function parseCommand(bytes) {
  let at = 0;
  const readLength = (pattern) => {
    const end = bytes.indexOf('\r\n', at);
    if (end < 0) return null;
    const line = bytes.toString('latin1', at, end);
    if (!pattern.test(line)) throw new ProtocolError('a command must be an array of bulk strings');
    at = end + 2;
    return Number(line.slice(1));
  };
  const count = readLength(/^\*[1-9]\d*$/);
  if (count === null) return null;
  const args = [];
  while (args.length < count) {
    const length = readLength(/^\$\d+$/);
    if (length === null || at + length + 2 > bytes.length) return null;
    args.push(bytes.toString('latin1', at, at + length));
    at += length + 2;
  }
  return [args, at];
}

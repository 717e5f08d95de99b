/**
 * Reads RESP2 replies with redis-parser, for the in-process client of the test API and the simulator's clients.
 * Servers use reply-parser.ts, which has RESP3 and a size limit. The tools use client/reply-decoder.ts.
 *
 * Returned buffers are views of the input, so the caller must not modify the input afterwards.
 */
import RedisParser from 'redis-parser';
import { type Reply, ReplyError } from './reply-parser.js';

export { encodeRequest } from './encode-request.js';
export { type Reply, ReplyError } from './reply-parser.js';

export interface ReplyEvents {
  onReply(reply: Reply): void;
  /** Called once if the stream is not valid RESP2. Nothing is delivered afterwards. */
  onProtocolError(reason: string): void;
}

export class ReplyReader {
  private readonly parser: RedisParser;
  private parsed: Reply[] = [];
  private broken = false;

  constructor(private readonly events: ReplyEvents) {
    this.parser = new RedisParser({
      returnBuffers: true,
      stringNumbers: true, // a double cannot hold every 64-bit integer
      returnReply: (raw) => this.parsed.push(replyOf(raw)),
      returnError: (error) => this.parsed.push(new ReplyError(error.message)),
      returnFatalError: (error) => {
        throw new ProtocolError(error.message);
      },
    });
  }

  /** Parses a chunk and delivers its replies. Parsing finishes before delivery starts, so a handler may call `feed`. */
  feed(bytes: Buffer): void {
    if (this.broken) return;
    const reason = this.parse(bytes);
    const replies = this.parsed;
    this.parsed = [];
    for (const reply of replies) this.events.onReply(reply);
    if (reason !== null) this.events.onProtocolError(reason);
  }

  /** Runs the parser on `bytes`. Returns null, or an error message if the input is invalid. */
  private parse(bytes: Buffer): string | null {
    try {
      this.parser.execute(bytes);
      return null;
    } catch (error) {
      // A RangeError means an impossible array length or nesting that overflows the stack.
      if (!(error instanceof ProtocolError || error instanceof RangeError)) throw error;
      this.broken = true;
      this.parser.reset();
      return error.message;
    }
  }
}

class ProtocolError extends Error {}

/** Converts a redis-parser value to a `Reply`. The library returns integers as strings and RESP strings as Buffers. */
function replyOf(raw: unknown): Reply {
  if (Buffer.isBuffer(raw)) return raw;
  if (typeof raw === 'string') return integerOf(raw);
  if (Array.isArray(raw)) return raw.map(replyOf);
  if (raw instanceof Error) return new ReplyError(raw.message);
  return null;
}

function integerOf(digits: string): number | bigint {
  const value = Number(digits);
  if (Number.isSafeInteger(value) || Number.isNaN(value)) return value;
  return isInteger(digits) ? BigInt(digits) : value; // the parser does not validate integers
}

function isInteger(digits: string): boolean {
  for (let i = digits.startsWith('-') ? 1 : 0; i < digits.length; i++)
    if (digits.charCodeAt(i) < 48 || digits.charCodeAt(i) > 57) return false;
  return true;
}

/** Decodes a string reply as UTF-8. Returns null for any other reply. */
export function textOf(reply: Reply | undefined): string | null {
  return Buffer.isBuffer(reply) ? reply.toString() : null;
}

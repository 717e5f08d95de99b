/** Reads RESP2 replies and encodes requests for clients that manage their own transport: tools, simulator and tests. */
import { type Reply, ReplyParser } from './reply-parser.js';

export { type Reply, ReplyError } from './reply-parser.js';

export interface ReplyEvents {
  onReply(reply: Reply): void;
  /** Called once if the stream is not valid RESP2. Nothing is delivered afterwards. */
  onProtocolError(reason: string): void;
}

export class ReplyReader {
  private readonly parser = new ReplyParser({ resp3: false, maxReplyBytes: Number.POSITIVE_INFINITY });
  private broken = false;

  constructor(private readonly events: ReplyEvents) {}

  /** Parses the whole chunk before it delivers anything, so a handler may call `feed` again. */
  feed(bytes: Buffer): void {
    const replies: Reply[] = [];
    let failure: string | null = null;
    for (let at = 0; at < bytes.length && !this.broken; ) {
      const result = this.parser.parse(bytes, at);
      if (result.kind === 'incomplete') break;
      if (result.kind === 'invalid') {
        this.broken = true;
        failure = result.reason;
      } else {
        replies.push(result.value);
        at = result.end;
      }
    }
    for (const reply of replies) this.events.onReply(reply);
    if (failure !== null) this.events.onProtocolError(failure);
  }
}

/** Encodes a request. Byte arrays are sent unchanged and strings as UTF-8. */
export function encodeRequest(args: readonly (string | Uint8Array)[]): Buffer {
  const parts: Uint8Array[] = [Buffer.from(`*${args.length}\r\n`)];
  for (const arg of args) {
    const bytes = typeof arg === 'string' ? Buffer.from(arg) : arg;
    parts.push(Buffer.from(`$${bytes.length}\r\n`), bytes, CRLF);
  }
  return Buffer.concat(parts);
}

const CRLF = Buffer.from('\r\n');

/** Decodes a string reply as UTF-8. Returns null for any other reply. */
export function textOf(reply: Reply | undefined): string | null {
  return Buffer.isBuffer(reply) ? reply.toString() : null;
}

/**
 * Parses a client's requests, and keeps those that cannot run yet.
 *
 * HOT path (benchmark: proxy). Requests are parsed in the shared read buffer. A client gets its own parser only while a
 * request is incomplete or has to wait.
 */
import Denque from 'denque';
import { copyOf } from '../../base/bytes.js';
import { COMMAND, PROTOCOL_ERROR, type RequestParser } from '../../resp/reader.js';
import { error } from '../frames.js';
import { canAllocate } from '../memory.js';
import type { ProxyClient } from './client.js';
import { dispatch } from './dispatch.js';

/** The memory that a chunk occupies in addition to its bytes. */
const CHUNK_OVERHEAD_BYTES = 200;

export class Input {
  /** True if a complete request is waiting. */
  isStalled = false;
  /** The size of the input that arrived while a request was waiting. */
  backlogBytes = 0;
  private parser: RequestParser | null = null;
  private backlog: Denque<Buffer> | null = null;

  constructor(private readonly client: ProxyClient) {}

  get bytes(): number {
    return this.backlogBytes + (this.parser?.pendingBytes ?? 0);
  }

  /** Handles the first `length` bytes of the shared read buffer. */
  received(length: number): void {
    const { shared, parser } = this.client.proxy;
    if (this.isStalled) {
      (this.backlog ??= new Denque()).push(copyOf(shared, 0, length));
      this.backlogBytes += length + CHUNK_OVERHEAD_BYTES;
    } else if (this.parser !== null) this.append(this.parser, shared, length);
    else {
      parser.feed(length);
      this.run(parser);
      if (parser.idle || this.client.isClosing) parser.reset();
      else this.parser = parser.carryOver();
    }
    if (this.parser !== null) this.releaseIfIdle();
  }

  /** Runs the waiting requests, as far as possible. */
  resume(): void {
    const { parser } = this;
    if (parser === null) return;
    this.run(parser);
    while (!this.isStalled && !this.client.isClosing && this.backlogBytes > 0) {
      const chunk = this.backlog?.shift() as Buffer;
      this.backlogBytes -= chunk.length + CHUNK_OVERHEAD_BYTES;
      this.append(parser, chunk, chunk.length);
    }
    this.releaseIfIdle();
  }

  discard(): void {
    this.parser = this.backlog = null;
    this.backlogBytes = 0;
    this.isStalled = false;
  }

  private append(parser: RequestParser, bytes: Buffer, length: number): void {
    if (!canAllocate(this.client.proxy.host, parser.capacityFor(length)))
      this.client.disconnect('there is no memory for its request');
    else if (parser.append(bytes, length)) this.run(parser);
    else this.client.disconnect('a request is too large');
  }

  private releaseIfIdle(): void {
    if (this.isStalled || this.parser?.idle !== true) return;
    this.parser.release();
    this.parser = null;
  }

  private run(parser: RequestParser): void {
    const { client } = this;
    this.isStalled = false;
    do {
      parser.unauthenticated = client.needsAuth;
      // A request that follows AUTH must not be parsed under the limits for unauthenticated clients.
      if (client.isBusy && !parser.idle && !client.isAuthenticated) {
        this.isStalled = true;
        return;
      }
      const count = parser.batch();
      for (let i = 0; i < count; i++) {
        if (client.isClosing) return;
        if (client.acceptsRequests && dispatch(client, parser.reqs[i], parser.isInline)) continue;
        parser.rewind(i);
        this.isStalled = true;
        return;
      }
    } while (parser.status === COMMAND);
    if (parser.status !== PROTOCOL_ERROR || client.isClosing) return;
    client.reply(error(`ERR Protocol error: ${parser.error}`));
    client.closeAfterReplies();
  }
}

/**
 * The client that `Server.command` uses. It calls the node directly instead of through a socket, so network partitions
 * do not affect it.
 */
import type { Client } from '../../node/client.js';
import type { Connection } from '../../node/connections/base-client.js';
import type { Node } from '../../node/node.js';
import { encodeRequest, type Reply as RawReply, ReplyError, ReplyReader } from '../../resp/reply-reader.js';
import { SextetError } from '../error.js';
import { decodeReply } from '../decode-reply.js';
import type { Reply } from '../public.js';
import type { CommandArg } from '../server.js';

interface PendingRequest {
  resolve(reply: RawReply): void;
  reject(error: Error): void;
}

export class DirectClient implements Connection {
  readonly kind = 'tcp';
  readonly remote = '127.0.0.1:0';
  readonly local: string;
  readonly descriptor = -1;
  readonly unsentBytes = 0;
  /** Receives messages that are not replies to a command, such as MONITOR output. */
  onMessage: (message: Reply) => void = () => {};
  private readonly client: Client | null;
  /**
   * The error message for commands sent after the connection has closed. If the server rejected the connection, this is
   * the server's error reply.
   */
  private refusal = 'The connection was closed';
  private readonly pending: PendingRequest[] = [];
  private readonly reader = new ReplyReader({
    onReply: (reply) => this.onReply(reply),
    onProtocolError: (reason) => this.rejectPending(`The server sent an invalid RESP2 reply: ${reason}`),
  });

  /** Requests are run through `whenActive`, which defers them while the node is paused. */
  constructor(
    private readonly node: Node,
    private readonly whenActive: (run: () => void) => void,
  ) {
    const { port, requirepass } = node.config;
    this.local = `127.0.0.1:${port}`;
    this.client = node.accept(this);
    // An AUTH error can be ignored here, because every later command then fails with NOAUTH.
    if (requirepass !== '') this.execute(['AUTH', Buffer.from(requirepass, 'latin1')]).catch(() => {});
  }

  /** True if the server rejected or closed the connection. */
  get isGone(): boolean {
    return this.client === null || this.client.gone;
  }

  execute(args: readonly CommandArg[]): Promise<RawReply> {
    const { client, node } = this;
    return new Promise((resolve, reject) => {
      if (client === null || client.gone) return reject(new SextetError('CONNECTION_CLOSED', this.refusal));
      this.pending.push({ resolve, reject });
      const bytes = encodeRequest(args.map((arg) => (typeof arg === 'number' ? String(arg) : arg)));
      const { readBuffer } = node.requestHandler;
      this.whenActive(() => {
        for (let at = 0; at < bytes.length; at += readBuffer.length)
          node.received(client, bytes.copy(readBuffer, 0, at));
      });
    });
  }

  write(bytes: Buffer): void {
    this.reader.feed(Buffer.from(bytes)); // copy, because the node reuses its buffer
  }

  private onReply(reply: RawReply): void {
    const first = this.pending.shift();
    if (first === undefined && reply instanceof ReplyError) this.refusal = reply.text;
    else if (first === undefined) this.onMessage(decodeReply(reply));
    else if (reply instanceof ReplyError) first.reject(new SextetError('REPLY_ERROR', reply.text));
    else first.resolve(reply);
  }

  queuedBytes(): number {
    return 0;
  }

  end(): void {
    this.rejectPending('The connection was closed');
  }

  close(): void {
    this.end();
  }

  rejectPending(reason: string): void {
    for (const { reject } of this.pending.splice(0)) reject(new SextetError('CONNECTION_CLOSED', reason));
  }
}

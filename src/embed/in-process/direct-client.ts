/**
 * The client that `Server.command` uses. It calls the node directly instead of through a socket, so network partitions
 * do not affect it.
 */
import Denque from 'denque';
import { User } from '../../acl/user.js';
import type { Opener } from '../../faults/openers.js';
import type { BaseClient, Connection } from '../../node/connections/base-client.js';
import type { RespServer } from '../../node/connections/resp-server.js';
import { type Reply as RawReply, ReplyError, ReplyReader } from '../../resp/reply-reader.js';
import { SextetError } from '../error.js';
import { decodeReply } from '../decode-reply.js';
import type { Reply } from '../public.js';
import type { CommandArgs } from '../connection.js';

/** A node or a sentinel. */
type AnyServer = RespServer<BaseClient, unknown>;

interface PendingRequest {
  resolve(reply: RawReply): void;
  reject(error: Error): void;
}

export interface DirectClientOptions {
  readonly isAdmin?: boolean;
  /** Gets the undecoded replies to `send`. */
  readonly raw?: { onBytes(bytes: Buffer): void; onEnd(): void };
}

/** The commands that restore a snapshot are the same each time, so they are encoded only once. */
const ENCODED = new WeakMap<readonly CommandArgs[], Buffer>();
const MAX_JOINED_LENGTH = 65_536;

export class DirectClient implements Connection {
  readonly kind = 'tcp';
  readonly remote = '127.0.0.1:0';
  readonly local: string;
  readonly opener: Opener;
  readonly descriptor = -1;
  readonly unsentBytes = 0;
  /** Receives messages that are not replies to a command, such as MONITOR output. */
  onMessage: (message: Reply) => void = () => {};
  private readonly raw: DirectClientOptions['raw'];
  private readonly client: BaseClient | null;
  /**
   * The error message for commands sent after the connection has closed. If the server rejected the connection, this is
   * the server's error reply.
   */
  private refusal = 'The connection was closed';
  private isServerStopped = false;
  private readonly pending: Denque<PendingRequest> = new Denque();
  private readonly reader = new ReplyReader({
    onReply: (reply) => this.onReply(reply),
    onProtocolError: (reason) => this.rejectPending(`The server sent an invalid RESP2 reply: ${reason}`),
  });

  /**
   * Requests are run through `whenActive`, which defers them while the node is paused.
   *
   * The client needs no password. It acts as the default user, unless it is an admin or that user is disabled. It may
   * then run any command.
   */
  constructor(
    private readonly node: AnyServer,
    private readonly whenActive: (run: () => void) => void,
    { isAdmin = false, raw }: DirectClientOptions = {},
  ) {
    this.raw = raw;
    this.local = `127.0.0.1:${node.config.port || node.config.tlsPort}`;
    this.opener = isAdmin ? 'tool' : 'api';
    this.client = node.accept(this);
    if (this.client !== null) this.client.isOwn = true;
    if (this.client !== null) this.client.ignoresRenames = isAdmin;
    const { users, aclContext } = node.access;
    const mayRunAll = isAdmin || !users.default.enabled;
    this.client?.setUser(mayRunAll ? User.unrestricted('default', aclContext) : users.default, true);
  }

  /** True if the server rejected or closed the connection. */
  get isGone(): boolean {
    return this.client === null || this.client.gone || this.isServerStopped;
  }

  execute(args: CommandArgs): Promise<RawReply> {
    const { client, node } = this;
    return new Promise((resolve, reject) => {
      if (client === null || this.isGone) return reject(new SextetError('CONNECTION_CLOSED', this.refusal));
      const bytes = encodeAll([args]);
      this.pending.push({ resolve, reject });
      this.whenActive(() => feed(node, client, bytes));
    });
  }

  executeBatch(commands: readonly CommandArgs[]): Promise<RawReply[]> {
    const { client, node } = this;
    return new Promise((resolveAll, reject) => {
      if (commands.length === 0) return resolveAll([]);
      if (client === null || this.isGone) return reject(new SextetError('CONNECTION_CLOSED', this.refusal));
      const bytes = ENCODED.get(commands) ?? encodeAll(commands);
      ENCODED.set(commands, bytes);
      const replies: RawReply[] = [];
      const resolve = (reply: RawReply): void => void (replies.push(reply) === commands.length && resolveAll(replies));
      const request = { resolve, reject };
      for (const _ of commands) this.pending.push(request);
      this.whenActive(() => feed(node, client, bytes));
    });
  }

  send(bytes: Buffer): void {
    const { client, node } = this;
    if (client !== null) this.whenActive(() => feed(node, client, bytes));
  }

  disconnect(): void {
    const { client, node } = this;
    this.end();
    if (client !== null) this.whenActive(() => node.drop(client));
  }

  write(bytes: Buffer): void {
    const copy = Buffer.from(bytes); // the node reuses its buffer
    if (this.raw === undefined) this.reader.feed(copy);
    else this.raw.onBytes(copy);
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
    this.raw?.onEnd();
    this.rejectPending('The connection was closed');
  }

  close(): void {
    this.end();
  }

  /** A stopped node does not drop its clients, and would never answer a later command. */
  onServerStop(reason: string): void {
    this.isServerStopped = true;
    this.refusal = reason;
    this.rejectPending(reason);
  }

  private rejectPending(reason: string): void {
    const requests = new Set(this.pending.toArray());
    this.pending.clear();
    for (const { reject } of requests) reject(new SextetError('CONNECTION_CLOSED', reason));
  }
}

/** Joins the text between binary arguments, because creating a buffer costs more than a short command does. */
function encodeAll(commands: readonly CommandArgs[]): Buffer {
  const parts: Uint8Array[] = [];
  let text = '';
  for (const args of commands) {
    text += `*${args.length}\r\n`;
    for (const arg of args) {
      const value = typeof arg === 'object' ? arg : String(arg);
      text += `$${Buffer.byteLength(value)}\r\n`;
      if (typeof value === 'string' && text.length + value.length < MAX_JOINED_LENGTH) text += `${value}\r\n`;
      else {
        parts.push(Buffer.from(text), typeof value === 'string' ? Buffer.from(value) : value);
        text = '\r\n';
      }
    }
  }
  return parts.length === 0 ? Buffer.from(text) : Buffer.concat([...parts, Buffer.from(text)]);
}

/** Passes bytes to a node as if they had arrived on the client's socket. */
export function feed(node: AnyServer, client: BaseClient, bytes: Buffer): void {
  const { readBuffer } = node.requestHandler;
  for (let at = 0; at < bytes.length && !client.gone; at += readBuffer.length)
    node.received(client, bytes.copy(readBuffer, 0, at));
}

/** Typed RESP3 replies that are pulled one at a time. The connection is not read faster than they are consumed. */
import { getSystemErrorMap } from 'node:util';
import { bytesOfText } from '../../base/raw-text.js';
import { Batch } from '../../client/batch.js';
import { labelOf, type ServerAddress } from '../../client/client-host.js';
import { CLOSED, Connection, type ConnectionOptions } from '../../client/connection.js';
import { NotRedisError, socketErrorOf } from '../../client/errors.js';
import type { Tls } from '../../client/tls.js';
import { UserError } from '../../system/user-error.js';
import { createTypedParser, type TypedReply } from './typed-reply.js';

/** A string is sent as UTF-8. */
export type Args = readonly (string | Buffer)[];

const ASCII = /^[ -~]*$/;

export class ConnectionLostError extends UserError {}

export class ConnectError extends UserError {
  readonly server: string;
  readonly reason: string;

  constructor(
    readonly address: ServerAddress,
    cause: unknown,
  ) {
    const [server, reason] = [labelOf(address), reasonOf(cause, address)];
    super(`Could not connect to ${server}: ${reason}`, { cause });
    this.server = server;
    this.reason = reason;
  }
}

export class ReplyStream {
  private readonly parser = createTypedParser();
  private chunk: Buffer = Buffer.alloc(0);
  private parsed = 0;
  private failure: Error | null = null;
  /** Settles when the replies to all calls of `ask` have been read. */
  private asked: Promise<unknown> = Promise.resolve();

  private constructor(
    readonly connection: Connection<ServerAddress>,
    private readonly isSecure: boolean,
  ) {
    connection.detach();
  }

  static async open(address: ServerAddress, tls: Tls | null, options: ConnectionOptions = {}): Promise<ReplyStream> {
    try {
      return new ReplyStream(await Connection.reach(address, tls, options), tls !== null);
    } catch (error) {
      throw new ConnectError(address, error);
    }
  }

  get isOpen(): boolean {
    return !this.connection.isLost;
  }

  send(args: Args): void {
    this.sendAll([args]);
  }

  /** Sends the commands in one write. */
  sendAll(commands: readonly Args[]): void {
    const batch = new Batch(0, commands.length * 128);
    for (const args of commands) {
      batch.begin(args.length);
      for (const arg of args) {
        if (typeof arg !== 'string') batch.bytes(arg, 0, arg.length);
        else if (ASCII.test(arg)) batch.text(arg);
        else {
          const bytes = bytesOfText(arg);
          batch.bytes(bytes, 0, bytes.length);
        }
      }
    }
    this.connection.write(batch.endUnit(0).bytesOf([0]));
  }

  /** Pipelines the commands and returns their replies, without pushes. Calls may overlap, but not with `next`. */
  ask(commands: readonly Args[]): Promise<TypedReply[]> {
    if (commands.length > 0) this.sendAll(commands);
    const result = this.asked.then(async () => {
      const replies: TypedReply[] = [];
      while (replies.length < commands.length) {
        const reply = this.poll() ?? (await this.next());
        if (reply.type !== 'push') replies.push(reply);
      }
      return replies;
    });
    this.asked = result.catch(() => {});
    return result;
  }

  /** Returns the next reply or push if it has been read already. */
  poll(): TypedReply | null {
    if (this.parsed === this.chunk.length) return null;
    const result = this.parser.parse(this.chunk, this.parsed);
    this.parsed = 'end' in result ? result.end : this.chunk.length;
    if (result.kind === 'invalid') this.fail(new Error(result.reason));
    return 'value' in result ? result.value : null;
  }

  /** Returns the next reply or push. Rejects with a ConnectionLostError if there is none. */
  async next(): Promise<TypedReply> {
    for (;;) {
      const reply = this.poll();
      if (reply !== null) return reply;
      if (this.failure !== null) throw this.failure;
      try {
        this.chunk = await this.connection.read();
        this.parsed = 0;
      } catch (error) {
        this.fail(error);
      }
    }
  }

  /** Returns all replies and pushes that have been read, and at least one. */
  async nextAll(): Promise<TypedReply[]> {
    const replies = [await this.next()];
    for (let reply = this.poll(); reply !== null; reply = this.poll()) replies.push(reply);
    return replies;
  }

  close(): void {
    this.connection.close();
  }

  private fail(error: unknown): void {
    const { connection } = this;
    connection.close();
    // A TLS port closes a plaintext connection without a reply.
    const hint = connection.hasReplied || this.isSecure ? '' : '. If it uses TLS, pass --tls';
    const reason = reasonOf(error, connection.address);
    const what = reason === CLOSED ? 'Server closed the connection' : `The connection was lost: ${reason}`;
    this.failure = error instanceof NotRedisError ? error : new ConnectionLostError(what + hint, { cause: error });
  }
}

/** Returns the text of strerror, as redis-cli does, or else the message without the address. */
function reasonOf(failure: unknown, address: ServerAddress): string {
  const error = socketErrorOf(failure);
  if (!(error instanceof Error)) return String(error);
  const reason = error.message.split(`${labelOf(address)}: `).at(-1) as string;
  return getSystemErrorMap().get('errno' in error ? Number(error.errno) : 0)?.[1] ?? reason;
}

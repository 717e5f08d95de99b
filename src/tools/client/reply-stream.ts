/** Typed RESP3 replies that are pulled one at a time. The connection is not read faster than they are consumed. */
import { getSystemErrorMap } from 'node:util';
import { labelOf, type ServerAddress } from '../net/client-host.js';
import { CLOSED, Connection, type ConnectionOptions } from '../net/connection.js';
import { NotRedisError, socketErrorOf } from '../net/errors.js';
import type { Tls } from '../tls/secure.js';
import { UserError } from '../user-error.js';
import { createTypedParser, type TypedReply } from './typed-reply.js';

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
  private readonly replies: AsyncGenerator<TypedReply, never>;

  private constructor(
    readonly connection: Connection<ServerAddress>,
    private readonly isSecure: boolean,
  ) {
    connection.detach();
    this.replies = this.parse();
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

  send(args: readonly (string | Uint8Array)[]): void {
    this.connection.send(args);
  }

  /** Returns the next reply or push. Rejects with a ConnectionLostError if there is none. */
  async next(): Promise<TypedReply> {
    const { value, done } = await this.replies.next();
    if (done) throw new ConnectionLostError('The connection is closed');
    return value;
  }

  close(): void {
    this.connection.close();
  }

  private async *parse(): AsyncGenerator<TypedReply, never> {
    const { connection } = this;
    const parser = createTypedParser();
    try {
      for (;;) {
        const chunk = await connection.read();
        for (let result = parser.parse(chunk); result.kind !== 'incomplete'; result = parser.parse(chunk, result.end)) {
          if (result.kind === 'invalid') throw new Error(result.reason);
          yield result.value;
        }
      }
    } catch (error) {
      connection.close();
      if (error instanceof NotRedisError) throw error;
      // A TLS port closes a plaintext connection without a reply.
      const hint = connection.hasReplied || this.isSecure ? '' : '. If it uses TLS, pass --tls';
      const reason = reasonOf(error, connection.address);
      const what = reason === CLOSED ? 'Server closed the connection' : `The connection was lost: ${reason}`;
      throw new ConnectionLostError(what + hint, { cause: error });
    }
  }
}

/** Returns the text of strerror, as redis-cli does, or else the message without the address. */
function reasonOf(failure: unknown, address: ServerAddress): string {
  const error = socketErrorOf(failure);
  if (!(error instanceof Error)) return String(error);
  const reason = error.message.split(`${labelOf(address)}: `).at(-1) as string;
  return getSystemErrorMap().get('errno' in error ? Number(error.errno) : 0)?.[1] ?? reason;
}

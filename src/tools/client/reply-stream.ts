/** A connection whose replies are pulled one at a time. The socket is not read faster than the caller consumes them. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { getSystemErrorMap } from 'node:util';
import { encodeRequest } from '../../resp/reply-reader.js';
import type { ClientAddress } from '../net/connection.js';
import { formatAddress } from '../doctor/server-report.js';
import { openSecurely, type Tls } from '../tls/secure.js';
import { UserError } from '../user-error.js';
import { createTypedParser, type TypedReply } from './typed-reply.js';

export type ServerAddress = ClientAddress | { readonly path: string };

export class ConnectionLostError extends UserError {}

const KEEPALIVE_MS = 15_000;

export function labelOf(address: ServerAddress): string {
  return 'path' in address ? address.path : formatAddress(address);
}

export class ReplyStream {
  private readonly replies: AsyncGenerator<TypedReply, never>;

  private constructor(readonly socket: Socket) {
    socket.on('error', () => {}); // `next` reports it
    socket.setNoDelay(true).setKeepAlive(true, KEEPALIVE_MS);
    this.replies = this.parse();
  }

  static async open(address: ServerAddress, tls: Tls | null): Promise<ReplyStream> {
    try {
      if (tls !== null && 'host' in address) return new ReplyStream(await openSecurely(address, tls));
      const socket = connect(address);
      await once(socket, 'connect');
      return new ReplyStream(socket);
    } catch (error) {
      throw new UserError(`Could not connect to ${labelOf(address)}: ${reasonOf(error)}`);
    }
  }

  get isOpen(): boolean {
    return this.socket.writable;
  }

  send(args: readonly (string | Uint8Array)[]): void {
    this.socket.write(encodeRequest(args));
  }

  /** Returns the next reply or push. Rejects with a ConnectionLostError if there is none. */
  async next(): Promise<TypedReply> {
    const { value, done } = await this.replies.next();
    if (done) throw new ConnectionLostError('The connection is closed');
    return value;
  }

  close(): void {
    this.socket.destroy();
  }

  private async *parse(): AsyncGenerator<TypedReply, never> {
    const parser = createTypedParser();
    // A TLS port closes a plaintext connection without a reply.
    const hint = () =>
      this.socket.bytesRead === 0 && !('encrypted' in this.socket) ? '. If it uses TLS, pass --tls' : '';
    try {
      for await (const chunk of this.socket) {
        for (let result = parser.parse(chunk); result.kind !== 'incomplete'; result = parser.parse(chunk, result.end)) {
          if (result.kind === 'invalid') throw new Error(result.reason);
          yield result.value;
        }
      }
    } catch (error) {
      throw new ConnectionLostError(`The connection was lost: ${reasonOf(error)}${hint()}`);
    }
    throw new ConnectionLostError(`The server closed the connection${hint()}`);
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof AggregateError) return reasonOf(error.errors[0]);
  if (!(error instanceof Error)) return String(error);
  return getSystemErrorMap().get('errno' in error ? Number(error.errno) : 0)?.[1] ?? error.message;
}

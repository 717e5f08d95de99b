/**
 * The server side of a client connection over the simulated network. This is the simulator's counterpart to
 * `src/server/net/sockets.ts`.
 *
 * As with a real socket, bytes are copied into the shared read buffer before `received` is called. `console()` creates
 * a connection that bypasses the network, for commands that run on the machine itself.
 */
import type { BaseClient, Connection } from '../../node/connections/base-client.js';
import type { RespServer } from '../../node/connections/resp-server.js';
import type { Node } from '../../node/node.js';
import { encodeRequest } from '../../resp/reply-reader.js';
import type { Endpoint } from './endpoint.js';
import type { Machine } from './machine.js';
import type { EndpointEvents } from './network.js';

export type AnyServer = RespServer<BaseClient, unknown>;

export class ServerConnection implements Connection {
  readonly kind = 'tcp';
  readonly descriptor = 9;
  readonly remote: string;
  readonly local: string;
  private client: BaseClient | null = null;
  isOpen = true;
  private readonly replies: Buffer[] = [];

  private constructor(
    private readonly node: AnyServer,
    private readonly end_: Endpoint | null,
  ) {
    this.remote = end_ === null ? '127.0.0.1:40000' : `${end_.remoteHost}:${end_.remotePort}`;
    this.local = end_ === null ? '127.0.0.1:6379' : `${end_.localHost}:${end_.localPort}`;
  }

  /**
   * Lets the watchers see each command that passes the node's checks, also if it was postponed.
   *
   * A socket read is too wide a unit. During one, a node may also run a late tick that deletes the keys of a slot,
   * serve other clients, or reset its count of changes by saving.
   */
  static watchCommands(machine: Machine, node: Node): void {
    const { dispatcher } = node;
    const call = dispatcher.call.bind(dispatcher);
    dispatcher.call = (request, client) => {
      const end = client.link instanceof ServerConnection ? client.link.end_ : null;
      if (end === null) call(request, client);
      else machine.sim.onCommand(machine, node, end, () => call(request, client));
    };
  }

  /** Accepts a network connection. Returns null if the node rejects it. */
  static accept(end: Endpoint, node: AnyServer): EndpointEvents | null {
    const connection = new ServerConnection(node, end);
    connection.client = node.accept(connection);
    if (connection.client === null) return null;
    return {
      onUp: () => {},
      onBytes: (bytes) => connection.receive(bytes),
      onEnd: () => connection.client !== null && node.ended(connection.client),
      onDown: () => connection.client !== null && node.gone(connection.client),
    };
  }

  static console(node: AnyServer): ServerConnection {
    const connection = new ServerConnection(node, null);
    connection.client = node.accept(connection);
    return connection;
  }

  private receive(bytes: Uint8Array): void {
    const { readBuffer } = this.node.requestHandler;
    for (let at = 0; at < bytes.length && this.client !== null; at += readBuffer.length) {
      const part = bytes.subarray(at, at + readBuffer.length);
      readBuffer.set(part);
      this.node.received(this.client, part.length);
    }
  }

  // ── console ───────────────────────────────────────────────────────────────

  send(args: readonly (string | Uint8Array)[]): void {
    this.receive(encodeRequest(args));
  }

  takeReplies(): Buffer {
    return Buffer.concat(this.replies.splice(0));
  }

  disconnect(): void {
    if (this.client !== null && !this.client.gone) this.node.gone(this.client);
  }

  // ── Connection ────────────────────────────────────────────────────────────

  write(bytes: Buffer): void {
    if (!this.isOpen) return;
    const copy = Buffer.from(bytes); // the node reuses this buffer
    if (this.end_ === null) this.replies.push(copy);
    else this.end_.write(copy);
  }

  queuedBytes(): number {
    return this.end_?.queuedBytes() ?? 0;
  }

  get unsentBytes(): number {
    return this.queuedBytes();
  }

  end(): void {
    this.close();
  }

  close(): void {
    this.isOpen = false;
    this.end_?.close();
  }
}

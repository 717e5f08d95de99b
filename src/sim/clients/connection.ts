/**
 * A client connection to one node over the simulated network. It parses replies with the production `ReplyReader`, so
 * the simulation covers the wire protocol too.
 */
import { encodeRequest, type Reply, ReplyReader } from '../../resp/reply-reader.js';
import type { Endpoint } from '../simulation/endpoint.js';
import type { Network, Party } from '../simulation/network.js';
import type { Write } from './ledger.js';

export type OnReply = (reply: Reply) => void;

export class SimConnection {
  isClosed = false;
  private readonly waiting: OnReply[] = [];
  private readonly end: Endpoint;

  constructor(
    network: Network,
    party: Party,
    readonly host: string,
    readonly port: number,
    private readonly onClose: () => void,
  ) {
    const reader = new ReplyReader({
      onReply: (reply) => this.waiting.shift()?.(reply),
      onProtocolError: () => this.close(),
    });
    this.end = network.connect(
      party,
      { host, port },
      {
        onUp: () => {},
        onBytes: (bytes) => reader.feed(Buffer.from(bytes)),
        onDown: () => this.onDisconnect(),
      },
    );
  }

  /**
   * Sends a command. `about` is the write that the command performs, or null. The write is stored on the connection so
   * that invariant checks can tell which write a node is executing.
   */
  send(args: readonly string[], about: Write | null, onReply: OnReply): void {
    this.end.tag = about;
    this.waiting.push(onReply);
    this.end.write(encodeRequest(args));
  }

  /** Closes the connection and drops pending replies. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.end.close();
  }

  private onDisconnect(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.onClose();
  }
}

/** Returns the write that the client last sent on a connection. `end` is the server's end of the connection. */
export function pendingWriteOf(end: Endpoint): Write | null {
  const tag = end.peer?.tag ?? null;
  return tag as Write | null;
}

/**
 * A client connection to one node over the simulated network. It parses replies with the production `ReplyReader`, so
 * the simulation covers the wire protocol too.
 */
import { encodeRequest, type Reply, ReplyReader } from '../../resp/reply-reader.js';
import type { End } from '../simulation/end.js';
import type { Network, Party } from '../simulation/network.js';
import type { Write } from './ledger.js';

export type OnReply = (reply: Reply) => void;

export class Talk {
  isOver = false;
  private readonly waiting: OnReply[] = [];
  private readonly end: End;

  constructor(
    network: Network,
    party: Party,
    readonly host: string,
    readonly port: number,
    private readonly onOver: () => void,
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
        onDown: () => this.over(),
      },
    );
  }

  /** Sends a command. `about` tags the connection, so that invariants can tell which write a node is executing. */
  ask(words: readonly string[], about: Write | null, onReply: OnReply): void {
    this.end.tag = about;
    this.waiting.push(onReply);
    this.end.write(encodeRequest(words));
  }

  /** Closes the connection and drops pending replies. */
  close(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.end.close();
  }

  private over(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.onOver();
  }
}

/** Returns the write that the client last sent on a connection, given the node's end of it. */
export function writeBehind(end: End): Write | null {
  const tag = end.peer?.tag ?? null;
  return tag as Write | null;
}

/**
 * Sends requests over the simulated network and returns the replies as redis-cli prints them. It follows redirections
 * like `redis-cli -c`:
 *
 *   SET a 1 ──▶ 7001 ── MOVED 15495 …:7003 ──▶ 7003 ── ASK … ──▶ 7002, ASKING first ──▶ OK
 */
import { type Address, formatAddress, parseAddress } from '../../../parsers/address.js';
import { encodeRequest } from '../../../resp/reply-reader.js';
import type { Endpoint } from '../../../sim/simulation/endpoint.js';
import type { Party } from '../../../sim/simulation/network.js';
import type { Simulation } from '../../../sim/simulation/simulation.js';
import { CliReader } from '../actions/cli-reader.js';
import { parseRedirection } from '../routing.js';

/** Receives a reply as redis-cli prints it, or null if the connection closed or timed out. */
export type OnReply = (answer: string | null, endpoint: string) => void;
export type Args = readonly (string | Uint8Array)[];

const TIMEOUT_MS = 3000;
const MAX_REDIRECTIONS = 16;

/** A connection and the callbacks of its pending requests. */
interface Connection {
  readonly end: Endpoint;
  readonly reader: CliReader;
  readonly waiting: ((answer: string | null) => void)[];
}

export class RedirectingClient implements Party {
  readonly aheadMs = 0;
  readonly ends = new Set<Endpoint>();
  private readonly connections = new Map<string, Connection>();

  constructor(
    private readonly sim: Simulation,
    readonly name: string,
    readonly address: string,
  ) {}

  deliver(run: () => void): void {
    run();
  }

  /**
   * Sends a request to `endpoint` (`host:port`) and follows redirections. `onStep` is called with every reply, and
   * `onReply` with the final reply.
   */
  follow(args: Args, endpoint: string, onStep: OnReply, onReply: OnReply): void {
    let redirections = 0;
    const handleReply: OnReply = (answer, from) => {
      onStep(answer, from);
      const redirection = parseRedirection(answer);
      if (redirection === null || ++redirections > MAX_REDIRECTIONS) return onReply(answer, from);
      const to = formatAddress(redirection.to);
      if (redirection.kind === 'ASK') this.send(['ASKING'], to, () => {});
      this.send(args, to, handleReply);
    };
    this.send(args, endpoint, handleReply);
  }

  /** `wasSent` is false if the connection could not be opened, so that the node cannot have run the request. */
  send(
    args: Args,
    endpoint: string,
    onReply: (answer: string | null, endpoint: string, wasSent: boolean) => void,
  ): void {
    const line = this.connections.get(endpoint) ?? this.open(endpoint);
    let hasReplied = false;
    const answer = (text: string | null): void => {
      if (hasReplied) return;
      hasReplied = true;
      onReply(text, endpoint, line.end.peer !== null);
    };
    line.reader.expectReply(args.map(String));
    line.waiting.push(answer);
    line.end.write(encodeRequest(args));
    this.sim.clock.after(TIMEOUT_MS, () => {
      if (!hasReplied) line.end.close();
    });
  }

  private open(endpoint: string): Connection {
    const address = parseAddress(endpoint) as Address;
    const end = this.sim.network.connect(this, address, {
      onUp: () => {},
      onBytes: (bytes) => {
        for (const answer of line.reader.read(Buffer.from(bytes))) line.waiting.shift()?.(answer);
      },
      onDown: () => {
        if (this.connections.get(endpoint) === line) this.connections.delete(endpoint);
        for (const answer of line.waiting.splice(0)) answer(null);
      },
    });
    const line: Connection = { end, reader: new CliReader(), waiting: [] };
    this.connections.set(endpoint, line);
    return line;
  }

  /** Closes all connections. */
  disconnect(): void {
    for (const { end } of [...this.connections.values()]) end.close();
  }
}

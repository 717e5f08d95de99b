/**
 * Follows the user's last request through the proxy, by watching the proxy's traffic. A request of the proxy belongs to
 * it if the command is the same and its first argument is one of the user's arguments.
 */
import { describeRequests, requestsIn } from '../packet/request-fields.js';
import { redirectionIn } from '../routing.js';
import type { Flight, Forward } from '../types.js';
import { Timeline } from './timeline.js';

export class Forwards {
  private readonly history = new Timeline<readonly Forward[]>([]);
  /** The words of the request, until it has a reply. */
  private words: readonly string[] = [];

  constructor(private readonly isProxy: (name: string) => boolean) {}

  at(atMs: number): readonly Forward[] {
    return this.history.at(atMs);
  }

  begin(atMs: number, line: string): void {
    this.words = line.trim().split(/\s+/);
    if (this.history.last.length > 0) this.history.put(atMs, []);
  }

  end(): void {
    this.words = [];
  }

  departed(flight: Flight, bytes: Uint8Array): void {
    if (this.words.length === 0) return;
    if (flight.look === 'request' && this.isProxy(flight.from)) this.sent(flight, bytes);
    if (flight.look === 'reply' && this.isProxy(flight.to)) this.replied(flight, bytes);
  }

  private sent({ to, leftAtMs }: Flight, bytes: Uint8Array): void {
    const [command, ...args] = this.words;
    const part = requestsIn(bytes)?.find(
      ([name, key]) => name?.text.toUpperCase() === command?.toUpperCase() && args.includes(key?.text ?? ''),
    );
    if (part === undefined) return;
    const others = this.history.last.filter(({ node }) => node !== to);
    this.history.put(leftAtMs, [...others, { node: to, request: describeRequests([part]), redirection: null }]);
  }

  private replied({ from, name, leftAtMs }: Flight, bytes: Uint8Array): void {
    if (name !== 'MOVED' && name !== 'ASK') return;
    const redirection = redirectionIn(`(error) ${Buffer.from(bytes.subarray(1))}`, from);
    this.history.put(
      leftAtMs,
      this.history.last.map((forward) => (forward.node === from ? { ...forward, redirection } : forward)),
    );
  }
}

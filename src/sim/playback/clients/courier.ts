/**
 * Sends requests over the simulated network and returns the replies as redis-cli prints them. It follows redirections
 * like `redis-cli -c`:
 *
 *   SET a 1 ──▶ 7001 ── MOVED 15495 …:7003 ──▶ 7003 ── ASK … ──▶ 7002, ASKING first ──▶ OK
 */
import { encodeRequest } from '../../../resp/reply-reader.js';
import type { Endpoint } from '../../simulation/endpoint.js';
import type { Party } from '../../simulation/network.js';
import type { Simulation } from '../../simulation/simulation.js';
import { CliReader } from '../hand/cli-reader.js';

/** Receives a reply as redis-cli prints it, or null if the connection closed or timed out. */
export type OnAnswer = (answer: string | null, place: string) => void;
type Words = readonly (string | Uint8Array)[];

const PATIENCE_MS = 3000;
const MAX_REDIRECTIONS = 16;

/** A connection and the callbacks of its pending requests. */
interface Line {
  readonly end: Endpoint;
  readonly reader: CliReader;
  readonly waiting: ((answer: string | null) => void)[];
}

export class Courier implements Party {
  readonly aheadMs = 0;
  readonly ends = new Set<Endpoint>();
  private readonly lines = new Map<string, Line>();

  constructor(
    private readonly sim: Simulation,
    readonly name: string,
    readonly address: string,
  ) {}

  deliver(run: () => void): void {
    run();
  }

  /** Sends a request to `host:port` and follows redirections. `onStep` gets every reply, `onReply` only the last. */
  follow(words: Words, place: string, onStep: OnAnswer, onAnswer: OnAnswer): void {
    let redirections = 0;
    const hear: OnAnswer = (answer, from) => {
      onStep(answer, from);
      const [kind, , there] = (answer ?? '').replace('(error) ', '').split(' ');
      const isRedirected =
        answer?.startsWith('(error) ') && (kind === 'MOVED' || kind === 'ASK') && there !== undefined;
      if (!isRedirected || ++redirections > MAX_REDIRECTIONS) return onAnswer(answer, from);
      if (kind === 'ASK') this.ask(['ASKING'], there, () => {});
      this.ask(words, there, hear);
    };
    this.ask(words, place, hear);
  }

  ask(words: Words, place: string, onAnswer: OnAnswer): void {
    const line = this.lines.get(place) ?? this.open(place);
    let isAnswered = false;
    const answer = (text: string | null): void => {
      if (isAnswered) return;
      isAnswered = true;
      onAnswer(text, place);
    };
    line.reader.asked(words.map(String));
    line.waiting.push(answer);
    line.end.write(encodeRequest(words));
    this.sim.clock.after(PATIENCE_MS, () => {
      if (!isAnswered) line.end.close();
    });
  }

  private open(place: string): Line {
    const colon = place.lastIndexOf(':');
    const address = { host: place.slice(0, colon), port: Number(place.slice(colon + 1)) };
    const end = this.sim.network.connect(this, address, {
      onUp: () => {},
      onBytes: (bytes) => {
        for (const answer of line.reader.read(Buffer.from(bytes))) line.waiting.shift()?.(answer);
      },
      onDown: () => {
        if (this.lines.get(place) === line) this.lines.delete(place);
        for (const answer of line.waiting.splice(0)) answer(null);
      },
    });
    const line: Line = { end, reader: new CliReader(), waiting: [] };
    this.lines.set(place, line);
    return line;
  }

  /** Closes all connections. */
  leave(): void {
    for (const { end } of [...this.lines.values()]) end.close();
  }
}

/**
 * The `Host` of an in-process node: real sockets and randomness, files in memory and a shared virtual clock.
 *
 * `stop` cancels the node's timers, links and pending callbacks. Between `pause` and `resume` they are deferred.
 */
import { randomBytes } from 'node:crypto';
import type {
  ByteLink,
  Files,
  Host,
  LinkEvents,
  LogLevel,
  ProcessInfo,
  StreamAddress,
  Timer,
} from '../../base/host.js';
import { displayText } from '../../base/text.js';
import type { RealHost } from '../../server/real-host.js';
import type { Tls } from '../../server/tls/tls.js';
import type { Time } from './time.js';

/** What a node gets from its server or cluster. */
export interface Surroundings {
  readonly machine: RealHost;
  readonly time: Time;
  /** Whether the node can reach a port under the current partitions and cuts. */
  reaches(port: number): boolean;
}

const LEVELS: readonly LogLevel[] = ['debug', 'verbose', 'notice', 'warning'];
/** The log keeps at least this many lines. */
const KEPT_LINES = 10_000;

/** A link that never connects. */
export const TO_NOBODY: ByteLink = {
  write: () => {},
  queuedBytes: () => 0,
  close: () => {},
  pauseReading: () => {},
  resumeReading: () => {},
  remoteHost: '',
  remotePort: 0,
  localHost: '',
  localPort: 0,
};

export class EmbeddedHost implements Host {
  loglevel: LogLevel = 'notice';
  readonly process: ProcessInfo;
  readonly log: { log(level: LogLevel, text: string): void };
  tls: Tls | null = null;
  private isOver = false;
  private isStill = false;
  /** Callbacks deferred during a pause, in order. A repeating timer appears once, however often it fired. */
  private readonly missed = new Set<() => void>();
  private readonly timers = new Set<Timer>();
  private readonly links = new Map<ByteLink, number>();

  constructor(
    private readonly around: Surroundings,
    readonly files: Files,
    readonly lines: string[],
  ) {
    this.process = { ...around.machine.process, runId: randomBytes(20).toString('hex') };
    this.log = {
      log: (level, text) => {
        if (LEVELS.indexOf(level) < LEVELS.indexOf(this.loglevel)) return;
        lines.push(`${level}: ${displayText(text)}`);
        if (lines.length > KEPT_LINES * 2) lines.splice(0, KEPT_LINES);
      },
    };
  }

  readonly random = (): number => this.around.machine.random();
  readonly luaModule = (): ReturnType<Host['luaModule']> => this.around.machine.luaModule();
  readonly monotonicMs = (): number => this.around.time.monotonicMs();
  readonly wallMs = (): number => this.around.time.wallMs();

  standStill(): void {
    this.isStill = true;
  }

  goOn(): void {
    this.isStill = false;
    for (const run of this.missed) {
      this.missed.delete(run);
      run();
    }
  }

  /** Runs the callback now, or on `resume` if the node is paused. Does nothing after `stop`. */
  whenAwake(run: () => void): void {
    if (this.isOver) return;
    if (this.isStill) this.missed.add(run);
    else run();
  }

  endOfTurn(run: () => void): void {
    setImmediate(() => this.whenAwake(() => run()));
  }

  after(ms: number, run: () => void): Timer {
    const ring = (): void => {
      this.timers.delete(timer);
      run();
    };
    const timer = this.around.time.after(ms, () => this.whenAwake(ring));
    return this.kept(timer, ring);
  }

  every(ms: number, run: () => void): Timer {
    const ring = (): void => run();
    return this.kept(
      this.around.time.every(ms, () => this.whenAwake(ring)),
      ring,
    );
  }

  private kept(timer: Timer, ring: () => void): Timer {
    this.timers.add(timer);
    return {
      cancel: () => {
        this.timers.delete(timer);
        this.missed.delete(ring);
        timer.cancel();
      },
    };
  }

  /** Defers a link's events while the node is paused. That includes `createEvents`, which announces the link. */
  heardAwake(meet: () => LinkEvents): LinkEvents {
    let events: LinkEvents | null = null;
    this.whenAwake(() => {
      events = meet();
    });
    return {
      onUp: () => this.whenAwake(() => events?.onUp()),
      onBytes: (lent) => {
        const bytes = this.isStill ? Buffer.from(lent) : lent;
        this.whenAwake(() => events?.onBytes(bytes));
      },
      onDown: (reason) => this.whenAwake(() => events?.onDown(reason)),
    };
  }

  connect(address: StreamAddress, events: LinkEvents): ByteLink {
    if (!this.around.reaches(address.port)) return this.lost(events);
    const heard = this.heardAwake(() => events);
    const onDown = (reason: string): void => {
      this.links.delete(link);
      heard.onDown(reason);
    };
    const link = this.around.machine.connect(address, { ...heard, onDown }, this.tls);
    link.unref();
    this.links.set(link, address.port);
    return link;
  }

  /** Returns a link that fails as if the host were unreachable. */
  private lost(events: LinkEvents): ByteLink {
    let isOpen = true;
    const close = (): void => {
      if (isOpen) this.endOfTurn(() => events.onDown('No route to host'));
      isOpen = false;
    };
    close();
    return { ...TO_NOBODY, close };
  }

  /** Closes the links that cross a new partition or cut. */
  networkChanged(): void {
    for (const [link, port] of this.links) if (!this.around.reaches(port)) link.close();
  }

  end(): void {
    this.isOver = true;
    for (const timer of this.timers) timer.cancel();
    for (const link of this.links.keys()) link.close();
    this.timers.clear();
    this.missed.clear();
  }
}

/**
 * The world of a node inside of another program: the machine's sockets and chance, files in memory, shared time.
 *
 * All that a node has begun ends with `end`: timers, links, what was to run at the end of a turn. Between `standStill`
 * and `goOn` none of it runs.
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

/** The world that servers of a program share. */
export interface Surroundings {
  readonly machine: RealHost;
  readonly time: Time;
  /** Whether the network lets a node reach a port. */
  reaches(port: number): boolean;
}

const LEVELS: readonly LogLevel[] = ['debug', 'verbose', 'notice', 'warning'];
/** Lines of the log that are kept at least. */
const KEPT_LINES = 10_000;

/** A link that never comes up. */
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
  /** Events that came up while the node stood still, in their order. A timer that rang many times is there once. */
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

  /** Runs it at once, or when the node goes on; never after its end. */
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

  /** The events of a link, for a node that may stand still: even that there is a link it learns when it goes on. */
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

  /** A link into a network that is cut. */
  private lost(events: LinkEvents): ByteLink {
    let isOpen = true;
    const close = (): void => {
      if (isOpen) this.endOfTurn(() => events.onDown('No route to host'));
      isOpen = false;
    };
    close();
    return { ...TO_NOBODY, close };
  }

  /** Ends the links that a cut network no longer carries. */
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

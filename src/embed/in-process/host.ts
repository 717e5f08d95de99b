/**
 * The `Host` of an in-process node: real sockets and randomness, files in memory and a shared virtual clock.
 *
 * `stop` cancels the node's timers, links and pending callbacks. Between `pause` and `resume` they are deferred.
 */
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
import { type NetworkView, NO_NETWORK } from '../../faults/network.js';
import { NodeNetwork } from '../../faults/node-network.js';
import { loadLibrary } from '../../server/libraries.js';
import { secureRandomBytes } from '../../server/random.js';
import type { RealHost } from '../../server/real-host.js';
import { realImmediate } from '../../server/real-timers.js';
import type { Tls } from '../../server/tls/tls.js';
import type { InputGate, RequestFilter } from './node.js';
import type { VirtualClock } from './virtual-clock.js';

/** The dependencies that a node receives from its server or cluster. */
export interface NodeContext {
  readonly realHost: RealHost;
  readonly clock: VirtualClock;
  /** True if the server uses no socket, so that clients reach it only through `connectInMemory`. */
  readonly isOffline?: boolean;
  /** Set while `explore` runs. It is here so that it outlasts a restart of the node. */
  requestFilter?: RequestFilter | undefined;
  /** Set while `explore` orders the actors of `together`. */
  inputGate?: InputGate | undefined;
}

const LEVELS: readonly LogLevel[] = ['debug', 'verbose', 'notice', 'warning'];
/** When the log is trimmed, at least this many lines are kept. */
const MIN_LOG_LINES = 10_000;

export class EmbeddedHost implements Host {
  loglevel: LogLevel | 'nothing' = 'notice';
  readonly process: ProcessInfo;
  readonly log: { log(level: LogLevel, text: string): void };
  readonly network: NodeNetwork;
  tls: Tls | null = null;
  onLog: (level: LogLevel, message: string) => void = () => {};
  isStopped = false;
  private isPaused = false;
  /**
   * The callbacks deferred during a pause, in order. A repeating timer is queued only once, no matter how often it
   * fires.
   */
  private readonly deferred = new Set<() => void>();
  private readonly timers = new Set<Timer>();
  private readonly links = new Set<ByteLink>();

  constructor(
    readonly context: NodeContext,
    readonly files: Files,
    readonly lines: string[],
    view: () => NetworkView = () => NO_NETWORK,
  ) {
    this.network = new NodeNetwork(this, view);
    this.process = { ...context.realHost.process, runId: secureRandomBytes(20).toString('hex') };
    this.log = {
      log: (level, text) => {
        if (this.loglevel === 'nothing' || LEVELS.indexOf(level) < LEVELS.indexOf(this.loglevel)) return;
        const message = displayText(text);
        lines.push(`${level}: ${message}`);
        this.onLog(level, message);
        if (lines.length > MIN_LOG_LINES * 2) lines.splice(0, MIN_LOG_LINES);
      },
    };
  }

  readonly random = (): number => this.context.realHost.random();
  readonly library = loadLibrary;
  readonly compileRegex = (pattern: string) => this.context.realHost.compileRegex(pattern);
  readonly luaModule = (): ReturnType<Host['luaModule']> => this.context.realHost.luaModule();
  readonly monotonicMs = (): number => this.context.clock.monotonicMs();
  readonly workMs = (): number => this.context.clock.workMs();
  readonly wallMs = (): number => this.context.clock.wallMs();

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    for (const run of this.deferred) {
      this.deferred.delete(run);
      run();
    }
  }

  /** Runs the callback now, or on `resume` if the node is paused. Does nothing after `stop`. */
  whenActive(run: () => void): void {
    if (this.isStopped) return;
    if (this.isPaused) this.deferred.add(run);
    else run();
  }

  endOfIteration(run: () => void): void {
    realImmediate(() => this.whenActive(() => run()));
  }

  after(ms: number, run: () => void): Timer {
    const fire = (): void => {
      this.timers.delete(timer);
      run();
    };
    const timer = this.context.clock.after(ms, () => this.whenActive(fire));
    return this.tracked(timer, fire);
  }

  every(ms: number, run: () => void): Timer {
    const fire = (): void => run();
    return this.tracked(
      this.context.clock.every(ms, () => this.whenActive(fire)),
      fire,
    );
  }

  private tracked(timer: Timer, fire: () => void): Timer {
    if (this.isStopped) timer.cancel();
    else this.timers.add(timer);
    return {
      cancel: () => {
        this.timers.delete(timer);
        this.deferred.delete(fire);
        timer.cancel();
      },
    };
  }

  /**
   * Defers a link's events while the node is paused. The call to `createEvents`, which tells the node about the link,
   * is deferred too.
   */
  deferWhilePaused(createEvents: () => LinkEvents): LinkEvents {
    let events: LinkEvents | null = null;
    this.whenActive(() => {
      events = createEvents();
    });
    return {
      onUp: () => this.whenActive(() => events?.onUp()),
      onBytes: (borrowed) => {
        const bytes = this.isPaused ? Buffer.from(borrowed) : borrowed;
        this.whenActive(() => events?.onBytes(bytes));
      },
      onDown: (reason) => this.whenActive(() => events?.onDown(reason)),
    };
  }

  connect(address: StreamAddress, events: LinkEvents): ByteLink {
    if (this.context.isOffline) return this.network.refusedLink(events);
    return this.network.connect(address, events, (delayed) => {
      const deferredEvents = this.deferWhilePaused(() => delayed);
      const onDown = (reason: string): void => {
        this.links.delete(link);
        deferredEvents.onDown(reason);
      };
      const link = this.context.realHost.openLink(address, { ...deferredEvents, onDown }, this.tls);
      link.unref();
      this.links.add(link);
      return link;
    });
  }

  stop(): void {
    this.isStopped = true;
    for (const timer of this.timers) timer.cancel();
    for (const link of this.links) link.close();
    this.tls?.stopReloads();
    this.timers.clear();
    this.deferred.clear();
  }
}

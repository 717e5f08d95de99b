/** One run of the test's function, as the nodes see it: counts the commands, and starts the fault at one of them. */
import type { Client } from '../node/client.js';
import type { Request } from '../resp/request.js';
import { realMonotonicMs } from '../server/real-timers.js';
import { within } from '../system/wait.js';
import { postpone } from '../faults/disturbed-node.js';
import type { InProcessNode, RequestFilter } from '../embed/in-process/node.js';
import { nextIteration } from '../embed/in-process/virtual-clock.js';
import { isApplicationCommand, lacksScript, recordOf, type SeenCommand } from './commands.js';
import { OpeningFinder } from './schedule/openings.js';

/** The work of a search grows with the square of this number. */
export const MAX_COMMANDS = 1000;

/** The request at which a fault is injected. */
export interface Site {
  readonly run: Run;
  readonly node: InProcessNode;
  readonly client: Client;
  readonly command: SeenCommand;
  /** Valid only during the call of `inject`. */
  readonly request: Request;
}

/** Where and when the first request of a run arrived, even if it was part of a handshake. */
export interface FirstRequest {
  readonly node: InProcessNode;
  readonly afterMs: number;
}

export interface Injector {
  /** The real time for which the fault goes on while the application runs. */
  readonly lastsMs?: number;
  appliesTo(command: SeenCommand): boolean;
  /** True if the case would outlast a long TTL that the run itself has set. */
  needsLongStall?(command: SeenCommand): boolean;
  /** Injects the case 0, which begins before the function. `firstRequest` comes from a run without faults. */
  injectAtStart?(run: Run, firstRequest: FirstRequest): void;
  /** Sets `run.isInjected` once the fault has happened. Returns false to keep the request from running now. */
  inject(site: Site): boolean;
}

export class Run {
  /** The first `maxCommands` commands. */
  readonly commands: SeenCommand[] = [];
  count = 0;
  /** True if a request was redirected before the fault. MULTI and EXEC may then have been counted twice. */
  hasRedirects = false;
  isInjected = false;
  /** The planned duration of the fault. */
  faultMs: number;
  /** How long the port stays closed from the start of the run. */
  refusesMs = 0;
  firstRequest: FirstRequest | null = null;
  /** The first command that arrived after the end of the run, because the function did not wait for it. */
  lateCommand: SeenCommand | null = null;
  /** The real time of the function's end, or of the latest request after that. */
  lastActiveAt = 0;
  longestLateGapMs = 0;
  /** Reverses the fault's change to the servers. If it is set, the clients get to recover before the next case. */
  undo: (() => Promise<void>) | null = null;
  onEnd: () => void = () => {};
  private readonly beganAt = realMonotonicMs();
  /** Set once the function counts as crashed. Takes all of its further commands. */
  afterCrash: ((node: InProcessNode, client: Client) => false) | null = null;
  private readonly openings = new OpeningFinder();
  private isOver = false;
  private onFunctionEnd: () => void = () => {};
  private readonly functionEnded = new Promise<void>((resolve) => (this.onFunctionEnd = resolve));
  private lastingFault: Promise<void> | null = null;
  private site: Site | null = null;
  private changes: Promise<void> = Promise.resolve();
  private pendingChanges = 0;
  private changesMs = 0;
  private readonly inHandshake = new WeakSet<Client>();
  private readonly postponed = new Map<Client, InProcessNode>();
  /** The client that `resume` is serving, and what to do before its first request, which is already counted. */
  private resumed: { readonly client: Client; before: (() => void) | null } | null = null;

  constructor(
    private readonly fault: { readonly at: number; readonly injector: Injector } | null,
    /** Waits for the commands that the function has left behind. */
    private readonly untilQuiet: (run: Run) => Promise<void> = async () => {},
    private readonly maxCommands = MAX_COMMANDS,
  ) {
    this.faultMs = fault?.injector.lastsMs ?? 0;
  }

  readonly filter: RequestFilter = (node, request, client) => {
    this.firstRequest ??= { node, afterMs: realMonotonicMs() - this.beganAt };
    if (!isApplicationCommand(node, request, client)) {
      this.inHandshake.add(client);
      return true;
    }
    if (this.afterCrash !== null) return this.afterCrash(node, client);
    if (this.isOver) {
      this.lateCommand ??= recordOf(node, request, client);
      this.longestLateGapMs = Math.max(this.longestLateGapMs, realMonotonicMs() - this.lastActiveAt);
      this.lastActiveAt = realMonotonicMs();
      return true;
    }
    // Whether a handshake shares a packet with a command depends on the previous case, so no fault takes its replies.
    if (this.inHandshake.delete(client)) node.replyQueue.sendNow(client);
    const resumed = this.resumed?.client === client ? this.resumed : null;
    if (resumed?.before) {
      resumed.before();
      resumed.before = null;
      return true;
    }
    if (this.pendingChanges > 0 && resumed === null) return this.postpone({ node, client });
    const isRedirected = node.redirects(request, client);
    this.hasRedirects ||= isRedirected && (this.fault === null || this.count < this.fault.at);
    if (isRedirected || lacksScript(node, request, client) || ++this.count > this.maxCommands) return true;
    const command = recordOf(node, request, client);
    command.openings = this.openings.before(command, node, client);
    this.commands.push(command);
    if (this.count !== this.fault?.at || !this.fault.injector.appliesTo(command)) return true;
    this.site = { run: this, node, client, command, request };
    return this.fault.injector.inject(this.site);
  };

  /** True if the fault closed a connection, and the function ended without sending the command again. */
  get hasAbandonedCommand(): boolean {
    if (!this.site?.client.gone) return false;
    const { name, key } = this.site.command;
    return !this.commands.slice(this.fault?.at).some((each) => each.name === name && String(each.key) === String(key));
  }

  /** Keeps the current request waiting until `resume`, or until the changes are done. */
  postpone({ node, client }: Pick<Site, 'node' | 'client'>): false {
    postpone(client);
    this.postponed.set(client, node);
    return false;
  }

  /** Runs the postponed request of a fault, and the rest of its pipeline. */
  resume({ node, client }: Site, before: () => void = () => {}): void {
    this.postponed.delete(client);
    this.resumed = { client, before };
    node.blocking.resumeClients([client]);
    this.resumed = null;
  }

  /**
   * Changes the cluster while all commands of the application wait. The outcome therefore does not depend on the speed
   * of the machine, or on how many retries fit into the change. `done` is called even if the run is already over.
   */
  change(work: () => Promise<void>, done: () => void = () => {}): void {
    if (this.isOver) return done();
    this.pendingChanges++;
    const beganAt = realMonotonicMs();
    this.changes = this.changes
      .then(nextIteration)
      .then(work)
      .finally(() => {
        this.changesMs += realMonotonicMs() - beganAt;
        done();
        if (--this.pendingChanges > 0) return;
        for (const [client, node] of [...this.postponed]) {
          this.postponed.delete(client);
          node.host.whenActive(() => node.blocking.resumeClients([client]));
        }
      });
    this.changes.catch(() => {}); // `end` reports it
  }

  /** Takes the promise of a fault that goes on while the application runs. */
  beginLasting(fault: Promise<void>): void {
    this.isInjected = true;
    this.lastingFault = fault;
    fault.catch(() => {}); // `end` reports it
  }

  changeAndWait(work: () => Promise<void>): Promise<void> {
    this.change(work);
    return this.changes;
  }

  /** Lets the application run for `ms` of real time, or until the function ends. Its time limit grows accordingly. */
  async elapse(ms: number): Promise<void> {
    const beganAt = realMonotonicMs();
    await within(ms, this.functionEnded);
    this.changesMs += realMonotonicMs() - beganAt;
  }

  /** Waits for the changes in progress, and returns the real time of all changes. */
  async waitedMs(): Promise<number> {
    do await Promise.all([this.changes, this.lastingFault]);
    while (this.pendingChanges > 0);
    return this.changesMs;
  }

  async end(): Promise<void> {
    this.onFunctionEnd();
    await this.waitedMs().finally(() => (this.isOver = true));
    this.onEnd();
    this.lastActiveAt = realMonotonicMs();
    await this.untilQuiet(this);
  }
}

/**
 * A node with fault injection for commands: the next calls of a command fail, their replies are delayed, or the
 * connection closes or goes silent.
 *
 * The command's handler is replaced until its faults are used up. The usual checks before a command therefore still
 * run, and other commands are not slowed down. A lost request or reply is a fault of the network, so it applies when
 * the request arrives, even if a transaction only queues the command. So does an error with which a server refuses a
 * command: it makes EXEC abort.
 *
 * HOT path: `received` and `execute`, for every node of `sextet up`.
 */
import { Glob } from '../base/glob.js';
import type { Host } from '../base/host.js';
import type { Handler } from '../commands/handler.js';
import { findKeys, hasKeys, KeyPositions } from '../commands/keys.js';
import { FLAG } from '../commands/row.js';
import type { Command, CommandGroup } from '../commands/table.js';
import type { Client } from '../node/client.js';
import type { Config } from '../node/config/config.js';
import type { Connection } from '../node/connections/base-client.js';
import { Node } from '../node/node.js';
import type { Request } from '../resp/request.js';
import type { Disturbance, DisturbedCommand } from './actions.js';
import { DelayedConnection, type Delivery } from './delayed-connection.js';
import type { NodeNetwork, Receiver } from './node-network.js';
import type { Opener } from './openers.js';

interface Fault extends Disturbance {
  readonly given: DisturbedCommand;
  /** Null stands for every command that has keys. */
  readonly command: Command | null;
  readonly keyPattern: Glob | null;
  readonly isRefusal: boolean;
  callsLeft: number;
  skipsLeft: number;
}

/**
 * The commands that work during an outage. A test in another language has only the server's port, so it must be able to
 * log in and end the outage.
 */
const DURING_OUTAGE = /^(sextet\|.*|auth|hello|select|client\|set(name|info))$/;

/** Only other nodes send these, so a disturbance that names one is meant for them. */
const OF_NODES = /^(psync|sync|replconf|restore-asking)$/;

/** The errors of the checks before a command (Redis: processCommand). All others arise while it runs. */
const REFUSAL = new RegExp(
  '^-?(ASK|BUSY|CLUSTERDOWN|CROSSSLOT|LOADING|MASTERDOWN|MISCONF|MOVED|' +
    'NOAUTH|NOPERM|NOREPLICAS|OOM|READONLY|REDIRECT|TRYAGAIN)\\b',
);

export class DisturbedNode extends Node {
  /** Called when a disturbance has been used up. */
  onUsedUp: () => void = () => {};
  /** The newest fault comes first, and takes precedence. */
  private faults: Fault[] = [];
  private drops: Fault[] = [];
  /** The clients whose last request has run. Their connections close once it has a reply. */
  private readonly ending = new Set<Client>();
  /** The clients whose request has passed the faults and was then postponed by a pause. */
  private readonly admitted = new Set<Client>();
  /** The clients whose requests and replies are discarded. */
  private readonly silenced = new Set<Client>();
  hasOutage = false;
  private readonly keyPositions = new KeyPositions();

  private readonly receiver: Receiver<Client> = {
    readBuffer: this.requestHandler.readBuffer,
    received: (client, length) => this.arrived(client, length),
  };

  constructor(
    host: Host,
    config: Config,
    readonly network: NodeNetwork,
    extraGroups: readonly CommandGroup[] = [],
  ) {
    super(host, config, extraGroups);
    network.clients = () => this.clients.all.values();
  }

  override accept(link: Connection): Client | null {
    return super.accept(this.network.wrap(link));
  }

  override received(client: Client, length: number): void {
    this.network.received(this.receiver, client, length);
  }

  /** Like `received`, once the bytes have passed the network. */
  protected arrived(client: Client, length: number): void {
    super.received(client, length);
  }

  override ended(client: Client): void {
    this.network.afterInput(client, () => super.ended(client));
  }

  override disconnected(client: Client): void {
    this.network.afterInput(client, () => {
      this.network.forget(client);
      super.disconnected(client);
    });
  }

  override gone(client: Client): void {
    this.ending.delete(client);
    this.admitted.delete(client);
    this.silenced.delete(client);
    super.gone(client);
  }

  override execute(request: Request, client: Client): void {
    if (!this.hasFilter && this.faults.length + this.ending.size + this.admitted.size + this.silenced.size === 0)
      return super.execute(request, client);
    if (!this.admitted.delete(client) && (!this.admits(request, client) || this.refusesInMulti(request, client)))
      return;
    super.execute(request, client);
    if (client.postponed) this.admitted.add(client);
  }

  protected get hasFilter(): boolean {
    return false;
  }

  /** Returns false to keep a request of an application from running. */
  protected filter(_request: Request, _client: Client): boolean {
    return true;
  }

  private admits(request: Request, client: Client): boolean {
    if (this.silenced.has(client)) return false;
    if (this.ending.has(client)) {
      postpone(client);
      return false;
    }
    if (isApplication(client) && !this.filter(request, client)) return false;
    const command = this.table.commands[request.command];
    if (command === undefined || !isDisturbable(client, command) || client.isReplica) return true;
    if (this.drops.length === 0 || this.redirects(request, client)) return true;
    const fault = this.takeFault(this.drops, command, request);
    if (fault === undefined) return true;
    if (fault.drop === 'reply' && !this.mayBlock(request, client)) this.loseEarlierReplies();
    if (fault.delayMs) {
      this.replyQueue.sendNow(client);
      linkOf(client).delay(fault.delayMs);
    }
    linkOf(client).resets = fault.reset === true;
    const delivery = fault.drop === 'mid-reply' ? 'half' : 'discard';
    if (fault.silence) this.silence(client, delivery);
    else if (fault.drop === 'request') this.endBeforeRequest(client);
    else this.endAtReply(client, delivery);
    return fault.drop !== 'request';
  }

  /** Replies with an injected refusal instead of queuing the request. */
  private refusesInMulti(request: Request, client: Client): boolean {
    if (client.transaction === null || !isDisturbable(client, null) || client.fromPrimary) return false;
    const refusals = this.faults.filter(({ isRefusal }) => isRefusal);
    if (refusals.length === 0 || !this.isWellFormed(request) || this.redirects(request, client)) return false;
    const command = this.table.commands[request.command]!;
    const fault = command.name === 'exec' ? undefined : this.takeFault(refusals, command, request);
    if (fault?.error === undefined) return false;
    if (fault.delayMs) linkOf(client).delay(fault.delayMs);
    this.dispatcher.refuse(request, client, fault.error);
    return true;
  }

  /** True if the request would get a reply that tells a cluster client to try again. */
  redirects(request: Request, client: Client): boolean {
    if (!this.isWellFormed(request)) return false;
    return /^(MOVED|ASK|TRYAGAIN|CLUSTERDOWN) /.test(this.checks.redirect(request, request.command, client) ?? '');
  }

  mayBlock(request: Request, client: Client): boolean {
    if (client.transaction !== null || !this.isWellFormed(request)) return false;
    return (this.table.flags[request.command]! & FLAG.BLOCKING) !== 0;
  }

  /**
   * Unless a command blocks, a server sends the replies to a pipeline in one packet, so they are lost together. This
   * matters because ioredis resends a transaction only if it got none of them.
   */
  loseEarlierReplies(): void {
    this.requestHandler.dropReplies();
  }

  /** Closes the connection after the earlier replies. The caller must not run the current request. */
  endBeforeRequest(client: Client): void {
    linkOf(client).endSilently();
    client.closeAfterReply();
  }

  /**
   * Makes the request that is about to run the last one of its connection. Earlier replies are delivered. `onReply` is
   * called when the request's own reply is about to be written, which for a blocking command can be much later.
   */
  endAtReply(client: Client, reply: Delivery, onReply: () => void = () => {}): void {
    let hasReply = false;
    const end = (): void => {
      if (hasReply) return;
      hasReply = true;
      onReply();
      this.host.endOfIteration(() => client.gone || this.close(client));
    };
    this.replyQueue.sendNow(client);
    this.ending.add(client);
    linkOf(client).endSilently();
    linkOf(client).intercept(client.heldBytes, () => {
      if (client.waiter !== null) return 'send'; // a push message to a client that is still blocked
      const isRest = hasReply && reply === 'half';
      end();
      return isRest ? 'discard' : reply;
    });
    if (client.replies !== 'on') end();
  }

  /** Cancels `endAtReply` for a client that is still blocked. */
  cancelEnd(client: Client): void {
    if (this.ending.delete(client)) linkOf(client).stopIntercepting();
  }

  /** Keeps the connection open, but lets nothing pass after the earlier replies, like a firewall that has lost it. */
  silence(client: Client, first: Delivery = 'discard'): void {
    let writes = 0;
    this.replyQueue.sendNow(client);
    this.silenced.add(client);
    linkOf(client).endSilently();
    linkOf(client).intercept(client.heldBytes, () => (writes++ === 0 ? first : 'discard'));
  }

  /** A silent connection cannot resume, because its client would match later replies with the lost requests. */
  closeSilenced(): void {
    for (const client of this.silenced) this.drop(client);
  }

  get applications(): Client[] {
    return [...this.clients.all.values()].filter(isApplication);
  }

  get disturbed(): DisturbedCommand[] {
    return this.faults.map(({ given }) => given);
  }

  /** Returns why the command cannot be disturbed, or null. */
  disturb(name: string, disturbance: Disturbance): string | null {
    const { key, times = 1, skip = 0 } = disturbance;
    const command = name === '*' ? null : this.table.byName(Buffer.from(name.replace(' ', '|')));
    if (command === null && name !== '*') return `Cannot disturb unknown command '${name}'`;
    if (command !== null && key !== undefined && !hasKeys(command))
      return `Cannot disturb '${name}' by key, because the command has no keys`;
    const keyPattern = key === undefined ? null : new Glob(Buffer.from(key));
    const others = this.faults.filter((fault) => fault.command !== command || fault.key !== key);
    const isRefusal = REFUSAL.test(disturbance.error ?? '');
    const given = { command: name, disturbance };
    const fault = { ...disturbance, given, command, keyPattern, isRefusal, callsLeft: times, skipsLeft: skip };
    if (fault.silence || fault.reset) fault.drop ??= 'request';
    this.setFaults([fault, ...others]);
    return null;
  }

  /** Returns the number of connections that it has closed. A monitor stays, because a test reads it. */
  dropApplications(): number {
    const clients = this.applications.filter((client) => !client.monitor && !client.closing);
    for (const client of clients) this.drop(client);
    return clients.filter(({ gone }) => gone).length;
  }

  setOutage(hasOutage: boolean): void {
    this.hasOutage = hasOutage;
    this.setFaults(this.faults);
    if (!hasOutage) return;
    for (const client of [...this.clients.all.values()]) if (isHitByOutage(client)) this.drop(client);
  }

  clearDisturbances(): void {
    this.closeSilenced();
    if (this.hasOutage) this.setOutage(false);
    if (this.faults.length > 0) this.setFaults([]);
  }

  private setFaults(faults: Fault[]): void {
    this.faults = faults;
    this.drops = faults.filter(({ drop }) => drop !== undefined);
    for (const command of this.table.commands) {
      const own = faults.filter((fault) => fault.drop === undefined && appliesTo(fault, command));
      const run = own.length === 0 ? this.handlerOf(command) : this.disturbedHandler(command, own);
      this.table.handlers[command.id] = this.hasOutage && !DURING_OUTAGE.test(command.name) ? disconnecting(run) : run;
    }
  }

  private handlerOf(command: Command<Handler>): Handler {
    return this.service?.handlerOf(command) ?? command.run;
  }

  private disturbedHandler(command: Command<Handler>, faults: readonly Fault[]): Handler {
    const run = this.handlerOf(command);
    const isExec = command.name === 'exec';
    // `refusesInMulti` has counted the commands of a transaction, and a suspended EXEC was counted when it began.
    const uncounted = faults.filter(({ isRefusal }) => !isRefusal && !isExec);
    return (request, reply, db, session) => {
      const { inExec, transaction } = session as Client;
      const candidates = inExec || (transaction !== null && !isExec) ? uncounted : faults;
      const fault = isDisturbable(session as Client, command)
        ? this.takeFault(candidates, command, request)
        : undefined;
      if (fault === undefined) return run(request, reply, db, session);
      if (fault.delayMs) linkOf(session as Client).delay(fault.delayMs);
      if (fault.error === undefined) return run(request, reply, db, session);
      reply.error(fault.error);
      if (isExec) session.discardTransaction();
    };
  }

  /** Counts a call. A fault that skips it leaves it to the older faults. */
  private takeFault(faults: readonly Fault[], command: Command, request: Request): Fault | undefined {
    for (const fault of faults) {
      const { keyPattern } = fault;
      if (!appliesTo(fault, command)) continue;
      if (keyPattern !== null && !this.keysOf(request).some((key) => keyPattern.matches(key))) continue;
      if (fault.skipsLeft-- > 0) continue;
      if (--fault.callsLeft > 0) return fault;
      this.setFaults(this.faults.filter((each) => each !== fault));
      this.onUsedUp();
      return fault;
    }
    return undefined;
  }

  /** The keys are valid as long as the request is. */
  keysOf(request: Request): Uint8Array[] {
    if (!this.isWellFormed(request)) return [];
    const count = Math.max(0, findKeys(this.table.commands[request.command]!, request, this.keyPositions));
    return Array.from(this.keyPositions.at.subarray(0, count), (i) => request.bytes(i));
  }

  isWellFormed({ command, argc }: Request): boolean {
    const arity = this.table.commands[command]?.arity;
    return arity !== undefined && (arity > 0 ? argc === arity : argc >= -arity);
  }
}

/** Leaves the current request in the client's parser, as a pause does. `Blocking.resumeClients` runs it. */
export function postpone(client: Client): void {
  client.waiting = client.postponed = true;
}

/** The connection of a client to which faults apply. */
export function linkOf(client: Client): DelayedConnection {
  return client.link as DelayedConnection;
}

/** Scripts, the AOF and the link to the primary have no opener. A connection without input counts as an application. */
function openerOf({ link }: Client): Opener | null {
  return link instanceof DelayedConnection ? (link.opener ?? 'application') : null;
}

/** A real server sends no mark, so its link stops being an application only when it has become a replica. */
export function isApplication(client: Client): boolean {
  return openerOf(client) === 'application' && !client.isReplica;
}

function isHitByOutage(client: Client): boolean {
  return isApplication(client) || openerOf(client) === 'sentinel';
}

function isDisturbable(client: Client, command: Command | null): boolean {
  const opener = openerOf(client);
  return opener === 'application' || opener === 'api' || (opener === 'node' && OF_NODES.test(command?.name ?? ''));
}

function disconnecting(run: Handler): Handler {
  return (request, reply, db, session) =>
    isHitByOutage(session as Client) ? session.closeAfterReply() : run(request, reply, db, session);
}

/** A fault for a container command, such as CONFIG, applies to all of its subcommands. */
function appliesTo(fault: Fault, command: Command): boolean {
  if (fault.command === null) return hasKeys(command) && !OF_NODES.test(command.name);
  return fault.command === command || fault.command === command.container;
}

/**
 * Holds the requests of the application in front of the nodes, and their output behind them.
 *
 *   socket ─▶ queue of parcels ─run─▶ request filter ─▶ node ─▶ held output ─deliver─▶ socket
 *
 * A parcel is one command, together with the requests before it that are not steps: handshakes, MULTI and the commands
 * that MULTI queues. To the node, all of this looks like a slow network.
 */
import { latin1Of } from '../../base/bytes.js';
import type { Client } from '../../node/client.js';
import { COMMAND, PROTOCOL_ERROR, RequestParser } from '../../resp/reader.js';
import { encodeRequest } from '../../resp/reply-reader.js';
import type { Request } from '../../resp/request.js';
import { feed } from '../../embed/in-process/direct-client.js';
import { isApplication, linkOf } from '../../faults/disturbed-node.js';
import type { InProcessNode, InputGate } from '../../embed/in-process/node.js';
import type { Link } from '../../embed/relay/link.js';
import type { Relay } from '../../embed/relay/relays.js';
import { isApplicationCommand, lacksScript, recordOf, type SeenCommand } from '../commands.js';
import type { KeyRef } from './keys.js';
import { showOutput } from './output.js';
import { RelayedConnection } from './relayed.js';
import type { Event } from './scheduler.js';

export const CRASHED = 'ERR explore() has made this caller crash';
const PARSER_BYTES = 1024;

export interface Command extends SeenCommand {
  readonly refs: readonly KeyRef[];
  /** The text of a relayed request, without the abbreviations of the diagram. */
  readonly statement?: string;
}

interface Parcel {
  readonly requests: Buffer[];
  /** One command, or those of a transaction. Empty if the parcel passes as soon as it is the first. */
  readonly commands: readonly Command[];
}

/** A connection to Redis, or through a relay. */
export interface HeldConnection {
  readonly nextCommands: readonly Command[];
  readonly heldCount: number;
  run(holdsReply: boolean): void;
  /** Sends the held output, and returns it as a short text. */
  deliver(): string;
  refuse(): void;
  rollBack?(): void;
}

export class Gate implements InputGate {
  private readonly byClient = new Map<Client, GatedConnection>();
  private readonly byId = new Map<number, HeldConnection>();
  private readonly relayed = new Set<RelayedConnection>();
  private relays: readonly Relay[] = [];
  private holdsRelays = false;
  private lastId = 0;

  /** `report` is called with null for traffic that is not a step. */
  constructor(private readonly report: (event: Event | null) => void) {}

  takes(node: InProcessNode, client: Client, length: number): boolean {
    let connection = this.byClient.get(client);
    if (connection?.isFeeding || client.gone || client.migration !== null || client.peerChannel !== null) return false;
    if (connection === undefined) {
      if (client.parser?.idle === false) return false; // the node has the start of this request
      connection = this.add(node, client);
    }
    connection.receive(length);
    return true;
  }

  private add(node: InProcessNode, client: Client): GatedConnection {
    const connection = new GatedConnection(++this.lastId, node, client, this.report);
    this.byClient.set(client, connection);
    this.byId.set(connection.id, connection);
    return connection;
  }

  /** Takes the connections that can get output without a further request: those of workers and subscribers. */
  takeListeners(node: InProcessNode): void {
    for (const client of node.clients.all.values()) {
      const isListening = client.waiter !== null || client.isSubscribed;
      if (isListening && isApplication(client) && !this.byClient.has(client) && client.parser?.idle !== false)
        this.add(node, client);
    }
  }

  takeRelays(relays: readonly Relay[]): void {
    this.relays = relays;
    this.holdsRelays = true;
    for (const relay of relays) {
      relay.onLink = (link: Link): void => {
        const connection = new RelayedConnection(++this.lastId, relay, link, this.relayed, this.report);
        this.relayed.add(connection);
        this.byId.set(connection.id, connection);
      };
      for (const link of relay.links) if (link.holder === null) relay.onLink(link);
    }
  }

  /** Before the actors start, true if there is a relay or a worker. */
  get hasOtherParties(): boolean {
    return this.relays.length > 0 || this.byClient.size > 0;
  }

  get relayUse(): { name: string; isUsed: boolean }[] {
    const used = [...this.byId.values()].filter((it) => it instanceof RelayedConnection).filter((it) => it.isUsed);
    return this.relays.map((relay) => ({
      name: relay.name,
      isUsed: used.some((it) => it.relay === relay),
    }));
  }

  get awaitsService(): boolean {
    return [...this.relayed].some(({ isAwaited }) => isAwaited);
  }

  /** The relayed services that the actors have used. */
  get services(): { name: string; isOrdered: boolean }[] {
    return [...this.byId.values()].flatMap((it) => {
      if (!(it instanceof RelayedConnection && it.isUsed)) return [];
      const { name } = it.link.protocol!;
      const isOrdered = name !== 'unreadable';
      return { name: isOrdered && name !== 'unknown' ? name : it.relay.name, isOrdered };
    });
  }

  takesEnd(client: Client): boolean {
    return this.byClient.get(client)?.deferEnd() === true;
  }

  connection(id: number): HeldConnection {
    return this.byId.get(id)!;
  }

  /** Reports the commands that have completed late, and the connections that have closed. */
  poll(): void {
    for (const [client, connection] of this.byClient) if (!connection.poll()) this.byClient.delete(client);
    for (const connection of this.relayed) if (!connection.poll()) this.relayed.delete(connection);
  }

  /** Lets everything pass that is still held. */
  open(): void {
    if (this.holdsRelays) for (const relay of this.relays) relay.onLink = null;
    this.holdsRelays = false;
    for (const connection of [...this.byClient.values(), ...this.relayed]) connection.open();
    this.relayed.clear();
    this.byClient.clear();
  }
}

class GatedConnection implements HeldConnection {
  isFeeding = false;
  private readonly parser: RequestParser;
  private readonly queue: Parcel[] = [];
  /** The commands since MULTI. */
  private transaction: Command[] | null;
  /** Set from `run` until the reply, with the node's count of changes before the command. */
  private running: { readonly dirty: number; readonly query: string } | null = null;
  private isBlocked: boolean;
  private hasEnded = false;
  private output: Buffer[] = [];
  private releaseOutput: (() => void) | null = null;

  constructor(
    readonly id: number,
    private readonly node: InProcessNode,
    private readonly client: Client,
    private readonly report: (event: Event | null) => void,
  ) {
    this.parser = new RequestParser(Buffer.alloc(PARSER_BYTES), node.config);
    this.isBlocked = client.waiter !== null;
    this.transaction = client.transaction && [];
    linkOf(client).onWrite = (bytes) => this.onWrite(bytes);
  }

  get nextCommands(): readonly Command[] {
    return this.queue[0]?.commands ?? [];
  }

  get heldCount(): number {
    return this.queue.length;
  }

  receive(length: number): void {
    const { node, parser, queue } = this;
    const countBefore = queue.length;
    let requests: Buffer[] = [];
    let last: Command | null = null;
    if (!parser.append(node.requestHandler.readBuffer, length)) return node.drop(this.client);
    do {
      const count = parser.batch();
      for (const request of parser.reqs.slice(0, count)) {
        request.command = node.table.find(request);
        requests.push(encodeRequest(Array.from({ length: request.argc }, (_, i) => request.bytes(i))));
        last = this.describe(request);
        const commands = this.stepOf(request, last);
        if (commands === null) continue;
        this.hold({ requests, commands }, request.argc > 1 ? latin1Of(request.bytes(1), 0, request.len[1]!) : '');
        requests = [];
      }
    } while (parser.status === COMMAND);
    if (parser.status === PROTOCOL_ERROR) requests.push(this.takeUnparsed());
    // The scheduler must know that the sender of a PING or QUIT waits for the requests of another actor.
    if (last !== null && countBefore > 0 && queue.length === countBefore) this.hold({ requests, commands: [last] }, '');
    else if (requests.length > 0) queue.push({ requests, commands: [] });
    this.pump();
    this.report(null);
  }

  private describe(request: Request): Command {
    const { node, client } = this;
    const seen = recordOf(node, request, client);
    const keys = seen.name === 'exec' ? [] : seen.keys; // the queued commands have their own
    return Object.assign(seen, { refs: keys.map((name) => ({ node, database: client.database, name })) });
  }

  /** Returns the commands that run with this request, or null if it is not a step. */
  private stepOf(request: Request, command: Command): Command[] | null {
    const { node, client, transaction } = this;
    if (command.name === 'multi') this.transaction ??= [];
    else if (['exec', 'discard', 'reset'].includes(command.name)) this.transaction = null;
    this.transaction?.push(command);
    if (this.transaction !== null || ['discard', 'unwatch'].includes(command.name)) return null;
    if (!isApplicationCommand(node, request, client)) return null;
    if (transaction !== null) return [...transaction, command];
    const isRetried = node.redirects(request, client) || lacksScript(node, request, client);
    return isRetried && this.queue.length === 0 ? null : [command];
  }

  private hold(parcel: Parcel, firstArgument: string): void {
    const signature = [firstArgument, ...parcel.commands.map(({ name, key }) => `${name} ${key}`)].join();
    this.queue.push(parcel);
    this.report({ kind: 'request', connection: this.id, signature });
  }

  private takeUnparsed(): Buffer {
    const { buffered, pendingBytes } = this.parser;
    const rest = Buffer.from(buffered.subarray(buffered.length - pendingBytes));
    this.parser.reset();
    return rest;
  }

  run(holdsReply: boolean): void {
    if (holdsReply) this.holdOutput();
    this.output = [];
    const query = this.nextCommands
      .map(({ name, text, mayWrite }) => (mayWrite || /^(eval|fcall)/.test(name) ? '' : text))
      .join();
    this.running = { dirty: this.node.engine.dirty, query };
    this.feed(this.queue.shift()!.requests);
    this.poll();
  }

  refuse(): void {
    const { node, client } = this;
    this.feed(this.queue.shift()!.requests.slice(0, -1));
    client.discardTransaction();
    node.replyToBlocked(client, (reply) => reply.error(CRASHED));
    this.pump();
  }

  deliver(): string {
    const text = showOutput(this.output.splice(0));
    this.releaseOutput?.();
    this.releaseOutput = null;
    return text;
  }

  deferEnd(): boolean {
    this.hasEnded = this.queue.length > 0 && !this.isBlocked;
    return this.hasEnded;
  }

  /** Returns false once the connection has closed. */
  poll(): boolean {
    const { client, running, id: connection } = this;
    if (running !== null && !client.waiting && client.heldBytes === 0) {
      this.node.replyQueue.sendAll();
      this.running = null;
      const hasWritten = this.node.engine.dirty !== running.dirty;
      this.report({ kind: 'replied', connection, query: running.query, reply: showOutput(this.output), hasWritten });
    } else if (running !== null && client.waiter !== null) {
      this.deliver();
      this.running = null;
      this.isBlocked = true;
      this.report({ kind: 'blocked', connection });
    }
    this.pump();
    if (!client.gone && !this.node.host.isStopped) return true;
    this.deliver();
    this.report({ kind: 'closed', connection });
    return false;
  }

  open(): void {
    linkOf(this.client).onWrite = null;
    this.deliver();
    this.running = null;
    this.feed([...this.queue.splice(0).flatMap(({ requests }) => requests), this.takeUnparsed()]);
    this.pump();
  }

  private pump(): void {
    if (this.running !== null) return;
    while (this.queue[0]?.commands.length === 0) this.feed(this.queue.shift()!.requests);
    if (this.hasEnded && (this.queue.length === 0 || this.isBlocked)) this.node.ended(this.client);
  }

  private feed(requests: Buffer[]): void {
    if (this.node.host.isStopped) return;
    this.isFeeding = true;
    try {
      feed(this.node, this.client, Buffer.concat(requests));
      this.node.replyQueue.sendAll();
    } finally {
      this.isFeeding = false;
    }
  }

  private holdOutput(): void {
    this.releaseOutput ??= linkOf(this.client).hold();
  }

  /** Output that another actor has caused is held, because it would make two actors run at once. */
  private onWrite(bytes: Buffer): void {
    const { client } = this;
    if (this.running !== null) return void this.output.push(Buffer.from(bytes));
    if (this.isFeeding || client.waiter !== null || !(this.isBlocked || client.isSubscribed)) return;
    this.isBlocked = false;
    this.output.push(Buffer.from(bytes));
    this.holdOutput();
    this.report({ kind: 'output', connection: this.id, isMessage: client.isSubscribed });
  }
}

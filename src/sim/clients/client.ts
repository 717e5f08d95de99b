/**
 * A simulated cluster client. It caches the owner of each slot, follows MOVED and ASK, retries while the cluster is
 * down, and times out when no reply arrives.
 *
 *   think time ──▶ pick a command ──▶ send to the owner ──▶ reply ──▶ think time
 *                                          ▲   │ MOVED, ASK: follow the redirect
 *                                          └───┘ CLUSTERDOWN, TRYAGAIN, LOADING …: retry after a delay
 *   timeout or disconnect ──▶ the result of a write is unknown, so its key is not written again
 */
import { type Address, formatAddress, parseAddress } from '../../parsers/address.js';
import { parseRedirect } from '../../parsers/redirect.js';
import { Random } from '../random.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import type { Endpoint } from '../simulation/endpoint.js';
import type { Party } from '../simulation/network.js';
import type { Simulation } from '../simulation/simulation.js';
import { type Key, type KeyKind, type Ledger, TAGS, type Write } from './ledger.js';
import { SimConnection } from './connection.js';
import { FORMATS, MAX_FILTER_ITEMS } from './values.js';

const THINK_MS = [10, 120] as const;
const RETRY_MS = [20, 150] as const;
const TIMEOUT_MS = [400, 1500] as const;
const WAIT_MS = 300;
const KEYS = 12;
const MAX_TRIES = 40;

export interface ClientOptions {
  readonly kinds: readonly KeyKind[];
  /** The number of replicas to pass to WAIT. With 0, the client never sends WAIT. */
  readonly waitFor: number;
  /** The number of tools that follow each primary. WAIT counts them, but they cannot be promoted. */
  readonly followers?: number;
  /** Returns how many replicas a machine has, including failed replicas and those that it has not heard of yet. */
  readonly replicasOf: (machine: string) => number;
  readonly onAcknowledged: (write: Write) => void;
  /** Called when WAIT reports that `count` replicas have received the write. */
  readonly onWaited: (write: Write, count: number, sentAtMs: number) => void;
  /** Called with each value that is read. `found` is null if the key does not exist. */
  readonly onRead: (key: Key, found: string | null) => void;
}

/** One request, including its retries and redirects. */
interface ClientRequest {
  readonly args: readonly string[];
  readonly key: Key;
  /** The ledger entry of the write, or null if the request is a read. */
  readonly write: Write | null;
  tries: number;
  /** The connection on which a reply is pending, or null while no node could be executing the request. */
  sentOn: SimConnection | null;
}

export class SimClient implements Party {
  readonly address: string;
  readonly aheadMs = 0;
  readonly ends = new Set<Endpoint>();
  private readonly random: Random;
  private readonly owners = new Map<number, string>(); // slot → host:port
  private readonly connections = new Map<string, SimConnection>();
  private readonly keys: Key[] = [];
  private keyCount = 0;
  private request: ClientRequest | null = null;
  private requestCount = 0;
  private isStopped = false;

  constructor(
    private readonly sim: Simulation,
    readonly name: string,
    index: number,
    private readonly ledger: Ledger,
    private readonly options: ClientOptions,
  ) {
    this.address = `10.0.9.${index + 1}`;
    this.random = new Random(sim.seed, 300 + index);
  }

  deliver(run: () => void): void {
    run();
  }

  start(): void {
    this.scheduleNext();
  }

  /** Stops issuing new requests. A request that is in progress still completes. */
  stop(): void {
    this.isStopped = true;
  }

  get isIdle(): boolean {
    return this.request === null;
  }

  // ── choosing a request ────────────────────────────────────────────────────

  private scheduleNext(): void {
    this.request = null;
    if (this.isStopped) return;
    this.sim.clock.after(this.random.between(...THINK_MS), () => this.act());
  }

  private act(): void {
    if (this.isStopped || this.request !== null) return;
    const key = this.random.chance(0.2) ? this.anyKey() : null;
    if (key === null) return this.write(this.ownKey());
    this.begin(FORMATS[key.kind].read(key), key, null, this.random.chance(0.3) ? this.randomAddress() : null);
  }

  private anyKey(): Key | null {
    return this.ledger.keys.length === 0 ? null : this.random.pick(this.ledger.keys);
  }

  private ownKey(): Key {
    const at = this.random.below(KEYS);
    const key = this.keys[at];
    if (key !== undefined && !key.isRetired) return key;
    const name = `${this.name}:${this.random.pick(TAGS)}:${++this.keyCount}`;
    const fresh = this.ledger.newKey(name, this.random.pick(this.options.kinds));
    this.keys[at] = fresh;
    return fresh;
  }

  private write(key: Key): void {
    const isRemoval = key.kind === 'deleted' && key.writes.some(({ state }) => state === 'acknowledged');
    const write = this.ledger.begin(key, isRemoval, this.sim.clock.now);
    if (isRemoval || (key.kind === 'bloom' && key.writes.length === MAX_FILTER_ITEMS)) key.isRetired = true;
    const { token } = write;
    this.begin(token === null ? ['DEL', key.name] : FORMATS[key.kind].write(key, token), key, write);
  }

  // ── sending a request ─────────────────────────────────────────────────────

  /**
   * Starts a request. If `reader` is given, the client sends READONLY and the request to that address, so a replica may
   * serve the read.
   */
  private begin(args: readonly string[], key: Key, write: Write | null, reader: string | null = null): void {
    const request: ClientRequest = { args, key, write, tries: 0, sentOn: null };
    this.request = request;
    const number = ++this.requestCount;
    if (reader !== null) this.connectionTo(reader).send(['READONLY'], null, () => {});
    this.send(request, reader ?? this.owners.get(key.slot) ?? this.randomAddress(), false);
    this.sim.clock.after(this.random.between(...TIMEOUT_MS), () => {
      if (number === this.requestCount && this.request === request) this.giveUp(request);
    });
  }

  private randomAddress(): string {
    const { address, port } = this.random.pick(this.sim.machines);
    return `${address}:${port}`;
  }

  private send(request: ClientRequest, address: string, isAsking: boolean): void {
    if (this.request !== request) return;
    if (++request.tries > MAX_TRIES) return this.giveUp(request);
    const connection = this.connectionTo(address);
    request.sentOn = connection;
    if (request.write !== null) request.write.isAsking = isAsking;
    if (isAsking) connection.send(['ASKING'], null, () => {});
    connection.send(request.args, request.write, (reply) => {
      if (this.request === request) this.onReply(request, connection, reply);
    });
  }

  private connectionTo(address: string): SimConnection {
    const known = this.connections.get(address);
    if (known !== undefined && !known.isClosed) return known;
    const { host, port } = parseAddress(address) as Address;
    const connection: SimConnection = new SimConnection(this.sim.network, this, host, port, () =>
      this.onClose(connection, address),
    );
    this.connections.set(address, connection);
    return connection;
  }

  private onReply(request: ClientRequest, connection: SimConnection, reply: Reply): void {
    if (reply instanceof ReplyError) return this.onErrorReply(request, reply);
    const { write, key } = request;
    if (write === null) {
      this.options.onRead(key, reply === null ? null : FORMATS[key.kind].parse(reply));
      return this.scheduleNext(); // the reply may come from a replica, so do not update the slot cache
    }
    this.owners.set(key.slot, `${connection.host}:${connection.port}`);
    write.state = 'acknowledged';
    this.options.onAcknowledged(write);
    if (this.options.waitFor > 0 && this.random.chance(0.3)) return this.wait(request, write, connection);
    this.scheduleNext();
  }

  private wait(request: ClientRequest, write: Write, connection: SimConnection): void {
    const sentAtMs = this.sim.clock.now;
    const { waitFor, followers = 0 } = this.options;
    connection.send(['WAIT', String(waitFor + followers), String(WAIT_MS)], null, (reply) => {
      if (this.request !== request) return;
      // If the key has migrated meanwhile, WAIT has counted the replicas of the wrong shard.
      const all = write.served === null || write.served.isImported ? 0 : this.options.replicasOf(write.served.machine);
      if (typeof reply === 'number') this.options.onWaited(write, reply - followers, sentAtMs);
      if (typeof reply === 'number' && all > 0 && reply - followers >= all) write.isReplicated = true;
      this.scheduleNext();
    });
  }

  /** Handles an error reply. The command was not executed, so a retry cannot apply it twice. */
  private onErrorReply(request: ClientRequest, error: ReplyError): void {
    const redirect = parseRedirect(error.text);
    request.sentOn = null;
    if (redirect !== null) {
      const address = formatAddress(redirect.to);
      if (redirect.kind === 'MOVED') this.owners.set(request.key.slot, address);
      return this.send(request, address, redirect.kind === 'ASK');
    }
    if (request.key.kind === 'json' && error.text.includes("key that doesn't exist")) {
      request.key.isRetired = true; // the invariants decide whether the document was allowed to be lost
      return this.giveUp(request);
    }
    if (/^(ERR|WRONGTYPE) /.test(error.text))
      return this.sim.violate('37: clients get replies', `${request.args.join(' ')} failed: ${error.text}`);
    this.sim.clock.after(this.random.between(...RETRY_MS), () => {
      this.owners.delete(request.key.slot);
      this.send(request, this.randomAddress(), false);
    });
  }

  /** Called when a connection closes, with or without a pending reply. */
  private onClose(connection: SimConnection, address: string): void {
    if (this.connections.get(address) === connection) this.connections.delete(address);
    if (this.request?.sentOn === connection) this.giveUp(this.request);
  }

  private giveUp(request: ClientRequest): void {
    const { write } = request;
    if (write !== null && write.state === 'open') {
      write.state = request.sentOn === null ? 'refused' : 'unknown';
      if (write.state === 'unknown') write.key.isRetired = true;
    }
    this.owners.delete(request.key.slot);
    for (const connection of this.connections.values()) connection.close();
    this.connections.clear();
    this.scheduleNext();
  }
}

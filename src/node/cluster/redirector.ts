/**
 * Decides for every command in cluster mode whether this node serves its keys (Redis' `getNodeByQuery`).
 *
 *   all keys in one stable slot of ours, cluster up ──▶ execute        the prefetcher has usually computed the slot
 *   anything else ──▶ KeyTally ──▶ decideRedirect ──▶ execute, or reply with an error
 *
 * HOT path (benchmarks: GET and SET in cluster mode).
 */
import { findKeys, KeyPositions } from '../../commands/keys.js';
import { FLAG, KEY_FLAG } from '../../commands/row.js';
import type { CommandTable } from '../../commands/table.js';
import type { Cluster } from '../../gossip/cluster.js';
import type { NodeId } from '../../gossip/node-table.js';
import type { Engine } from '../../keyspace/engine.js';
import { NO_SLOT, type Request } from '../../resp/request.js';
import { SCRIPT_FLAG } from '../../scripting/shebang.js';
import type { ClusterApi } from '../../commands/cluster/api.js';
import { type Endpoint, preferredHost } from '../../slots/endpoint.js';
import { keySlot } from '../../slots/key-slot.js';
import { KeyTally } from '../../slots/key-tally.js';
import {
  decideBlockedRedirect,
  decideRedirect,
  describeRedirect,
  type KeyedRequest,
  type Redirect,
  refusalWhenDown,
  type SlotView,
} from '../../slots/redirect.js';
import type { Client } from '../client.js';
import type { Config } from '../config/config.js';

type Routing = Pick<Cluster, 'myId' | 'role' | 'shardPrimaryId' | 'health' | 'slots' | 'moves' | 'node'>;

export class Redirector implements SlotView<NodeId> {
  private readonly tally = new KeyTally();
  private readonly places = new KeyPositions();
  private readonly singleKey: Uint8Array;
  private readonly keyless: Uint8Array;
  /**
   * Indexed by command ID. The value is 1 for commands such as SSUBSCRIBE, whose shard channels are routed like keys.
   */
  private readonly onShardChannels: Uint8Array;
  /**
   * Indexed by command ID. The value is 1 for commands such as ZUNIONSTORE, for which Redis checks the source keys
   * before the destination key.
   */
  private readonly sourcesFirst: Uint8Array;
  private readonly execId: number;
  private readonly migrateId: number;
  /** CLUSTERSCAN's cursor is routed like a key, but is not looked up. */
  private readonly clusterScanId: number;
  private rule = decideRedirect<NodeId>;

  constructor(
    private readonly cluster: Routing,
    private readonly table: CommandTable,
    private readonly engine: Engine,
    private readonly config: Config,
    /** Returns the flags declared by the script or function that a request calls, or null if there are none. */
    private readonly programs: { declaredBy(request: Request): number | null },
    private readonly api: Pick<ClusterApi, 'addressesOf'>,
  ) {
    const movable = (flags: number): boolean => (flags & FLAG.MOVABLEKEYS) !== 0;
    this.singleKey = table.maskOf(({ range, flags }) => range.first === 1 && range.last === 1 && !movable(flags));
    this.clusterScanId = table.commands.findIndex(({ name }) => name === 'clusterscan');
    this.singleKey[this.clusterScanId] = 0;
    this.keyless = table.maskOf(({ range, flags }) => range.first === 0 && !movable(flags));
    this.onShardChannels = table.maskOf(
      ({ keySpecs }) => keySpecs.length > 0 && keySpecs.every((spec) => (spec.flags & KEY_FLAG.NOT_KEY) !== 0),
    );
    this.sourcesFirst = table.maskOf(({ keySpecs }) => keySpecs[0]?.find === 'range' && keySpecs[1]?.find === 'keynum');
    this.execId = table.byName(Buffer.from('exec'))?.id ?? -1;
    this.migrateId = table.byName(Buffer.from('migrate'))?.id ?? -1;
  }

  /** Returns a redirector that keeps the present state of the cluster. */
  snapshot(): Redirector {
    const { cluster } = this;
    const { myId, role, shardPrimaryId, health, slots, moves } = cluster;
    const peers = [...slots.holders, ...moves.migrations().map((move) => move.with)];
    const nodes = new Map(peers.map((id) => [id, cluster.node(id)]));
    const routing: Routing = {
      myId,
      role,
      shardPrimaryId,
      health: { ...health },
      slots: slots.clone(),
      moves: moves.clone(),
      node: (id) => nodes.get(id) ?? null,
    };
    return new Redirector(routing, this.table, this.engine, this.config, this.programs, this.api);
  }

  /**
   * Lets an exercise decide every request that has keys. The fast path is overridden on this instance, so that other
   * instances need no flag to test.
   */
  replaceRule(rule: typeof decideRedirect<NodeId>): void {
    this.rule = rule;
    this.servesAll = () => false;
  }

  // ── SlotView ──────────────────────────────────────────────────────────────

  get me(): NodeId {
    return this.cluster.myId;
  }
  get primary(): NodeId | null {
    return this.cluster.role === 'replica' ? this.cluster.shardPrimaryId : null;
  }
  get state(): 'ok' | 'fail' {
    return this.cluster.health.state;
  }
  get allowReadsWhenDown(): boolean {
    return this.config.clusterAllowReadsWhenDown;
  }
  get allowShardChannelsWhenDown(): boolean {
    return this.config.clusterAllowPubsubshardWhenDown;
  }
  get crossSlotFirst(): boolean {
    return this.config.profile.crossSlotFirst;
  }
  ownerOf(slot: number): NodeId | null {
    return this.cluster.slots.ownerOf(slot);
  }
  migratingTo(slot: number): NodeId | null {
    return this.cluster.moves.migratingTo(slot);
  }
  importingFrom(slot: number): NodeId | null {
    return this.cluster.moves.importingFrom(slot);
  }

  // ── redirection ───────────────────────────────────────────────────────────

  /**
   * Returns null if this node can serve the request. Otherwise returns the error reply, such as MOVED, ASK or
   * CLUSTERDOWN.
   */
  redirect(request: Request, id: number, client: Client): string | null {
    if (this.keyless[id] === 1 && id !== this.execId) return null;
    const { tally } = this;
    if (this.singleKey[id] === 1) {
      if (!request.hashed) this.hash(request);
      if (this.servesAll(request.slot)) return null;
    } else if (request.commonSlot !== NO_SLOT && this.servesAll(request.commonSlot)) return null;
    this.tallyKeys(request, id, client);
    if (tally.slot < 0 || (tally.otherSlot < 0 && this.servesAll(tally.slot))) return null;
    const verdict = this.decide(request, id, client);
    return verdict.serve ? null : describeRedirect(verdict, (owner) => this.endpointOf(owner, client));
  }

  /** True if the request would get CLUSTERDOWN if the cluster were down. */
  needsClusterUp(request: Request, id: number, client: Client): boolean {
    this.tallyKeys(request, id, client);
    if (this.tally.slot < 0) return false;
    return refusalWhenDown(this.describe(request, id, client), this) !== null;
  }

  private tallyKeys(request: Request, id: number, client: Client): void {
    this.tally.reset();
    if (id !== this.execId) this.addKeys(request, id);
    else for (const queued of client.transaction?.queued ?? []) this.addKeys(queued, queued.command);
  }

  /** Decides for the keys in `tally`. */
  private decide(request: Request, id: number, client: Client): Redirect<NodeId> {
    const { slot, otherSlot } = this.tally;
    if (otherSlot < 0 && this.cluster.moves.isMoving(slot) && (this.primary === null || client.readOnly)) {
      const requests = id === this.execId ? (client.transaction?.queued ?? []) : [request];
      if (this.crossesDatabases(requests, client.database))
        return { serve: false, why: 'try-again', slot, here: 0, missing: 0 };
    }
    return this.rule(this.describe(request, id, client), this);
  }

  /** True if this node serves every request for the slot, whatever the command and the client. */
  private servesAll(slot: number): boolean {
    const { health, slots, moves } = this.cluster;
    return health.state === 'ok' && slots.isMine(slot) && !moves.isMoving(slot);
  }

  /** MOVE and COPY … DB cannot run on an open slot, because the two keys may be on different nodes. */
  private crossesDatabases(requests: readonly Request[], first: number): boolean {
    if (this.engine.databaseCount === 1 && !this.config.profile.clusterDatabases) return false;
    let database = first;
    for (const request of requests) {
      database = this.databaseAfter(request, database);
      const name = this.table.commands[request.command]?.name;
      if (name === 'move') return true;
      for (let i = 3; name === 'copy' && i + 1 < request.argc; i++)
        if (request.is(i, 'db') && !request.is(++i, String(database))) return true;
    }
    return false;
  }

  /** Returns the database that is selected after a queued command. An invalid SELECT changes nothing. */
  private databaseAfter(request: Request, database: number): number {
    if (this.table.commands[request.command]?.name !== 'select' || !/^\d+$/.test(request.text(1))) return database;
    const selected = Number(request.text(1));
    return selected < this.engine.databaseCount ? selected : database;
  }

  /** Returns the hash slot of a request's keys, or -1 if the request has no keys. */
  slotOf(request: Request, id: number): number {
    this.tally.reset();
    this.addKeys(request, id);
    return this.tally.slot;
  }

  /**
   * Returns null if the client may stay blocked on the key in argument `i`. Otherwise returns the error reply to
   * unblock the client with.
   */
  refuseToWait(request: Request, i: number, client: Client): string | null {
    const slot = keySlot(request.buf, request.off[i] ?? 0, request.len[i] ?? 0);
    const isRead = ((this.table.flags[request.command] ?? 0) & FLAG.WRITE) === 0;
    const verdict = decideBlockedRedirect(slot, client.readOnly && isRead, this);
    return verdict.serve ? null : describeRedirect(verdict, (owner) => this.endpointOf(owner, client));
  }

  /** Computes the key's hash and slot in one pass, and caches both in the request for the keyspace. */
  private hash(request: Request): void {
    const { hasher } = this.engine;
    request.hash = hasher.hash(request.buf, request.view, request.off[1] ?? 0, request.len[1] ?? 0);
    request.slot = hasher.slot;
    request.hashed = true;
  }

  private addKeys(request: Request, id: number): void {
    const count = this.findKeyPositions(request, id);
    const start = this.sourcesFirst[id] ?? 0;
    for (let k = 0; k < count; k++) {
      const i = this.places.at[(start + k) % count] ?? 0;
      this.tally.add(request.buf, request.off[i] ?? 0, request.len[i] ?? 0);
    }
  }

  /** Stores the argument positions of the request's keys or shard channels in `places`, and returns their count. */
  private findKeyPositions(request: Request, id: number): number {
    const { places } = this;
    const command = this.table.commands[id];
    if (command === undefined) return 0;
    if (this.onShardChannels[id] === 0) return findKeys(command, request, places);
    const { first, last } = command.range;
    places.count = 0;
    if (id === this.clusterScanId && request.is(1, '0')) return 0; // any node can start a scan
    for (let i = first; i <= (last < 0 ? request.argc + last : last); i++) places.push(i, 0);
    return places.count;
  }

  private describe(request: Request, id: number, client: Client): KeyedRequest {
    const { tally } = this;
    const flags = this.table.flags[id] ?? 0;
    const isExec = id === this.execId;
    const queued = isExec ? (client.transaction?.flags ?? 0) : 0;
    const isChannel = isExec ? this.hasOnlyChannels(client.transaction?.queued ?? []) : this.usesChannels(id);
    const declared = this.programs.declaredBy(request);
    const writes = declared === null ? (flags & FLAG.WRITE) !== 0 : (declared & SCRIPT_FLAG['no-writes']) === 0;
    const isDeferred = !isExec && client.transaction !== null && this.config.profile.queuesWithoutLookup;
    const lookedUp = isExec ? (client.transaction?.queued ?? []) : isDeferred ? [] : [request];
    return {
      slot: tally.slot,
      otherSlot: tally.otherSlot < 0 ? null : tally.otherSlot,
      severalKeys: tally.severalKeys,
      countKeys: () => this.countKeys(lookedUp, client.database),
      kind: isChannel ? 'shard-channel' : id === this.migrateId ? 'migrate' : 'ordinary',
      writes,
      writesAnything: writes || (queued & FLAG.WRITE) !== 0,
      asking: client.asking || (flags & FLAG.ASKING) !== 0,
      readsFromReplicas: client.readOnly,
    };
  }

  private usesChannels(id: number): boolean {
    return this.onShardChannels[id] === 1 && id !== this.clusterScanId;
  }

  private hasOnlyChannels(queued: readonly Request[]): boolean {
    if (!this.config.profile.shardChannelsInExec) return false;
    return queued.every(({ command }) => this.keyless[command] === 1 || this.usesChannels(command));
  }

  /** Counts how many of the requested keys exist on this node and how many are missing. */
  private countKeys(requests: readonly Request[], first: number): { here: number; missing: number } {
    let database = first;
    let here = 0;
    let missing = 0;
    for (const request of requests) {
      database = this.databaseAfter(request, database);
      const db = this.engine.database(database);
      const count = request.command === this.clusterScanId ? 0 : this.findKeyPositions(request, request.command);
      for (let k = 0; k < count; k++) {
        if (db.peek(request, this.places.at[k] ?? 0) === 0) missing++;
        else here++;
      }
    }
    return { here, missing };
  }

  /** Returns the host and port at which `client` can reach the node `owner`. */
  private endpointOf(owner: NodeId, client: Client): Endpoint {
    const node = this.cluster.node(owner);
    if (node === null) throw new Error(`slots are assigned to the unknown node ${owner}`);
    const addresses = this.api.addressesOf(node, client);
    return { host: preferredHost(addresses, this.config.clusterPreferredEndpointType), port: addresses.port };
  }
}

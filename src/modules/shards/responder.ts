/** A shard's side of the protocol in gather.ts. */
import type { Request } from '../../resp/request.js';
import { latin1Of } from '../../base/bytes.js';
import { ERRORS } from '../../base/errors.js';
import { Glob } from '../../base/glob.js';
import type { Database } from '../../keyspace/database.js';
import type { SlotMove } from '../../slots/slot-moves.js';
import type { KeyPermission } from '../module.js';
import { MAX_MESSAGE_MIB } from './channel.js';
import { sizeOf } from './codec.js';
import { Holds } from './holds.js';
import {
  KEYS_MOVED,
  type Layout,
  type OpenSlots,
  openSlotsOf,
  type Question,
  type ShardRequest,
  type ShardResponse,
} from './protocol.js';
import type { ClusterFacts, ShardNode } from './shard-node.js';

/** An answer must cover exactly the keys that pass both tests. Null stands for a test that every key passes. */
export interface ShardScope {
  readonly hasSlot: ((slot: number) => boolean) | null;
  readonly mayRead: KeyPermission | null;
  /** The user's own patterns within `mayRead`. Default: null, for all keys. */
  readonly readable?: Question['readable'];
  /** The keys that fail `mayRead` because another shard answers for them during a migration. Default: none. */
  readonly skipped?: ReadonlySet<string>;
}

export interface ShardService<Q> {
  /** The class of the module's errors. Their messages are error replies. */
  readonly Error: new (
    message: string,
  ) => Error;
  /** Returns what rewords the errors of this command for its client. Default: they stay as they are. */
  errorWording?(request: Request): (text: string) => string;
  /**
   * Runs outside any command; its writes propagate as one transaction.
   * Returns plain data (codec.ts) that does not change afterwards.
   */
  answer(question: Q, scope: ShardScope): unknown;
}

export type Respond = (response: ShardResponse) => void;

/** Listing this many keys takes about a tenth of a second. */
const MAX_OPEN_KEYS = 500_000;

export class Responder<Q> {
  readonly holds: Holds;
  private foreignKeys = { state: '', exist: false };

  constructor(
    private readonly node: ShardNode,
    private readonly service: ShardService<Q>,
  ) {
    this.holds = new Holds(node);
  }

  private get cluster(): ClusterFacts {
    return this.node.membership!.cluster;
  }

  /** `origin` names the connection, to which its holds belong. */
  serve(origin: string, request: ShardRequest, send: Respond): void {
    const respond: Respond = (response) => this.sendWhenDurable(response, send);
    if (request.kind === 'release') return this.holds.release(origin + request.hold);
    if (request.kind !== 'hold') return respond(this.responseTo(origin, request));
    this.holds.acquire(origin + request.hold, (isGranted) =>
      respond(isGranted ? this.responseTo(origin, request) : { kind: 'refused', reason: 'a MIGRATE is still running' }),
    );
  }

  /** Like a reply to a client, a response must not show or confirm a write that a failover can still undo. */
  private sendWhenDurable(response: ShardResponse, send: Respond): void {
    const { durable, replyQueue } = this.node;
    if (response.kind !== 'refused') replyQueue.prepare(); // writes the AOF
    if (durable === null || response.kind === 'refused') return send(response);
    durable.output.whenConfirmed(
      () => send(response),
      () => send({ kind: 'lost', reason: 'its replicas have not confirmed the answer' }),
    );
  }

  /** Returns why the data cannot be read or written now, or null. */
  obstacle(writes: boolean): string | null {
    const { loading, replication, scripting, migration, checks, host } = this.node;
    if (loading.progress !== null || replication.loading !== null) return 'it is loading its data';
    if (scripting.busyReply !== null || migration.isExecSuspended) return 'it is running a script or a transaction';
    if (this.node.runningModules.isJoining) return 'it is joining the cluster';
    if (this.cluster.role === 'primary' && this.node.durable?.state.isServing === false)
      return 'it is not the leader of its shard';
    if (host.process.heap?.isShort()) return 'its heap is nearly full';
    if (writes && this.cluster.role === 'replica') return 'it is a replica';
    return writes && (checks.pause ?? checks.isHeld) !== null ? 'its writes are paused' : null;
  }

  /** Returns the error reply for an exception of work that changes no data, which includes all of a coordinator's. */
  recover(error: unknown): string {
    if (error instanceof this.service.Error) return error.message;
    this.node.host.log.log('warning', `Unexpected ${error instanceof Error ? error.stack : error}`);
    return ERRORS.INTERNAL_ERROR;
  }

  private responseTo(origin: string, request: ShardRequest): ShardResponse {
    const { node, cluster } = this;
    const now = node.host.monotonicMs();
    node.membership?.wakeIfLate(now);
    const layout: Layout = {
      owned: cluster.slots.rangesOf(cluster.myId),
      migrating: cluster.moves.migrations().filter((move) => this.splitsSlot(move)),
      importing: cluster.moves.imports().map(({ slot }) => slot),
    };
    const writes = 'question' in request && request.question.writes;
    const reason = this.obstacle(writes) ?? this.refusal(origin, request, layout);
    if (reason !== null) return { kind: 'refused', reason };
    node.updateTime(now);
    try {
      const value = this.execute(request, layout);
      if (sizeOf(value) <= MAX_MESSAGE_MIB << 20) return { kind: 'answer', value, layout };
      return {
        kind: 'error',
        message: `ERR The answer of a shard is larger than ${MAX_MESSAGE_MIB} MiB. Narrow the query.`,
      };
    } catch (error) {
      if (writes && !(error instanceof this.service.Error)) throw error;
      return { kind: 'error', message: this.recover(error) };
    } finally {
      node.engine.feed?.deliver();
      node.dispatcher.propagation.endUnit(!writes);
    }
  }

  /**
   * Whether another shard may have keys of the slot. A slot stays MIGRATING after its target has become a replica of
   * this node, but that target has no keys of its own, and a query that waited for it would never succeed.
   */
  private splitsSlot({ slot, with: targetId }: SlotMove<string>): boolean {
    const { cluster } = this;
    const target = cluster.node(targetId);
    return cluster.slots.isMine(slot) && !(target?.role === 'replica' && target.primaryId === cluster.myId);
  }

  private refusal(origin: string, request: ShardRequest, layout: Layout): string | null {
    const { role, health } = this.cluster;
    if (request.kind === 'call') return null;
    if (role === 'replica') return 'it is a replica';
    if (health.state !== 'ok' && !this.node.config.clusterAllowReadsWhenDown) return 'it sees the cluster as down';
    if (request.kind !== 'ask' || request.open === null) return null;
    const { hold, slots } = request.open;
    const isUnchanged =
      this.holds.isGranted(origin + hold) && openSlotsOf(layout).every((slot) => slots.includes(slot));
    return isUnchanged ? null : KEYS_MOVED;
  }

  private execute(request: ShardRequest, layout: Layout): unknown {
    if (request.kind === 'list-keys') return this.listKeys(request.slots);
    if (request.kind === 'call') return this.answer(request.question, null);
    if (request.kind !== 'ask' || (request.open === null && openSlotsOf(layout).length > 0)) return null;
    return this.answer(request.question, request.open);
  }

  private answer({ body, readable }: Question, open: OpenSlots | null): unknown {
    const { slots } = this.cluster;
    // The keys of an atomic import are copies, which may have arrived after the listing.
    const shared = new Set(open?.slots.filter((slot) => !this.node.engine.importing?.has(slot)));
    const hasSlot = this.hasForeignKeys() ? (slot: number) => slots.isMine(slot) || shared.has(slot) : null;
    const skipped = new Set(open?.skipped);
    return this.service.answer(body as Q, { hasSlot, readable, skipped, mayRead: keyTest(readable, skipped) });
  }

  private databases(): Database[] {
    const { engine } = this.node;
    return Array.from({ length: engine.databaseCount }, (_, i) => engine.database(i)).filter(({ size }) => size > 0);
  }

  /** Whether some key is in a slot of another shard, as during an import. */
  private hasForeignKeys(): boolean {
    const { engine } = this.node;
    const { slots, myId } = this.cluster;
    const state = `${slots.version} ${engine.dirty} ${engine.size} ${engine.flushCount}`;
    if (state === this.foreignKeys.state) return this.foreignKeys.exist;
    let owned = 0;
    for (const db of this.databases())
      for (const { from, to } of slots.rangesOf(myId))
        for (let slot = from; slot <= to; slot++) owned += db.keysInSlot(slot);
    this.foreignKeys = { state, exist: owned !== engine.size };
    return this.foreignKeys.exist;
  }

  /** Only database 0 takes part in cluster-wide commands. */
  private listKeys(slots: readonly number[]): string[][] {
    const db = this.node.engine.database(0);
    if (slots.reduce((sum, slot) => sum + db.keysInSlot(slot), 0) > MAX_OPEN_KEYS)
      throw new this.service.Error(`TRYAGAIN Slots with more than ${MAX_OPEN_KEYS} keys are being migrated key by key`);
    return slots.map((slot) => {
      const keys: string[] = [];
      if (db.keysInSlot(slot) === 0) return keys;
      db.engine.tables.each(db.slotTable(slot), (e) => {
        if (!db.isExpired(e)) keys.push(latin1Of(db.bytes(e), db.keyOffset(e), db.keyLength(e)));
      });
      return keys;
    });
  }
}

function keyTest(readable: Question['readable'], skipped: ReadonlySet<string>): KeyPermission | null {
  if (readable === null && skipped.size === 0) return null;
  const globs = readable?.map((pattern) => new Glob(Buffer.from(pattern, 'latin1')));
  return (bytes, offset, length) =>
    (globs?.some((glob) => glob.matches(bytes, offset, length)) ?? true) &&
    (skipped.size === 0 || !skipped.has(latin1Of(bytes, offset, length)));
}

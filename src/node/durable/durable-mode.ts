/**
 * Connects `durability quorum` (gossip/durable/) to a node's clients, replication links and files. A node without the
 * mode has none of this.
 *
 *   primary ── REPLCONF GETACK term:round ──▶ replica
 *           ◀─ REPLCONF ACK offset ECHO term:round:shard:node:copy
 */
import { serveReplica } from '../replication/peer-errors.js';
import type { Session } from '../../commands/handler.js';
import { FLAG } from '../../commands/row.js';
import { isNodeId } from '../../gossip/bus/malformed.js';
import { randomId } from '../../gossip/cluster-state.js';
import { bitmapOfRanges, type Copy, type CopyId, type ShardRecord } from '../../gossip/durable/record.js';
import { judgeOwnShard } from '../../gossip/durable/report.js';
import type { DurableState } from '../../gossip/durable/state.js';
import type { DurableChange } from '../../gossip/step.js';
import type { Request } from '../../resp/request.js';
import { hasSlot } from '../../slots/slot-set.js';
import type { Client } from '../client.js';
import type { Membership } from '../cluster/membership.js';
import type { Node } from '../node.js';
import { populatedSlots } from '../persistence/loading.js';
import { CopyFile } from './copy-file.js';
import { HeldOutput } from './held-output.js';

const DATA_FLAGS = FLAG.WRITE | FLAG.READONLY | FLAG.MAY_REPLICATE | FLAG.NO_MANDATORY_KEYS;
/** The commands that show the data although they have none of these flags. */
const OTHER_DATA_COMMANDS = ['exec', 'function|list', 'function|dump', 'clusterscan', 'cluster|getkeysinslot'];
const WRITE_FLAGS = FLAG.WRITE | FLAG.MAY_REPLICATE;
const NO_AOF = "MISCONF The first AOF rewrite has failed, so 'appendfsync always' cannot store a write. See the log";
const NOT_ON_DISK =
  "WARNING: 'durability quorum' without 'appendonly yes' and 'appendfsync always': a shard stops serving if all of its " +
  'in-sync nodes crash.';

type Hold = (request: Request, session: Session) => boolean;

export class DurableMode {
  readonly output: HeldOutput;
  private readonly file: CopyFile;
  /** Indexed by command ID. */
  private readonly usesData: Uint8Array;
  private savedCopy: CopyId | null = null;
  /** On a leader: the copy that each replication link has named. */
  private readonly links = new Map<Client, Copy>();
  /** What the last call of `stepDone` saw. */
  private seen: { record: ShardRecord | null; slotsVersion: number } = { record: null, slotsVersion: -1 };
  /** On a replica: the last round in the stream of the current link. */
  private round = '';
  private isEchoScheduled = false;
  private hasEchoed = false;
  private hasAcceptedFullSync = false;

  constructor(
    private readonly node: Node,
    private readonly membership: Membership,
    readonly state: DurableState,
  ) {
    this.file = new CopyFile(node);
    this.output = node.replyQueue.gate = new HeldOutput(node, () => this.updatePostponing());
    membership.withholdsMessages = (bytes, send) => this.output.withholdsMessages(bytes, send);
    this.usesData = node.table.maskOf(
      ({ flags, name }) => (flags & DATA_FLAGS) !== 0 || OTHER_DATA_COMMANDS.includes(name),
    );
    node.config.onChange(() => this.updateFile());
    if (!this.file.isWanted) node.log('warning', NOT_ON_DISK);
  }

  // ── clients ───────────────────────────────────────────────────────────────
  /** HOT path. A rejected command has not used the data, so its error is not held. */
  execute(request: Request, client: Client): void {
    const { node, output } = this;
    const { processed } = node.dispatcher;
    if (client.replicaState === null) {
      output.schedule();
      node.dispatcher.execute(request, client);
    } else serveReplica(node, client, request);
    const hasRun = node.dispatcher.processed !== processed || (client.waiting && !client.postponed);
    if (hasRun && this.usesData[request.command] === 1) output.mark(client);
  }

  get refusesSome(): boolean {
    return !this.state.isServing || this.awaitsSource || this.lacksAof;
  }

  /** True on a primary whose writes must survive a crash, until the first AOF rewrite has ended. */
  private get lacksAof(): boolean {
    return this.file.isWanted && this.node.storage.aof.state === 'waiting' && !this.node.isReplica;
  }

  private get hasRewriteFailed(): boolean {
    return this.node.storage.aof.rewriting.status === 'err';
  }

  /** A command without keys would see or delete the keys that a previous leader has imported. */
  private get awaitsSource(): boolean {
    const { transfers, leadership } = this.state;
    const hidden = this.node.engine.importing;
    return (
      leadership !== null && transfers.some((each) => each.state === 'received' && !hidden?.has(each.slots[0]!.from))
    );
  }

  /** Returns the error for a command that a primary must not run now. For EXEC, `flags` covers the transaction. */
  refusal(id: number, flags: number): string | null {
    const { node, state } = this;
    if (node.isReplica || node.replication.loading !== null) return null;
    const { name, keySpecs } = node.table.commands[id]!;
    if (name === 'psync' || name === 'sync')
      return state.isServing ? null : 'NOMASTERLINK This node is not the leader of its shard';
    const isMessage = name === 'publish' || name === 'spublish';
    if (this.usesData[id] === 0 || isMessage || (name === 'exec' && (flags & DATA_FLAGS) === 0)) return null;
    if (state.cluster.manualFailover?.by) return null; // the command is postponed
    if (!state.isServing) return 'CLUSTERDOWN This node is not the leader of its shard. See CLUSTER EXPLAIN';
    if ((flags & WRITE_FLAGS) !== 0 && this.lacksAof && this.hasRewriteFailed) return NO_AOF;
    const mayUseAnySlot = keySpecs.length === 0 || (flags & FLAG.NO_MANDATORY_KEYS) !== 0;
    return mayUseAnySlot && this.awaitsSource ? 'TRYAGAIN The shard waits for the outcome of a slot migration' : null;
  }

  private readonly isPostponed = (request: Request): boolean => this.usesData[request.command] === 1;

  private readonly isWrite: Hold = (request, session) =>
    this.node.checks.wouldRun(WRITE_FLAGS, request, session as Client);

  /** Reads are postponed during a manual failover too, so that no output is held when the leader steps down. */
  private updatePostponing(): void {
    this.setHold(this.isPostponed, this.output.isFull || Boolean(this.state.cluster.manualFailover?.by));
    this.setHold(this.isWrite, this.lacksAof && !this.hasRewriteFailed);
  }

  private setHold(hold: Hold, isNeeded: boolean): void {
    const { holds } = this.node.checks;
    if (isNeeded === holds.has(hold)) return;
    if (isNeeded) holds.add(hold);
    else holds.delete(hold);
    this.node.unpause('durability');
  }

  // ── the cluster core ──────────────────────────────────────────────────────
  onChange(change: DurableChange): void {
    if (change === 'round-wanted') this.output.requestRound();
    else if (change === 'copy-discarded') this.renewCopy();
    else if (change === 'aof-wanted') this.node.storage.aof.tryRestart();
    else {
      // The rest of a suspended script would publish its messages when nothing withholds them any more.
      this.node.migration.finishExec();
      this.membership.flushMessages();
      this.abandonOutput();
      this.output.rounds = null;
    }
  }

  private abandonOutput(): void {
    const count = this.output.abandon();
    if (count > 0) this.node.log('warning', `Closed ${count} connections whose commands have an unknown outcome.`);
  }

  stepDone(): void {
    const { node, state, output, seen } = this;
    const rounds = state.isServing ? (state.leadership?.rounds ?? null) : null;
    const record = rounds === null ? null : (state.own?.committed ?? null);
    const slotsVersion = state.cluster.slots.version;
    const isNew = rounds !== output.rounds;
    output.rounds = rounds;
    if (isNew) output.requestRound();
    if (record !== seen.record || slotsVersion !== seen.slotsVersion) {
      this.seen = { record, slotsVersion };
      const hasShrunk = record !== null && record.inSync.length < (seen.record?.inSync.length ?? 0);
      // The set may shrink below `min-replicas-to-write`, because a listed replica refuses a full sync.
      if (hasShrunk && state.inSyncReplicas < node.config.minReplicasToWrite) this.abandonOutput();
      const mayHaveLost =
        record?.transfers !== seen.record?.transfers ||
        record?.slots !== seen.record?.slots ||
        slotsVersion !== seen.slotsVersion;
      if (record !== null && mayHaveLost) this.trimForeignSlots();
    }
    node.writeGuard.update();
    this.updatePostponing();
    output.release();
  }

  private trimForeignSlots(): void {
    const { slots } = this.state.cluster;
    const { importing } = this.node.engine;
    this.node.slotsLost(populatedSlots(this.node).filter((slot) => slots.ownerOf(slot) && !importing?.has(slot)));
  }

  /** For CLUSTER DELSLOTS. No client can reach the keys of a contested slot to delete them first. */
  mayRelease(slots: readonly number[]): boolean {
    const contested = bitmapOfRanges(this.state.contested);
    return slots.every((slot) => hasSlot(contested, slot) || !this.node.hasKeysIn(slot));
  }

  /** Only a leader knows which slots its shard has. */
  deletableAmong(slots: readonly number[]): number[] {
    const kept = bitmapOfRanges(this.state.keptSlots);
    return this.state.isServing ? slots.filter((slot) => !hasSlot(kept, slot)) : [];
  }

  // ── the leader's replication links ────────────────────────────────────────
  onEcho(client: Client, text: string): void {
    const { state, output } = this;
    const { rounds } = output;
    const [term, round, shard, node = '', copy = ''] = text.split(':', 5);
    if (rounds === null || shard !== state.shardId) return;
    let link = this.links.get(client);
    if (link?.copy !== copy) {
      if (!isNodeId(copy) || !isNodeId(node)) return;
      this.onLinkClosed(client);
      this.links.set(client, (link = { node, copy }));
      output.requestRound();
    }
    // A partial resync repeats the rounds of earlier terms.
    rounds.onEcho(link, Number(term) === rounds.term ? Number(round) : 0);
    output.release();
    const isSteady = rounds.followers.size === state.inSyncReplicas && state.leadership?.handoffs.size === 0;
    if (!isSteady) this.reconsider();
  }

  onLinkClosed(client: Client): void {
    const link = this.links.get(client);
    if (link === undefined) return;
    this.links.delete(client);
    if ([...this.links.values()].some(({ copy }) => copy === link.copy)) return;
    this.output.rounds?.onLinkClosed(link.copy);
    this.reconsider();
  }

  private reconsider(): void {
    this.node.host.endOfIteration(() => this.membership.durable({ what: 'rounds' }));
  }

  // ── the replica's link ────────────────────────────────────────────────────
  /** Also called with '0:0' when a stream begins. One echo, and so one fsync, answers all rounds of an iteration. */
  onRound(round: string): void {
    this.round = round;
    if (this.isEchoScheduled) return;
    this.isEchoScheduled = true;
    this.node.host.endOfIteration(this.sendEcho);
  }

  private readonly sendEcho = (): void => {
    this.isEchoScheduled = false;
    this.node.replication.primaryLink.sendAck();
  };

  /** The arguments to add to REPLCONF ACK. The caller has flushed the AOF. */
  echoArguments(): string[] {
    const { state, file } = this;
    // After a full sync, the data is not on disk until the AOF has been rewritten.
    if (state.copy === null || (file.isWanted && !file.exists && !this.hasEchoed)) return [];
    this.hasEchoed = true;
    const round = state.mayEcho(Number.parseInt(this.round, 10)) ? this.round : '0:0';
    return ['ECHO', `${round}:${state.shardId}:${state.cluster.me.id}:${state.copy}`];
  }

  /** A full sync destroys this copy, so the shard must have stopped depending on it. */
  acceptsFullSync(): boolean {
    const { isListed } = this.state;
    if (isListed) this.node.log('notice', 'The full sync must wait until this node has left the in-sync set.');
    else this.renewCopy();
    this.hasAcceptedFullSync ||= !isListed;
    return !isListed;
  }

  // ── the copy ID ───────────────────────────────────────────────────────────
  beforeLoading(): void {
    this.savedCopy = this.file.read();
  }

  onLoaded(): void {
    this.file.onLoaded();
    this.setCopy(this.savedCopy ?? randomId(() => this.node.host.random()));
  }

  renewCopy(): void {
    this.file.discard();
    this.savedCopy = null;
    this.hasEchoed = false;
    this.round = '0:0';
    if (this.node.loading.progress === null) this.setCopy(randomId(() => this.node.host.random()));
  }

  private setCopy(copy: CopyId): void {
    this.file.update(copy);
    this.membership.durable({ what: 'copy', copy });
    this.reportAof();
  }

  /** Call when the AOF has been turned on or off. */
  updateFile(): void {
    if (this.state.copy === null) return;
    this.file.update(this.state.copy);
    this.reportAof();
    this.node.writeGuard.update();
    this.updatePostponing();
    if (!this.hasEchoed) this.onRound(this.round);
  }

  private reportAof(): void {
    const isAwaited = this.hasAcceptedFullSync && !this.hasEchoed && this.file.isWanted && !this.file.exists;
    if (isAwaited !== this.state.awaitsAof) this.membership.durable({ what: 'aof', isAwaited });
  }

  /** Call before an exit that may leave a hole in the AOF. The next process takes a new copy ID. */
  onAofDamaged(): void {
    this.file.discard();
  }

  /** This takes no step, because a signal can arrive at any time. After a cancelled shutdown, the next tick does. */
  setStopping(isStopping: boolean): void {
    this.state.isStopping = isStopping;
  }

  onShutdown(hasSavedRdb: boolean): void {
    if (this.state.copy !== null) this.file.onShutdown(this.state.copy, hasSavedRdb);
  }

  get infoFields(): [string, string | number][] {
    const { state } = this;
    const record = state.own?.committed;
    return [
      ['durability', 'quorum'],
      ['durability_state', judgeOwnShard(state)[0]],
      ['durability_term', record?.term ?? 0],
      ['durability_voters', record?.voters.length ?? 0],
      ['durability_handoffs', record?.transfers.length ?? 0],
      ['durability_held_bytes', this.output.bytes],
      ['in_sync_replicas', state.inSyncReplicas],
      ['in_sync_nodes', record?.inSync.map(({ node }) => node).join() ?? ''],
    ];
  }
}

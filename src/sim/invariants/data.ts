/**
 * Invariants 27 to 30, 43 and 44: no acknowledged write is lost without an allowed reason.
 *
 *   a replica is promoted    ──▶ writes that it lacks are lost; check that this is allowed
 *   a primary restarts       ──▶ writes that were only in its memory are lost
 *   a stale primary writes   ──▶ the write is lost; invariant 22 limits this window
 *   the run ends             ──▶ final-values.ts looks for every acknowledged write without an excuse
 *
 * - 28: A write that reached all replicas survives an election.
 * - 29: An election loses only the newest writes, never one from the middle of the stream.
 * - 30: A plain CLUSTER FAILOVER loses no write.
 */
import type { ManualFailover } from '../../gossip/cluster-state.js';
import type { Effect, Event } from '../../gossip/step.js';
import type { Node } from '../../node/node.js';
import { isIn, type Key, type Ledger, TAG_SLOTS, tokensOf, whyImpossible, type Write } from '../clients/ledger.js';
import { pendingWriteOf } from '../clients/connection.js';
import type { SlotMigrator } from '../clients/slot-migrator.js';
import type { Endpoint } from '../simulation/endpoint.js';
import type { Machine } from '../simulation/machine.js';
import type { Watcher, Simulation } from '../simulation/simulation.js';
import { storedValue } from '../clients/values.js';
import { counts, isWith, Placement, placeImport } from './placement.js';
import { Winners } from './winners.js';

/** How a node became the primary for its slots. */
export type PromotionCause = 'restarted' | 'elected' | 'plain' | 'forced' | 'takeover';

interface Source {
  readonly machine: string;
  readonly instance: number;
  /**
   * The primary's start time, if a restart could have lost writes and the primary has not synced since. Otherwise null.
   */
  readonly restartedAt: number | null;
}

interface ConfigEpoch {
  readonly epoch: number;
  readonly byVotes: boolean;
  /** The slots of the ledger that the node claimed before it took the epoch. */
  readonly earlierSlots: readonly number[];
}

export class DataWatcher implements Watcher {
  private readonly manualFailovers = new Map<Machine, 'plain' | 'forced'>();
  private readonly seenFailovers = new WeakSet<ManualFailover>();
  private readonly agreed = new Map<Machine, boolean>();
  private readonly promotions = new Map<Machine, PromotionCause>();
  private readonly epochs = new Map<Machine, ConfigEpoch>();
  /** For each replica, the primary that provided its last full sync, recorded at the time of the sync. */
  private readonly copies = new Map<Machine, Source>();
  /**
   * The last time at which any node exited, started or changed its role. WAIT is not checked for an earlier write,
   * because it counts a replica that acknowledged the write and has failed since, as in Redis.
   */
  private topologyChangedAt = 0;
  private readonly placement: Placement;
  private readonly winners: Winners;

  constructor(
    private readonly sim: Simulation,
    private readonly ledger: Ledger,
    private readonly migrator: SlotMigrator,
    nodeTimeoutMs: number,
  ) {
    this.placement = new Placement(sim, ledger, migrator);
    this.winners = new Winners(sim, ledger, nodeTimeoutMs);
  }

  died(): void {
    this.topologyChangedAt = this.sim.clock.now;
  }

  booted(machine: Machine): void {
    this.topologyChangedAt = this.sim.clock.now;
    this.winners.booted(machine);
    this.manualFailovers.delete(machine);
    this.agreed.delete(machine);
    this.promotions.delete(machine);
    this.copies.delete(machine);
    // A restart ends the primary's write pause, and a disconnected replica cannot detect that. A manual failover in
    // progress may then lose writes, so treat it as forced.
    for (const replica of this.manualFailovers.keys())
      if (this.placement.followed.get(replica) === machine.name) this.manualFailovers.set(replica, 'forced');
  }

  stepped(machine: Machine, event: Event, effects: readonly Effect[]): void {
    const view = machine.node?.membership?.cluster.view;
    if (view === undefined) return;
    this.noteManualFailover(machine, view.manualFailover, event);
    const isTaken = effects.some((effect) => effect.kind === 'Resync' && effect.verdict.may);
    if (isTaken) this.noteCopy(machine, view.me.primaryId);
    this.noteEpoch(machine, view.me.configEpoch, event, effects);
    for (const effect of effects) {
      if (effect.kind === 'RoleChanged' && effect.role === 'replica') {
        this.stepDown(machine, effect.primary.id);
        this.excuseUnreplicatedImports(machine, effect.primary.id);
      }
      if (effect.kind === 'SlotsLost') {
        this.giveBack(machine, effect.slots);
        this.placeWithOwner(machine, effect.slots);
      }
      if (effect.kind === 'RoleChanged') this.topologyChangedAt = this.sim.clock.now;
      if (effect.kind === 'RoleChanged' && effect.role === 'primary')
        this.onPromotion(machine, this.causeOf(machine, event));
    }
    // A short export can reach its claim without a step of the source's core.
    for (const each of event.kind === 'Handoff' ? this.sim.running : [machine])
      if (!this.promotions.has(each) && isServing(each)) this.onPromotion(each, 'restarted');
    if (view.me.role === 'replica') {
      if (this.promotions.delete(machine)) this.winners.demoted(machine);
      const primary = this.sim.machineOf(view.me.primaryId ?? ''); // null while the primary is down
      if (primary !== null) this.placement.followed.set(machine, primary.name);
    }
    this.agreed.set(machine, view.manualFailover?.agreed ?? false);
    this.winners.stepped(machine);
  }

  /** Records the kind of a manual failover that has just begun. A refused command leaves an earlier one running. */
  private noteManualFailover(machine: Machine, failover: ManualFailover | null, event: Event): void {
    if (failover === null || this.seenFailovers.has(failover)) return;
    this.seenFailovers.add(failover);
    const isPlain =
      event.kind === 'AdminCommand' && event.command.name === 'FAILOVER' && event.command.how === 'agreed';
    this.manualFailovers.set(machine, isPlain ? 'plain' : 'forced');
  }

  private noteCopy(machine: Machine, primaryId: string | null): void {
    const primary = this.sim.machineOf(primaryId ?? '');
    if (primary === null || primary.instance === null) return;
    const { name, instanceCount: instance, node } = primary;
    const keepsAll = node?.config.appendonly === true && node.config.appendfsync === 'always';
    const restartedAt = keepsAll || this.copies.has(primary) ? null : primary.instance.startedAt;
    this.copies.set(machine, { machine: name, instance, restartedAt });
  }

  /**
   * True if the machine synced from a primary that had lost this write in a restart. That primary is either the node
   * that executed the write, or a later primary of the shard that has not synced since its own restart.
   */
  private isForgotten(machine: Machine, { served }: Write): boolean {
    const copy = this.copies.get(machine);
    if (copy === undefined || served === null) return false;
    if (served.machine === copy.machine) return served.instance < copy.instance;
    return copy.restartedAt !== null && served.atMs < copy.restartedAt;
  }

  /**
   * Records whether a config epoch was won in an election. Slot migrations, admin commands and epoch collisions create
   * epochs without a vote.
   */
  private noteEpoch(machine: Machine, epoch: number, event: Event, effects: readonly Effect[]): void {
    if (this.epochs.get(machine)?.epoch === epoch) return;
    const isPromoted = effects.some((effect) => effect.kind === 'RoleChanged' && effect.role === 'primary');
    const { slots } = machine.node!.membership!.cluster;
    const earlierSlots = TAG_SLOTS.filter((slot) => slots.isMine(slot) && !isImportedBy(event, slot));
    this.epochs.set(machine, { epoch, byVotes: isPromoted && event.kind !== 'AdminCommand', earlierSlots });
  }

  /**
   * Marks writes as allowed losses when their primary is demoted by a node whose config epoch was created without a
   * vote.
   */
  private stepDown(machine: Machine, winnerId: string, keys: readonly Key[] = this.ledger.keys): void {
    const winner = this.sim.machineOf(winnerId);
    if (winner?.node === undefined || winner.node === null || this.epochs.get(winner)?.byVotes !== false) return;
    for (const key of keys) {
      const [had, found] = [storedValue(machine.node!, key), storedValue(winner.node, key)];
      const isOwn = machine.node!.membership!.cluster.slots.ownerOf(key.slot) === winnerId && had !== null;
      const mine = key.writes.filter((write) => write.served?.machine === machine.name || (isOwn && isIn(had, write)));
      for (const write of mine) if (counts(write) && !isIn(found, write)) write.excuse = 'epoch-without-vote';
    }
  }

  /** Like `stepDown`, for a primary that loses only some slots, to a node whose new epoch has revived an old claim. */
  private giveBack(machine: Machine, slots: readonly number[]): void {
    const winnerId = machine.node?.membership?.cluster.slots.ownerOf(slots[0]!) ?? '';
    const winner = this.sim.machineOf(winnerId);
    const revived = (winner && this.epochs.get(winner)?.earlierSlots) ?? [];
    const keys = this.ledger.keys.filter(({ slot }) => slots.includes(slot) && revived.includes(slot));
    this.stepDown(machine, winnerId, keys);
  }

  /**
   * Updates the ledger for the writes of lost slots that the new owner has too, as when the source of a migration
   * overrules the target's claim. `machine` deletes its copies, so its shard no longer answers for them.
   */
  private placeWithOwner(machine: Machine, slots: readonly number[]): void {
    for (const key of this.ledger.keys) {
      if (!slots.includes(key.slot) || this.migrator.moving.get(key.slot)?.to === machine) continue;
      const owner = this.sim.machineOf(machine.node?.membership?.cluster.slots.ownerOf(key.slot) ?? '');
      if (owner === null) continue;
      for (const write of key.writes) {
        if (write.served?.machine !== machine.name || !counts(write) || !isWith(owner, key, write)) continue;
        placeImport(write, owner, this.sim.clock.now);
      }
    }
  }

  /**
   * Allows the loss of what MIGRATE and redirected clients gave to `target` too late for its promoted replica.
   * `onPromotion` misses these writes, because the source still had them then, or they were yet to come. A plain
   * CLUSTER FAILOVER pauses writes and RESTORE, so it must lose none.
   */
  private excuseUnreplicatedImports(target: Machine, winnerId: string): void {
    const winner = this.sim.machineOf(winnerId);
    if (!winner?.node || this.placement.followed.get(winner) !== target.name || this.hasPaused(winner, target)) return;
    for (const key of this.ledger.keys) {
      if (this.migrator.moving.get(key.slot)?.to !== target) continue;
      const [had, found] = [storedValue(target.node!, key), storedValue(winner.node, key)];
      for (const write of key.writes)
        if (counts(write) && isIn(had, write) && !isIn(found, write)) write.excuse = 'lost-in-failover';
    }
  }

  /**
   * True if the slot's owner executes a DEL that the target's copy of the key can outlive, as in Redis. The owner does
   * not answer ASK if it has a copy too, as after a failed MIGRATE, a restart or a failover, or if it has forgotten the
   * migration. The target's copy may be yet to come, because a RESTORE can run after its MIGRATE has timed out.
   */
  private missesMigratedKey(machine: Machine, key: Key, hadCopy: boolean): boolean {
    const move = this.migrator.moving.get(key.slot);
    const cluster = machine.node?.membership?.cluster;
    if (move === undefined || machine === move.to || !cluster?.slots.isMine(key.slot)) return false;
    if (!hadCopy && cluster.view.moves.migratingTo(key.slot) !== null) return false;
    const { to, sentKeys } = move;
    if (sentKeys.has(key.name)) return true;
    if (to.node === null) return key.writes.some(({ served }) => served?.machine === to.name);
    return storedValue(to.node, key) !== null;
  }

  private causeOf(machine: Machine, event: Event): PromotionCause {
    if (event.kind === 'AdminCommand') return 'takeover';
    return this.agreed.get(machine) === true ? (this.manualFailovers.get(machine) ?? 'forced') : 'elected';
  }

  served(machine: Machine, _node: Node, end: Endpoint, changes: number): void {
    const write = pendingWriteOf(end);
    if (write !== null && changes > 0) this.executed(machine, write, true);
  }

  /** A DEL that finds no key changes nothing, so only its reply shows that it ran. */
  sent(machine: Machine, _to: string, bytes: Uint8Array, end: Endpoint): void {
    const write = pendingWriteOf(end);
    if (write?.token !== null || !Buffer.from(bytes).toString().endsWith(':0\r\n')) return;
    this.executed(machine, write, false);
  }

  private executed(machine: Machine, write: Write, hasChanged: boolean): void {
    if (write.served !== null) return; // the key has been migrated since
    if (write.token === null && this.missesMigratedKey(machine, write.key, hasChanged))
      write.excuse ??= 'diverged-migration';
    write.served = { machine: machine.name, instance: machine.instanceCount, atMs: this.sim.clock.now };
    const newer = this.newerOwner(machine, write.key.slot);
    if (newer === null) return;
    write.excuse = 'replaced-primary';
    const what = `${machine.name} accepted it, but ${newer.name} owned its slot`;
    if (this.hasPaused(newer, machine))
      this.sim.violate('30: CLUSTER FAILOVER loses no write', `${write.token ?? 'a removal'}: ${what}`);
  }

  /**
   * True if `winner` replaced `primary` by a plain CLUSTER FAILOVER whose write pause still applies. The failover
   * pauses only the replica's own primary, and not after that node has restarted or has been promoted again.
   */
  private hasPaused(winner: Machine, primary: Machine): boolean {
    const { followed, promotedAt } = this.placement;
    if (this.promotions.get(winner) !== 'plain' || followed.get(winner) !== primary.name) return false;
    const primarySince = Math.max(promotedAt.get(primary.name) ?? 0, primary.instance?.startedAt ?? 0);
    return primarySince <= promotedAt.get(winner.name)!;
  }

  private newerOwner(machine: Machine, slot: number): Machine | null {
    const own = machine.node?.membership?.cluster.view;
    // The node is importing the slot, so the slot's owner redirected the client here with ASK.
    if (own === undefined || own.moves.importingFrom(slot) !== null) return null;
    const mine = own.me.configEpoch;
    const isNewer = (other: Machine): boolean => {
      const view = other.node?.membership?.cluster.view;
      if (other === machine || view === undefined || view.me.role !== 'primary') return false;
      // In the newer profiles, a replica that was promoted in its primary's config epoch wins.
      const winsTie = other.node!.profile.slotMigration !== null && this.placement.followed.get(other) === machine.name;
      return view.slots.isMine(slot) && (view.me.configEpoch > mine || (view.me.configEpoch === mine && winsTie));
    };
    return this.sim.machines.find(isNewer) ?? null;
  }

  /** The other checks skip a write that no node was seen to execute. */
  acknowledged({ key, token, served }: Write): void {
    if (served === null)
      this.sim.violate('43: no acknowledged write is lost', `no node has executed ${key.name} ${token ?? 'removal'}`);
  }

  /** Invariant 44: every value that a client reads, from a primary or a replica, was written by a client. */
  read(key: Key, found: string | null): void {
    const invented = whyImpossible(found, key);
    if (invented !== null)
      this.sim.violate('44: every value was written by a client', `reading ${key.name}: ${invented}`);
  }

  // ── promotions ────────────────────────────────────────────────────────────

  private onPromotion(machine: Machine, cause: PromotionCause): void {
    this.promotions.set(machine, cause);
    if (cause !== 'restarted') this.placement.promotedAt.set(machine.name, this.sim.clock.now);
    if (cause === 'elected') this.winners.check(machine);
    const lost = this.placement.missingAt(machine);
    if (lost.length > 0) this.sim.trace.note(`${machine.name} has lost ${lost.length} writes (${cause})`);
    this.checkLosses(machine, cause, lost);
    this.withdrawExcuses(machine);
    for (const write of lost) write.excuse = cause === 'restarted' ? 'lost-in-restart' : 'lost-in-failover';
  }

  /** Invariant 27: the number of replicas that have the write is at least the number that WAIT reported. */
  waited(write: Write, count: number, askedAtMs: number): void {
    if (write.served === null || this.topologyChangedAt >= write.served.atMs) return;
    // After a migration, the replicas that WAIT counted have deleted the key.
    if (write.served.isImported || write.served.atMs > askedAtMs) return;
    const { machine: server } = write.served;
    const hasWrite = ({ node }: Machine): boolean => node !== null && isIn(storedValue(node, write.key), write);
    // The replicas also follow a primary that loses the slot and deletes the key. Other invariants judge that loss.
    if (!hasWrite(this.sim.machine(server))) return;
    const replicas = this.sim.running.filter(({ name }) => name !== server);
    const having = replicas.filter(hasWrite).length;
    const isSyncing = replicas.some(({ node }) => node?.isReplica && node.replication.primaryLink.stream === null);
    if (having < count && !isSyncing)
      this.sim.violate(
        '27: WAIT does not overcount replicas',
        `${write.key.name} ${write.token}: WAIT returned ${count}, but ${having} replicas have it`,
      );
  }

  /**
   * Clears `Write.excuse` for writes that a restarted primary lost but the promoted replica still has. These writes
   * must survive from now on.
   */
  private withdrawExcuses(machine: Machine): void {
    const { node } = machine;
    if (node === null) return;
    for (const key of this.ledger.keys) {
      const gone = key.writes.filter(({ excuse }) => excuse === 'lost-in-restart');
      if (gone.length === 0 || !node.membership?.cluster.view.slots.isMine(key.slot)) continue;
      const found = storedValue(node, key);
      for (const write of gone) if (isIn(found, write)) write.excuse = null;
    }
  }

  private checkLosses(machine: Machine, cause: PromotionCause, lost: readonly Write[]): void {
    const atRest = lost.filter(({ key }) => !this.migrator.moving.has(key.slot));
    if (atRest.length === 0) return;
    const name = (write: Write): string =>
      `${write.key.name} ${write.token ?? 'removed'}, served by ${write.served?.machine}`;
    const isAllowed = (write: Write): boolean =>
      this.isForgotten(machine, write) && this.sim.allowances.use('confirmed-forgotten', write);
    const isCovered = (write: Write): boolean => !this.isOnRival(machine, write) && !isAllowed(write);
    const kept = cause === 'plain' ? atRest.find(isCovered) : undefined;
    if (kept !== undefined) this.sim.violate('30: CLUSTER FAILOVER loses no write', name(kept));
    if (cause !== 'elected') return;
    const since = machine.instance?.startedAt ?? 0;
    const promised = lost.find((write) => write.isReplicated && (write.served?.atMs ?? 0) > since && !isAllowed(write));
    if (promised !== undefined) this.sim.violate('28: writes confirmed by WAIT survive', name(promised));
    const late = this.findLaterWrite(machine, lost);
    if (late !== null)
      this.sim.violate('29: only the newest writes are lost', `lost ${name(late.lost)}, but kept ${name(late.kept)}`);
  }

  /** True if the node that executed the write still claims its slot, and is not the primary that `winner` replaces. */
  private isOnRival(winner: Machine, { served, key }: Write): boolean {
    if (served === null || served.machine === winner.name || served.machine === this.placement.followed.get(winner))
      return false;
    return this.sim.machine(served.machine).node?.membership?.cluster.slots.isMine(key.slot) === true;
  }

  /**
   * Finds a write that the promoted replica has even though it lacks an earlier write executed by the same instance.
   */
  private findLaterWrite(machine: Machine, lost: readonly Write[]): { lost: Write; kept: Write } | null {
    const { node } = machine;
    if (node === null) return null;
    for (const missing of lost) {
      const { served, key } = missing;
      if (served === null || key.kind === 'deleted') continue;
      // The stream itself deletes an import whose claim was overruled. `placeWithOwner` misses that if a node is down.
      if (served.isImported && !node.membership?.cluster.slots.isMine(key.slot)) continue;
      for (const other of this.ledger.keys) {
        if (other.kind === 'deleted' || !node.membership?.cluster.view.slots.isMine(other.slot)) continue;
        const found = storedValue(node, other);
        const kept = other.writes.find(
          (write) => isLater(write, served.machine, served.instance, served.atMs) && isIn(found, write),
        );
        if (kept !== undefined && kept.token !== null && tokensOf(found).includes(kept.token))
          return { lost: missing, kept };
      }
    }
    return null;
  }
}

function isImportedBy(event: Event, slot: number): boolean {
  if (event.kind === 'AdminCommand') return event.command.name === 'SETSLOT' && event.command.slot === slot;
  if (event.kind !== 'Handoff' || event.handoff.step !== 'claim') return false;
  return event.handoff.ranges.some(({ from, to }) => from <= slot && slot <= to);
}

/** True once a restarted primary uses its data: for clients, a manual failover, or an export. */
function isServing({ node }: Machine): boolean {
  if (node?.membership?.cluster.role !== 'primary' || node.loading.progress !== null) return false;
  const { health, view } = node.membership.cluster;
  if (health.state === 'ok' || view.manualFailover?.by) return true;
  return health.why !== 'just-started' && Boolean(node.clusterApi?.migrations.activeSlots('source').size);
}

function isLater({ served }: Write, machine: string, instance: number, atMs: number): boolean {
  return served?.machine === machine && !served.isImported && served.instance === instance && served.atMs > atMs;
}

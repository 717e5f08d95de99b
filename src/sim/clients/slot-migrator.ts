/**
 * A simulated operator that migrates slots under client load, with the commands that redis-cli uses.
 *
 * A timeout or an error leaves a slot half migrated, which clients must tolerate. After the faults end, `finish`
 * restarts such migrations from the slot's current owner.
 *
 * As in redis-cli, MIGRATE gets REPLACE only after both values have been compared. If they differ, redis-cli stops and
 * asks the user; this operator consults the ledger and keeps the newer value. A half-migrated slot keeps its original
 * target, even if another migration of it is requested.
 *
 * A target that has failed over can remain a primary, or join another shard, while its promoted replica has the keys
 * that were moved. Like `redis-cli --cluster fix`, the operator collects such keys before it goes on. If
 * the target has joined the source's shard, that replica becomes the target. Without one, the operator closes the slot.
 */
import type { Effect } from '../../gossip/step.js';
import { ReplyError } from '../../resp/reply-reader.js';
import {
  type Migration,
  type MigrationPlan,
  migrateCommand,
  migrateSlots,
  moveKeys,
} from '../../slots/slot-migration.js';
import { readDirectly } from '../invariants/read-directly.js';
import type { Machine } from '../simulation/machine.js';
import { storedValue } from './values.js';
import type { Simulation } from '../simulation/simulation.js';
import { isIn, type Key, type Ledger, newestIn, type WriteOrigin } from './ledger.js';
import { type Outcome, Requester } from './requester.js';

interface Move {
  readonly slot: number;
  /**
   * The slot's owner when the migration began. If a replica has replaced this node since, the replica does not know
   * about the migration.
   */
  source: Machine;
  from: Machine;
  to: Machine;
  /** Every node that was the target or one of its replicas. */
  holders: ReadonlySet<Machine>;
  /** The keys of every MIGRATE so far. The target may have them, or get them later, whatever the reply was. */
  sentKeys: Set<string>;
  refusals: number;
  keys: number;
  /** If this move only collects the keys of a holder, the migration that waits for it. */
  readonly parent?: Move;
}

/** One attempt at a migration. After an error, the migration restarts with a new attempt. */
interface Attempt {
  readonly move: Move;
  readonly plan: MigrationPlan & { targetId: string };
  readonly migration: Migration<string>;
}

const MIGRATE_TIMEOUT_MS = 1000;
const BATCH = 5;
const MAX_REFUSALS = 4;
const RETRY_MS = 200;

export class SlotMigrator {
  readonly name = 'operator';
  /** Slots whose migration is in progress or was abandoned halfway. */
  readonly moving = new Map<number, Move>();
  /** The nodes of each slot's last CLUSTER SETSLOT NODE. It can run after the operator has stopped waiting for it. */
  readonly assignments = new Map<number, { readonly from: Machine; readonly to: Machine }>();
  /** If false, the operator gives up when a key that is not in the ledger has two values. */
  replacesOtherKeys = false;
  private readonly queue: Move[] = [];
  private current: Move | null = null;
  private readonly client: Requester;
  /** The last MIGRATE of each key on each machine. It can run after the operator has stopped waiting for it. */
  private readonly requested = new Map<string, Move>();
  /** The slots in `moving` that a promoted replica has taken over since their migration began. */
  private readonly failedOver = new Set<number>();

  constructor(
    private readonly sim: Simulation,
    private readonly ledger: Ledger,
  ) {
    this.client = new Requester(sim, this.name, '10.0.8.1');
    sim.watchers.push({
      migrated: (machine, name) => this.onMigrated(machine, name),
      stepped: (machine, _event, effects) => this.noteFailover(machine, effects),
    });
  }

  get isIdle(): boolean {
    return this.current === null && this.queue.length === 0;
  }

  move(slots: readonly number[], from: Machine, to: Machine): void {
    for (const slot of slots)
      this.queue.push({ slot, source: from, from, to, holders: new Set(), sentKeys: new Set(), refusals: 0, keys: 0 });
    if (this.current === null) this.next();
  }

  /**
   * True if `machine` is not the primary on which the slot's migration began. A source that was demoted and promoted
   * again counts as another primary, because it has its successor's data and has forgotten the migration.
   */
  isOtherThanSource(machine: Machine, slot: number): boolean {
    return machine !== this.moving.get(slot)?.source || this.failedOver.has(slot);
  }

  /** Restarts unfinished migrations, using the current primaries of the source and target shards. */
  finish(): void {
    for (const move of this.moving.values()) this.queue.push({ ...move, refusals: 0 });
    if (this.current === null) this.next();
  }

  /**
   * Periodically ends each import whose owner has been replaced, as CLUSTER EXPLAIN advises for `owner-replaced`. The
   * importing node otherwise keeps the dead owner in its slot map, as in Redis. The operator need not have opened the
   * slot: under `redis-7.0`, a primary that starts with keys of another node's slot opens it by itself.
   *
   * Replies are not read: a refused or lost command leaves the import open, so the next round sends it again.
   */
  closeReplacedImports(): void {
    for (const machine of this.sim.running)
      for (const slot of replacedImports(machine))
        this.client.send(machine, [['CLUSTER', 'SETSLOT', String(slot), 'STABLE']]);
    this.sim.clock.after(RETRY_MS, () => this.closeReplacedImports());
  }

  /**
   * Closes the slots that are open although no migration of them is in progress, as `redis-cli --cluster fix` does.
   * Redis does not sync nodes.conf for SETSLOT, so a power failure can reopen a slot after the last reply. A delayed
   * SETSLOT can too. Replies are not read, so the caller must repeat this.
   */
  closeStraySlots(): void {
    const { running } = this.sim;
    for (const machine of running)
      for (const slot of openSlotsOf(machine))
        if (!this.moving.has(slot) && hasOneOwner(running, slot))
          this.client.send(machine, [['CLUSTER', 'SETSLOT', String(slot), 'STABLE']]);
  }

  private noteFailover(machine: Machine, effects: readonly Effect[]): void {
    if (!effects.some((effect) => effect.kind === 'RoleChanged' && effect.role === 'primary')) return;
    for (const slot of this.moving.keys()) if (owns(machine, slot)) this.failedOver.add(slot);
  }

  private next(): void {
    const move = this.queue.shift() ?? null;
    this.current = move;
    if (move === null) return;
    const owner = this.sim.running.find((machine) => owns(machine, move.slot));
    const half = this.moving.get(move.slot);
    move.from = owner ?? this.primaryOf(move.from);
    move.to = this.primaryOf(half?.to ?? move.to);
    move.source = half?.source ?? move.from;
    move.sentKeys = half?.sentKeys ?? new Set();
    if (half !== undefined && move.from === move.to) {
      const hasArrived = half.holders.has(move.from);
      const successor = hasArrived ? undefined : [...half.holders].find((machine) => hasImport(machine, move.slot));
      if (successor === undefined) return this.close(move, [half.source, ...half.holders]);
      move.to = successor;
    }
    if (move.from === move.to) return this.done(move);
    const shard = this.sim.machines.filter((machine) => this.primaryOf(machine) === move.to);
    move.holders = new Set([...(half?.holders ?? []), ...shard]);
    this.moving.set(move.slot, move);
    const holder = [...move.holders].find((machine) => machine !== move.to && hasImport(machine, move.slot));
    if (isInDoubt(move, holder)) return this.refused(move);
    if (holder === undefined) this.begin(move, migrateSlots);
    else this.begin({ ...move, from: holder, parent: move }, collectKeys);
  }

  /**
   * Ends a migration that has nothing left to move, with CLUSTER SETSLOT STABLE on each primary where the slot is open.
   * It waits for the participants, since one that is down may have keys. It also waits for a single owner, since a
   * source that has missed the target's claim would serve the emptied slot again.
   */
  private close(move: Move, participants: readonly Machine[]): void {
    const { running } = this.sim;
    if (!hasOneOwner(running, move.slot) || participants.some(isDown)) return this.refused(move);
    const open = running.find((machine) => openSlotsOf(machine).includes(move.slot));
    if (open === undefined) return this.done(move);
    this.client.send(open, [['CLUSTER', 'SETSLOT', String(move.slot), 'STABLE']], (reply) => {
      if (!isOk(reply)) return this.refused(move);
      this.queue.unshift(move);
      this.next();
    });
  }

  private begin(move: Move, steps: (plan: MigrationPlan) => Migration<string>): void {
    const plan = {
      slots: [move.slot],
      sourceId: idOf((move.parent ?? move).from),
      targetId: idOf(move.to),
      get target() {
        return { host: move.to.address, port: move.to.port };
      },
      batchSize: BATCH,
      timeoutMs: MIGRATE_TIMEOUT_MS,
    };
    this.resume({ move, plan, migration: steps(plan) });
  }

  /** Returns the primary of the machine's shard, which may be the machine itself. */
  private primaryOf(machine: Machine): Machine {
    const me = machine.node?.membership?.cluster.view.me;
    return me?.role === 'replica' ? (this.sim.machineOf(me.primaryId ?? '') ?? machine) : machine;
  }

  // ── migrating one slot ────────────────────────────────────────────────────

  /** Sends the next step of the migration. A plan has one slot, so each step has one command. */
  private resume(attempt: Attempt, listedKeys?: readonly string[]): void {
    const { move, plan, migration } = attempt;
    const { done, value: step } = migration.next(listedKeys);
    if (done) return move.parent === undefined ? this.completed(move) : this.collected(move, move.parent);
    const [args = []] = step.commands;
    if (step.kind === 'move-keys') return this.migrate(attempt, step.keys, args);
    if (step.kind === 'assign' && move.parent === undefined) {
      this.assignments.set(move.slot, { from: move.from, to: move.to });
      this.noteRemainingWrites(move);
    }
    this.client.send(step.node === 'source' ? move.from : move.to, [args], (reply) => {
      // The target's ID is unavailable while the target is down. Do not refresh the ID between the SETSLOT NODE
      // commands, so that both nodes get the same command even if the target crashes in between.
      if (step.kind !== 'assign') plan.targetId = idOf(move.to);
      if (step.kind !== 'list-keys') return isOk(reply) ? this.resume(attempt) : this.refused(move);
      return Array.isArray(reply) ? this.resume(attempt, reply.map(String)) : this.refused(move);
    });
  }

  private migrate(attempt: Attempt, keys: readonly string[], args: readonly string[]): void {
    const { move } = attempt;
    for (const name of keys) {
      move.sentKeys.add(name);
      this.requested.set(`${move.from.name} ${name}`, { ...move });
    }
    this.client.send(move.from, [args], (reply) => {
      if (reply instanceof ReplyError && reply.text.includes('BUSYKEY')) return this.compare(attempt, keys);
      if (!isOk(reply)) return this.refused(move);
      move.keys += keys.length;
      this.resume(attempt);
    });
  }

  /** The ledger cannot rely on the reply to MIGRATE, which may be late, lost, or an error after some keys moved. */
  private onMigrated(machine: Machine, name: string): void {
    const move = this.requested.get(`${machine.name} ${name}`);
    if (move !== undefined) this.noteMoved([name], move);
  }

  /** Resolves BUSYKEY: compares the keys that exist on both nodes and keeps the newer value of each. */
  private compare(attempt: Attempt, keys: readonly string[]): void {
    const { move, plan } = attempt;
    const verdicts = new Map(keys.map((name) => [name, this.newerOf(move, name)]));
    if ([...verdicts.values()].includes('unknown')) return this.refused(move);
    for (const name of keys) this.excuseDiscarded(move, name, verdicts.get(name) === 'target');
    const outdated = keys.filter((name) => verdicts.get(name) === 'target');
    this.noteMoved(outdated, move); // first, because the source may crash after it has persisted a DEL
    for (const name of outdated)
      if (!move.from.commands(['ASKING'], ['DEL', name])?.toString().startsWith(':')) return this.refused(move);
    const others = keys.filter((name) => verdicts.get(name) === 'source');
    if (others.length === 0) return this.resume(attempt);
    this.migrate(attempt, others, migrateCommand(plan, others, { replace: true }));
  }

  /** Returns which node has the newer value. Returns `source` if the values are equal or either value is missing. */
  private newerOf(move: Move, name: string): 'source' | 'target' | 'unknown' {
    if (move.from.node === null || move.to.node === null) return 'unknown';
    if (!this.replacesOtherKeys && !this.ledger.keys.some((key) => key.name === name)) {
      const [onSource, onTarget] = [readDirectly(move.from.node, name), readDirectly(move.to.node, name)];
      return onSource === null || onTarget === null || onSource === onTarget ? 'source' : 'unknown';
    }
    const both = this.valuesOf(move, name);
    if (both === null || both.onSource === both.onTarget) return 'source';
    const { key, onSource, onTarget } = both;
    return newestIn(onTarget, key) > newestIn(onSource, key) ? 'target' : 'source';
  }

  /**
   * Allows the loss of writes that appear only in the discarded value. The source and target values can diverge after a
   * failover of the source, because the promoted replica does not know about the migration and serves every key in the
   * slot.
   */
  private excuseDiscarded(move: Move, name: string, keepsTarget: boolean): void {
    const both = this.isOtherThanSource(move.from, move.slot) ? this.valuesOf(move, name) : null;
    if (both === null) return;
    const [kept, gone] = keepsTarget ? [both.onTarget, both.onSource] : [both.onSource, both.onTarget];
    for (const write of both.key.writes)
      if (isIn(gone, write) && !isIn(kept, write)) write.excuse ??= 'diverged-migration';
  }

  /** Returns the key's value on the source and on the target, or null if either is missing. */
  private valuesOf({ from, to }: Move, name: string): { key: Key; onSource: string; onTarget: string } | null {
    if (from.node === null || to.node === null) return null;
    const key = this.ledger.keys.find((known) => known.name === name);
    if (key === undefined) return null;
    const [onSource, onTarget] = [storedValue(from.node, key), storedValue(to.node, key)];
    if (onSource === null || onTarget === null) return null;
    return { key, onSource, onTarget };
  }

  private collected({ slot, from, to }: Move, parent: Move): void {
    this.sim.trace.note(`the keys of slot ${slot} on ${from.name} have been collected on ${to.name}`);
    this.queue.unshift(parent);
    this.next();
  }

  private completed(move: Move): void {
    const { slot, from, to, keys } = move;
    this.sim.trace.note(`slot ${slot} has moved from ${from.name} to ${to.name} with ${keys} keys`);
    for (const key of this.ledger.keys) if (key.slot === slot) this.excuseLostInRestart(key, move);
    this.done(move);
  }

  /**
   * Allows the loss of writes that the source lost in a restart before the migration. The source's replicas may still
   * have these writes, but their shard no longer owns the slot, so a failover cannot restore them.
   */
  private excuseLostInRestart(key: Key, { from, to }: Move): void {
    if (to.node === null) return;
    const found = storedValue(to.node, key);
    for (const write of key.writes) {
      const isOlder = write.served !== null && write.served.atMs < (from.instance?.startedAt ?? 0);
      if (isOlder && !isIn(found, write)) write.excuse ??= 'lost-in-restart';
    }
  }

  private done(move: Move): void {
    this.moving.delete(move.slot);
    this.failedOver.delete(move.slot);
    this.next();
  }

  /** Updates the ledger after `keys` have migrated, so that their writes count as executed by the target. */
  private noteMoved(keys: readonly string[], move: Move): void {
    const origin = this.importOrigin(move);
    // The target may have executed DEL while a holder or a lagging replica of the source kept the key.
    const mayUndoRemoval = move.parent !== undefined || this.isOtherThanSource(move.from, move.slot);
    for (const key of this.ledger.keys) {
      if (!keys.includes(key.name)) continue;
      this.excuseLostInRestart(key, move); // must run before the `served` times are overwritten
      for (const write of key.writes) {
        if (mayUndoRemoval && write.token === null && write.served !== null) write.excuse ??= 'diverged-migration';
        if (write.served !== null) write.served = origin;
        write.isReplicated = false;
      }
    }
  }

  /**
   * Updates the ledger for the keys that `noteMoved` misses: those that were deleted or have expired, and those whose
   * RESTORE got no reply. WAIT on the source says nothing about the target's replicas, and a failover of the source
   * cannot lose what the target has.
   */
  private noteRemainingWrites(move: Move): void {
    const { slot, to } = move;
    const writes = this.ledger.keys.flatMap((key) => (key.slot === slot ? key.writes : []));
    for (const write of writes) {
      if (write.served?.machine === to.name) continue;
      write.isReplicated = false;
      const hasArrived = to.node !== null && isIn(storedValue(to.node, write.key), write);
      if (write.served !== null && hasArrived) write.served = this.importOrigin(move);
    }
  }

  private importOrigin({ to }: Move): WriteOrigin {
    return { machine: to.name, instance: to.instanceCount, atMs: this.sim.clock.now, isImported: true };
  }

  /** Schedules a retry of a failed migration. After MAX_REFUSALS failures the slot stays half migrated. */
  private refused(move: Move): void {
    if (move.parent !== undefined) return this.refused(move.parent);
    if (this.current !== move) return;
    this.sim.trace.note(`the migration of slot ${move.slot} from ${move.from.name} to ${move.to.name} has stalled`);
    this.current = null;
    if (++move.refusals < MAX_REFUSALS) this.queue.push(move);
    this.sim.clock.after(RETRY_MS, () => {
      if (this.current === null) this.next();
    });
  }
}

/** The steps that move a holder's keys to the target. A node accepts MIGRATE for another's slot only if it is open. */
function* collectKeys(plan: MigrationPlan): Migration<string> {
  const [slot = 0] = plan.slots;
  const setSlot = (...args: string[]) => [['CLUSTER', 'SETSLOT', String(slot), ...args]];
  yield { kind: 'importing', node: 'target', commands: setSlot('IMPORTING', plan.sourceId) };
  yield { kind: 'importing', node: 'source', commands: setSlot('IMPORTING', plan.sourceId) };
  yield* moveKeys<string>(plan, slot);
  yield { kind: 'assign', node: 'source', commands: setSlot('STABLE') };
}

/** True if the machine is a primary that imports another node's slot, or has keys of it. */
function hasImport({ node }: Machine, slot: number): boolean {
  const view = node?.membership?.cluster.view;
  if (view?.me.role !== 'primary' || view.slots.isMine(slot)) return false;
  return view.moves.importingFrom(slot) !== null || node!.engine.database(0).keysInSlot(slot) > 0;
}

/**
 * Returns the slots that a primary imports although another node has taken them over. Returns none while the cluster
 * state is not ok, because the node must recover without an operator. Valkey's imports follow a failover by themselves.
 */
function replacedImports({ node }: Machine): number[] {
  const cluster = node?.membership?.cluster;
  if (cluster?.view.me.role !== 'primary' || cluster.health.state !== 'ok') return [];
  const { view } = cluster;
  if (view.profile.replicatedSetSlot) return [];
  return view.moves.imports().flatMap(({ slot }) => (view.successorOf(slot) === null ? [] : [slot]));
}

/**
 * True if the target has been replaced, and either does not know it yet or its successor may be down. Going on could
 * then leave the slot without the keys that were moved.
 */
function isInDoubt({ to, holders }: Move, holder: Machine | undefined): boolean {
  const countOn = ({ node }: Machine) => node?.membership?.cluster.slots.slotsOf(idOf(to)).length;
  if (to.node === null) return false;
  if (countOn(to) === 0) return [...holders].some(isDown);
  return holder !== undefined && countOn(holder) === 0;
}

function isDown({ node }: Machine): boolean {
  return node === null || node.loading.progress !== null;
}

function openSlotsOf({ node }: Machine): number[] {
  const view = node?.membership?.cluster.view;
  if (view?.me.role !== 'primary') return [];
  return [...view.moves.migrations(), ...view.moves.imports()].map(({ slot }) => slot);
}

function hasOneOwner(machines: readonly Machine[], slot: number): boolean {
  return machines.filter((machine) => owns(machine, slot)).length === 1;
}

function isOk(reply: Outcome): boolean {
  return Buffer.isBuffer(reply) && ['OK', 'NOKEY'].includes(reply.toString());
}

function owns(machine: Machine, slot: number): boolean {
  const view = machine.node?.membership?.cluster.view;
  return view !== undefined && view.me.role === 'primary' && view.slots.isMine(slot);
}

function idOf(machine: Machine): string {
  return machine.node?.membership?.cluster.myId ?? '';
}

/**
 * Invariants 34 and 35 check a node's persistence files after a restart:
 *
 * - 34: With `appendfsync always`, the files contain every acknowledged write. With `everysec`, only the writes of the
 *   last two seconds may be missing, unless the process was paused or the disk was slow or full. Without an AOF,
 *   the RDB file contains every write that preceded the start of the last completed save.
 * - 35: The files can be loaded, no matter which I/O step the crash interrupted.
 */
import type { Effect, Event } from '../../gossip/step.js';
import { isIn, type Key, type Ledger, type Write } from '../clients/ledger.js';
import type { Instance } from '../simulation/instance.js';
import type { Machine } from '../simulation/machine.js';
import type { Watcher, Simulation } from '../simulation/simulation.js';
import { storedValue } from '../clients/values.js';

const EVERYSEC_MS = 2000;
const SLACK_MS = 200;
/**
 * How long the disk still counts as slow after a slow-disk fault ends. The period exceeds the slowest simulated fsync.
 */
const SLOW_FOR_MS = 6000;

const SAVE_STARTED = /^(Background saving started|Saving the final RDB snapshot)/;

/** A node's data at the start of an RDB save. */
interface Save {
  readonly atMs: number;
  readonly values: ReadonlyMap<Key, string | null>;
}

interface PrimaryExit {
  readonly instance: number;
  readonly fsync: string;
  /** The last completed save, or null if the AOF was enabled. */
  readonly save: Save | null;
  readonly atMs: number;
  /** True if the disk was slow or full, or the process was paused. */
  readonly wasHeldUp: boolean;
}

export class PersistenceWatcher implements Watcher {
  private readonly exits = new Map<Machine, PrimaryExit>();
  private readonly loaded = new Set<Instance>();
  private readonly startedSaves = new WeakMap<Instance, Save>();
  private readonly completedSaves = new WeakMap<Instance, Save>();
  private readonly slowAt = new Map<Machine, number>();
  private readonly fullAt = new Map<Machine, number>();
  /** When each machine last deleted the keys of a slot that it had lost. Invariant 43 follows those writes. */
  private readonly deletedAt = new Map<Machine, Map<number, number>>();

  constructor(
    private readonly sim: Simulation,
    private readonly ledger: Ledger,
  ) {}

  ran(machine: Machine): void {
    if (machine.disk.syncMs > 0) this.slowAt.set(machine, this.sim.clock.now);
    if (machine.disk.freeBytes !== null) this.fullAt.set(machine, this.sim.clock.now);
  }

  logged({ instance, node }: Machine, _level: unknown, text: string): void {
    if (instance === null || node === null || node.isReplica || node.config.appendonly) return;
    if (SAVE_STARTED.test(text)) {
      const values = new Map(this.ledger.keys.map((key) => [key, storedValue(node, key)]));
      this.startedSaves.set(instance, { atMs: this.sim.clock.now, values });
    }
    const save = this.startedSaves.get(instance);
    if (save !== undefined && text === 'DB saved on disk') this.completedSaves.set(instance, save);
  }

  died(machine: Machine, instance: Instance, reason: string): void {
    if (reason.startsWith('exit') && !this.loaded.has(instance) && machine.disk.freeBytes === null)
      this.sim.violate('35: files can be loaded after a crash', `${machine.name} failed to start: ${reason}`);
    const { node } = instance;
    const isPrimary = node?.membership?.cluster.view.me.role === 'primary';
    if (!this.loaded.has(instance)) return; // keep the previous exit, whose files have not been checked yet
    this.exits.delete(machine);
    if (node === null || !isPrimary) return;
    const save = node.config.appendonly ? null : this.completedSaves.get(instance);
    if (save === undefined) return;
    const now = this.sim.clock.now;
    const slowAt = this.slowAt.get(machine) ?? Number.NEGATIVE_INFINITY;
    // A write that has failed is retried within a second, and synced within another.
    const wasFull = now - (this.fullAt.get(machine) ?? Number.NEGATIVE_INFINITY) < EVERYSEC_MS;
    const wasHeldUp = now - slowAt < SLOW_FOR_MS || machine.hasStalledWithin(EVERYSEC_MS) || wasFull;
    this.exits.set(machine, { instance: instance.number, fsync: node.config.appendfsync, save, atMs: now, wasHeldUp });
  }

  stepped(machine: Machine, event: Event, effects: readonly Effect[]): void {
    if (event.kind === 'Loaded') this.onLoaded(machine);
    for (const effect of effects) if (effect.kind === 'SlotsLost') this.recordDeletion(machine, effect.slots);
  }

  private onLoaded(machine: Machine): void {
    if (machine.instance === null) return;
    this.loaded.add(machine.instance);
    const exit = this.exits.get(machine);
    if (exit !== undefined) this.checkLosses(machine, exit);
  }

  private recordDeletion(machine: Machine, slots: readonly number[]): void {
    const times = this.deletedAt.get(machine) ?? new Map<number, number>();
    for (const slot of slots) times.set(slot, this.sim.clock.now);
    this.deletedAt.set(machine, times);
  }

  private checkLosses(machine: Machine, exit: PrimaryExit): void {
    const { node } = machine;
    if (node === null) return;
    for (const key of this.ledger.keys) {
      const since = this.deletedAt.get(machine)?.get(key.slot) ?? 0;
      const mine = key.writes.filter((write) => isOf(write, machine, exit) && write.served!.atMs >= since);
      if (mine.length === 0) continue;
      const found = storedValue(node, key);
      const lost = mine.find((write) => !isIn(found, write) && (exit.save === null || isSaved(write, exit.save)));
      if (lost !== undefined) this.checkLoss(machine, exit, lost);
    }
  }

  private checkLoss(machine: Machine, exit: PrimaryExit, write: Write): void {
    const { key, token, served } = write;
    const ageMs = Math.round(exit.atMs - (served?.atMs ?? 0));
    const what = `${machine.name} lost ${key.name} ${token ?? 'removed'}, written ${ageMs} ms before the exit`;
    if (exit.save !== null) return this.sim.violate('34: a restart loads the last completed save', what);
    if (exit.fsync === 'always') this.sim.violate('34: appendfsync always loses no write', what);
    if (exit.fsync !== 'everysec' || ageMs <= EVERYSEC_MS + SLACK_MS) return;
    if (exit.wasHeldUp) this.sim.allowances.use('late-fsync', write);
    else this.sim.violate('34: appendfsync everysec loses at most two seconds', what);
  }
}

function isSaved(write: Write, { atMs, values }: Save): boolean {
  return write.served!.atMs < atMs && isIn(values.get(write.key) ?? null, write);
}

function isOf({ state, excuse, served }: Write, machine: Machine, exit: PrimaryExit): boolean {
  return (
    state === 'acknowledged' && excuse === null && served?.machine === machine.name && served.instance === exit.instance
  );
}

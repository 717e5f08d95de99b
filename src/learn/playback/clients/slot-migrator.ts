/**
 * Migrates slots and their keys over the simulated network, with the same commands as redis-cli. Commands for many
 * slots are pipelined.
 */
import { type Migration, migrateSlots } from '../../../slots/slot-migration.js';
import type { Machine } from '../../../sim/simulation/machine.js';
import type { Simulation } from '../../../sim/simulation/simulation.js';
import { requestsIn } from '../packet/request-fields.js';
import type { ClientSnapshot, SlotRange } from '../types.js';
import { RedirectingClient } from './redirecting-client.js';

export interface SlotBatch {
  readonly from: Machine;
  readonly to: Machine;
  readonly slots: SlotRange;
}

/** The number of slots that migrate concurrently. */
const SLOTS_PER_BATCH = 200;
const KEYS_PER_BATCH = 10;
const MIGRATE_TIMEOUT_MS = 2000;
const NAME = 'operator';

export class SlotMigrator {
  snapshot: ClientSnapshot | null = null;
  private readonly client: RedirectingClient;
  private readonly batches: SlotBatch[] = [];
  private isBusy = false;

  constructor(
    sim: Simulation,
    private readonly events: { readonly onChange: () => void; readonly onRefusal: (refusal: string) => void },
  ) {
    this.client = new RedirectingClient(sim, NAME, '10.0.8.1');
  }

  /** Queues a migration, which starts after the earlier migrations have finished. */
  migrate({ from, to, slots: [first, last] }: SlotBatch): void {
    for (let at = first; at <= last; at += SLOTS_PER_BATCH)
      this.batches.push({ from, to, slots: [at, Math.min(last, at + SLOTS_PER_BATCH - 1)] });
    if (!this.isBusy) this.next();
  }

  private next(): void {
    const batch = this.batches.shift();
    this.isBusy = batch !== undefined;
    if (batch === undefined) return this.client.disconnect();
    const { from, to } = batch;
    const migration = migrateSlots<Uint8Array>({
      slots: numbersIn(batch.slots),
      get sourceId() {
        return idOf(from);
      },
      get targetId() {
        return idOf(to);
      },
      get target() {
        return { host: to.address, port: to.port };
      },
      batchSize: KEYS_PER_BATCH,
      timeoutMs: MIGRATE_TIMEOUT_MS,
    });
    this.resume(migration, batch);
  }

  /**
   * Sends the next step of the migration. Keys are listed directly on the source instead of over the network, so
   * listing an empty slot needs no round trip.
   */
  private resume(migration: Migration<Uint8Array>, batch: SlotBatch): void {
    let next = migration.next();
    while (!next.done && next.value.kind === 'list-keys') next = migration.next(keysIn(batch.from, next.value.slot));
    if (next.done) return this.next();
    const { node, commands } = next.value;
    this.pipeline(node === 'source' ? batch.from : batch.to, commands, () => this.resume(migration, batch));
  }

  /** Pipelines commands. An error aborts all migrations and leaves the current slots half migrated. */
  private pipeline(machine: Machine, commands: readonly (readonly (string | Uint8Array)[])[], then: () => void): void {
    let missing = commands.length;
    this.publish(
      machine,
      `${commands[0]?.slice(0, 4).join(' ')}${commands.length > 1 ? ` and ${commands.length - 1} more` : ''}`,
    );
    for (const args of commands)
      this.client.send(args, `${machine.address}:${machine.port}`, (answer) => {
        if (missing < 0) return;
        if (answer !== 'OK' && answer !== 'NOKEY') {
          missing = -1;
          this.batches.length = 0;
          this.events.onRefusal(`${machine.name}: ${answer ?? 'no reply'}`);
          return this.next();
        }
        if (--missing === 0) then();
      });
  }

  private publish({ name }: Machine, request: string): void {
    this.snapshot = { name: NAME, request, node: name, answer: null, acknowledged: 0, refused: 0, lost: 0 };
    this.events.onChange();
  }
}

function numbersIn([first, last]: SlotRange): number[] {
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

function idOf(machine: Machine): string {
  return machine.node?.membership?.cluster.myId ?? '';
}

/** Reads a batch of a slot's keys directly from the machine, bypassing the network. */
function keysIn(machine: Machine, slot: number): Uint8Array[] {
  if (machine.node?.engine.database(0).keysInSlot(slot) === 0) return [];
  const answer = machine.command('CLUSTER', 'GETKEYSINSLOT', String(slot), String(KEYS_PER_BATCH));
  const [keys = []] = (answer && requestsIn(answer)) ?? [];
  return answer === null ? [] : keys.map(({ from, length }) => answer.subarray(from, from + length));
}

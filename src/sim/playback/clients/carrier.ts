/**
 * Migrates slots and their keys over the simulated network, with the same commands as redis-cli. Commands for many
 * slots are pipelined.
 */
import { type Migration, migrateSlots } from '../../../slots/slot-migration.js';
import type { Machine } from '../../simulation/machine.js';
import type { Simulation } from '../../simulation/simulation.js';
import { requestsIn } from '../packet/request-fields.js';
import type { ClientPicture, SlotRange } from '../terms.js';
import { Courier } from './courier.js';

export interface Load {
  readonly from: Machine;
  readonly to: Machine;
  readonly slots: SlotRange;
}

/** The number of slots that migrate concurrently. */
const TOGETHER = 200;
const KEYS_AT_ONCE = 10;
const MIGRATE_TIMEOUT_MS = 2000;
const NAME = 'operator';

export class Carrier {
  picture: ClientPicture | null = null;
  private readonly courier: Courier;
  private readonly loads: Load[] = [];
  private isBusy = false;

  constructor(
    sim: Simulation,
    private readonly events: { readonly onChange: () => void; readonly onRefusal: (refusal: string) => void },
  ) {
    this.courier = new Courier(sim, NAME, '10.0.8.1');
  }

  /** Queues a migration behind any that are in progress. */
  carry({ from, to, slots: [first, last] }: Load): void {
    for (let at = first; at <= last; at += TOGETHER)
      this.loads.push({ from, to, slots: [at, Math.min(last, at + TOGETHER - 1)] });
    if (!this.isBusy) this.next();
  }

  private next(): void {
    const load = this.loads.shift();
    this.isBusy = load !== undefined;
    if (load === undefined) return this.courier.leave();
    const { from, to } = load;
    const migration = migrateSlots<Uint8Array>({
      slots: numbersIn(load.slots),
      get sourceId() {
        return idOf(from);
      },
      get targetId() {
        return idOf(to);
      },
      get target() {
        return { host: to.address, port: to.port };
      },
      batchSize: KEYS_AT_ONCE,
      timeoutMs: MIGRATE_TIMEOUT_MS,
    });
    this.resume(migration, load);
  }

  /** Sends the next step. Keys are listed directly on the source, so an empty slot costs no round trip. */
  private resume(migration: Migration<Uint8Array>, load: Load): void {
    let next = migration.next();
    while (!next.done && next.value.kind === 'list-keys') next = migration.next(keysIn(load.from, next.value.slot));
    if (next.done) return this.next();
    const { node, commands } = next.value;
    this.order(node === 'source' ? load.from : load.to, commands, () => this.resume(migration, load));
  }

  /** Pipelines commands. An error aborts all migrations and leaves the current slots half migrated. */
  private order(machine: Machine, orders: readonly (readonly (string | Uint8Array)[])[], then: () => void): void {
    let missing = orders.length;
    this.show(
      machine,
      `${orders[0]?.slice(0, 4).join(' ')}${orders.length > 1 ? ` and ${orders.length - 1} more` : ''}`,
    );
    for (const words of orders)
      this.courier.ask(words, `${machine.address}:${machine.port}`, (answer) => {
        if (missing < 0) return;
        if (answer !== 'OK' && answer !== 'NOKEY') {
          missing = -1;
          this.loads.length = 0;
          this.events.onRefusal(`${machine.name}: ${answer ?? 'no reply'}`);
          return this.next();
        }
        if (--missing === 0) then();
      });
  }

  private show({ name }: Machine, request: string): void {
    this.picture = { name: NAME, request, node: name, answer: null, acknowledged: 0, refused: 0, lost: 0 };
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
  const answer = machine.command('CLUSTER', 'GETKEYSINSLOT', String(slot), String(KEYS_AT_ONCE));
  const [keys = []] = (answer && requestsIn(answer)) ?? [];
  return answer === null ? [] : keys.map(({ from, length }) => answer.subarray(from, from + length));
}

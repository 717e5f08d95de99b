/**
 * Detects acknowledged writes that were lost. Each key is written by one client with increasing numbers, so the stored
 * value shows which writes are missing.
 *
 *   acknowledged: 5, 6, 7    found at the owner of the slot: 5    →    6 and 7 are lost
 *
 * A slot that is not being served is skipped. A value that is missing from the process that acknowledged it counts as
 * deleted, not as lost.
 */
import { keySlot } from '../../../slots/key-slot.js';
import { readDirectly } from '../../rules/read-directly.js';
import type { Machine } from '../../simulation/machine.js';
import type { Simulation } from '../../simulation/simulation.js';

interface Promised {
  readonly client: string;
  readonly key: string;
  readonly slot: number;
  /** The last verified value, and the values acknowledged since. */
  values: number[];
  /** The process that last held the values. */
  holder: string;
}

export interface Loss {
  readonly client: string;
  readonly key: string;
  readonly count: number;
  readonly node: string;
}

export class Promises {
  private readonly promised = new Map<string, Promised>();

  constructor(private readonly sim: Simulation) {}

  keep(client: string, key: string, value: number, place: string): void {
    const holder = this.sim.machines.find(({ address, port }) => `${address}:${port}` === place);
    if (holder === undefined) return;
    const known = this.promised.get(key);
    if (known === undefined) {
      const slot = keySlot(Buffer.from(key), 0, key.length);
      this.promised.set(key, { client, key, slot, values: [value], holder: processOf(holder) });
    } else {
      known.values.push(value);
      known.holder = processOf(holder);
    }
  }

  /** Checks all tracked writes, and stops tracking the lost ones. */
  check(): Loss[] {
    const owners = this.sim.running.filter(serves).sort((a, b) => epochOf(b) - epochOf(a));
    return [...this.promised.values()].flatMap((promised) => this.lossOf(promised, owners));
  }

  private lossOf(promised: Promised, owners: readonly Machine[]): Loss[] {
    const { client, key, slot, values, holder } = promised;
    const owner = owners.find((machine) => factsOf(machine)?.slots.isMine(slot));
    if (owner === undefined || owner.node === null || factsOf(owner)?.moves.isMoving(slot)) return [];
    const found = Number(readDirectly(owner.node, key) ?? 0);
    const gone = values.filter((value) => value > found);
    promised.values = values.filter((value) => value === found);
    promised.holder = processOf(owner);
    if (promised.values.length === 0) this.promised.delete(key);
    const isLost = gone.length > 0 && holder !== processOf(owner);
    return isLost ? [{ client, key, count: gone.length, node: owner.name }] : [];
  }
}

function processOf({ name, instanceCount }: Machine): string {
  return `${name}/${instanceCount}`;
}

function factsOf(machine: Machine) {
  return machine.node?.membership?.cluster.facts;
}

function epochOf(machine: Machine): number {
  return factsOf(machine)?.me.configEpoch ?? 0;
}

function serves(machine: Machine): boolean {
  const facts = factsOf(machine);
  return facts !== undefined && facts.me.role === 'primary' && facts.health.state === 'ok';
}

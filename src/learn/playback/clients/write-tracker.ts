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
import { readDirectly } from '../../../sim/invariants/read-directly.js';
import type { Machine } from '../../../sim/simulation/machine.js';
import type { Simulation } from '../../../sim/simulation/simulation.js';
import { isProxy } from '../services/service.js';

interface TrackedKey {
  readonly client: string;
  readonly key: string;
  readonly slot: number;
  /** The last verified value, followed by the values acknowledged since that check. */
  values: number[];
  /** The node process that last held the values, as `name/instance`. */
  holder: string;
}

export interface LostWrites {
  readonly client: string;
  readonly key: string;
  readonly count: number;
  readonly node: string;
}

export class WriteTracker {
  private readonly tracked = new Map<string, TrackedKey>();

  constructor(private readonly sim: Simulation) {}

  track(client: string, key: string, value: number, endpoint: string): void {
    const slot = keySlot(Buffer.from(key), 0, key.length);
    const { machines } = this.sim;
    const replier = machines.find(({ address, port }) => `${address}:${port}` === endpoint);
    const holder =
      replier && isProxy(replier) ? machines.find((one) => clusterStateOf(one)?.slots.isMine(slot)) : replier;
    if (holder === undefined) return;
    const known = this.tracked.get(key);
    if (known === undefined) {
      this.tracked.set(key, { client, key, slot, values: [value], holder: processOf(holder) });
    } else {
      known.values.push(value);
      known.holder = processOf(holder);
    }
  }

  /** Checks all tracked writes, and stops tracking the lost ones. */
  check(): LostWrites[] {
    const owners = this.sim.running.filter(serves).sort((a, b) => epochOf(b) - epochOf(a));
    return [...this.tracked.values()].flatMap((tracked) => this.lossOf(tracked, owners));
  }

  private lossOf(tracked: TrackedKey, owners: readonly Machine[]): LostWrites[] {
    const { client, key, slot, values, holder } = tracked;
    const owner = owners.find((machine) => clusterStateOf(machine)?.slots.isMine(slot));
    if (owner === undefined || owner.node === null || clusterStateOf(owner)?.moves.isMoving(slot)) return [];
    const found = Number(readDirectly(owner.node, key) ?? 0);
    const missing = values.filter((value) => value > found);
    tracked.values = values.filter((value) => value === found);
    tracked.holder = processOf(owner);
    if (tracked.values.length === 0) this.tracked.delete(key);
    const isLost = missing.length > 0 && holder !== processOf(owner);
    return isLost ? [{ client, key, count: missing.length, node: owner.name }] : [];
  }
}

function processOf({ name, instanceCount }: Machine): string {
  return `${name}/${instanceCount}`;
}

function clusterStateOf(machine: Machine) {
  return machine.node?.membership?.cluster.view;
}

function epochOf(machine: Machine): number {
  return clusterStateOf(machine)?.me.configEpoch ?? 0;
}

function serves(machine: Machine): boolean {
  const facts = clusterStateOf(machine);
  return facts !== undefined && facts.me.role === 'primary' && facts.health.state === 'ok' && !facts.doubt;
}

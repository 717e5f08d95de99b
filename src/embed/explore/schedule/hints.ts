/**
 * Compares the end of each passing case with the ends of the serial orders. A difference often means that the test
 * lacks an assertion, but correct programs have them too, so it is only a note.
 */
import { escapeControls } from '../../../base/text.js';
import { executeAll } from '../../connection.js';
import type { EmbeddedServer } from '../../in-process/server.js';
import { LENGTH_COMMANDS } from '../length-commands.js';
import { onlyReorders, type Schedule, scheduleName } from './changes.js';
import { find, type KeyRef } from './keys.js';
import { showValue } from './output.js';

interface KeyState {
  readonly hasTtl: boolean;
  /** The number of elements of a collection, and otherwise 1. */
  size: number;
}

export interface EndState {
  /** The values of the actors. */
  readonly results: string[];
  /** The keys that the actors have named and that exist, by their shown names. */
  keys: Map<string, KeyState>;
}

const MAX_SHOWN_LENGTH = 160;

export async function keyStates(
  servers: readonly EmbeddedServer[],
  keys: readonly KeyRef[],
): Promise<EndState['keys']> {
  const states: EndState['keys'] = new Map();
  for (const key of keys) {
    const found = find(key);
    if (found === null || key.node.isReplica) continue;
    const state = { hasTtl: Number.isFinite(found.db.expireAt(found.e)), size: 1 };
    states.set(showValue(key.name), state);
    const command = LENGTH_COMMANDS[found.db.typeName(found.e)];
    if (command === undefined) continue;
    const server = servers.find(({ instance }) => instance?.node === key.node);
    const commands = [
      ['SELECT', key.database],
      [command, key.name],
    ];
    // A fault may have moved the key, or left the node refusing commands. Such a run gives no hints.
    const replies = await server?.withAdminConnection((runner) => executeAll(runner, commands)).catch(() => []);
    state.size = Number(replies?.[1]);
  }
  return states;
}

/** The results are sorted, because it rarely matters which of several equal actors has won. */
const ASPECTS: Readonly<Record<string, (state: EndState) => string>> = {
  results: ({ results }) =>
    results
      .map((text) => text || 'nothing')
      .sort()
      .join(', '),
  keys: ({ keys }) =>
    [...keys]
      .map(([name, { size }]) => (size === 1 ? name : `${name} (${size} elements)`))
      .sort()
      .join(', ') || 'none',
};

export class Hints {
  private readonly serial: EndState[];
  private readonly cases: { readonly schedule: Schedule; readonly state: EndState }[] = [];

  /** Takes two runs of the default order. What differs between them is random, and is not compared. */
  constructor(
    private readonly first: EndState,
    private readonly second: EndState,
  ) {
    this.serial = [second];
  }

  add(schedule: Schedule, state: EndState): void {
    if (schedule.every(({ isSerial }) => isSerial)) this.serial.push(state);
    else this.cases.push({ schedule, state });
  }

  notes(hasAllSerialOrders: boolean): string[] {
    return [...(hasAllSerialOrders ? this.unusualEnd() : []), ...this.lostTtl()];
  }

  private unusualEnd(): string[] {
    const races = this.cases.filter(({ schedule }) => onlyReorders(schedule));
    for (const [aspect, show] of Object.entries(ASPECTS)) {
      if (show(this.first) !== show(this.second)) continue;
      const usual = new Set(this.serial.map(show));
      const found = races.find(({ state }) => !usual.has(show(state)));
      if (found === undefined) continue;
      const shown = escapeControls(show(found.state).slice(0, MAX_SHOWN_LENGTH));
      return [`${scheduleName(found.schedule)} passed, but ended with ${aspect} that no serial order gives: ${shown}.`];
    }
    return [];
  }

  private lostTtl(): string[] {
    const expiresUsually = (name: string): boolean =>
      this.serial.some(({ keys }) => keys.has(name)) &&
      this.serial.every(({ keys }) => keys.get(name)?.hasTtl !== false);
    for (const { schedule, state } of this.cases)
      for (const [name, { hasTtl }] of state.keys)
        if (!hasTtl && expiresUsually(name))
          return [`${scheduleName(schedule)} passed, but left ${name} without the TTL that it has in a serial order.`];
    return [];
  }
}

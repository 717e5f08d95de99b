/**
 * Compares the end of each passing case with the ends of the serial orders.
 *
 * A lost TTL fails the case, because that key then stays forever. A second winner or a duplicate element warns: it is
 * usually a bug, but two misses of a cache look the same. A new result or key is only a note, because the loser of
 * any correct lock has one.
 */
import { escapeControls } from '../../base/text.js';
import { executeAll } from '../../embed/connection.js';
import type { EmbeddedServer } from '../../embed/in-process/server.js';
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

interface Aspect {
  show(state: EndState): string;
  isSuspicious(state: EndState, serial: readonly EndState[]): boolean;
}

const ASPECTS: Readonly<Record<string, Aspect>> = {
  results: {
    // It rarely matters which of several equal actors has won.
    show: ({ results }) =>
      results
        .map((text) => text || 'nothing')
        .sort()
        .join(', '),
    isSuspicious: ({ results }, serial) => results.every((text) => serial.some((it) => it.results.includes(text))),
  },
  keys: {
    show: ({ keys }) =>
      [...keys]
        .map(([name, { size }]) => (size === 1 ? name : `${name} (${size} elements)`))
        .sort()
        .join(', ') || 'none',
    isSuspicious: ({ keys }, serial) =>
      [...keys].some(([name, { size }]) => serial.every((it) => (it.keys.get(name)?.size ?? size) < size)),
  },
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

  /** Needs all serial orders. */
  unusualEnd(): { text: string; isSuspicious: boolean } | undefined {
    const races = this.cases.filter(({ schedule }) => onlyReorders(schedule));
    const found = Object.entries(ASPECTS).flatMap(([aspect, { show, isSuspicious }]) => {
      if (show(this.first) !== show(this.second)) return [];
      const usual = new Set(this.serial.map(show));
      return races
        .filter(({ state }) => !usual.has(show(state)))
        .map(({ schedule, state }) => {
          const shown = escapeControls(show(state).slice(0, MAX_SHOWN_LENGTH));
          const text = `${scheduleName(schedule)} passed, but ended with ${aspect} that no serial order gives: ${shown}.`;
          return { text, isSuspicious: isSuspicious(state, this.serial) };
        });
    });
    return found.find(({ isSuspicious }) => isSuspicious) ?? found[0];
  }
}

/** Returns a key without a TTL that has one wherever a serial order leaves it. */
export function lostTtlIn({ keys }: EndState, serial: readonly EndState[]): string | undefined {
  const expiresUsually = (name: string): boolean =>
    serial.some((it) => it.keys.has(name)) && serial.every((it) => it.keys.get(name)?.hasTtl !== false);
  return [...keys].find(([name, { hasTtl }]) => !hasTtl && expiresUsually(name))?.[0];
}

/**
 * Counters and lists that clients read, increment, pop and delete while their slots move. A key has one request at a
 * time, so the model knows each reply. It gives up a key whose state a failure has made uncertain.
 */
import { viewOf } from '../../base/bytes.js';
import { NONE } from '../../keyspace/entry.js';
import { type Reply, ReplyError } from '../../resp/reply-reader.js';
import type { Random } from '../../sim/random.js';
import type { Machine } from '../../sim/simulation/machine.js';
import type { Simulation } from '../../sim/simulation/simulation.js';
import type { Key } from './writers.js';

export const REPLIES = "C8: a move changes no client's result";

export interface ModelKey extends Omit<Key, 'acknowledged'> {
  readonly commands: readonly Command[];
  /** The elements of a list. A counter has one for each increment. */
  items: readonly string[];
  pending: Command | null;
  /** The node that has acknowledged the last write, and its replication offset at that time. */
  written?: { readonly on: Machine; readonly offset: number };
}

type Command = keyof typeof COMMANDS;
type Rule = (items: readonly string[], token: string) => [args: string[], reply: unknown, items: readonly string[]];

// biome-ignore format: a table
const COMMANDS = {
  INCR:   (items, token) => [[],          items.length + 1,     [...items, token]],
  GET:    (items)        => [[],          items.length || null, items],
  RPUSH:  (items, token) => [[token],     items.length + 1,     [...items, token]],
  LPOP:   (items)        => [[],          items[0] ?? null,     items.slice(1)],
  LRANGE: (items)        => [['0', '-1'], items,                items],
  DEL:    (items)        => [[],          Math.sign(items.length), []],
} satisfies Record<string, Rule>;
/** The commands of each type. The first one creates the key. */
export const TYPES: readonly (readonly Command[])[] = [
  ['INCR', 'GET', 'DEL'],
  ['RPUSH', 'RPUSH', 'LPOP', 'LRANGE', 'DEL'],
];
/** After these errors, the command has not run. */
const REFUSED = ['ASK', 'MOVED', 'CLUSTERDOWN', 'LOADING', 'OOM'];

export class Model {
  readonly keys = new Set<ModelKey>();
  /** True if a node has failed or changed its role during this operation, which can hide a key or copy it. */
  isDisturbed = false;

  constructor(private readonly sim: Simulation) {}

  /** Returns a request, and the function that judges its reply. No reply is `undefined`. */
  begin(key: ModelKey, command: Command, token: string): [string[], (reply: Reply | undefined, on: Machine) => void] {
    const { sim, keys } = this;
    const [args, expected, items] = COMMANDS[command](key.items, token);
    key.pending = command;
    if (this.isDisturbed && sim.machines.filter((one) => !one.node?.isReplica && has(one, key)).length > 1)
      keys.delete(key);
    const judge = (reply: Reply | undefined, on: Machine): void => {
      key.pending = null;
      if (!keys.has(key) || (reply instanceof ReplyError && REFUSED.includes(reply.code))) return;
      if (reply === undefined || reply instanceof ReplyError) return void (items === key.items || keys.delete(key));
      if (String(reply) === String(expected)) {
        if (items !== key.items) Object.assign(key, { items, written: { on, offset: offsetOf(on) } });
      } else if (this.isDisturbed && String(reply) === String(COMMANDS[command]([], token)[1])) {
        // Until the slot is open on the successor, the keys that have moved seem not to exist.
        keys.delete(key);
        sim.allowances.use('diverged-migration', key);
      } else sim.violate(REPLIES, `${on.name} answers ${command} ${key.name} with "${reply}", not "${expected}"`);
    };
    return [[command, key.name, ...args], judge];
  }

  /** Prefers a key in an open slot. */
  pick(random: Random): ModelKey | undefined {
    const moves = this.sim.machines.flatMap(({ node }) => node?.membership?.cluster.moves ?? []);
    const open = moves.filter(({ isEmpty }) => !isEmpty);
    const idle = [...this.keys].slice(-200).filter(({ pending }) => pending === null);
    const moving = idle.filter(({ slot }) => open.some((one) => one.isMoving(slot)));
    return idle.length === 0 ? undefined : random.pick(moving.length > 0 ? moving : idle);
  }

  /** Call when a primary stops. Gives up the keys in which this replica may differ from it. */
  excuseUnreplicated(primary: Machine, replica: Machine): void {
    for (const key of this.keys) {
      const isBehind = key.written?.on === primary && key.written.offset > offsetOf(replica);
      if (isBehind || key.pending !== null || has(primary, key) !== has(replica, key)) this.keys.delete(key);
    }
  }

  /** Finds a key that is missing or has come back, although no client has asked for it since. */
  audit(owners: ReadonlyMap<number, Machine>): void {
    for (const key of this.keys) {
      const owner = owners.get(key.slot);
      if (owner && key.pending === null && has(owner, key) !== key.items.length > 0)
        this.sim.violate(REPLIES, `${key.name} ${has(owner, key) ? 'was deleted, but is' : 'is not'} on ${owner.name}`);
    }
  }
}

function offsetOf({ node }: Machine): number {
  return node?.replication.history.offset ?? 0;
}

function has({ node }: Machine, { name, database }: ModelKey): boolean {
  if (!node || database >= node.engine.databaseCount) return false;
  const bytes = Buffer.from(name);
  return node.engine.database(database).entryOf(bytes, viewOf(bytes), 0, bytes.length) !== NONE;
}

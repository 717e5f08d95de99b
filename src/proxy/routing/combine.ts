/**
 * Combines the replies of several nodes into that of one server (Redis' `response_policy` tips), for the proxy and for
 * `sextet cli`.
 */
import { array, bulk, bulks, decode, elementsOf, error, type Frame, integer, isError } from '../frames.js';
import { joinElements, joinLists, lineOf, listOf, textOf } from '../frames.js';
import { isKeyspaceChannel, slotOfKey } from './keys.js';

const AGGREGATES = new Map<string, (a: number, b: number) => number>([
  ['agg_sum', (a, b) => a + b],
  ['agg_min', Math.min],
  ['agg_max', Math.max],
  ['agg_logical_and', (a, b) => Number(a !== 0 && b !== 0)],
  ['agg_logical_or', (a, b) => Number(a !== 0 || b !== 0)],
]);

/** Combines the replies of several nodes. A policy that only a human can apply, such as `special`, takes the first. */
export function combine(policy: string, replies: readonly Buffer[]): Frame {
  if (replies.length === 0) return error('CLUSTERDOWN No node of the cluster can be reached');
  if (policy === 'one_succeeded') {
    const errors = replies.filter((reply) => isError(reply) && !lineOf(reply).startsWith('NOTBUSY'));
    return replies.find((reply) => !isError(reply)) ?? errors[0] ?? replies[0];
  }
  const failed = replies.find(isError);
  if (failed !== undefined) return failed;
  const aggregate = AGGREGATES.get(policy);
  const isList = replies.every((reply) => reply[0] === 0x2a || reply[0] === 0x7e); // * or ~
  if (aggregate === undefined) return policy === '' && isList ? joinLists(replies) : replies[0];
  const rows = replies.map(decode).map((value) => (isList ? listOf(value) : [value]).map(Number));
  const totals = rows.reduce((sum, row) => sum.map((value, i) => aggregate(value, row[i]))).map(integer);
  return isList ? array(totals) : totals[0];
}

/**
 * Takes each shard's replies to RANDOMKEY and DBSIZE, and picks a shard with a probability in proportion to its number
 * of keys. `random` is below 1. Returns null if there is no key.
 */
export function pickRandomKey(keys: readonly Buffer[], sizes: readonly Buffer[], random: number): Buffer | null {
  const weights = keys.map((key, i) => (decode(key) === null ? 0 : Number(lineOf(sizes[i])) || 1));
  let point = random * weights.reduce((sum, weight) => sum + weight, 0);
  return keys.find((_key, i) => (point -= weights[i]) < 0) ?? null;
}

export function combinePubsub(command: readonly string[], replies: readonly Buffer[]): Frame {
  const subcommand = command[1].toLowerCase();
  if (subcommand === 'numpat' || replies.length === 0 || replies.some(isError)) return combine('agg_max', replies);
  const lists = replies.map((reply) => listOf(decode(reply)));
  if (subcommand.endsWith('channels')) return bulks([...new Set(lists.flatMap((list) => list.map(textOf)))]);
  const rows = command.slice(2).flatMap((channel, i) => {
    const counts = lists.map((list) => Number(list[2 * i + 1]));
    // A client's subscription to keyspace events exists on every primary.
    const count = isKeyspaceChannel(channel) ? Math.max(...counts) : counts.reduce((a, b) => a + b);
    return [bulk(channel), integer(count)];
  });
  return array(rows);
}

/** The share of one slot in a command such as MSET. */
export interface Part {
  readonly slot: number;
  readonly command: string[];
  /** The position of each of its keys among the keys of the whole command. */
  readonly positions: number[];
}

/** `step` is the number of arguments per key. */
export function splitBySlot(args: readonly string[], step: number): Part[] {
  const parts = new Map<number, Part>();
  for (let i = 1; i < args.length; i += step) {
    const slot = slotOfKey(args[i]);
    const part = parts.get(slot) ?? { slot, command: [args[0]], positions: [] };
    parts.set(slot, part);
    part.command.push(...args.slice(i, i + step));
    part.positions.push((i - 1) / step);
  }
  return [...parts.values()];
}

/** Combines the successful replies to `parts`. Without a policy, the values are put in the order of their keys. */
export function combineParts(policy: string, parts: readonly Part[], replies: readonly Buffer[]): Frame {
  if (policy !== '') return combine(policy, replies);
  const values: Buffer[] = new Array(parts.reduce((sum, { positions }) => sum + positions.length, 0));
  for (const [i, { positions }] of parts.entries())
    for (const [k, value] of elementsOf(replies[i]).entries()) values[positions[k]] = value;
  return joinElements(values);
}

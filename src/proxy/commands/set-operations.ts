/**
 * Computes the read-only operations on sets and sorted sets whose keys are in several slots. Each key is read on its
 * own, so the result is not a point-in-time snapshot.
 */
import { formatScore, parseDouble } from '../../base/numbers.js';
import type { ProxyClient } from '../clients/client.js';
import { sendAll, type Task } from '../clients/task.js';
import { array, bulk, bytesOf, decode, error, type Frame, integer, isError, listOf, textOf } from '../frames.js';
import { SYNTAX_ERROR } from '../frames.js';
import { slotOfKey } from '../routing/keys.js';
import { integerOf } from './arguments.js';

type Members = Map<string, number>;

interface Operation {
  readonly kind: string;
  readonly isSorted: boolean;
  readonly keys: readonly string[];
  weights: readonly number[];
  aggregate: (a: number, b: number) => number;
  withScores: boolean;
  limit: number;
}

/** Redis turns the NaN of `inf - inf` and `inf * 0` into 0. */
const orZero = (score: number): number => (Number.isNaN(score) ? 0 : score);
const sum = (a: number, b: number): number => orZero(a + b);
const AGGREGATES = new Map(Object.entries({ sum, min: Math.min, max: Math.max }));

export function* setOperation(client: ProxyClient, args: readonly string[]): Task {
  const operation = parse(args);
  if (typeof operation === 'string') return operation;
  const { keys, isSorted, kind, limit } = operation;
  const requests = keys.map((key) => ({
    // With one key, ZUNION reads a set as well as a sorted set.
    command: isSorted ? ['ZUNION', '1', key, 'WITHSCORES'] : ['SMEMBERS', key],
    slot: slotOfKey(key),
    isRepeatable: true,
  }));
  const replies = yield* sendAll(client, requests);
  const failed = replies.find(isError);
  if (failed !== undefined) return failed;
  const inputs = replies.map((reply) => membersOf(reply, isSorted));
  const result = compute(operation, inputs);
  if (kind === 'intercard') return integer(limit === 0 ? result.size : Math.min(limit, result.size));
  if (isSorted) return sortedReply(result, operation.withScores, client.resp);
  return `${client.resp === 3 ? '~' : '*'}${result.size}\r\n${[...result.keys()].map(bulk).join('')}`;
}

function parse(args: readonly string[]): Operation | string {
  const name = args[0].toLowerCase();
  const [isSorted, kind] = [name[0] === 'z', name.slice(1)];
  const hasCount = isSorted || kind === 'intercard';
  const keys = hasCount ? args.slice(2, 2 + Number(args[1])) : args.slice(1);
  const operation: Operation = { kind, isSorted, keys, weights: [], aggregate: sum, withScores: false, limit: 0 };
  const isWeighted = kind === 'union' || kind === 'inter';
  for (let i = hasCount ? 2 + keys.length : args.length; i < args.length; i++) {
    const [option, left] = [args[i].toLowerCase(), args.length - i - 1];
    if (option === 'withscores' && kind !== 'intercard') operation.withScores = true;
    else if (option === 'weights' && isWeighted && left >= keys.length) {
      operation.weights = keys.map(() => parseScore(args[++i]));
      if (operation.weights.some(Number.isNaN)) return error('ERR weight value is not a float');
    } else if (option === 'aggregate' && isWeighted && left > 0) {
      const aggregate = AGGREGATES.get(args[++i].toLowerCase());
      if (aggregate === undefined) return SYNTAX_ERROR;
      operation.aggregate = aggregate;
    } else if (option === 'limit' && kind === 'intercard' && left > 0) {
      if (!(integerOf(args[++i]) >= 0)) return error("ERR LIMIT can't be negative");
      operation.limit = Number(args[i]);
    } else return SYNTAX_ERROR;
  }
  return operation;
}

function parseScore(text: string): number {
  return parseDouble(bytesOf(text), 0, text.length);
}

function membersOf(reply: Buffer, isSorted: boolean): Members {
  const items = listOf(decode(reply)).flatMap((item) => (Array.isArray(item) ? item.map(textOf) : textOf(item)));
  const members: Members = new Map();
  for (let i = 0; i < items.length; i++) members.set(items[i], isSorted ? parseScore(items[++i]) : 1);
  return members;
}

function compute({ kind, weights, aggregate }: Operation, inputs: readonly Members[]): Members {
  const weighted = inputs.map((members, i) => ({ members, weight: weights[i] ?? 1 }));
  // Redis adds the scores from the smallest input to the largest, and the order affects rounding.
  if (kind !== 'diff') weighted.sort((a, b) => a.members.size - b.members.size);
  const result: Members = new Map();
  for (const [i, { members, weight }] of weighted.entries()) {
    if (i > 0 && kind.startsWith('inter'))
      for (const name of result.keys()) if (!members.has(name)) result.delete(name);
    for (const [name, score] of members) {
      const earlier = result.get(name);
      if (i > 0 && kind === 'diff') result.delete(name);
      else if (earlier !== undefined) result.set(name, aggregate(earlier, orZero(score * weight)));
      else if (i === 0 || kind === 'union') result.set(name, orZero(score * weight));
    }
  }
  return result;
}

function sortedReply(members: Members, withScores: boolean, resp: number): Frame {
  const sorted = [...members].sort(([a, x], [b, y]) => (x === y ? (a < b ? -1 : 1) : x - y));
  if (!withScores) return array(sorted.map(([name]) => bulk(name)));
  if (resp === 3) return array(sorted.map(([name, score]) => array([bulk(name), `,${formatScore(score)}\r\n`])));
  return array(sorted.flatMap(([name, score]) => [bulk(name), bulk(formatScore(score))]));
}

/**
 * Computes the read-only operations on sets and sorted sets whose keys are in several slots. Each key is read on its
 * own, so the result is not a point-in-time snapshot.
 */
import { viewOf } from '../../base/bytes.js';
import { ERRORS } from '../../base/errors.js';
import { needsStrtod, parseDouble } from '../../base/numbers.js';
import type { Profile } from '../../base/profiles.js';
import { formatDouble } from '../../base/double-text.js';
import type { ProxyClient } from '../clients/client.js';
import { sendAll, type Task } from '../clients/task.js';
import { bulk, bytesOf, countOf, error, type Frame, integer, isError, SYNTAX_ERROR } from '../frames.js';
import { canAllocate, HEAP_FULL, hasHeap } from '../memory.js';
import { Output } from '../output.js';
import { slotOfKey } from '../routing/keys.js';
import { integerOf } from './arguments.js';
import { forEachMember, MEMBER_BYTES, MemberTable } from './members.js';

interface Operation {
  readonly kind: string;
  readonly isSorted: boolean;
  readonly keys: readonly string[];
  weights: readonly number[];
  aggregate: (total: number, score: number) => number;
  /** AGGREGATE COUNT: every member has the score 1. */
  isCount: boolean;
  withScores: boolean;
  limit: number;
}

/** V8 sorts a typed array in two temporary arrays on the heap. */
const SORT_HEAP_BYTES = 16;

/** Redis turns the NaN of `inf - inf` and `inf * 0` into 0. */
const orZero = (score: number): number => (Number.isNaN(score) ? 0 : score);
const sum = (total: number, score: number): number => orZero(total + score);
// Unlike Math.min and Math.max, these ignore a NaN score and keep the first of 0 and −0.
const min = (total: number, score: number): number => (score < total ? score : total);
const max = (total: number, score: number): number => (score > total ? score : total);
const AGGREGATES = new Map(Object.entries({ sum, min, max }));

/** What the computation needs from the proxy, or from `sextet cli`. */
export interface SetContext {
  readonly profile: Profile;
  readonly resp: number;
  random(): number;
  canAllocate(bytes: number): boolean;
  hasHeap(bytes: number): boolean;
}

export interface SetPlan {
  readonly reads: readonly { readonly command: string[]; readonly slot: number }[];
  /** Computes the result from the replies to `reads`. */
  finish(replies: readonly Buffer[]): Frame;
}

export function* setOperation(client: ProxyClient, args: readonly string[]): Task {
  const { host, profile } = client.proxy;
  const { reads, finish } = planSetOperation(args, {
    profile,
    resp: client.resp,
    random: () => host.random(),
    canAllocate: (bytes) => canAllocate(host, bytes),
    hasHeap: (bytes) => hasHeap(host, bytes),
  });
  const requests = reads.map((read) => ({ ...read, isRepeatable: true }));
  return finish(requests.length === 0 ? [] : yield* sendAll(client, requests));
}

export function planSetOperation(args: readonly string[], context: SetContext): SetPlan {
  const name = args[0].toLowerCase();
  const [isSorted, kind] = [name[0] === 'z', name.slice(1)];
  const hasCount = isSorted || kind === 'intercard';
  const keys = hasCount ? args.slice(2, 2 + Number(args[1])) : args.slice(1);
  const defaults = { weights: [], aggregate: sum, isCount: false, withScores: false, limit: 0 };
  const operation: Operation = { kind, isSorted, keys, ...defaults };
  const invalid = parseOptions(operation, hasCount ? args.slice(2 + keys.length) : [], context.profile);
  if (invalid !== null && !isSorted) return { reads: [], finish: () => invalid };
  // With one key, an operation returns the key's members, and needs the same permission as the client's command.
  const reader = kind === 'intercard' ? `${name[0]}inter` : name;
  const reads = keys.map((key) => ({
    command: isSorted ? [reader, '1', key, 'WITHSCORES'] : [reader, key],
    slot: slotOfKey(key),
  }));
  // The sorted-set operations check the types of their keys before their options.
  return { reads, finish: (replies) => replies.find(isError) ?? invalid ?? compute(operation, replies, context) };
}

function compute(operation: Operation, replies: readonly Buffer[], context: SetContext): Frame {
  const { kind, isSorted, keys } = operation;
  const sizes = replies.map((reply) => countOf(reply) / (isSorted && context.resp === 2 ? 2 : 1));
  const [members, length] = [sizes.reduce((a, b) => a + b), replies.reduce((total, it) => total + it.length, 0)];
  if (!context.canAllocate(members * MEMBER_BYTES + 3 * length)) return error(ERRORS.INTERNAL_ERROR);
  const bytes = Buffer.concat(replies);
  const table = new MemberTable(bytes, members, Math.floor(context.random() * 2 ** 31));
  let end = 0;
  const inputs = replies.map((reply, i) => ({
    range: [end, (end += reply.length)] as const,
    size: sizes[i],
    weight: operation.weights[i] ?? 1,
  }));
  // Redis adds the scores from the smallest input to the largest, and the order affects rounding.
  if (kind !== 'diff') inputs.sort((a, b) => a.size - b.size);
  for (const [i, { range, weight }] of inputs.entries())
    forEachMember(bytes, range, isSorted, (offset, length, score) => {
      const member = table.find(offset, length, i === 0 || kind === 'union');
      if (member >= 0) addScore(operation, table, member, weight * (operation.isCount ? 1 : score));
    });
  const result = table.select(kind === 'union' ? null : kind === 'diff' ? 1 : keys.length);
  if (kind === 'intercard') return integer(Math.min(operation.limit || result.length, result.length));
  if (isSorted && !context.hasHeap(result.length * SORT_HEAP_BYTES)) return HEAP_FULL;
  return encode(context, operation, bytes, table, isSorted ? result.sort(table.compare) : result);
}

/** Returns null, or an error reply. */
function parseOptions(operation: Operation, args: readonly string[], profile: Profile): string | null {
  const { kind, keys } = operation;
  const isWeighted = kind === 'union' || kind === 'inter';
  for (let i = 0; i < args.length; i++) {
    const [option, left] = [args[i].toLowerCase(), args.length - i - 1];
    if (option === 'withscores' && kind !== 'intercard') operation.withScores = true;
    else if (option === 'weights' && isWeighted && left >= keys.length) {
      operation.weights = keys.map(() => parseWeight(bytesOf(args[++i]), profile));
      if (operation.weights.some(Number.isNaN)) return error(ERRORS.WEIGHT_NOT_FLOAT);
    } else if (option === 'aggregate' && isWeighted && left > 0) {
      const name = args[++i].toLowerCase();
      operation.isCount = name === 'count' && profile.aggregateCount;
      const aggregate = operation.isCount ? sum : AGGREGATES.get(name);
      if (aggregate === undefined) return SYNTAX_ERROR;
      operation.aggregate = aggregate;
    } else if (option === 'limit' && kind === 'intercard' && left > 0) {
      if (!(integerOf(args[++i]) >= 0)) return error(ERRORS.LIMIT_NEGATIVE);
      operation.limit = Number(args[i]);
    } else return SYNTAX_ERROR;
  }
  return null;
}

function parseWeight(text: Buffer, { strtodSyntax }: Profile): number {
  return !strtodSyntax && needsStrtod(text, 0, text.length) ? Number.NaN : parseDouble(text, 0, text.length);
}

function addScore(
  { kind, aggregate }: Operation,
  { scores, counts }: MemberTable,
  member: number,
  score: number,
): void {
  if (counts[member]++ === 0) scores[member] = orZero(score);
  // An intersection passes a NaN on to the aggregate.
  else scores[member] = aggregate(scores[member], kind === 'union' ? orZero(score) : score);
}

function encode(
  { resp, profile }: SetContext,
  { isSorted, withScores }: Operation,
  bytes: Buffer,
  { offsets, lengths, scores }: MemberTable,
  members: Uint32Array,
): Frame {
  const [output, view] = [new Output(), viewOf(bytes)];
  const count = withScores && resp === 2 ? 2 * members.length : members.length;
  output.appendFrame(`${resp === 3 && !isSorted ? '~' : '*'}${count}\r\n`);
  for (const member of members) {
    output.appendFrame(`${withScores && resp === 3 ? '*2\r\n' : ''}$${lengths[member]}\r\n`);
    output.append(bytes, view, offsets[member], lengths[member] + 2);
    if (!withScores) continue;
    const score = formatDouble(scores[member], profile);
    output.appendFrame(resp === 3 ? `,${score}\r\n` : bulk(score));
  }
  return output.take();
}

/** Merges the text ranking and the vector ranking of FT.HYBRID into one. */
import { UNDEFINED_DISTANCE } from '../../vectors/vector-store.js';
import type { Budget } from '../execution/scope.js';
import type { Value } from '../expression/value.js';
import type { VectorOptions } from '../vector/options.js';
import type { HybridPlan } from './plan.js';
import { neighborCount } from './queries.js';

/** A document that is among its shard's best for one query or both. */
export interface Candidate {
  readonly key: string;
  /** Orders ties, before the key does. */
  readonly stamp: number;
  readonly score: number | undefined;
  /** The negated distance. */
  readonly nearness: number | undefined;
  readonly values: readonly (Value | undefined)[];
}

export interface Match {
  readonly candidate: Candidate;
  /** The scores of the queries whose window has the document. */
  text?: number;
  vector?: number;
  fused: number;
}

/** `text` and `vector` have the same objects as `all`, in the order of their query. */
export function fuse(
  plan: HybridPlan,
  metric: VectorOptions['metric'],
  candidates: readonly Candidate[],
  budget: Budget,
): Record<'all' | 'text' | 'vector', Match[]> {
  const { method, window, constant, alpha, beta } = plan.fusion;
  const matches = candidates.map((candidate): Match => ({ candidate, fused: 0 }));
  const text = ranked(matches, ({ candidate }) => candidate.score, budget).slice(0, window);
  const vector = ranked(matches, ({ candidate }) => candidate.nearness, budget).slice(0, neighborCount(plan));
  const share = (i: number, weighted: number): number => (method === 'RRF' ? 1 / (constant + i + 1) : weighted || 0);
  for (const [i, match] of text.entries()) {
    match.text = match.candidate.score!;
    match.fused += share(i, alpha * match.text);
  }
  for (const [i, match] of vector.entries()) {
    match.vector = similarity(metric, -match.candidate.nearness!);
    match.fused += share(i, beta * match.vector);
  }
  const all = [...new Set([...text, ...vector])];
  return { all: plan.isSorted ? ranked(all, ({ fused }) => fused, budget) : all, text, vector };
}

function similarity(metric: VectorOptions['metric'], distance: number): number {
  if (distance === UNDEFINED_DISTANCE) return 0;
  return metric === 'L2' ? 1 / (1 + distance) : 1 - distance / 2;
}

/** The matches that have a value, with the highest first. */
function ranked(matches: readonly Match[], rate: (match: Match) => number | undefined, budget: Budget): Match[] {
  const ties = (a: Candidate, b: Candidate): number => a.stamp - b.stamp || (a.key < b.key ? -1 : 1);
  return matches
    .filter((match) => rate(match) !== undefined)
    .sort((a, b) => {
      budget.spend(1);
      return rate(b)! - rate(a)! || ties(a.candidate, b.candidate);
    });
}

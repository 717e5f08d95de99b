/** The situations of each exercise, simplest first. */
import type { Situation } from '../trial.js';
import type { ExerciseName } from '../types.js';
import { PRIMARY_DIES } from './shard.js';
import { VOTE } from './vote.js';

export const SITUATIONS: Readonly<Record<ExerciseName, readonly Situation[]>> = {
  slot: [],
  failure: [PRIMARY_DIES],
  vote: VOTE,
  rank: [PRIMARY_DIES],
  collision: [],
  claim: [PRIMARY_DIES],
  redirect: [],
  client: [],
};

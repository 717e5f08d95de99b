/** The situations of each exercise, simplest first. */
import type { Situation } from '../trial.js';
import type { ExerciseName } from '../types.js';
import { CLAIM } from './claim.js';
import { CLIENT } from './client.js';
import { COLLISION } from './collision.js';
import { FAILURE } from './failure.js';
import { RANK } from './rank.js';
import { REDIRECT } from './redirect.js';
import { SLOT_HASHING } from './slot.js';
import { VOTE } from './vote.js';

export const SITUATIONS: Readonly<Record<ExerciseName, readonly Situation[]>> = {
  slot: SLOT_HASHING,
  failure: FAILURE,
  vote: VOTE,
  rank: RANK,
  collision: COLLISION,
  claim: CLAIM,
  redirect: REDIRECT,
  client: CLIENT,
};

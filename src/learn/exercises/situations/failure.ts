/** The smallest majority and the largest minority, in clusters of odd and even sizes. */
import { kill, nodeOf, split } from '../../lessons/helpers.js';
import { Harm, type Situation } from '../trial.js';
import { expectPromotion, PRIMARY_DIES } from './shard.js';

function names(first: number, count: number): string[] {
  return Array.from({ length: count }, (_, i) => String(first + i));
}

function deaths(title: string, dead: number, primaries: number): Situation {
  return {
    title,
    setup: { primaries, replicasEach: 1 },
    play(trial) {
      trial.do(...names(7001, dead).map(kill));
      for (const replica of names(7001 + primaries, dead)) expectPromotion(trial, replica);
    },
  };
}

function brokenLinks(title: string, broken: number, primaries: number): Situation {
  const bystander = String(7000 + primaries);
  return {
    title,
    setup: { primaries },
    play(trial) {
      trial.do(...split(['7001'], names(7002, broken)));
      if (trial.until((now) => nodeOf(now, bystander).state === 'fail', 4000))
        throw new Harm(
          `A running primary is marked FAIL, so ${bystander} stops serving although it can reach every node.`,
        );
    },
  };
}

export const FAILURE: readonly Situation[] = [
  PRIMARY_DIES,
  brokenLinks('One link breaks', 1, 3),
  brokenLinks('Two of four primaries lose a link', 2, 4),
  brokenLinks('Three of seven primaries lose a link', 3, 7),
  deaths('One of four primaries dies', 1, 4),
  deaths('Two of five primaries die', 2, 5),
];

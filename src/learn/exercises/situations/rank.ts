/** Replicas with different amounts of data compete to replace 7001. */
import { kill, replicasOf, type } from '../../lessons/helpers.js';
import type { Snapshot } from '../../playback/types.js';
import { Harm, type Situation, type Trial } from '../trial.js';
import { awaitFail, claimants, cut, FAILOVER_MS, isCandidate, keeps, write } from './shard.js';

const REPLICAS = ['7004', '7005', '7006'];
const SETUP = { replicasEach: 1, conf: ['cluster-allow-replica-migration no'] };
/** Above the longest delay of rank 0, and below the shortest of rank 1. */
const PROMPT_MS = 1300;
/** Enough for a heartbeat between any two nodes. */
const GOSSIP_MS = 800;

/** Gives all three replicas to 7001, which is cheaper to simulate than three replicas for each primary. */
function gatherReplicas(trial: Trial): void {
  trial.do(...REPLICAS.slice(1).map((name) => type(name, 'CLUSTER REPLICATE ‹7001›')));
  write(trial, '7001', 'first');
  trial.until((now) => replicasOf(now, '7001').every(({ keys }) => keys > 0), FAILOVER_MS);
}

function expectPromptElection(trial: Trial, best: readonly string[]): void {
  awaitFail(trial, ...best);
  const hasStarted = (now: Snapshot): boolean =>
    claimants(now).length > 0 || REPLICAS.some((name) => isCandidate(now, name));
  if (!trial.until(hasStarted, PROMPT_MS))
    throw new Harm(`The cluster stays down longer than necessary: ${best[0]} waits although no replica has more data.`);
}

/**
 * Replicas of equal rank start in random order. The same seed is therefore run with the replicas in several orders, so
 * that luck cannot favour the best one every time.
 */
function race(title: string, worstFirst: readonly [string, string, string], bestDies = false): Situation {
  const [worst, second, best] = worstFirst;
  return {
    title,
    setup: SETUP,
    play(trial) {
      gatherReplicas(trial);
      trial.do(cut('7001', worst));
      write(trial, '7001', 'second');
      trial.do(cut('7001', second));
      write(trial, '7001', 'third');
      trial.do(kill('7001'));
      trial.always(keeps(bestDies ? 'second' : 'third'));
      trial.pass(GOSSIP_MS);
      if (bestDies) trial.do(kill(best));
      else expectPromptElection(trial, [best]);
      trial.expect(
        (now) => claimants(now).length > 0,
        FAILOVER_MS,
        'The cluster stays down, because the running replicas wait too long.',
      );
    },
  };
}

export const RANK: readonly Situation[] = [
  {
    title: 'There is only one replica',
    setup: SETUP,
    play(trial) {
      write(trial, '7001', 'first');
      trial.do(kill('7001'));
      expectPromptElection(trial, ['7004']);
    },
  },
  race('7004 has the most data', ['7005', '7006', '7004']),
  race('7005 has the most data', ['7006', '7004', '7005']),
  race('7006 has the most data', ['7004', '7005', '7006']),
  {
    title: 'All replicas have the same data',
    setup: SETUP,
    play(trial) {
      gatherReplicas(trial);
      write(trial, '7001', 'second');
      trial.do(kill('7001'));
      expectPromptElection(trial, REPLICAS);
    },
  },
  race('The best replica dies too, and 7005 is next', ['7006', '7005', '7004'], true),
  race('The best replica dies too, and 7006 is next', ['7005', '7006', '7004'], true),
];

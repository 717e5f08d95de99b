/** One situation for each reason to grant or refuse a vote. */
import { allServe, isServingPrimary, join, kill, nodeOf, split } from '../../lessons/helpers.js';
import { Harm, type Situation, type Trial } from '../trial.js';
import {
  awaitFail,
  isCandidate,
  claimants,
  cut,
  expectPromotion,
  FAILOVER_MS,
  failover,
  keeps,
  mend,
  PRIMARY_DIES,
  pause,
  ROUND_TRIP_MS,
  resume,
  write,
} from './shard.js';

const RIVALS = ['7004', '7007'];
const VOTERS = ['7002', '7003'];

function hasOneWinner({ snapshot }: Trial): void {
  const [one, other] = claimants(snapshot);
  if (one && other && one.configEpoch === other.configEpoch)
    throw new Harm(
      `${one.name} and ${other.name} both won epoch ${one.configEpoch}, and accept writes for the same slots.`,
    );
}

function expectWinner(trial: Trial): void {
  trial.expect((now) => claimants(now).length > 0, 2 * FAILOVER_MS, 'The cluster stays down, because no replica wins.');
  trial.pass(ROUND_TRIP_MS);
}

/** 7007 is cut off while 7004 takes over, and then runs for the slots of 7001. */
function missedFailover(title: string, isManual: boolean): Situation {
  return {
    title,
    // Redis would correct 7007 at its first heartbeat, before it can ask for votes.
    setup: { replicasEach: 2, conf: ['compat valkey-9'] },
    play(trial) {
      trial.do(
        ...split(
          ['7007'],
          trial.snapshot.nodes.map(({ name }) => name).filter((name) => name !== '7007'),
        ),
        kill('7001'),
      );
      expectPromotion(trial, '7004');
      write(trial, '7004', 'new');
      trial.always(keeps('new'));
      if (isManual) trial.do(failover('7007', 'FORCE'));
      trial.do(...join(['7007'], VOTERS));
      trial.until((now) => nodeOf(now, '7007').primary === '7004', FAILOVER_MS);
    },
  };
}

export const VOTE: readonly Situation[] = [
  PRIMARY_DIES,
  {
    title: 'An operator asks for a failover',
    setup: { replicasEach: 1 },
    play(trial) {
      trial.do(failover('7004', 'PLAIN'));
      const harm = 'The manual failover to 7004 times out, after 7001 has paused its writes for nothing.';
      trial.expect((now) => isServingPrimary(now, '7004'), 5000, harm);
    },
  },
  {
    title: 'An operator replaces a failed primary',
    setup: { replicasEach: 1, conf: ['cluster-replica-no-failover yes'] },
    play(trial) {
      trial.do(kill('7001'));
      awaitFail(trial, ...VOTERS);
      trial.do(failover('7004', 'FORCE'));
      expectPromotion(trial, '7004');
    },
  },
  {
    title: 'Two replicas run in one epoch',
    setup: { replicasEach: 2, conf: ['cluster-node-timeout 2000'] },
    play(trial) {
      trial.always(hasOneWinner);
      trial.do(kill('7001'));
      awaitFail(trial, ...RIVALS);
      // Neither hears of the other's epoch before it has sent its own request.
      const everyone = trial.snapshot.nodes.map(({ name }) => name);
      trial.do({ kind: 'cut', from: RIVALS, to: everyone });
      trial.until((now) => RIVALS.every((name) => isCandidate(now, name)), FAILOVER_MS);
      // Both requests reach the voters before a vote returns, so neither replica can win early.
      trial.do({ kind: 'cut', from: VOTERS, to: RIVALS }, { kind: 'mend', from: RIVALS, to: VOTERS });
      trial.pass(ROUND_TRIP_MS);
      trial.do({ kind: 'mend', from: VOTERS, to: RIVALS });
      trial.pass(ROUND_TRIP_MS);
      trial.do({ kind: 'mend', from: RIVALS, to: everyone });
      expectWinner(trial);
    },
  },
  {
    title: 'Two manual failovers start at once',
    setup: { replicasEach: 2 },
    play(trial) {
      trial.always(hasOneWinner);
      trial.do(kill('7001'), failover('7004', 'FORCE'), failover('7007', 'FORCE'));
      expectWinner(trial);
    },
  },
  {
    title: 'The primary comes back',
    setup: { replicasEach: 1 },
    play(trial) {
      trial.do(...split(['7004'], ['7001']), pause('7001'));
      awaitFail(trial, '7004');
      trial.do(cut('7004', ...VOTERS), resume('7001'));
      trial.pass(ROUND_TRIP_MS);
      trial.until((now) => allServe({ ...now, nodes: now.nodes.slice(0, 3) }), FAILOVER_MS);
      write(trial, '7001', 'new');
      trial.always(keeps('new'));
      // 7004 still cannot reach 7001, so it keeps running for election.
      trial.do(mend('7004', ...VOTERS));
      trial.pass(6000);
    },
  },
  missedFailover('A replica missed the failover', false),
  missedFailover('An operator picks a stale replica', true),
  {
    title: 'A request arrives late',
    setup: { replicasEach: 2, conf: ['cluster-node-timeout 2000'] },
    play(trial) {
      const spreadEpoch = (from: string, to: string): boolean =>
        trial.until(
          (now) => isCandidate(now, from) && nodeOf(now, to).currentEpoch === nodeOf(now, from).currentEpoch,
          2000,
        );
      trial.do(kill('7001'), cut('7004', '7002'), failover('7004', 'FORCE'));
      spreadEpoch('7004', '7007');
      trial.do(cut('7007', '7002'), failover('7007', 'FORCE'));
      spreadEpoch('7007', '7002');
      // 7002 knows the second epoch from gossip, and now gets the two requests in order.
      trial.do(mend('7004', '7002'));
      trial.pass(ROUND_TRIP_MS);
      trial.do(mend('7007', '7002'));
      const harm =
        'The shard stays down for another election, because 7007, the only candidate of its epoch, lacks a vote.';
      trial.expect((now) => claimants(now).length > 0, 1500, harm);
    },
  },
];

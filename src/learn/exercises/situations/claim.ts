/** Claims with a higher, a lower and an equal config epoch. */
import { join, kill, split } from '../../lessons/helpers.js';
import { agree } from '../../../sim/simulation/formation.js';
import { Harm, type Situation, type Trial } from '../trial.js';
import { claimants, expectPromotion, failover, keeps, PRIMARY_DIES, SLOT, write, mend } from './shard.js';

function expectAgreement(trial: Trial): void {
  trial.expect(() => agree(trial.run.sim.running), 5000, `The nodes never agree on the owner of slot ${SLOT}.`);
}

export const CLAIM: readonly Situation[] = [
  PRIMARY_DIES,
  {
    title: 'The old primary returns',
    setup: { replicasEach: 1 },
    play(trial) {
      const others = ['7002', '7003', '7004', '7005', '7006'];
      trial.do(...split(['7001'], others));
      expectPromotion(trial, '7004');
      write(trial, '7004', 'new');
      trial.always(keeps('new'));
      // The old claim arrives before 7001 can hear of its successor.
      trial.do(mend('7001', ...others));
      trial.pass(500);
      trial.do(...join(['7001'], others));
      expectAgreement(trial);
    },
  },
  {
    title: 'Two takeovers at once',
    setup: { replicasEach: 2 },
    play(trial) {
      trial.do(kill('7001'), failover('7004', 'TAKEOVER'), failover('7007', 'TAKEOVER'));
      trial.always(({ snapshot }) => {
        if (claimants(snapshot).length === 0)
          throw new Harm(`7004 and 7007 gave their slots to each other, so no node serves slot ${SLOT}.`);
      });
      expectAgreement(trial);
    },
  },
];

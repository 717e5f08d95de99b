/** Two replicas take over with the same config epoch. The seed selects their node IDs. */
import { kill } from '../../lessons/helpers.js';
import { Harm, type Situation } from '../trial.js';
import { claimants, failover, SLOT } from './shard.js';

function takeovers(title: string, seed: number): Situation {
  return {
    title,
    setup: { seed, primaries: 1, replicasEach: 3 },
    play(trial) {
      // Both announce the takeover at once, so each decides before it hears the other's decision.
      trial.do(kill('7001'), failover('7002', 'TAKEOVER'), failover('7003', 'TAKEOVER'));
      const epoch = claimants(trial.snapshot)[0]!.configEpoch;
      trial.always(({ snapshot }) => {
        if (claimants(snapshot).filter(({ configEpoch }) => configEpoch > epoch).length > 1)
          throw new Harm(`7002 and 7003 both took epoch ${epoch + 1}, so they collide again and both keep the slots.`);
      });
      const harm = `7002 and 7003 both keep epoch ${epoch}, so slot ${SLOT} has two owners that accept different writes.`;
      trial.expect((now) => claimants(now).length === 1, 3000, harm);
    },
  };
}

export const COLLISION: readonly Situation[] = [
  takeovers('Two takeovers at once', 1),
  takeovers('The IDs start alike', 3295),
  takeovers('The IDs end alike', 4),
];

/**
 * Two primaries run CLUSTER BUMPEPOCH during a partition and get the same config epoch. After the partition heals, the
 * primary with the smaller node ID takes a new epoch, so that conflicting slot claims can always be ordered.
 */
import type { Stage } from './stage.js';

export function epochCollision(stage: Stage): void {
  stage.narrate('The network is partitioned, so 7001 and 7002 cannot reach each other.');
  stage.partition(['7001', '7004'], 500);
  stage.pass(100);
  stage.at('7001', 'CLUSTER', 'BUMPEPOCH');
  stage.at('7002', 'CLUSTER', 'BUMPEPOCH');
  stage.narrate('The partition heals.');
  const epochOf = (name: string) => stage.sim.machine(name).node?.membership?.cluster.view.me.configEpoch;
  stage.until('the config epochs differ', () => epochOf('7001') !== epochOf('7002'), 5000);
  stage.waitForAgreement(5000);
  stage.narrate(`7001 now has config epoch ${epochOf('7001')}, and 7002 has ${epochOf('7002')}.`);
}

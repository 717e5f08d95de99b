/**
 * A primary dies. The other nodes mark it PFAIL and then FAIL, and its replica wins the election. The old primary
 * rejoins as a replica.
 */
import type { Stage } from './stage.js';

export function failover(stage: Stage): void {
  const { sim } = stage;
  stage.narrate('A client writes a key. 7002 owns the slot and replicates the write to 7005.');
  stage.client('7001', 'SET', 'user:1', 'Ada');
  stage.pass(1000);
  stage.narrate('7002 dies.');
  stage.kill('7002', 6000);
  stage.waitForPrimary('7005', 5000, '7001');
  stage.narrate('The value has survived, and new writes are redirected to 7005.');
  stage.client('7001', 'GET', 'user:1');
  stage.client('7001', 'SET', 'user:1', 'Grace');
  stage.narrate('7002 restarts, sees that its slots have an owner with a higher epoch, and becomes a replica.');
  stage.until('7002 has restarted', () => sim.machine('7002').isRunning, 6000);
  stage.waitForReplica('7002', 3000);
  stage.waitForAgreement(5000);
}

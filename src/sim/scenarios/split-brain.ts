/**
 * A partition separates a primary and a client from all other nodes. The primary accepts writes for a short time and
 * then stops. Those writes are lost when the partition heals.
 */
import { NODE_TIMEOUT_MS } from '../setting.js';
import type { Stage } from './stage.js';

export function splitBrain(stage: Stage): void {
  stage.client('7001', 'SET', 'counter:{b}', '1');
  stage.pass(500);
  stage.narrate('A partition separates 7001 and one client from all other nodes.');
  stage.partition(['7001'], 8000);
  stage.pass(500);
  stage.narrate('7001 needs up to 1.5 node timeouts to notice. It accepts a write that is never replicated.');
  stage.at('7001', 'SET', 'counter:{b}', '2');
  stage.pass(1.5 * NODE_TIMEOUT_MS);
  stage.narrate('7001 has now detected that it is in the minority and rejects writes.');
  stage.at('7001', 'SET', 'counter:{b}', '3');
  stage.waitForPrimary('7004', 4000);
  stage.narrate('The majority side continues with the data that was replicated.');
  stage.at('7004', 'GET', 'counter:{b}');
  stage.at('7004', 'SET', 'counter:{b}', '10');
  stage.narrate('The partition heals. The higher config epoch wins: 7001 discards its data and becomes a replica.');
  stage.waitForReplica('7001', 8000);
  stage.waitForAgreement(5000);
  stage.client('7001', 'GET', 'counter:{b}');
}

/**
 * A slot is migrated while a client writes to it. The client gets ASK during the migration and MOVED afterwards, and no
 * write is lost.
 */
import { keySlot } from '../../slots/key-slot.js';
import type { Stage } from './stage.js';

const KEYS = ['{b}1', '{b}2', '{b}3'];

export function reshard(stage: Stage): void {
  const { sim } = stage;
  const slot = String(keySlot(Buffer.from('b'), 0, 1));
  stage.narrate(`7001 owns slot ${slot}, which gets three keys.`);
  for (const [i, key] of KEYS.entries()) stage.client('7002', 'SET', key, `value ${i + 1}`);
  stage.narrate('The slot is set to IMPORTING on 7002 and to MIGRATING on 7001.');
  stage.at('7002', 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', stage.id('7001'));
  stage.at('7001', 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', stage.id('7002'));
  stage.narrate('7001 serves the keys that it still has and redirects other keys to 7002 with ASK.');
  stage.at('7001', 'GET', '{b}1');
  stage.at('7001', 'SET', '{b}4', 'new');
  stage.at('7002', 'SET', '{b}4', 'new');
  stage.narrate('The keys are migrated, and then the slot is assigned to 7002.');
  stage.migrator.move([Number(slot)], sim.machine('7001'), sim.machine('7002'));
  stage.until('the migration ends', () => stage.migrator.isIdle, 5000);
  stage.pass(500);
  for (const key of KEYS) stage.client('7001', 'GET', key);
  stage.expect('7001 has no keys', sim.machine('7001').node?.engine.size === 0);
  stage.expect('its replica has no keys', sim.machine('7004').node?.engine.size === 0);
  stage.waitForAgreement(5000);
}

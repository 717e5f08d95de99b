/**
 * Regression scenarios for known Redis persistence bugs (see known-bug.ts). Acknowledged writes must survive a power
 * failure that affects the whole shard.
 */
import type { KnownBug } from './known-bug.js';
import type { Stage } from './stage.js';

/** All wall clocks jump back one hour. The AOF must still be fsynced every second. */
function clockJumpWithAof(stage: Stage): void {
  stage.client('7001', 'SET', '{b}', 'old');
  stage.pass(3000);
  for (const { name } of stage.machines) stage.fault({ kind: 'clock', atMs: 0, machine: name, byMs: -3_600_000 });
  stage.pass(100);
  stage.client('7001', 'SET', '{b}', 'new');
  stage.pass(5000);
  stage.narrate('The primary and its replica both lose power.');
  for (const machine of ['7001', '7004']) stage.fault({ kind: 'power', atMs: 0, machine, downMs: 500 });
  stage.pass(10_000);
  stage.waitForAgreement(8000);
  stage.expectValue('{b}', 'new');
}

const SYNCED_EACH_SECOND = { conf: ['appendonly yes', 'appendfsync everysec'] };

// biome-ignore format: a table
export const KNOWN_FILE_BUGS: readonly KnownBug[] = [
  [18, 'clock-and-log', 'a backward clock jump stops the everysec fsync', clockJumpWithAof, SYNCED_EACH_SECOND],
];

/** Regression scenarios for bugs that seeded runs found in the newer profiles (see known-bug.ts). */
import { AtomicMigrator } from '../clients/atomic-migrator.js';
import type { KnownBug } from './known-bug.js';
import type { Stage } from './stage.js';

/** The slot of the key `{b}`, which 7001 owns at the start. */
const SLOT = 3300;

function writeKey(stage: Stage): void {
  stage.client('7001', 'SET', '{b}', 'kept');
  stage.pass(100);
}

function migrate({ sim }: Stage): void {
  new AtomicMigrator(sim).move([SLOT], sim.machine('7001'), sim.machine('7002'));
}

function expectKey(stage: Stage, afterMs: number): void {
  stage.pass(afterMs);
  stage.waitForAgreement(10_000);
  stage.expectValue('{b}', 'kept');
}

/** The source restarts without its data. Its replica must replace it before the empty slot is handed off. */
function emptySource(stage: Stage): void {
  writeKey(stage);
  stage.kill('7001', 100);
  stage.pass(110);
  migrate(stage);
  expectKey(stage, 3000);
}

const VALKEY = { conf: ['compat valkey-9'] };

// biome-ignore format: a table
export const KNOWN_MIGRATION_BUGS: readonly KnownBug[] = [
  [28, 'empty-source', 'a primary that restarted empty migrates its slots', emptySource, VALKEY],
];

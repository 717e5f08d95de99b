import { expect, test } from 'vitest';
import {
  type Migration,
  type MigrationPlan,
  migrateCommand,
  migrateSlots,
  openSlots,
} from '../../src/slots/slot-migration.js';

const PLAN: MigrationPlan = {
  slots: [7],
  sourceId: 'A',
  targetId: 'B',
  target: { host: '10.0.0.2', port: 7002 },
  batchSize: 2,
  timeoutMs: 500,
};

/** Runs a migration against a source that holds `keysBySlot`, and returns one line per step. */
function trace(migration: Migration<string>, keysBySlot: Record<number, string[]> = {}): string[] {
  const lines: string[] = [];
  for (let next = migration.next(); !next.done; ) {
    const step = next.value;
    lines.push(`${step.node}: ${step.commands.map((args) => args.join(' ')).join('; ')}`);
    next = migration.next(step.kind === 'list-keys' ? (keysBySlot[step.slot]?.splice(0, 2) ?? []) : undefined);
  }
  return lines;
}

test('migrateSlots() moves all keys in batches, then sends SETSLOT NODE to the target before the source', () => {
  expect(trace(migrateSlots(PLAN), { 7: ['a', 'b', 'c'] })).toEqual([
    'target: CLUSTER SETSLOT 7 IMPORTING A',
    'source: CLUSTER SETSLOT 7 MIGRATING B',
    'source: CLUSTER GETKEYSINSLOT 7 2',
    'source: MIGRATE 10.0.0.2 7002  0 500 KEYS a b',
    'source: CLUSTER GETKEYSINSLOT 7 2',
    'source: MIGRATE 10.0.0.2 7002  0 500 KEYS c',
    'source: CLUSTER GETKEYSINSLOT 7 2',
    'target: CLUSTER SETSLOT 7 NODE B',
    'source: CLUSTER SETSLOT 7 NODE B',
  ]);
});

test('migrateSlots() pipelines the SETSLOT commands of several slots, and sends no MIGRATE for an empty slot', () => {
  expect(trace(migrateSlots({ ...PLAN, slots: [7, 8] }), { 8: ['a'] })).toEqual([
    'target: CLUSTER SETSLOT 7 IMPORTING A; CLUSTER SETSLOT 8 IMPORTING A',
    'source: CLUSTER SETSLOT 7 MIGRATING B; CLUSTER SETSLOT 8 MIGRATING B',
    'source: CLUSTER GETKEYSINSLOT 7 2',
    'source: CLUSTER GETKEYSINSLOT 8 2',
    'source: MIGRATE 10.0.0.2 7002  0 500 KEYS a',
    'source: CLUSTER GETKEYSINSLOT 8 2',
    'target: CLUSTER SETSLOT 7 NODE B; CLUSTER SETSLOT 8 NODE B',
    'source: CLUSTER SETSLOT 7 NODE B; CLUSTER SETSLOT 8 NODE B',
  ]);
});

test('migrateSlots() throws instead of assigning the slot when the caller omits the GETKEYSINSLOT reply', () => {
  expect(() => [...migrateSlots(PLAN)]).toThrow('must be resumed with the keys');
});

test('openSlots() sends only SETSLOT IMPORTING and SETSLOT MIGRATING, and moves no keys', () => {
  expect(trace(openSlots(PLAN), { 7: ['a'] })).toEqual([
    'target: CLUSTER SETSLOT 7 IMPORTING A',
    'source: CLUSTER SETSLOT 7 MIGRATING B',
  ]);
});

test('migrateCommand() puts REPLACE and credentials before KEYS, and keeps binary keys unchanged', () => {
  const key = Uint8Array.of(0xff, 0);
  const args = migrateCommand({ ...PLAN, auth: ['AUTH2', 'user', 'secret'] }, [key], { replace: true });
  expect(args.slice(6)).toEqual(['REPLACE', 'AUTH2', 'user', 'secret', 'KEYS', key]);
});

/** The `unknown-write` fault and invariant 41, which checks its effect. */
import { afterEach, expect, test, vi } from 'vitest';
import { ApplyGuard } from '../../src/node/replication/apply-guard.js';
import type { Fault } from '../../src/sim/faults/fault.js';
import { runSimulation } from '../../src/cli/sim/simulations.js';
import { USUAL } from '../../src/sim/setting.js';

const faults: Fault[] = [
  { kind: 'unknown-write', atMs: 1000, machine: '7001' },
  { kind: 'kill', atMs: 1001, machine: '7001', downMs: 4000 },
];
const options = { ...USUAL, seed: 1, chaosMs: 6000, faults, features: [], isTraced: true };

afterEach(() => vi.restoreAllMocks());

test('a replica that failed to apply a write is not elected when its primary dies, and the cluster recovers', async () => {
  const { violation, trace } = await runSimulation('cluster', options);
  expect(violation).toBeNull();
  expect(trace.join('\n')).toContain('Replication stopped at offset');
  expect(trace.join('\n')).not.toContain('Failover election won');
});

test('the simulator reports an invariant violation for a replica that skips a write it cannot apply', async () => {
  vi.spyOn(ApplyGuard.prototype, 'check').mockReturnValue(true);
  expect((await runSimulation('cluster', options)).violation?.invariant).toBe('41: no write is skipped');
});

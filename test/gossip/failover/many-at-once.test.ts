/** Almost half of the primaries fail at once. Their replicas hold their elections in sequence, without long waits. */

import { expect, test } from 'vitest';
import { bigCluster } from '../stage/big-cluster.js';
import { FEW_SEEDS, isOk, traceOf } from '../stage/fixtures.js';

/** Run `SHARDS=128 npx vitest run test/gossip/failover/many-at-once` for the size in the original bug report. */
const SHARDS = Number(process.env.SHARDS ?? 10);
const NODE_TIMEOUT = 5000;

test.each(FEW_SEEDS)(
  'seed %i: when almost half of the primaries fail at once, all are replaced with at most one repeated election',
  (seed) => {
    const { sim, primaries, replicas } = bigCluster(seed, SHARDS, NODE_TIMEOUT);
    expect(sim.runUntil(() => [...primaries, ...replicas].every((port) => isOk(sim, port)), 20_000)).toBe(true);
    const dying = primaries.filter((_, i) => i % 2 === 0).slice(0, Math.ceil(SHARDS / 2) - 1);
    const living = [...primaries.filter((port) => !dying.includes(port)), ...replicas];
    for (const port of primaries) sim.writeKey(port, 'k');
    sim.run(1500);
    sim.trace.length = 0;
    const before = sim.clocks().nowMs;
    for (const port of dying) sim.kill(port);
    const wins = () => traceOf(sim).match(/Failover election won/g)?.length ?? 0;
    const isServed = () => wins() >= dying.length && living.every((port) => isOk(sim, port));
    expect(sim.runUntil(isServed, 120_000), `${wins()} of ${dying.length} won`).toBe(true);
    const tookMs = sim.clocks().nowMs - before;
    const elections = traceOf(sim).match(/Starting a failover/g)?.length ?? 0;
    expect(wins()).toBe(dying.length);
    if (process.env.SHARDS) console.log({ seed, tookMs, elections, dying: dying.length });
    expect(elections).toBeLessThanOrEqual(dying.length + 1);
    expect(tookMs).toBeLessThan(NODE_TIMEOUT * 1.5 + 2000 + dying.length * 500);
  },
  3_000_000,
);

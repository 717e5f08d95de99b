/** After a process stall, a primary accepts no writes until it has confirmed that no replica has replaced it. */

import { expect, test } from 'vitest';
import { idOf } from '../stage/lone-node.js';
import type { GossipSim } from '../stage/gossip-sim.js';
import {
  accept,
  agree,
  FEW_SEEDS,
  healthOf,
  isOk,
  NODE_TIMEOUT,
  SIX,
  sixNodes,
  traceOf,
  threePrimaries,
} from '../stage/fixtures.js';
import { deliver, heartbeatOf } from '../stage/packets.js';

const serves = (sim: GossipSim, port: number): boolean => isOk(sim, port) && sim.cluster(port).view.doubt === null;

/** Tries a write on 7001 every millisecond, and returns the times at which one was accepted. */
function writesAfter(sim: ReturnType<typeof sixNodes>, ms: number): number[] {
  const times: number[] = [];
  for (let at = 0; at < ms; at++) {
    if (sim.writeKey(7001, `late${at}`)) times.push(at);
    sim.run(1);
  }
  return times;
}

test.each(FEW_SEEDS)('seed %i: a primary that was replaced while stopped accepts no write after it resumes', (seed) => {
  const sim = sixNodes(seed);
  sim.writeKey(7001, 'a');
  sim.run(1000);
  sim.stop(7001);
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 12_000)).toBe(true);
  sim.run(seed * 300);
  let first = true;
  sim.resume(7001, () => (first = sim.writeKey(7001, 'first')));
  expect(first).toBe(false);
  expect(writesAfter(sim, 3000)).toEqual([]);
  expect(sim.runUntil(() => agree(sim, SIX), 10_000)).toBe(true);
  expect(sim.cluster(7001).role).toBe('replica');
});

test.each(FEW_SEEDS)(
  'seed %i: a primary stopped for 75 percent of the node timeout accepts writes one round trip after it resumes',
  (seed) => {
    const sim = sixNodes(seed);
    sim.stop(7001);
    sim.run(NODE_TIMEOUT * 0.75);
    sim.resume(7001);
    const times = writesAfter(sim, 400);
    expect(times[0]).toBeGreaterThanOrEqual(1);
    expect(times[0]).toBeLessThan(200);
    sim.run(3000);
    expect(traceOf(sim)).not.toContain(' to FAIL (');
  },
);

test('a stall shorter than half the node timeout raises no doubt', () => {
  const sim = threePrimaries(1);
  sim.stop(7001);
  sim.run(NODE_TIMEOUT / 2 - 200);
  sim.resume(7001);
  expect(serves(sim, 7001)).toBe(true);
});

test.each([1, 50, 100])(
  'with a node timeout of %i ms, the normal interval between ticks is not treated as a process stall',
  (nodeTimeoutMs) => {
    const sim = threePrimaries(3);
    for (const port of [7001, 7002, 7003]) sim.configure(port, { nodeTimeoutMs });
    for (let ms = 0; ms < 2000; ms++) {
      sim.run(1);
      expect(sim.cluster(7001).view.doubt).toBeNull();
    }
  },
);

test('with a node timeout of 500 ms, a pause of 400 ms is treated as a process stall', () => {
  const sim = threePrimaries(3);
  for (const port of [7001, 7002, 7003]) sim.configure(port, { nodeTimeoutMs: 500 });
  sim.stop(7001);
  sim.partition([7001], [7002, 7003]);
  sim.run(400);
  sim.resume(7001);
  sim.run(50);
  expect(sim.cluster(7001).view.doubt).toMatchObject({ awaits: 'majority', heard: 1, quorum: 2 });
});

test("after a stall, CLUSTER EXPLAIN reports the stall's duration and how many primaries have replied", () => {
  const sim = threePrimaries(2);
  sim.stop(7001);
  sim.partition([7001], [7002, 7003]);
  sim.run(1500);
  sim.resume(7001);
  sim.run(150);
  expect(sim.cluster(7001).view.doubt).toMatchObject({ awaits: 'majority', heard: 1, quorum: 2 });
  expect(sim.cluster(7001).explain(sim.clocks())[0]).toMatch(
    /^Holding commands: this primary stalled for 1\d\d\d ms and may have been replaced; 1 of the required 2 primaries/,
  );
  sim.heal();
  expect(sim.runUntil(() => serves(sim, 7001), 3000)).toBe(true);
});

/** Stops 7001 while it is waiting for a PONG. */
function stoppedDuringPing(seed: number): GossipSim {
  const sim = threePrimaries(seed);
  const waits = () => [7002, 7003].some((port) => (sim.cluster(7001).node(idOf(port))?.unanswered ?? 0) > 0);
  for (let i = 0; i < 5000 && !waits(); i++) sim.run(1);
  expect(waits()).toBe(true);
  sim.stop(7001);
  sim.run(100); // the PONG reaches its socket buffer
  sim.partition([7001], [7002, 7003]);
  return sim;
}

test.each(FEW_SEEDS)(
  'seed %i: a PONG sent before a stall ended does not count towards the majority needed to accept writes',
  (seed) => {
    const sim = stoppedDuringPing(seed);
    sim.run(1500);
    sim.resume(7001);
    expect(sim.cluster(7001).view.doubt).toMatchObject({ awaits: 'majority', heard: 1 });
    sim.run(500);
    expect(serves(sim, 7001)).toBe(false);
  },
);

test.each(FEW_SEEDS)('seed %i: a node does not flag other nodes PFAIL because of its own stall', (seed) => {
  const sim = stoppedDuringPing(seed);
  sim.run(NODE_TIMEOUT * 2);
  sim.resume(7001, () => {
    sim.writeKey(7001, 'a');
    for (const port of [7002, 7003]) expect(healthOf(sim, 7001, port)).toBe('ok');
  });
});

test.each([
  ['the same epoch, so the primary serves requests', 3, null],
  ['a higher epoch, so the primary keeps waiting', 4, 'winner'],
])("after a stall, the majority's PONGs carry %s", (_, currentEpoch, awaits) => {
  const sim = threePrimaries(5);
  sim.stop(7001);
  sim.partition([7001], [7002, 7003]);
  sim.run(1500);
  sim.resume(7001);
  const before = sim.cluster(7001).node(idOf(7002))!;
  const answers = heartbeatOf(7002, 'PONG', { currentEpoch, configEpoch: before.configEpoch });
  for (let owed = before.unanswered; owed > 0; owed--) {
    expect(sim.cluster(7001).view.doubt).toMatchObject({ awaits: 'majority', heard: 1, quorum: 2 });
    deliver(sim, 7001, answers);
  }
  expect(sim.cluster(7001).view.doubt?.awaits ?? null).toBe(awaits);
  expect(isOk(sim, 7001)).toBe(true);
});

test('trace 12: a stalled primary holds writes until it learns whether it was replaced', async () => {
  const sim = sixNodes(7);
  sim.writeKey(7001, 'a');
  sim.run(800);
  sim.trace.length = 0;
  const clientWrites = (key: string) =>
    sim.note(7001, `a client writes ${key}: ${sim.writeKey(7001, key) ? 'accepted' : 'held'}`);
  sim.stop(7001);
  sim.run(1500); // too short for PFAIL
  sim.resume(7001);
  clientWrites('b');
  sim.explain('why does the write wait?', 7001);
  sim.run(100);
  clientWrites('c');
  sim.run(1900);
  sim.stop(7001);
  sim.run(6500); // long enough to be replaced
  sim.resume(7001, () => clientWrites('d'));
  sim.run(1000);
  await expect(traceOf(sim)).toMatchFileSnapshot('../traces/12-a-stalled-primary.txt');
});

test('the only primary in a cluster accepts writes immediately after a stall', () => {
  const sim = threePrimaries(4);
  accept(sim.admin(7002, { name: 'RESET', hard: false, holdsKeys: false }));
  accept(sim.admin(7003, { name: 'RESET', hard: false, holdsKeys: false }));
  for (const port of [7002, 7003]) {
    const id = sim.view(7001).nodes.find((node) => node.address.port === port)?.id ?? '';
    accept(sim.admin(7001, { name: 'FORGET', nodeId: id }));
  }
  sim.configure(7001, { requireFullCoverage: false });
  expect(sim.runUntil(() => serves(sim, 7001), 8000)).toBe(true);
  sim.stop(7001);
  sim.run(5000);
  sim.resume(7001);
  expect(serves(sim, 7001)).toBe(true);
});

/** Stops a node for longer than a write may follow its last contact, and resumes it in a partition of its own. */
function resumeAlone(sim: GossipSim, port: number): void {
  sim.stop(port);
  sim.partition(
    [port],
    SIX.filter((other) => other !== port),
  );
  sim.run(NODE_TIMEOUT * 2);
  sim.resume(port);
}

test('a replica that gets TAKEOVER after a stall accepts no write until a majority has replied', () => {
  const sim = sixNodes(1);
  resumeAlone(sim, 7004);
  expect(serves(sim, 7004)).toBe(true);
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'takeover' }));
  expect(sim.cluster(7004).view.doubt).toMatchObject({ awaits: 'majority', heard: 1, quorum: 2 });
  sim.heal();
  expect(sim.runUntil(() => serves(sim, 7004), 10_000)).toBe(true);
});

test('a replica that a majority has answered since its stall serves at once after TAKEOVER', () => {
  const sim = sixNodes(1);
  resumeAlone(sim, 7004);
  sim.heal();
  sim.run(NODE_TIMEOUT);
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'takeover' }));
  expect(serves(sim, 7004)).toBe(true);
});

test('a primary without slots, which may be importing one, also waits for a majority after a stall', () => {
  const sim = sixNodes(1);
  accept(sim.admin(7004, { name: 'RESET', hard: false, holdsKeys: false }));
  sim.meet(7004, 7001);
  expect(sim.runUntil(() => serves(sim, 7004), 10_000)).toBe(true);
  resumeAlone(sim, 7004);
  expect(sim.cluster(7004).view.doubt).toMatchObject({ awaits: 'majority', heard: 0, quorum: 2 });
  sim.heal();
  expect(sim.runUntil(() => serves(sim, 7004), 10_000)).toBe(true);
});

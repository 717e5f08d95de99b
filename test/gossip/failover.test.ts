/** Automatic and manual failovers. */

import { expect, test } from 'vitest';
import type { Effect } from '../../src/gossip/step.js';
import { idOf } from './stage/lone-node.js';
import type { GossipSim } from './stage/gossip-sim.js';
import {
  accept,
  agree,
  follow,
  healthOf,
  isOk,
  NODE_TIMEOUT,
  viewOf,
  SEEDS,
  SIX,
  sixNodes,
  traceOf,
} from './stage/fixtures.js';

/** Creates a cluster in which 7001 has two replicas, 7004 and 7005. Replica 7005 has less data. */
function twoCandidates(seed: number): GossipSim {
  const sim = sixNodes(seed);
  follow(sim, 7005, 7001);
  for (const key of 'abcdefg') expect(sim.writeKey(7001, key)).toBe(true);
  expect(sim.runUntil(() => agree(sim, SIX) && sim.data(7005).writes.length === 7, 5000)).toBe(true);
  sim.data(7005).held = true;
  for (const key of 'hij') expect(sim.writeKey(7001, key)).toBe(true);
  sim.run(1000);
  sim.trace.length = 0;
  return sim;
}

/**
 * Checks after every step that votes and vote requests are saved before they are sent, and that epochs never decrease.
 */
function watch(sim: GossipSim): void {
  const epochs = new Map<number, number>();
  sim.onStep = (port, effects) => {
    const sends = effects.filter((effect) => effect.kind === 'Send');
    const visible = sends.find(({ packet }) => packet.type.startsWith('FAILOVER_AUTH'));
    if (visible) expect(effects[0]).toMatchObject({ kind: 'Save', durability: 'durable' });
    for (const effect of effects) {
      if (effect.kind !== 'Save') continue;
      const { currentEpoch, lastVoteEpoch, nodes } = effect.state;
      expect(currentEpoch).toBeGreaterThanOrEqual(epochs.get(port) ?? 0);
      expect(lastVoteEpoch).toBeLessThanOrEqual(currentEpoch);
      expect(nodes.find((node) => node.myself)?.configEpoch).toBeLessThanOrEqual(currentEpoch);
      epochs.set(port, currentEpoch);
    }
  };
}

test('trace 5: the replica with more data replaces a failed primary, which rejoins as its replica', async () => {
  const sim = twoCandidates(7);
  sim.plug(7001, false);
  sim.runUntil(() => healthOf(sim, 7004, 7001) === 'failed', 6000);
  sim.run(300);
  sim.explain('why is the replica not promoted?', 7004, 7005);
  sim.run(2500);
  sim.explain('how did each node vote?', 7003, 7006);
  sim.plug(7001, true);
  sim.run(6000);
  await expect(traceOf(sim)).toMatchFileSnapshot('./traces/05-failover.txt');
});

test.each(SEEDS)(
  'seed %i: when a primary fails, exactly one replica is promoted and the old primary rejoins as its replica',
  (seed) => {
    const sim = twoCandidates(seed);
    watch(sim);
    sim.plug(7001, false);
    const rest = SIX.filter((port) => port !== 7001);
    expect(sim.runUntil(() => rest.every((port) => isOk(sim, port)) && elected(sim), 12_000)).toBe(true);
    sim.plug(7001, true);
    expect(sim.runUntil(() => agree(sim, SIX), 10_000)).toBe(true);
    expect(traceOf(sim).match(/Failover election won/g)).toHaveLength(1);
    expect(viewOf(sim, 7006)).toContain('7004 primary - 7 ok 0-5460');
    expect(viewOf(sim, 7006)).toContain('7001 replica 7004 7 ok');
  },
);

function elected(sim: GossipSim): boolean {
  return sim.cluster(7004).role === 'primary' || sim.cluster(7005).role === 'primary';
}

test.each(SEEDS)('seed %i: with unreliable links, no epoch has two winners and the cluster converges', (seed) => {
  const sim = twoCandidates(seed);
  watch(sim);
  sim.linkBreakRate = 0.15;
  sim.plug(7001, false);
  sim.run(20_000);
  sim.linkBreakRate = 0;
  sim.plug(7001, true);
  expect(sim.runUntil(() => agree(sim, SIX), 40_000)).toBe(true);
  const epochs = [...traceOf(sim).matchAll(/primary in epoch (\d+)/g)].map((match) => match[1]);
  expect(epochs).toEqual([...new Set(epochs)]);
});

test.each(SEEDS)('seed %i: a killed primary that restarts after the failover becomes a replica', (seed) => {
  const sim = twoCandidates(seed);
  watch(sim);
  sim.kill(7001);
  sim.run(NODE_TIMEOUT * 2 + 3000);
  sim.restart(7001);
  expect(sim.runUntil(() => agree(sim, SIX) && sim.cluster(7001).role === 'replica', 15_000)).toBe(true);
});

test('each voter votes once, and saves its vote before sending it', () => {
  const sim = twoCandidates(7);
  const voting: Effect[][] = [];
  sim.onStep = (_, effects) => {
    if (effects.some((effect) => effect.kind === 'Send' && effect.packet.type === 'FAILOVER_AUTH_ACK')) {
      voting.push(effects);
    }
  };
  sim.plug(7001, false);
  sim.run(8000);
  expect(voting).toHaveLength(2); // 7002 and 7003
  for (const effects of voting) {
    expect(effects.map((effect) => effect.kind)).toEqual(['Save', 'Send', 'Log']);
    expect(effects[0]).toMatchObject({ durability: 'durable', state: { lastVoteEpoch: 7 } });
  }
});

test('the winner records the epoch of its election as its last vote epoch', () => {
  const sim = sixNodes(5);
  sim.kill(7001);
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 10_000)).toBe(true);
  const { lastVoteEpoch, me } = sim.cluster(7004).view;
  expect(lastVoteEpoch).toBe(me.configEpoch);
  expect(sim.saved(7004)?.lastVoteEpoch).toBe(me.configEpoch);
});

test('no replica is promoted without a majority of primaries', () => {
  const sim = twoCandidates(3);
  sim.kill(7001);
  sim.kill(7002);
  sim.run(20_000);
  expect(elected(sim)).toBe(false);
  expect(isOk(sim, 7003)).toBe(false);
});

test('a replica with cluster-replica-no-failover is not promoted', () => {
  const sim = sixNodes(4);
  sim.configure(7004, { noFailover: true });
  sim.kill(7001);
  sim.run(10_000);
  expect(sim.cluster(7004).role).toBe('replica');
  expect(sim.cluster(7004).explain(sim.clocks()).join()).toContain('cluster-replica-no-failover is set');
});

test('a replica whose data is too old is not promoted', () => {
  const sim = sixNodes(4);
  sim.partition([7001], [7004]); // cuts replication, and the bus link with it
  sim.run(40_000);
  sim.kill(7001);
  sim.run(20_000);
  expect(sim.cluster(7004).role).toBe('replica');
  expect(traceOf(sim)).toContain('Currently unable to failover: The link to the primary has been down');
});

test('trace 9: a manual failover of a healthy primary loses no writes', async () => {
  const sim = twoCandidates(7);
  expect(sim.writeKey(7001, 'last')).toBe(true); // not yet replicated when the failover starts
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'agreed' }));
  sim.run(3000);
  expect(agree(sim, SIX)).toBe(true);
  expect(viewOf(sim, 7006)).toContain('7004 primary - 7 ok 0-5460');
  expect(sim.data(7004).writes.join('')).toBe('abcdefghijlast');
  expect(sim.data(7001).writes.join('')).toBe('abcdefghijlast');
  await expect(traceOf(sim)).toMatchFileSnapshot('./traces/09-manual-failover.txt');
});

test('a manual failover times out after five seconds if the replica lags, and writes resume', () => {
  const sim = twoCandidates(8);
  expect(sim.data(7005).offset).toBe(98); // the replica lags
  accept(sim.admin(7005, { name: 'FAILOVER', how: 'agreed' }));
  sim.run(5500);
  expect(sim.cluster(7005).role).toBe('replica');
  expect(traceOf(sim).match(/Manual failover timed out/g)).toHaveLength(2);
  expect(traceOf(sim)).toContain('7001  RESUME writes');
});

test('a manual failover succeeds if the stream of the paused primary grows, as at the end of an import', () => {
  const sim = twoCandidates(8);
  accept(sim.admin(7005, { name: 'FAILOVER', how: 'agreed' }));
  expect(sim.runUntil(() => traceOf(sim).includes('the primary has paused at offset'), 1000)).toBe(true);
  sim.data(7001).writes.push('notice');
  sim.data(7005).held = false;
  expect(sim.runUntil(() => sim.cluster(7005).role === 'primary', 1000)).toBe(true);
  expect(sim.data(7005).writes.at(-1)).toBe('notice');
});

test('a node that has just been demoted can start a manual failover immediately', () => {
  const sim = sixNodes(9);
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'agreed' }));
  const follows = () => sim.cluster(7001).role === 'replica';
  expect(sim.runUntil(follows, 3000)).toBe(true);
  // 7004 has not seen the demotion yet
  expect(sim.view(7004).nodes.find(({ id }) => id === idOf(7001))?.role).toBe('primary');
  accept(sim.admin(7001, { name: 'FAILOVER', how: 'agreed' }));
  sim.run(3000);
  expect(traceOf(sim)).toContain('7004  Manual failover requested by replica ‹7001›.');
  expect(sim.cluster(7001).role).toBe('primary');
  expect(agree(sim, SIX)).toBe(true);
});

test.each([
  ['forced', 'CLUSTER FAILOVER FORCE: starting an election without the primary.'],
  ['takeover', 'CLUSTER FAILOVER TAKEOVER: becoming the primary without votes.'],
] as const)('CLUSTER FAILOVER in %s mode succeeds while the primary is down', (how, words) => {
  const sim = sixNodes(9);
  sim.kill(7001);
  accept(sim.admin(7004, { name: 'FAILOVER', how }));
  sim.run(3000);
  expect(sim.cluster(7004).role).toBe('primary');
  expect(traceOf(sim)).toContain(words);
  expect(viewOf(sim, 7003)).toContain(`${idOf(7004).slice(0, 4)} primary - 7 ok 0-5460`);
});

test('a primary learns from other nodes of a TAKEOVER by the replica with the highest config epoch', () => {
  const sim = sixNodes(9);
  expect(sim.admin(7006, { name: 'BUMPEPOCH' })).toEqual({ ok: true, text: 'STILL 6' });
  sim.partition([7006], [7003]);
  accept(sim.admin(7006, { name: 'FAILOVER', how: 'takeover' }));
  sim.run(NODE_TIMEOUT);
  expect([sim.cluster(7003).role, sim.cluster(7006).role]).toEqual(['replica', 'primary']);
});

test('a manual failover is not delayed by an earlier failed attempt', () => {
  const sim = sixNodes(9);
  sim.partition([7004], [7002, 7003]);
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'forced' }));
  sim.run(3500); // no voter is reachable
  sim.heal();
  sim.run(3000);
  expect(sim.cluster(7004).role).toBe('replica');
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'forced' }));
  sim.run(500);
  expect(sim.cluster(7004).role).toBe('primary');
});

test('CLUSTER FAILOVER is refused on a primary, and on a replica whose primary is down', () => {
  const sim = sixNodes(9);
  const order = (port: number) => sim.admin(port, { name: 'FAILOVER', how: 'agreed' });
  expect(order(7001)).toEqual({ ok: false, refusal: { why: 'failover-on-primary' } });
  sim.kill(7001);
  sim.run(300);
  expect(order(7004)).toEqual({ ok: false, refusal: { why: 'failover-primary-down' } });
});

test.each(['force', 'agreed'])('a second CLUSTER FAILOVER (%s) keeps the votes that are on their way', (how) => {
  const sim = sixNodes(1);
  for (const port of [7002, 7003]) sim.stop(port);
  accept(sim.admin(7004, { name: 'FAILOVER', how }));
  sim.run(300);
  accept(sim.admin(7004, { name: 'FAILOVER', how }));
  for (const port of [7002, 7003]) sim.resume(port);
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 500)).toBe(true);
});

test('CLUSTER FAILOVER FORCE asks the voters again that have refused an automatic election', () => {
  const sim = sixNodes(1);
  Object.assign(sim.cluster(7004).node(idOf(7001)), { health: 'failed', failedAt: sim.now });
  expect(sim.runUntil(() => traceOf(sim).includes('its master is up'), 2000)).toBe(true);
  accept(sim.admin(7004, { name: 'FAILOVER', how: 'force' }));
  expect(sim.runUntil(() => sim.cluster(7004).role === 'primary', 500)).toBe(true);
});

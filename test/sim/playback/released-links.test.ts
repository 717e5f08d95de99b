/**
 * A lab link keeps its checksum in every later release. An expected value never changes once it is released.
 *
 * The checksum covers every byte that arrives over the simulated network, its arrival time, and the text of every log
 * line at every level. Rewording a log line therefore fails this test.
 */
import { expect, test } from 'vitest';
import { LESSONS } from '../../../src/sim/lessons/table.js';
import { readLink } from '../../../src/sim/playback/link.js';
import { Playback } from '../../../src/sim/playback/playback.js';
import { SERVICES } from '../../../src/sim/playback/services/all.js';

// biome-ignore format: a table
const RELEASED = [
  ['c1dea88f', 'v1/seed=1/primaries=0/loners=4/lesson=meeting/atMs=20000'],
  ['63415167', 'v1/seed=1/primaries=3/lesson=slots/atMs=20000'],
  ['0b0ce902', 'v1/seed=1/primaries=3/replicasEach=1/lesson=gossip/atMs=20000'],
  ['5cfd3f98', 'v1/seed=1/primaries=3/lesson=suspicion/atMs=20000'],
  ['ce9878cd', 'v1/seed=1/primaries=3/replicasEach=1/clients=2/lesson=election/atMs=20000'],
  ['d3fbd615', 'v1/seed=7/primaries=3/replicasEach=2/conf=cluster-node-timeout_1000/lesson=tie/atMs=20000'],
  ['3b22b8d2', 'v1/seed=1/primaries=3/replicasEach=1/clients=6/lesson=handover/atMs=20000'],
  ['c62bc18b', 'v1/seed=1/primaries=3/replicasEach=1/clients=4/lesson=split-brain/atMs=20000'],
  ['09776718', 'v1/seed=1/primaries=3/replicasEach=1/lesson=wait/atMs=20000'],
  ['371a625c', 'v1/seed=1/primaries=3/lesson=ask/atMs=20000'],
  ['19bcd037', 'v1/seed=1/primaries=3/replicasEach=2/lesson=spare/atMs=20000'],
  ['2e63eb75', 'v1/seed=1/primaries=3/replicasEach=1/lesson=empty/atMs=20000'],
  ['a564d371', 'v1/seed=7/primaries=3/replicasEach=1/steps=500:pause:7001,7000:resume:7001/atMs=12000'],
  ['4ed7c996', 'v1/seed=7/primaries=3/replicasEach=1/steps=500:failover:7004:FORCE,3000:failover:7005:TAKEOVER/atMs=6000'],
  ['aa87074e', 'v1/seed=7/primaries=3/replicasEach=1/clients=1/steps=500:move:7001:7002:0-3/atMs=6000'],
  ['863381a2', 'v1/seed=7/primaries=3/replicasEach=1/steps=500:type:7001:CLUSTER_EXPLAIN/atMs=2000'],
  ['febccb9d', 'v1/seed=1/primaries=3/replicasEach=1/clients=2/slotSplit=redis-cli/lesson=election/atMs=12000'],
  ['8ded8727', 'v1/seed=1/primaries=3/conf=compat_redis-8/slotSplit=redis-cli/lesson=atomic/atMs=12000'],
  ['0a8e3565', 'v1/seed=3/primaries=1/replicasEach=2/slotSplit=redis-cli/sentinels=3/lesson=sentinel/atMs=12000'],
  ['90120e2f', 'v1/seed=1/primaries=3/replicasEach=1/conf=cluster-node-timeout_1000/slotSplit=redis-cli/proxy=yes/lesson=proxy/atMs=12000'],
] as const;

test.each(RELEASED)('a lab link from an earlier release still produces checksum %s: %s', (checksum, link) => {
  const parsed = readLink(link);
  if (!('scenario' in parsed)) throw new Error(`Cannot parse ${link}`);
  const playback = new Playback(parsed.scenario, { lessons: LESSONS, lua: null, services: SERVICES });
  playback.view(parsed.atMs);
  expect(playback.checksum(parsed.atMs)).toBe(checksum);
});

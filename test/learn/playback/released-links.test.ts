/**
 * A lab link from an earlier release opens and applies its actions. The outcomes were recorded with the release that
 * wrote the links. They leave out what depends on latencies, such as which of two equal replicas wins an election.
 */
import { expect, test } from 'vitest';
import { LESSONS } from '../../../src/learn/lessons/table.js';
import { readLink } from '../../../src/learn/playback/link.js';
import { Playback } from '../../../src/learn/playback/playback.js';
import { ScenarioRun } from '../../../src/learn/playback/scenario-run.js';
import { SERVICES } from '../../../src/learn/playback/services/all.js';
import type { View } from '../../../src/learn/playback/types.js';
import { LONG } from '../../support/tries.js';

const OPTIONS = { lessons: LESSONS, lua: null, services: SERVICES };

// biome-ignore format: a table
const RELEASED = [
  ['v1/seed=1/primaries=0/loners=4/lesson=meeting/atMs=20000', {
    actions: 9, primaries: '7001:0-5460 7002:5461-10922 7003:10923-16383',
    replies: 'CLUSTERDOWN OK OK OK OK OK OK OK MOVED OK' }],
  ['v1/seed=1/primaries=3/lesson=slots/atMs=20000', {
    actions: 5, primaries: '7001:0-5460 7002:5461-10921 7003:10922-16383',
    replies: '10778 MOVED MOVED OK CROSSSLOT OK' }],
  ['v1/seed=1/primaries=3/replicasEach=1/lesson=gossip/atMs=20000', {
    actions: 3, primaries: '7001:0-4,7-5460 7002:5461-10921 7003:10922-16383 7007:5-6',
    replies: 'MOVED' }],
  ['v1/seed=1/primaries=3/lesson=suspicion/atMs=20000', {
    actions: 7, primaries: '7001:0-5460 7002:5461-10921 7003:10922-16383',
    replies: 'CLUSTERDOWN' }],
  ['v1/seed=1/primaries=3/replicasEach=1/clients=2/lesson=election/atMs=20000', {
    actions: 3, primaries: '7001:0-5460 7003:10922-16383 7005:5461-10921',
    replies: 'OK' }],
  ['v1/seed=7/primaries=3/replicasEach=2/conf=cluster-node-timeout_1000/lesson=tie/atMs=20000', {
    actions: 1, primaries: expect.stringMatching(/^7002:5461-10921 7003:10922-16383 700[47]:0-5460$/), dead: '7001' }],
  ['v1/seed=1/primaries=3/replicasEach=1/clients=6/lesson=handover/atMs=20000', {
    actions: 4, primaries: '7002:5461-10921 7003:10922-16383 7004:0-5460',
    replies: 'MOVED' }],
  ['v1/seed=1/primaries=3/replicasEach=1/clients=4/lesson=split-brain/atMs=20000', {
    actions: 9, primaries: '7002:5461-10921 7003:10922-16383 7004:0-5460',
    replies: 'OK OK CLUSTERDOWN "10" MOVED "10"', losesWrites: true }],
  ['v1/seed=1/primaries=3/replicasEach=1/lesson=wait/atMs=20000', {
    actions: 7, primaries: '7002:5461-10921 7003:10922-16383 7004:0-5460', dead: '7001',
    replies: 'OK 1 OK 0 MOVED "full"' }],
  ['v1/seed=1/primaries=3/lesson=ask/atMs=20000', {
    actions: 9, primaries: '7001:0-3215,3217-5460 7002:3216-3216,5461-10921 7003:10922-16383',
    replies: 'OK OK OK OK "3" ASK ASK OK MOVED' }],
  ['v1/seed=1/primaries=3/replicasEach=2/lesson=spare/atMs=20000', {
    actions: 4, primaries: expect.stringMatching(/^7002:5461-10921 7003:10922-16383 700[5689]:0-5460$/),
    dead: '7001 7004 7007', replies: 'OK' }],
  ['v1/seed=1/primaries=3/replicasEach=1/lesson=empty/atMs=20000', {
    actions: 5, primaries: '7002:5461-10921 7003:10922-16383 7004:0-5460',
    replies: 'OK OK OK' }],
  ['v1/seed=7/primaries=3/replicasEach=1/steps=500:pause:7001,7000:resume:7001/atMs=12000', {
    actions: 2, primaries: '7002:5461-10921 7003:10922-16383 7004:0-5460' }],
  ['v1/seed=7/primaries=3/replicasEach=1/steps=500:failover:7004:FORCE,3000:failover:7005:TAKEOVER/atMs=6000', {
    actions: 2, primaries: '7003:10922-16383 7004:0-5460 7005:5461-10921' }],
  ['v1/seed=7/primaries=3/replicasEach=1/clients=1/steps=500:move:7001:7002:0-3/atMs=6000', {
    actions: 1, primaries: '7001:4-5460 7002:0-3,5461-10921 7003:10922-16383' }],
  ['v1/seed=7/primaries=3/replicasEach=1/steps=500:type:7001:CLUSTER_EXPLAIN/atMs=2000', {
    actions: 1, primaries: '7001:0-5460 7002:5461-10921 7003:10922-16383',
    replies: 'array' }],
  ['v1/seed=1/primaries=3/replicasEach=1/clients=2/slotSplit=redis-cli/lesson=election/atMs=12000', {
    actions: 3, primaries: '7001:0-5460 7003:10923-16383 7005:5461-10922',
    replies: 'OK' }],
  ['v1/seed=1/primaries=3/conf=compat_redis-8/slotSplit=redis-cli/lesson=atomic/atMs=12000', {
    actions: 5, primaries: '7001:0-3215,3217-5460 7002:3216-3216,5461-10922 7003:10923-16383',
    replies: 'OK OK "id" OK MOVED "8"' }],
  ['v1/seed=3/primaries=1/replicasEach=2/slotSplit=redis-cli/sentinels=3/lesson=sentinel/atMs=12000', {
    actions: 5, primaries: expect.stringMatching(/^6379: 638[01]:$/),
    replies: 'OK array array' }],
  ['v1/seed=1/primaries=3/replicasEach=1/conf=cluster-node-timeout_1000/slotSplit=redis-cli/proxy=yes/lesson=proxy/atMs=12000', {
    actions: 6, primaries: '7002:5461-10777,10779-10922 7003:10778-10778,10923-16383 7004:0-5460', dead: '7001',
    replies: 'OK OK "Ada" "full"' }],
] as const;

function parse(link: string) {
  const parsed = readLink(link);
  if ('wrong' in parsed) throw new Error(parsed.wrong);
  return parsed;
}

function open(link: string) {
  const { scenario, atMs } = parse(link);
  const playback = new Playback(scenario, OPTIONS);
  return { view: playback.view(atMs), checksum: playback.checksum(atMs) };
}

/** Reduces a reply, as redis-cli prints it, to its value or error code. */
function abbreviate(reply: string): string {
  if (reply.startsWith('(')) return reply.trim().split(' ')[1];
  return /^ *1\)/.test(reply) ? 'array' : reply.trim().replace(/[0-9a-f]{40}/, 'id');
}

function outcomeOf({ picture: { nodes }, marks }: View) {
  const texts = (wanted: string) => marks.filter(({ kind }) => kind === wanted).map(({ text }) => text);
  const primaries = nodes.filter(({ role }) => role === 'primary');
  return {
    actions: texts('deed').length,
    refusals: texts('refusal'),
    primaries: primaries.map(({ name, slots }) => `${name}:${slots.map((range) => range.join('-'))}`).join(' '),
    dead: nodes.flatMap(({ name, life }) => (life === 'dead' ? [name] : [])).join(' '),
    replies: texts('answer').map(abbreviate).join(' '),
    losesWrites: texts('loss').length > 0,
  };
}

test.each(RELEASED)('a link from an earlier release keeps its outcome: %s', (link, outcome) => {
  expect(outcomeOf(open(link).view)).toEqual({ refusals: [], dead: '', replies: '', losesWrites: false, ...outcome });
});

const REPEATED = RELEASED.map(([link]) => link).filter((link) => LONG || /atomic|sentinel|proxy/.test(link));

test.each(REPEATED)('two runs of a link have the same events and checksum: %s', (link) => {
  expect(open(link)).toEqual(open(link));
});

function checksumWith(conf: string[], value = 1): string {
  const { scenario } = parse(`v1/seed=1/primaries=1/replicasEach=1/steps=0:visit:7001:SET_a_${value}/atMs=0`);
  const run = new ScenarioRun({ ...scenario, conf }, OPTIONS);
  run.sim.trace.note(conf.join());
  run.sim.trace.log(run.sim.machines[0], 'notice', conf.join());
  run.runTo(1000);
  return run.checksum(1000);
}

test('the checksum depends on the traffic, but not on log text or on the obsolete directives', () => {
  const obsolete = ['cluster-verify-primary-id no', 'repl-stream-before-replies no', 'short-entry-header no'];
  const checksum = checksumWith([]);
  expect(checksumWith(obsolete)).toBe(checksum);
  expect(checksumWith([], 2)).not.toBe(checksum);
});

/** The plans of `sextet cli --cluster`. test/conformance/shim-cluster compares random ones with redis-cli's. */
import { expect, test } from 'vitest';
import { affinityCost, planShards, separateReplicas } from '../../src/admin/create-plan.js';
import { balancesOf, planBalances, planReshard } from '../../src/admin/redis-cli-plans.js';
import { divideSlots, formatRanges, rangesOf, slotsIn } from '../../src/slots/role-plan.js';

const nodesOn = (hosts: string) => [...hosts].map((host, index) => ({ host, index }));
const THREE = divideSlots(3).map((range) => ({ slots: slotsIn([range]) }));
const textOf = ({ slots }: { slots: readonly number[] }) => formatRanges(rangesOf(slots));

test('three hosts each get a primary and the replica of another', () => {
  const shards = planShards(nodesOn('aabbcc'), 1);
  expect(shards.map(({ primary, replicas }) => `${primary.index}:${replicas[0].index}`)).toEqual(['0:3', '2:5', '4:1']);
  expect(shards.map(({ slots }) => slots)).toEqual(divideSlots(3));
});

test("a swap moves a replica off its primary's host", () => {
  const shards = planShards(nodesOn('abcccb'), 1);
  expect(affinityCost(shards)).toBe(0);
  [shards[0].replicas[0], shards[2].replicas[0]] = [shards[2].replicas[0], shards[0].replicas[0]];
  expect(affinityCost(shards)).toBeGreaterThan(0);
  separateReplicas(shards);
  expect(affinityCost(shards)).toBe(0);
});

test('a reshard takes the lowest slots, from the largest source first', () => {
  expect(planReshard(THREE, { slots: [] }, 4096).map(textOf)).toEqual(['5461-6826', '0-1364', '10923-12287']);
});

test('a rebalance fills an empty primary, and leaves a balanced cluster alone', () => {
  const balances = (owners: typeof THREE) => balancesOf(new Map(owners.map((owner) => [owner, 1])), 2);
  expect(balances(THREE)).toBeNull();
  expect(planBalances(balances([...THREE, { slots: [] }])!).map(textOf)).toEqual([
    '5461-6826',
    '10923-12287',
    '0-1364',
  ]);
});

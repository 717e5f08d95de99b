import { expect, test } from 'vitest';
import { planShape } from '../../src/cli/deployment/shape-plan.js';

/** "1 4, 2 5+" is two shards with their primary first. The user has added node 5. */
function shardsOf(text: string) {
  return text.split(', ').map((shard) => {
    const [primary, ...replicas] = shard.split(' ').map((one) => ({ name: one[0], isUsers: one.endsWith('+') }));
    return { primary, replicas };
  });
}

/** Primaries, replicas of each, and spare nodes. */
function shapeOf(text: string) {
  const [primaries, replicas, spare = 0] = text.split('/').map(Number);
  return { nodes: primaries * (replicas + 1) + spare, replicas };
}

// biome-ignore format: a table
test.each([
  ['a new primary gets its replicas',
    '1 4, 2 5, 3 6',    '3/1', '4/1',   { newShards: [1] }],
  ["the user's replica stays when a primary joins",
    '1 4 7+, 2 5, 3 6', '3/1', '4/1',   { newShards: [1] }],
  ["the user's primary counts towards a higher number",
    '1 3, 2 4, 5+',     '2/1', '3/1',   { newReplicas: ['5'], adopted: ['5'] }],
  ["the user's primary stays when the number falls",
    '1, 2, 3, 4+',      '3/0', '2/0',   { drained: ['3'], leaving: ['3'] }],
  ["the user's replica of a leaving primary stays",
    '1 3, 2 4 5+',      '2/1', '1/1',   { drained: ['2'], leaving: ['4', '2'] }],
  ['a removed replica does not return with a primary',
    '1, 2 4',           '2/1', '3/1',   { newShards: [1] }],
  ['a removed primary does not return with replicas',
    '1, 2',             '3/0', '3/1',   { newReplicas: ['1', '2'] }],
  ["the user's replica counts towards a higher number",
    '1 3+, 2',          '2/0', '2/1',   { newReplicas: ['2'], adopted: ['3'] }],
  ['the newest replicas leave',
    '1 2 3 4+',         '1/2', '1/1',   { leaving: ['3'] }],
  ['a former primary leaves after a failover',
    '2 1',              '1/1', '1/0',   { leaving: ['1'] }],
  ["one node stays if the user's replica was promoted",
    '3+ 1 2',           '1/1', '1/0',   { leaving: ['2'] }],
  ['a spare node becomes a replica',
    '1 3, 2 4',         '2/1', '2/1/1', { newReplicas: ['1'] }],
  ['an interrupted drain is completed',
    '1 3 2 4',          '2/1', '1/1',   { leaving: ['2', '4'] }],
])('%s', (_, shards, from, to, plan) => {
  const nothing = { newShards: [], newReplicas: [], drained: [], leaving: [], adopted: [] };
  expect(planShape(shardsOf(shards), shapeOf(from), shapeOf(to))).toEqual({ ...nothing, ...plan });
});

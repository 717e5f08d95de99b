/** The truth table of what becomes of slot 7, which A owns. B2 is a primary that has been a replica. */
import { expect, test } from 'vitest';
import { parseClusterNodes } from '../../src/parsers/cluster-nodes.js';
import { planOpenSlots } from '../../src/admin/open-slots-plan.js';

const lineOf = (id: string, primary: string, epoch: number, slots: string) =>
  parseClusterNodes(
    `${id} 127.0.0.1:1@2 ${primary === '-' ? 'master' : 'slave'} ${primary} 0 0 ${epoch} connected ${slots}`,
  )[0];

const NODES = {
  'B, a replica of B2': lineOf('B', 'B2', 5, ''),
  'B, a replica of A': lineOf('B', 'A', 1, ''),
  'B, down and replaced': lineOf('B', '-', 4, ''),
  'B, down with the newest epoch': lineOf('B', '-', 6, ''),
  'A0, a replica of A': lineOf('A0', 'A', 1, ''),
};

// biome-ignore format: a table
test.each([
  // A's mark, B2's mark, B2 has keys, the other node, the target, the node that is down
  ['[7->-B2]', '[7-<-A]',  true,  'A0, a replica of A',            'B2',      undefined],
  ['[7->-B]',  '',         false, 'B, a replica of B2',            'B2',      undefined],
  ['[7->-B]',  '',         false, 'B, a replica of A',             undefined, undefined],
  ['[7->-B]',  '',         false, 'B, down and replaced',          'B2',      undefined],
  ['[7->-B]',  '',         true,  'B, down with the newest epoch', 'B2',      undefined],
  ['[7->-B]',  '',         false, 'B, down with the newest epoch', undefined, 'B'],
  ['',         '[7-<-A0]', true,  'A0, a replica of A',            'B2',      undefined],
  ['',         '[7-<-A]',  true,  'A0, a replica of A',            undefined, undefined],
  ['',         '',         true,  'A0, a replica of A',            undefined, undefined],
])('marks "%s" and "%s", keys %s, %s', (ownMark, otherMark, hasKeys, other, targetId, downId) => {
  const primaries = [
    { line: lineOf('A', '-', 1, `0-99 ${ownMark}`), strays: new Set(), wasPromoted: false },
    { line: lineOf('B2', '-', 5, `100-16383 ${otherMark}`), strays: new Set(hasKeys ? [7] : []), wasPromoted: true },
  ];
  const lines = new Map([...primaries.map(({ line }) => line), NODES[other]].map((line) => [line.id, line]));
  const plans = planOpenSlots(primaries, lines);
  expect(plans.map((plan) => [plan.slot, plan.target?.line.id, plan.downId, plan.holders.length])).toEqual([
    [7, targetId, downId, Number(hasKeys)],
  ]);
});

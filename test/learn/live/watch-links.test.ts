import fc from 'fast-check';
import { expect, test } from 'vitest';
import { NO_NETWORK_FAULTS } from '../../../src/faults/network.js';
import { type LinkChange, linksOf, withChanges } from '../../../src/learn/live/link-changes.js';

const NAMES = ['a', 'b', 'c', 'd', 'e'];

test('a cut of all links between two sides is one partition', () => {
  const [few, many] = [NAMES.slice(3), NAMES.slice(0, 3)];
  const changes: LinkChange[] = [
    { kind: 'cut', from: few, to: many },
    { kind: 'cut', from: many, to: few },
  ];
  expect(withChanges(NO_NETWORK_FAULTS, NAMES, changes)).toEqual({ groups: [few], cuts: [], slowLinks: [] });
});

test('cuts and mends change exactly the links that they name', () => {
  const change = fc.record({ kind: fc.constantFrom('cut', 'mend'), from: fc.subarray(NAMES), to: fc.subarray(NAMES) });
  const property = fc.property(fc.array(fc.tuple(change, fc.boolean())), (steps) => {
    const model = new Set<string>();
    let network = NO_NETWORK_FAULTS;
    for (const [one, isBothWays] of steps) {
      const changes = isBothWays ? [one, { ...one, from: one.to, to: one.from }] : [one];
      for (const { kind, from, to } of changes)
        for (const a of from) for (const b of to) if (a !== b) model[kind === 'cut' ? 'add' : 'delete'](a + b);
      network = withChanges(network, NAMES, changes);
      expect(new Set(linksOf(network, NAMES).map(({ from, to }) => from + to))).toEqual(model);
    }
  });
  fc.assert(property);
});

test('a delay applies to both directions, and leaves a partition as it is', () => {
  const before = { ...NO_NETWORK_FAULTS, groups: [['c'], ['a', 'b']] };
  const slow = withChanges(before, NAMES, [{ kind: 'delay', from: 'a', to: 'b', ms: 100 }]);
  expect(linksOf(slow, ['a', 'b']).map(({ delayMs }) => delayMs)).toEqual([100, 100]);
  expect(withChanges(slow, NAMES, [{ kind: 'delay', from: 'b', to: 'a', ms: 0 }])).toEqual(before);
});

/**
 * Which ways of tracking go together: one that is allowed, and what each single change does to it.
 */
import { expect, test } from 'vitest';
import { ERRORS, prefixesOverlap } from '../../../src/base/errors.js';
import { judgeTracking } from '../../../src/commands/connection/tracking.js';
import type { TrackingOptions, TrackingState } from '../../../src/commands/connection/tracking-api.js';

const PLAIN: TrackingOptions = {
  hearsAll: false,
  optsIn: false,
  optsOut: false,
  skipsOwn: false,
  redirect: 0,
  prefixes: [],
};
const now = (order: Partial<TrackingOptions>): TrackingState => ({
  ...PLAIN,
  ...order,
  hasChosen: false,
  isBroken: false,
});

test.each<[string, Partial<TrackingOptions>, TrackingState | null, string | null]>([
  ['nothing special', {}, null, null],
  ['again', {}, now({}), null],
  ['BCAST', { hearsAll: true }, null, null],
  ['BCAST with prefixes', { hearsAll: true, prefixes: ['a', 'b'] }, null, null],
  ['prefixes alone', { prefixes: ['a'] }, null, ERRORS.PREFIX_WITHOUT_BCAST],
  ['BCAST from now on', { hearsAll: true }, now({}), ERRORS.SWITCHED_BCAST],
  ['no BCAST from now on', {}, now({ hearsAll: true }), ERRORS.SWITCHED_BCAST],
  ['OPTIN', { optsIn: true }, null, null],
  ['OPTIN from now on', { optsIn: true }, now({}), null],
  ['OPTIN instead of OPTOUT', { optsIn: true }, now({ optsOut: true }), ERRORS.SWITCHED_OPT],
  ['OPTOUT instead of OPTIN', { optsOut: true }, now({ optsIn: true }), ERRORS.SWITCHED_OPT],
  ['both at once', { optsIn: true, optsOut: true }, null, ERRORS.OPTIN_WITH_OPTOUT],
  ['OPTIN with BCAST', { hearsAll: true, optsIn: true }, null, ERRORS.OPT_WITH_BCAST],
  ['OPTOUT with BCAST', { hearsAll: true, optsOut: true }, null, ERRORS.OPT_WITH_BCAST],
  [
    'a prefix within another',
    { hearsAll: true, prefixes: ['x', 'ab', 'a'] },
    null,
    prefixesOverlap('ab', 'another provided', 'a'),
  ],
  [
    'a prefix that is there',
    { hearsAll: true, prefixes: ['b', 'a'] },
    now({ hearsAll: true, prefixes: ['a'] }),
    prefixesOverlap('a', 'an existing', 'a'),
  ],
])('%s', (_, order, state, expected) => {
  expect(judgeTracking({ ...PLAIN, ...order }, state)).toBe(expected);
});

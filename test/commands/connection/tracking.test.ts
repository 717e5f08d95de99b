/**
 * Which ways of tracking go together: one that is allowed, and what each single change does to it.
 */
import { expect, test } from 'vitest';
import { ERRORS, prefixesOverlap } from '../../../src/base/errors.js';
import { checkTracking } from '../../../src/commands/connection/tracking.js';
import type { TrackingOptions, TrackingState } from '../../../src/commands/connection/tracking-api.js';

const PLAIN: TrackingOptions = {
  broadcast: false,
  optIn: false,
  optOut: false,
  noLoop: false,
  redirect: 0,
  prefixes: [],
};
const now = (order: Partial<TrackingOptions>): TrackingState => ({
  ...PLAIN,
  ...order,
  cachingSet: false,
  isRedirectBroken: false,
});

test.each<[string, Partial<TrackingOptions>, TrackingState | null, string | null]>([
  ['nothing special', {}, null, null],
  ['again', {}, now({}), null],
  ['BCAST', { broadcast: true }, null, null],
  ['BCAST with prefixes', { broadcast: true, prefixes: ['a', 'b'] }, null, null],
  ['prefixes alone', { prefixes: ['a'] }, null, ERRORS.PREFIX_WITHOUT_BCAST],
  ['BCAST from now on', { broadcast: true }, now({}), ERRORS.SWITCHED_BCAST],
  ['no BCAST from now on', {}, now({ broadcast: true }), ERRORS.SWITCHED_BCAST],
  ['OPTIN', { optIn: true }, null, null],
  ['OPTIN from now on', { optIn: true }, now({}), null],
  ['OPTIN instead of OPTOUT', { optIn: true }, now({ optOut: true }), ERRORS.SWITCHED_OPT],
  ['OPTOUT instead of OPTIN', { optOut: true }, now({ optIn: true }), ERRORS.SWITCHED_OPT],
  ['both at once', { optIn: true, optOut: true }, null, ERRORS.OPTIN_WITH_OPTOUT],
  ['OPTIN with BCAST', { broadcast: true, optIn: true }, null, ERRORS.OPT_WITH_BCAST],
  ['OPTOUT with BCAST', { broadcast: true, optOut: true }, null, ERRORS.OPT_WITH_BCAST],
  [
    'a prefix within another',
    { broadcast: true, prefixes: ['x', 'ab', 'a'] },
    null,
    prefixesOverlap('ab', 'another provided', 'a'),
  ],
  [
    'a prefix that is there',
    { broadcast: true, prefixes: ['b', 'a'] },
    now({ broadcast: true, prefixes: ['a'] }),
    prefixesOverlap('a', 'an existing', 'a'),
  ],
])('%s', (_, order, state, expected) => {
  expect(checkTracking({ ...PLAIN, ...order }, state)).toBe(expected);
});

/** Tests which combinations of CLIENT TRACKING options are valid, given the client's current tracking state. */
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
const stateWith = (options: Partial<TrackingOptions>): TrackingState => ({
  ...PLAIN,
  ...options,
  cachingSet: false,
  isRedirectBroken: false,
});

test.each<[string, Partial<TrackingOptions>, TrackingState | null, string | null]>([
  ['no options', {}, null, null],
  ['the same options again', {}, stateWith({}), null],
  ['BCAST', { broadcast: true }, null, null],
  ['BCAST with prefixes', { broadcast: true, prefixes: ['a', 'b'] }, null, null],
  ['prefixes without BCAST', { prefixes: ['a'] }, null, ERRORS.PREFIX_WITHOUT_BCAST],
  ['turning BCAST on', { broadcast: true }, stateWith({}), ERRORS.SWITCHED_BCAST],
  ['turning BCAST off', {}, stateWith({ broadcast: true }), ERRORS.SWITCHED_BCAST],
  ['OPTIN', { optIn: true }, null, null],
  ['turning OPTIN on', { optIn: true }, stateWith({}), null],
  ['OPTIN instead of OPTOUT', { optIn: true }, stateWith({ optOut: true }), ERRORS.SWITCHED_OPT],
  ['OPTOUT instead of OPTIN', { optOut: true }, stateWith({ optIn: true }), ERRORS.SWITCHED_OPT],
  ['OPTIN with OPTOUT', { optIn: true, optOut: true }, null, ERRORS.OPTIN_WITH_OPTOUT],
  ['OPTIN with BCAST', { broadcast: true, optIn: true }, null, ERRORS.OPT_WITH_BCAST],
  ['OPTOUT with BCAST', { broadcast: true, optOut: true }, null, ERRORS.OPT_WITH_BCAST],
  [
    'overlapping prefixes',
    { broadcast: true, prefixes: ['x', 'ab', 'a'] },
    null,
    prefixesOverlap('ab', 'another provided', 'a'),
  ],
  [
    'a prefix that is already registered',
    { broadcast: true, prefixes: ['b', 'a'] },
    stateWith({ broadcast: true, prefixes: ['a'] }),
    prefixesOverlap('a', 'an existing', 'a'),
  ],
])('checkTracking() rejects only conflicting CLIENT TRACKING options: %s', (_, options, state, expected) => {
  expect(checkTracking({ ...PLAIN, ...options }, state)).toBe(expected);
});

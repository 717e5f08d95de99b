/**
 * Error texts that the profiles word differently. Handlers reply with the text of Redis 7.0, and the reply writer looks
 * it up here.
 */
import { busyError, ERRORS, NO_ACL_FILE } from './errors.js';
import { PROFILE_NAMES, type Profile } from './profiles.js';

/** Marks a text that a profile did not change. */
const SAME = null;

const OTHER_SLOTS = ' when keys formed by the pattern may be in different slots.';

type Row = readonly [redis70: string, valkey9: string | null, redis8: string | null];

const both = (text: string, newer: string): Row => [text, newer, newer];

// biome-ignore format: a table
const ROWS: readonly Row[] = [
  [ERRORS.NO_SCRIPT,          'NOSCRIPT No matching script.', SAME],
  [ERRORS.SCRIPT_UNKNOWN,     'ERR Unknown command called from script', SAME],
  [ERRORS.SCRIPT_ARITY,       'ERR Wrong number of args calling command from script', SAME],
  [ERRORS.SCRIPT_NO_ARGUMENT, 'ERR Please specify at least one argument for this call', SAME],
  [ERRORS.SCRIPT_ARGUMENT,    'ERR Command arguments must be strings or integers', SAME],
  [ERRORS.NOT_FROM_SCRIPT,    'ERR This Valkey command is not allowed from script', SAME],
  [`ERR ${NO_ACL_FILE}`,      `ERR ${NO_ACL_FILE.replaceAll('Redis ', '')}`, SAME],
  both(ERRORS.SORT_BY_IN_CLUSTER,  ERRORS.SORT_BY_IN_CLUSTER.replace('.', OTHER_SLOTS)),
  both(ERRORS.SORT_GET_IN_CLUSTER, ERRORS.SORT_GET_IN_CLUSTER.replace('.', OTHER_SLOTS)),
  both(ERRORS.SCRIPT_EMPTY_ERROR, 'ERR unknown error'),
  both(ERRORS.SCRIPT_LOG_LEVEL, 'ERR Invalid log level.'),
  both(ERRORS.HELLO_NOAUTH,     ERRORS.HELLO_NOAUTH.replace('HELLO AUTH', 'HELLO <proto> AUTH')),
];

/** The texts that contain the server's name. */
const NAMING = [ERRORS.LOADING, ERRORS.CANNOT_SAVE, busyError('SCRIPT KILL'), busyError('FUNCTION KILL')];

/**
 * Returns the profile's replacements for the error texts of Redis 7.0, or null if it has none. `server` is the name in
 * HELLO, which `extended-redis-compatibility` changes.
 */
export function errorTextsOf(profile: Profile, server = profile.server): Map<string, string> | null {
  const column = PROFILE_NAMES.indexOf(profile.name);
  if (column === 0) return null;
  const texts = new Map(ROWS.map((row) => [row[0], row[column] ?? row[0]]));
  if (server === 'valkey') for (const text of NAMING) texts.set(text, text.replaceAll('Redis', 'Valkey'));
  return texts;
}

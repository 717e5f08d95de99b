/** The error texts of RedisJSON. Several have no error code, and some show the path as sent and others as JSONPath. */
import { TOO_DEEP } from '../document/parser.js';

export const JSON_ERRORS = {
  wrongType: 'Existing key has wrong Redis type',
  noKey: "ERR could not perform this operation on a key that doesn't exist",
  keyPermission: 'NOPERM this user has no permissions to access one of the keys used as arguments',
  notAtRoot: 'ERR new objects must be created at the root',
  notStatic: 'Err wrong static path',
  indexOutOfRange: 'ERR array index out of range',
  indexOutOfBounds: 'ERR index out of bounds',
  notInteger: "Couldn't parse as integer",
  badNumber: 'bad input number',
  notFinite: 'ERR result is not a number',
  tooDeep: `ERR ${TOO_DEEP}`,
  inputFormat: 'ERR wrong format',
  floatType: 'ERR invalid FPHA type',
  bson: 'ERR FORMAT BSON is not supported, send JSON text instead',
  replyFormat: 'ERR wrong reply format',
  formatInResp2: 'ERR FORMAT argument is not supported on RESP2',
  formatOfLegacyPath: 'Legacy paths are supported only with FORMAT STRINGS',
  debugSubcommand: 'ERR unknown subcommand - try `JSON.DEBUG HELP`',
  noPath: (path: string) => `ERR Path '${path}' does not exist`,
  noPathOf: (path: string, what: string) => `ERR Path '${path}' does not exist or ${what}`,
  pathType: (wanted: string, found: string) =>
    `WRONGTYPE wrong type of path value - expected ${wanted} but found ${found}`,
} as const;

/**
 * Redis' error messages for invalid ACL rules, and helpers for validating rules.
 *
 * A rule is a byte string with one character per byte.
 */
import { isSpace } from '../base/numbers.js';

export const RULE_ERRORS = {
  unknown: 'Unknown command or category name in ACL',
  syntax: 'Syntax error',
  allKeys:
    "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. " +
    "Try 'resetkeys' to start with an empty list of patterns",
  allChannels:
    "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. " +
    "Try 'resetchannels' to start with an empty list of channels",
  firstArgument: 'Allowing first-arg of a subcommand is not supported',
  noSuchPassword: 'The password you are trying to remove from the user does not exist',
  hash: 'The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters',
  databaseRange: 'The provided database ID is out of range',
  duplicateUser: 'Duplicate user found. A user can only be defined once in config files',
} as const;

export type RuleError = (typeof RULE_ERRORS)[keyof typeof RULE_ERRORS];

/** Whether the string contains ASCII whitespace or a NUL byte. */
export function hasWhitespace(text: string): boolean {
  return Buffer.from(text, 'latin1').some((byte) => byte === 0 || isSpace(byte));
}

/** Converts ASCII letters to lower case, like C's tolower. Bytes above 127 are unchanged. */
export function lowerCase(text: string): string {
  const bytes = Buffer.from(text, 'latin1');
  for (const [i, byte] of bytes.entries()) if (byte >= 65 && byte <= 90) bytes[i] = byte | 32;
  return bytes.toString('latin1');
}

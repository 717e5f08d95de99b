/**
 * Parses an ACL file, which has one user per line. Any error rejects the whole file.
 *
 *   user alice on #2bd806c9… ~app:* resetchannels -@all +@read
 *
 * A line that starts with `#` is a comment, as in Redis 8.8, and ACL SAVE drops it. After a rule, `#` starts a password
 * hash instead.
 */
import { trim } from '../base/quoting.js';
import { hasBlank, RULE_ERRORS } from './rule-error.js';
import { joinSelectors, type Origin, User } from './user.js';
import { Users } from './users.js';

const NOTHING_CHANGED = 'WARNING: ACL errors detected, no change to the previously active ACL rules was performed';

/** Returns the users in an ACL file, or one message that lists all errors. `path` is used in that message. */
export function readAclFile(lines: readonly string[], path: string, origin: Origin): Users | string {
  const users = new Map<string, User>();
  const errors: string[] = [];
  for (const [i, line] of lines.entries()) {
    if (line === '' || line.startsWith('#')) continue;
    errors.push(...readLine(line, { path, number: i + 1 }, users, origin));
  }
  if (errors.length > 0) return `${errors.join('')}${NOTHING_CHANGED}`;
  return new Users(origin, [...users.values()]);
}

interface Place {
  readonly path: string;
  readonly number: number;
}

/** Adds the user on one line and returns the line's errors. Fields are separated by single spaces. */
function readLine(line: string, { path, number }: Place, users: Map<string, User>, origin: Origin): string[] {
  const place = `${path}:${number}`;
  const [first, name, ...words] = line.split(' ');
  if (first !== 'user' || name === undefined)
    return [`${place} should start with user keyword followed by the username. `];
  if (hasBlank(name)) return [`'${place}: username '${name}' contains invalid characters. `];
  if (users.has(name)) return [`WARNING: Duplicate user '${name}' found on line ${number}. `];
  const user = new User(name, origin);
  users.set(name, user);
  const { rules, open } = joinSelectors(words);
  if (open >= 0) return [`${place}: Unmatched parenthesis in selector definition.`];
  return wrongRules(rules, user, origin).map((wrong) => `${place}: ${wrong}. `);
}

/** Reports every unknown command, but only the first of the other errors, which may have caused the rest. */
function wrongRules(rules: readonly string[], user: User, origin: Origin): string[] {
  const errors: string[] = [];
  let hasOther = false;
  for (const written of rules) {
    const rule = trim(written);
    const wrong = user.apply(rule, origin);
    if (wrong === RULE_ERRORS.unknown) errors.push(`Error in applying operation '${rule}': ${wrong}`);
    else if (wrong !== null && !hasOther) {
      errors.push(wrong);
      hasOther = true;
    }
  }
  return errors;
}

/**
 * Parses an ACL file, which has one user per line. Any error rejects the whole file.
 *
 *   user alice on #2bd806c9… ~app:* resetchannels -@all +@read
 *
 * A line that starts with `#` is a comment, as in Redis 8.8, and ACL SAVE drops it. After a rule, `#` starts a password
 * hash instead.
 */
import { trim } from '../base/quoting.js';
import { hasWhitespace, RULE_ERRORS } from './rule-error.js';
import { joinSelectors, type AclContext, User } from './user.js';
import { Users } from './users.js';

const NOTHING_CHANGED = 'WARNING: ACL errors detected, no change to the previously active ACL rules was performed';

/** Returns the users in an ACL file, or one message that lists all errors. `path` is used in that message. */
export function readAclFile(lines: readonly string[], path: string, aclContext: AclContext): Users | string {
  const users = new Map<string, User>();
  const errors: string[] = [];
  for (const [i, line] of lines.entries()) {
    if (line === '' || line.startsWith('#')) continue;
    errors.push(...readLine(line, { path, number: i + 1 }, users, { ...aclContext, isFromFile: true }));
  }
  if (errors.length > 0) return `${errors.join('')}${NOTHING_CHANGED}`;
  return new Users(aclContext, [...users.values()]);
}

interface LineLocation {
  readonly path: string;
  readonly number: number;
}

/** Parses one line, adds its user to `users`, and returns any errors. Fields are separated by single spaces. */
function readLine(
  line: string,
  { path, number }: LineLocation,
  users: Map<string, User>,
  aclContext: AclContext,
): string[] {
  const location = `${path}:${number}`;
  const [first, name, ...args] = line.split(' ');
  if (first !== 'user' || name === undefined)
    return [`${location} should start with user keyword followed by the username. `];
  if (hasWhitespace(name)) return [`'${location}: username '${name}' contains invalid characters. `];
  if (users.has(name)) return [`WARNING: Duplicate user '${name}' found on line ${number}. `];
  const user = new User(name, aclContext);
  users.set(name, user);
  const { rules, open } = joinSelectors(args);
  if (open >= 0) return [`${location}: Unmatched parenthesis in selector definition.`];
  return applyRules(rules, user, aclContext).map((error) => `${location}: ${error}. `);
}

/**
 * Applies the rules and returns their errors. Every unknown command is reported. Of the other errors only the first is
 * reported, because it may have caused the rest.
 */
function applyRules(rules: readonly string[], user: User, aclContext: AclContext): string[] {
  const errors: string[] = [];
  let hasOther = false;
  for (const written of rules) {
    const rule = trim(written);
    const error = user.apply(rule, aclContext);
    if (error === RULE_ERRORS.unknown) errors.push(`Error in applying operation '${rule}': ${error}`);
    else if (error !== null && !hasOther) {
      errors.push(error);
      hasOther = true;
    }
  }
  return errors;
}

/** Writes a variable so that its reader gets exactly the value. */
import { randomUUID } from 'node:crypto';
import { UserError } from '../../system/user-error.js';

const PLAIN = /^[\w@%+=:,./-]+$/;

export const FORMATS = {
  shell: (name: string, value: string): string =>
    `export ${name}=${PLAIN.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`}`,
  dotenv: (name: string, value: string): string => `${name}=${inDotenv(name, value)}`,
  /** GitHub Actions takes quotes as part of the value. */
  github(name: string, value: string): string {
    const end = randomUUID();
    return /[\r\n]/.test(value) ? `${name}<<${end}\n${value}\n${end}` : `${name}=${value}`;
  },
};

/**
 * The readers of .env files agree on no escape sequence, so this chooses quotes that need none. Python's reader also
 * unescapes backslashes within single quotes. Only those of JavaScript know backticks.
 */
function inDotenv(name: string, value: string): string {
  if (PLAIN.test(value)) return value;
  const mayBeBare = !/^['"`]|[\s#$]/.test(value);
  if (!/['\r]/.test(value) && !(mayBeBare && value.includes('\\'))) return `'${value}'`;
  if (!/["\\$`\r]/.test(value)) return `"${value}"`;
  if (mayBeBare) return value;
  if (!/[`\r]/.test(value)) return `\`${value}\``;
  throw new UserError(`A .env file cannot hold the quotes in ${name}. Change the value, or use another --format`);
}

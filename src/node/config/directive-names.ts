/** The names of all directives, for checking a file before a server reads it. */
import { BUILTIN_MODULES } from '../../modules/builtin.js';
import { makeDirectives } from './directives.js';
import { OTHER_LINES } from './file/hints.js';
import { DEPRECATED } from './load.js';

let names: readonly string[] | null = null;

/** Returns the first word of every line that a server accepts. */
export function directiveNames(): readonly string[] {
  const noDirectory = { cwd: () => '', chdir: () => null };
  names ??= [...makeDirectives(noDirectory, BUILTIN_MODULES).keys(), ...OTHER_LINES, ...DEPRECATED];
  return names;
}

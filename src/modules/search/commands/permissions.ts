/**
 * Who may define, change or inspect an index. As in Redis 8, the user must be able to read every key under its
 * prefixes: otherwise a FILTER and the counts of FT.INFO would reveal values. Queries leave out unreadable documents.
 */
import { Glob } from '../../../base/glob.js';
import { fail } from '../arguments.js';
import { parseCreate } from '../schema/create.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { Search } from '../search.js';

/** The patterns of the keys that a user may read, or null for all keys. */
export type ReadablePatterns = readonly string[] | null;

const NO_PERMISSION = 'NOPERM User does not have the required permissions to query the index';

/** The arguments that name an existing index or alias, by `baseName`. A new index would hide an alias of its name. */
const INDEX_ARGUMENTS = new Map<string, readonly number[]>([
  ...'CREATE ALTER DROP DROPINDEX SYNUPDATE ALIASDEL'.split(' ').map((name) => [name, [1]] as const),
  ...'INFO EXPLAIN EXPLAINCLI SYNDUMP PROFILE'.split(' ').map((name) => [name, [1]] as const),
  ['ALIASADD', [2]],
  ['ALIASUPDATE', [1, 2]],
]);

/** The name of a command in upper case, without `FT.` and without the affixes of its replicated form. */
export function baseName(command: string): string {
  return command.toUpperCase().slice('FT.'.length).replace('_', '').split('IF')[0];
}

/** Throws unless the user may run the command on the indexes that it names. `args[0]` may be a renamed command. */
export function checkCommand(
  search: Search,
  command: string,
  args: readonly string[],
  readable: ReadablePatterns,
): void {
  if (readable === null) return;
  const name = baseName(command);
  if (name === 'CREATE' && args.length >= 5) checkDefinition(parseCreate(args), readable);
  if (name === 'DUMP') for (const index of search.indexes.keys()) checkIndex(search, index, readable);
  for (const i of INDEX_ARGUMENTS.get(name) ?? []) checkIndex(search, args[i], readable);
}

/** An unknown name passes, so that the command reports it. */
export function checkIndex(search: Search, name: string, readable: ReadablePatterns): void {
  const { catalog } = search;
  const entry = catalog.resolve(name);
  if (readable !== null && entry !== undefined) checkDefinition(entry.definition, readable);
}

function checkDefinition(definition: IndexDefinition, readable: readonly string[]): void {
  if (!coversPrefixes(definition, readable)) fail(NO_PERMISSION);
}

export function coversPrefixes({ prefixes }: IndexDefinition, readable: ReadablePatterns): boolean {
  if (readable === null) return true;
  const globs = readable.filter((text) => text.endsWith('*')).map((text) => new Glob(Buffer.from(text, 'latin1')));
  return prefixes.every((prefix) => globs.some((glob) => covers(glob, prefix)));
}

/** The final `*` may be escaped or within a class. It is a wildcard only if it also takes both of these suffixes. */
function covers(glob: Glob, prefix: string): boolean {
  return ['', '*', '\0'].every((suffix) => glob.matches(Buffer.from(prefix + suffix, 'latin1')));
}

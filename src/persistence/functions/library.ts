/**
 * A stored function library: its source code and the metadata in its shebang line.
 *
 *   #!lua name=mylib                  engine and name, split like a config line; no other metadata is allowed
 *   redis.register_function(…)        opaque bytes to this module
 *
 * Only the `LibraryCompiler` knows which functions a library registers. Error messages match Redis.
 */
import { splitArguments } from '../../base/quoting.js';

export interface Library {
  /** Contains only ASCII letters, digits and underscores. */
  readonly name: string;
  /** The source code, including the shebang line. */
  readonly code: Uint8Array;
}

/** Where a library comes from: a client command, or a trusted source (an RDB file, the AOF, the primary). */
export type LibrarySource = 'function-load' | 'function-restore' | 'trusted';

/** Compiles libraries and registers their functions. Without a compiler, libraries are only stored. */
export interface LibraryCompiler {
  /**
   * Compiles all libraries in `added` and returns null. If any library fails to compile, none is loaded and the error
   * is returned. On success, the caller must drop the libraries in `replaced`.
   */
  compile(added: readonly Library[], replaced: ReadonlySet<Library>, source: LibrarySource): string | null;
  drop(library: Library): void;
}

export type LibraryResult = { readonly ok: true; readonly library: Library } | { readonly ok: false; why: string };

const LF = 10;
const SHEBANG = '#!';
const NAME = 'name=';
/** The only supported engine. */
const ENGINE = 'lua';
const NO_METADATA = 'Missing library metadata';
const BAD_LINE = 'Invalid library metadata';
const BAD_NAME =
  'Library names can only contain letters, numbers, or underscores(_) and must be at least one character long';

/** Parses a library's shebang line. The returned library references `code` rather than copying it. */
export function readLibrary(code: Uint8Array): LibraryResult {
  if (Buffer.from(code.subarray(0, SHEBANG.length)).toString('latin1') !== SHEBANG) return error(NO_METADATA);
  const end = code.indexOf(LF);
  const zero = code.indexOf(0);
  if (end < 0 || (zero >= 0 && zero < end)) return error(BAD_LINE);
  const args = splitArguments(code.subarray(0, end))?.map((arg) => arg.toString('latin1'));
  if (args === undefined) return error(BAD_LINE);
  const [first = '', ...metadata] = args;
  const name = findName(metadata);
  if (!name.ok) return name;
  const engine = first.slice(SHEBANG.length);
  if (!isName(name.text)) return error(BAD_NAME);
  if (engine.toLowerCase() !== ENGINE) return error(`Engine '${engine}' not found`);
  return { ok: true, library: { name: name.text, code } };
}

function findName(metadata: readonly string[]): { ok: true; text: string } | { ok: false; why: string } {
  let name: string | null = null;
  for (const item of metadata) {
    if (item.slice(0, NAME.length).toLowerCase() !== NAME) return error(`Invalid metadata value given: ${item}`);
    if (name !== null) return error('Invalid metadata value, name argument was given multiple times');
    name = item.slice(NAME.length);
  }
  return name === null ? error('Library name was not given') : { ok: true, text: name };
}

function error(why: string): { readonly ok: false; readonly why: string } {
  return { ok: false, why };
}

function isName(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (!isNameChar(text.charCodeAt(i))) return false;
  return text !== '';
}

function isNameChar(c: number): boolean {
  const letter = c | 32;
  return (letter >= 97 && letter <= 122) || (c >= 48 && c <= 57) || c === 95;
}

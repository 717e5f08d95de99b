/**
 * Finds out from Lua source code whether it may call a command on the whole keyspace. A node offers no way to forbid a
 * command to one script, and the proxy must not change the code of a library.
 *
 * If the name of a command is computed, every string of the code and every argument counts as a possible name.
 */

const COMMANDS = ['keys', 'scan', 'dbsize', 'randomkey', 'flushall', 'flushdb'];
/** A command at the start of an argument, or as an element of a JSON array. */
const IN_ARGUMENT = new RegExp(`^(${COMMANDS.join('|')})(?: |$)|"(${COMMANDS.join('|')})"[,\\]]`, 'i');

/** These limit the heap that the tokens need. */
export const MAX_SOURCE_BYTES = 16 * 1024 * 1024;
const MAX_TOKENS = 1_000_000;

const COMMENT = String.raw`--\[(=*)\[[^]*?(?:\]\1\]|$)|--.*`;
const LONG_STRING = String.raw`\[(=*)\[(?<long>[^]*?)(?:\]\2\]|$)`;
const quoted = (name: string, mark: string): string =>
  String.raw`${mark}(?<${name}>[^${mark}\\]*(?:\\[^][^${mark}\\]*)*)${mark}?`;
const TOKEN = new RegExp(
  [COMMENT, LONG_STRING, quoted('double', '"'), quoted('single', "'"), String.raw`\w+|\.+|\S`].join('|'),
  'g',
);
/** A string becomes a token of this character and its value in lower case. */
const STRING = '"';
const OPENERS = new Set(['function', 'if', 'do', 'repeat', '(', '{']);
const CLOSERS = new Set(['end', 'until', ')', '}']);

export interface KeyspaceUse {
  /** A command on the whole keyspace that the code may call, whatever its arguments are. */
  readonly command: string | null;
  /** The indexes in ARGV, from 1, of the arguments that may name a command. */
  readonly namedBy: readonly number[] | 'any';
}

/** Returns null if the script is too large. */
export function useOfScript(source: string): KeyspaceUse | null {
  const tokens = tokensOf(source);
  return tokens && useOf(tokens);
}

/** Returns null if the library is too large. */
export function useOfFunction(library: string, name: string): KeyspaceUse | null {
  const tokens = tokensOf(library);
  return tokens && useOf(reachableFrom(tokens, STRING + name.toLowerCase()));
}

export function commandInArgument(argument: string): string | null {
  const match = IN_ARGUMENT.exec(argument);
  return match && (match[1] ?? match[2]);
}

function tokensOf(source: string): string[] | null {
  if (source.length > MAX_SOURCE_BYTES) return null;
  const tokens: string[] = [];
  for (const { 0: text, groups = {} } of source.matchAll(TOKEN)) {
    if (text.startsWith('--')) continue;
    const escaped = groups.double ?? groups.single;
    const value = groups.long ?? escaped?.replace(/\\(\d{1,3})/g, (_, code) => String.fromCharCode(Number(code)));
    if (value === undefined) tokens.push(text);
    else if (tokens.at(-1) === '..' && tokens.at(-2)?.startsWith(STRING))
      tokens.push(tokens.splice(-2)[0] + value.toLowerCase());
    else tokens.push(STRING + value.toLowerCase());
    if (tokens.length > MAX_TOKENS) return null;
  }
  return tokens;
}

function useOf(tokens: readonly string[]): KeyspaceUse {
  const indexes = new Set<number>();
  let isComputed = false;
  let shiftsArguments = false;
  for (const [i, token] of tokens.entries()) {
    shiftsArguments ||= token === 'remove' && tokens[i + 2] === 'ARGV';
    if (!/^(\.|\[")p?call$/.test(tokens[i - 1] + token)) continue;
    const first = tokens[i + 1] === '(' ? i + 2 : i + 1;
    const [head = '', next] = tokens.slice(first, first + 2);
    if (head.startsWith(STRING)) {
      const name = head.slice(1);
      const command = COMMANDS.find((each) => (next === '..' && name !== '' ? each.startsWith(name) : each === name));
      if (command !== undefined) return { command, namedBy: [] };
      isComputed ||= name === '';
      continue;
    }
    const argument = /^(?:ARGV\[(\d+)\]|unpack\(ARGV\))[,)]$/.exec(tokens.slice(first, first + 5).join(''));
    if (argument === null) isComputed = true;
    else indexes.add(Number(argument[1] ?? 1));
  }
  if (!isComputed && !(shiftsArguments && indexes.size > 0)) return { command: null, namedBy: [...indexes] };
  return { command: COMMANDS.find((name) => tokens.includes(STRING + name)) ?? null, namedBy: 'any' };
}

/** Leaves out the registrations of other functions, and the local functions that nothing else refers to. */
function reachableFrom(tokens: readonly string[], name: string): string[] {
  const reached: string[] = [];
  const registrations: string[][] = [];
  const locals = new Map<string, string[][]>();
  for (let i = 0; i < tokens.length; ) {
    const [a, b, c, d] = tokens.slice(i, i + 4);
    const isLocal = a === 'local' && (b === 'function' || (c === '=' && d === 'function'));
    const isRegistration = a === 'register_function' && OPENERS.has(b);
    const part = tokens.slice(i, isLocal || isRegistration || OPENERS.has(a) ? endOfBlock(tokens, i) : i + 1);
    i += part.length;
    if (isLocal) {
      const local = b === 'function' ? c : b;
      if (!locals.has(local)) locals.set(local, []);
      locals.get(local)?.push(part);
    } else if (isRegistration) registrations.push(part);
    else for (const token of part) reached.push(token);
  }
  // A registration whose name is not a plain string may be that of the function.
  for (const part of registrations) {
    const at = part[1] === '(' && part[2] !== '{' ? 2 : part.indexOf('function_name') + 2;
    const isOther = part[at]?.startsWith(STRING) && part[at] !== name && part[at + 1] !== '..';
    if (!isOther) for (const token of part) reached.push(token);
  }
  for (let i = 0; i < reached.length; i++) {
    for (const part of locals.get(reached[i]) ?? []) for (const token of part) reached.push(token);
    locals.delete(reached[i]);
  }
  return reached;
}

/** Returns the index after the first block or pair of brackets that begins at or after `from`. */
function endOfBlock(tokens: readonly string[], from: number): number {
  for (let i = from, depth = 0; i < tokens.length; i++) {
    if (OPENERS.has(tokens[i])) depth++;
    else if (CLOSERS.has(tokens[i]) && --depth === 0) return i + 1;
  }
  return tokens.length;
}

/**
 * The first line of a script, which tells how to run it: `#!lua flags=no-writes,allow-stale`.
 *
 * The line is taken out of the text, its end is not: lines keep their numbers. A text without it runs as it did before
 * Redis 7.0, when nothing was declared: it may write, and may use any slot that this node serves.
 */
import { splitArguments } from '../base/quoting.js';
import { cString } from './to-reply.js';

/** Flags that a script can declare. */
export const SCRIPT_FLAG = {
  'no-writes': 1,
  'allow-oom': 2,
  'allow-stale': 4,
  'no-cluster': 8,
  'allow-cross-slot-keys': 16,
} as const;

/** The flag of a script without such a line. */
export const UNDECLARED = 32;

export interface Heading {
  readonly flags: number;
  /** The offset at which the program begins. */
  readonly from: number;
}

const LF = 10;
const MARK = '#!';
const ENGINE = '#!lua';
const FLAGS = 'flags=';

/** Reads the first line, or returns what is wrong with it. */
export function readShebang(code: Uint8Array): Heading | string {
  if (code[0] !== MARK.charCodeAt(0) || code[1] !== MARK.charCodeAt(1)) return { flags: UNDECLARED, from: 0 };
  const end = code.indexOf(LF);
  if (end < 0 || code.subarray(0, end).includes(0)) return 'Invalid script shebang';
  // The line is split like a line of redis.conf: at any white space, and with quotes.
  const words = splitArguments(code.subarray(0, end));
  if (words === null) return 'Invalid engine in script shebang';
  const [engine, ...options] = words.map((word) => cString(word.toString('latin1')));
  if (engine !== ENGINE) return `Unexpected engine in script shebang: ${engine}`;
  let flags = 0;
  for (const option of options) {
    if (!option.startsWith(FLAGS)) return `Unknown lua shebang option: ${option}`;
    if (option === FLAGS) continue;
    for (const name of option.slice(FLAGS.length).split(',')) {
      const flag = Object.entries(SCRIPT_FLAG).find(([known]) => known === name)?.[1];
      if (flag === undefined) return `Unexpected flag in script shebang: ${name}`;
      flags |= flag;
    }
  }
  return { flags, from: end };
}

/**
 * Parses a script's shebang line, such as `#!lua flags=no-writes,allow-stale`.
 *
 * The line is removed but its newline is kept, so line numbers do not change. A script without a shebang behaves as it
 * did before Redis 7.0: it may write, and may access keys in any slot that this node owns.
 */
import type { Profile } from '../base/profiles.js';
import { splitArguments } from '../base/quoting.js';
import { cString } from './to-reply.js';

/** Flags that a script can declare. */
export const SCRIPT_FLAG = {
  'no-writes': 1,
  'allow-oom': 2,
  'allow-stale': 4,
  'no-cluster': 8,
  'allow-cross-slot-keys': 16,
  'allow-key-locking': 64,
} as const;

/** The flag for a script without a shebang. */
export const UNDECLARED = 32;

/** Returns the bit of a flag. `allow-key-locking` is Upstash's, and no profile has it. */
export function scriptFlagNamed(name: string, hasKeyLocking: boolean): number | undefined {
  if (name === 'allow-key-locking' && !hasKeyLocking) return undefined;
  return Object.entries(SCRIPT_FLAG).find(([known]) => known === name)?.[1];
}

export interface Shebang {
  readonly flags: number;
  /** The offset at which the Lua code starts. */
  readonly from: number;
}

const LF = 10;
const MARK = '#!';
const ENGINE = '#!lua';
const FLAGS = 'flags=';

/** Parses the shebang if there is one. Returns an error message if it is invalid. */
export function readShebang(code: Uint8Array, { scriptEngines }: Profile, hasKeyLocking = false): Shebang | string {
  if (code[0] !== MARK.charCodeAt(0) || code[1] !== MARK.charCodeAt(1)) return { flags: UNDECLARED, from: 0 };
  const end = code.indexOf(LF);
  if (end < 0 || code.subarray(0, end).includes(0)) return 'Invalid script shebang';
  // Split the line like a redis.conf line: white space separates arguments, and arguments may be quoted.
  const words = splitArguments(code.subarray(0, end));
  if (words === null) return 'Invalid engine in script shebang';
  const [engine, ...options] = words.map((word) => cString(word.toString('latin1')));
  if (engine !== ENGINE && !scriptEngines) return `Unexpected engine in script shebang: ${engine}`;
  let flags = 0;
  for (const option of options) {
    if (!option.startsWith(FLAGS)) return `Unknown lua shebang option: ${option}`;
    if (option === FLAGS) continue;
    for (const name of option.slice(FLAGS.length).split(',')) {
      const flag = scriptFlagNamed(name, hasKeyLocking);
      if (flag === undefined) return `Unexpected flag in script shebang: ${name}`;
      flags |= flag;
    }
  }
  if (engine?.toLowerCase() !== ENGINE) return `Could not find scripting engine '${engine?.slice(MARK.length)}'`;
  return { flags, from: end };
}

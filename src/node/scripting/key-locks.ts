/**
 * The rules of Upstash's script flag `allow-key-locking`. Scripts run one at a time here, so nothing is locked. The
 * rules are enforced so that a script that Upstash would reject does not pass its tests.
 */
import { findKeys, KeyPositions } from '../../commands/keys.js';
import type { Command } from '../../commands/table.js';
import type { Request } from '../../resp/request.js';
import type { Config } from '../config/config.js';

const WHEN_SET = "not allowed in Lua scripts when 'allow-key-locking' flag is set";
const WHOLE_DATABASE = ['flushdb', 'flushall', 'swapdb'];

export function acceptsKeyLocking({ restPort, luaKeyLocking }: Config): boolean {
  return restPort !== 0 || luaKeyLocking;
}

export class KeyLocks {
  private readonly tags = new Set<string>();
  private readonly keys = new KeyPositions();

  /** The script's keys are the `count` arguments from index `first`. */
  constructor(request: Request, first: number, count: number) {
    for (let i = first; i < first + count; i++) this.tags.add(hashTagOf(request.text(i)));
  }

  /** Returns the error for a command that the locks do not cover, or null. */
  check(command: Command, request: Request): string | null {
    if (WHOLE_DATABASE.includes(command.name)) return `ERR ${command.name.toUpperCase()} is ${WHEN_SET}`;
    const count = findKeys(command, request, this.keys);
    for (let k = 0; k < count; k++) {
      const key = request.text(this.keys.at[k]!);
      if (!this.tags.has(hashTagOf(key))) return `ERR Dynamic keys are ${WHEN_SET}. Key was: ${key}`;
    }
    return null;
  }
}

function hashTagOf(key: string): string {
  const open = key.indexOf('{');
  const close = open < 0 ? -1 : key.indexOf('}', open);
  return close > open + 1 ? key.slice(open + 1, close) : key;
}

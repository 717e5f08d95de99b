/**
 * Implements `fill` and the `data` option.
 *
 *   'user:1': 'alice'     string   SET          queue: ['a', 'b']        list   RPUSH
 *   cart: { apples: 3 }   hash     HSET         tags: new Set(['x'])     set    SADD
 */
import type { Data, Server } from './public.js';

type CommandArg = string | number;

/** Writes each key to the server that `ownerOf` returns for it. Empty collections are skipped. */
export async function fill(data: Data, ownerOf: (key: string) => Pick<Server, 'command'>): Promise<void> {
  for (const [key, value] of Object.entries(data)) {
    const [command, ...args] = commandFor(value);
    if (args.length > 0) await ownerOf(key).command(command, key, ...args);
  }
}

function commandFor(value: Data[string]): [command: string, ...args: CommandArg[]] {
  if (typeof value !== 'object') return ['SET', value];
  if (value instanceof Set) return ['SADD', ...value];
  if (isList(value)) return ['RPUSH', ...value];
  return ['HSET', ...Object.entries(value).flat()];
}

function isList(value: object): value is readonly CommandArg[] {
  return Array.isArray(value);
}

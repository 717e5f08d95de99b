/**
 * Implements `fill` and the `data` option.
 *
 *   'user:1': 'alice'     string   SET          queue: ['a', 'b']        list   RPUSH
 *   cart: { apples: 3 }   hash     HSET         tags: new Set(['x'])     set    SADD
 */
import type { Data, Server } from './public.js';

type Word = string | number;

/** Writes each key to the server that `ownerOf` returns. Empty collections are skipped. */
export async function fill(data: Data, ownerOf: (key: string) => Pick<Server, 'command'>): Promise<void> {
  for (const [key, value] of Object.entries(data)) {
    const [command, ...words] = orderOf(value);
    if (words.length > 0) await ownerOf(key).command(command, key, ...words);
  }
}

function orderOf(value: Data[string]): [command: string, ...words: Word[]] {
  if (typeof value !== 'object') return ['SET', value];
  if (value instanceof Set) return ['SADD', ...value];
  if (isList(value)) return ['RPUSH', ...value];
  return ['HSET', ...Object.entries(value).flat()];
}

function isList(value: object): value is readonly Word[] {
  return Array.isArray(value);
}

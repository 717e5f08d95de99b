/**
 * Reads a key directly from a node's keyspace. This has no side effects, and it works even if the node would answer a
 * GET with a redirection.
 */
import { viewOf } from '../../base/bytes.js';
import { NONE } from '../../keyspace/entry.js';
import type { Node } from '../../node/node.js';

/** Returns the value of a string key, or null if the key does not exist. */
export function readDirectly(node: Node, key: string, index = 0): string | null {
  const bytes = Buffer.from(key);
  const database = node.engine.database(index);
  const entry = database.peekBytes(bytes, viewOf(bytes), 0, bytes.length);
  if (entry === NONE) return null;
  const from = database.valueOffset(entry);
  const value = database.bytes(entry).subarray(from, from + database.valueLength(entry));
  return Buffer.from(value).toString('latin1');
}

/** True if the node stores the key, even if it has expired. */
export function hasKey(node: Node, key: string): boolean {
  const bytes = Buffer.from(key);
  return node.engine.database(0).entryOf(bytes, viewOf(bytes), 0, bytes.length) !== NONE;
}

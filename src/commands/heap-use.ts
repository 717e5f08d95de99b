/**
 * Estimates how much JavaScript heap a command needs. V8 aborts the process when the heap is full, so the dispatcher
 * checks the available heap before it runs a command that could exhaust it.
 *
 * Most data commands need no heap, because they read their arguments in place and use keyspace/scratch.ts for anything
 * that grows with the data. test/integration/limits/heap.mjs verifies this.
 */
import type { Request } from '../resp/request.js';
import { textArgumentsEnd } from './arguments.js';
import { FLAG } from './row.js';
import type { Command } from './table.js';

/** An upper bound on the heap used per argument. PSUBSCRIBE and the GET patterns of SORT need the most. */
export const ARGUMENT_HEAP_BYTES = 640;
/**
 * An argument that is converted to a string may be copied twice more: in lower case, and into a reply or an error
 * message.
 */
const TEXT_COPIES = 3;

/** Data commands that allocate objects for each argument. All blocking commands do so as well. */
const MAKES_OBJECTS: ReadonlySet<string> = new Set([
  ...['sort', 'sort_ro', 'migrate', 'bitfield', 'bitfield_ro', 'bitop'],
  ...['sinter', 'sintercard', 'sinterstore', 'sunion', 'sunionstore', 'sdiff', 'sdiffstore'],
  ...['zinter', 'zintercard', 'zinterstore', 'zunion', 'zunionstore', 'zdiff', 'zdiffstore'],
]);

/** Commands that create long-lived heap objects. No client owns these objects, so client eviction cannot free them. */
export const KEEPS_OBJECTS: ReadonlySet<string> = new Set([
  'acl|setuser',
  'script|load',
  'function|load',
  'function|restore',
]);

/** Commands that add their script to the script cache. */
export const CACHES_SCRIPT: ReadonlySet<string> = new Set(['eval', 'eval_ro']);

/** The server-wide indexes that requests can grow. Each is a Map, and V8 limits the size of a Map. */
export type IndexName = 'watches' | 'blocked-keys' | 'subscriptions' | 'prefixes' | 'users';

const INDEXES: ReadonlyMap<string, IndexName> = new Map([
  ['watch', 'watches'],
  ['subscribe', 'subscriptions'],
  ['psubscribe', 'subscriptions'],
  ['ssubscribe', 'subscriptions'],
  ['client|tracking', 'prefixes'],
  ['acl|setuser', 'users'],
]);

/**
 * Returns the server-wide index that the command can grow by up to one entry per argument, or null if there is none.
 */
export function indexGrownBy({ name, flags }: Command): IndexName | null {
  return (flags & FLAG.BLOCKING) !== 0 ? 'blocked-keys' : (INDEXES.get(name) ?? null);
}

/** Estimates the heap bytes that a request needs while it runs. */
export function heapBytesOf(request: Request, { name, flags }: Command): number {
  const end = textArgumentsEnd(request, name, flags);
  let bytes = (MAKES_OBJECTS.has(name) ? request.argc : end) * ARGUMENT_HEAP_BYTES;
  for (let i = 1; i < end; i++) bytes += request.len[i] * TEXT_COPIES;
  return bytes;
}

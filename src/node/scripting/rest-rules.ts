/** What a script may not do behind the REST endpoint, although Redis allows it. Each check returns an error or null. */
import { NO_CURSORS, usesCursor } from '../../base/search-cursors.js';
import { FLAG } from '../../commands/row.js';
import type { Command } from '../../commands/table.js';
import type { NodeId } from '../../gossip/node-table.js';
import type { Request } from '../../resp/request.js';
import { ANY_SLOT, slotOfPattern } from '../../slots/key-slot.js';
import type { SlotView } from '../../slots/redirect.js';

const WHOLE_KEYSPACE = ['scan', 'keys', 'dbsize', 'flushdb', 'flushall'];

/** The read-only token may run EVAL_RO, which excludes only writes to keys, and not commands such as SLOWLOG RESET. */
export function checkReadOnlyCall(
  { name, flags }: Command,
  request: Request,
  hasReadOnlyToken: boolean,
): string | null {
  if (hasReadOnlyToken && usesCursor(name, request.argc, (i) => request.is(i, 'withcursor'))) return NO_CURSORS;
  return (flags & FLAG.ADMIN) === 0 ? null : `NOPERM a read-only script cannot run the '${name}' command in REST`;
}

/**
 * A script that was written for Upstash expects to see every key. On one shard, the reset script of @upstash/ratelimit
 * would find nothing to delete and report success.
 */
export function checkShardCall({ name }: Command, request: Request, slots: SlotView<NodeId>): string | null {
  if (!WHOLE_KEYSPACE.includes(name)) return null;
  const slot = slotOfPattern(patternOf(name, request));
  if (slot !== ANY_SLOT && slots.ownerOf(slot) === (slots.primary ?? slots.me)) return null;
  return (
    `ERR ${name.toUpperCase()} in a script would reach only one shard of this REST cluster. ` +
    "Use a pattern with the hash tag of the script's keys, such as the prefix '{limits}' for a rate limiter."
  );
}

function patternOf(name: string, request: Request): string {
  if (name === 'keys') return request.text(1);
  let pattern = '*';
  for (let i = 2; i + 1 < request.argc; i += 2) if (request.is(i, 'match')) pattern = request.text(i + 1);
  return pattern;
}

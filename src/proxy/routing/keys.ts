/**
 * Finds the keys of a request from its command's key specifications (`getKeysUsingKeySpecs`). A malformed request
 * yields fewer keys or none, and the node that receives it reports the error.
 *
 * HOT path (benchmark: proxy): `slotOf`.
 */
import { parseInteger } from '../../base/numbers.js';
import type { Request } from '../../resp/request.js';
import { keySlot } from '../../slots/key-slot.js';
import type { CommandSpec, KeySpec } from './catalog.js';

export const NO_SLOT = -1;
export const CROSS_SLOT = -2;
/** Publishers and new subscribers use the owner of this slot, so that PUBLISH can count the receivers. */
export const PUBSUB_SLOT = 0;
const KEYSPACE_PREFIXES = ['__keyspace@', '__keyevent@'];

/** Returns the slot of all keys, NO_SLOT or CROSS_SLOT. */
export function slotOf({ keySpecs, name, isScript }: CommandSpec, request: Request): number {
  if (keySpecs.length === 0) return name === 'publish' ? PUBSUB_SLOT : NO_SLOT;
  let slot = NO_SLOT;
  for (let k = 0; k < keySpecs.length; k++) {
    const spec = keySpecs[k];
    const start = startOf(spec, request);
    const last = lastOf(spec, request, start);
    for (let i = start + spec.firstKey; i <= last; i += spec.step) {
      const next = keySlot(request.buf, request.off[i], request.len[i]);
      if (slot !== NO_SLOT && next !== slot) return CROSS_SLOT;
      slot = next;
    }
  }
  // A node reads a malformed key count leniently and may redirect, which the proxy would take for the script's result.
  if (slot === NO_SLOT && isScript && request.argc > 3 && !request.is(2, '0'))
    return keySlot(request.buf, request.off[3], request.len[3]);
  return slot;
}

export function keysOf({ keySpecs }: CommandSpec, request: Request): string[] {
  const keys: string[] = [];
  for (const spec of keySpecs) {
    const start = startOf(spec, request);
    const last = lastOf(spec, request, start);
    for (let i = start + spec.firstKey; i <= last; i += spec.step) keys.push(request.text(i));
  }
  return keys;
}

export function slotOfKey(key: string): number {
  return keySlot(Buffer.from(key, 'latin1'), 0, key.length);
}

/** Unlike other messages, a keyspace notification reaches only the subscribers of its own node. */
export function isKeyspaceChannel(channel: string): boolean {
  return KEYSPACE_PREFIXES.some((prefix) => channel.startsWith(prefix));
}

export function mayMatchKeyspace(pattern: string): boolean {
  const [literal] = pattern.split(/[*?[\\]/, 1);
  return isKeyspaceChannel(literal) || KEYSPACE_PREFIXES.some((prefix) => prefix.startsWith(literal));
}

/** Returns the index at which the keys or their count begin, or `argc` if the keyword is absent. */
function startOf({ index, keyword }: KeySpec, request: Request): number {
  if (keyword === '') return index;
  const step = index < 0 ? -1 : 1;
  for (let i = index < 0 ? request.argc + index : index; i > 0 && i < request.argc; i += step)
    if (request.is(i, keyword)) return i + 1;
  return request.argc;
}

/** Returns the index of the last key, or -1 if there is none. */
function lastOf(spec: KeySpec, { argc, buf, off, len }: Request, start: number): number {
  let last = start + spec.lastKey;
  if (spec.countAt >= 0) {
    const at = start + spec.countAt;
    if (at >= argc) return -1;
    last = start + spec.firstKey + (parseInteger(buf, off[at], len[at]) - 1) * spec.step;
  } else if (spec.lastKey < 0) {
    last = spec.limit > 1 ? last + Math.floor((argc - start) / spec.limit) : argc + spec.lastKey;
  }
  return last < argc ? last : -1;
}

/**
 * Decides where a request goes. The decision is pure; `clients/dispatch.ts` performs it, and PROXY EXPLAIN prints it.
 *
 * HOT path (benchmark: proxy): the routes without details are constants.
 */
import { quote } from '../../base/quoting.js';
import type { Request } from '../../resp/request.js';
import type { CommandSpec } from './catalog.js';
import { CROSS_SLOT, keysOf, NO_SLOT, slotOfKey } from './keys.js';

export type Route =
  | { readonly to: 'slot' | 'any-primary' | 'proxy' | 'all-primaries' | 'all-nodes' | 'split' | 'set-operation' }
  | { readonly to: 'private-link'; readonly why: 'blocking' | 'large' | 'hidden-keys' | 'all-shards' | 'function' }
  | { readonly to: 'nowhere'; readonly why: 'not-atomic' | 'cross-slot-disabled'; readonly keys: readonly string[] };

/** The smallest `proto-max-bulk-len`. A node may close the connection of a larger request, so it must not be shared. */
export const LARGE_REQUEST_BYTES = 1024 * 1024;
const SET_OPERATIONS = new Set('sunion sinter sdiff sintercard zunion zinter zdiff zintercard'.split(' '));
const SHOWN_KEY_BYTES = 100;

const TO_SLOT: Route = { to: 'slot' };
const TO_ANY: Route = { to: 'any-primary' };
const TO_PROXY: Route = { to: 'proxy' };

/** `slot` is the result of `slotOf`. */
export function route(spec: CommandSpec, request: Request, slot: number, splitsCrossSlot: boolean): Route {
  if (spec.isLocal) return TO_PROXY;
  if (slot === CROSS_SLOT) {
    const to = crossSlotRoute(spec);
    if (to !== null && splitsCrossSlot) return { to };
    return { to: 'nowhere', why: to === null ? 'not-atomic' : 'cross-slot-disabled', keys: keysOf(spec, request) };
  }
  if (slot === NO_SLOT && spec.requestPolicy === 'all_shards') return { to: 'all-primaries' };
  if (slot === NO_SLOT && spec.requestPolicy === 'all_nodes') return { to: 'all-nodes' };
  if (spec.isBlocking && mayBlock(spec, request)) return { to: 'private-link', why: 'blocking' };
  if (isKeylessFunction(spec, request)) return { to: 'private-link', why: 'function' };
  const last = request.argc - 1;
  if (request.off[last] + request.len[last] - request.start > LARGE_REQUEST_BYTES)
    return { to: 'private-link', why: 'large' };
  if (slot !== NO_SLOT) return TO_SLOT;
  // A command such as FT.SEARCH must see the client's earlier writes, and must not delay other clients.
  if (spec.isOfModule) return { to: 'private-link', why: 'all-shards' };
  return spec.hasHiddenKeys ? { to: 'private-link', why: 'hidden-keys' } : TO_ANY;
}

export function isKeylessFunction({ isScript, name }: CommandSpec, request: Request): boolean {
  return isScript && name.startsWith('fcall') && request.is(2, '0');
}

/** Returns how a command can run on keys in several slots, or null if it cannot. */
export function crossSlotRoute(spec: CommandSpec): 'split' | 'set-operation' | null {
  if (SET_OPERATIONS.has(spec.name)) return 'set-operation';
  const [first, last] = spec.keyRange;
  const hasOnlyKeysAndValues = first === 1 && last === -1 && spec.keySpecs.length === 1;
  const canMerge = ['', 'agg_sum', 'all_succeeded'].includes(spec.responsePolicy);
  return spec.requestPolicy === 'multi_shard' && hasOnlyKeysAndValues && canMerge ? 'split' : null;
}

function mayBlock({ name }: CommandSpec, request: Request): boolean {
  if (name !== 'xread' && name !== 'xreadgroup') return true;
  for (let i = 1; i < request.argc; i++) if (request.is(i, 'block')) return true;
  return false;
}

export function describeRoute(decision: Route, name: string): string {
  switch (decision.to) {
    case 'slot':
      return 'All keys are in one slot, so the node that serves the slot runs the command.';
    case 'any-primary':
      return 'The command has no keys, so any primary can run it.';
    case 'proxy':
      return 'The proxy handles this command itself.';
    case 'all-primaries':
    case 'all-nodes':
      return `The command runs on ${decision.to.replace('-', ' ')}, and the proxy combines the replies.`;
    case 'split':
      return 'The keys are in several slots, so the proxy sends one command per slot. This is not atomic.';
    case 'set-operation':
      return 'The keys are in several slots, so the proxy reads each key and computes the result. This is not atomic.';
    case 'private-link':
      return `The command runs on the client's own link, because ${PRIVATE_REASONS[decision.why]}.`;
    case 'nowhere': {
      const refusal = describeCrossSlot(name.toUpperCase(), decision.keys);
      return decision.why === 'not-atomic' ? refusal : `${refusal} Or start the proxy with --enable-cross-slot.`;
    }
  }
}

const PRIVATE_REASONS = {
  blocking: 'it may block',
  'all-shards': 'its node may wait for the other shards',
  function: 'the proxy must first read the code of a function without keys',
  large: 'it is larger than 1 MiB',
  'hidden-keys': 'only a node can find its keys',
};

/** Returns the CROSSSLOT error for an operation whose keys are in several slots. */
export function describeCrossSlot(operation: string, keys: readonly string[]): string {
  const [first] = keys;
  const slot = slotOfKey(first);
  const other = keys.find((key) => slotOfKey(key) !== slot) ?? first;
  const show = (key: string): string => quote(Buffer.from(key.slice(0, SHOWN_KEY_BYTES), 'latin1'));
  return (
    `CROSSSLOT Keys in request don't hash to the same slot: ${show(first)} is in slot ${slot} and ${show(other)} is ` +
    `in slot ${slotOfKey(other)}, so ${operation} cannot be atomic. Give the keys the same hash tag, such as ` +
    `${show(`{tag}${first}`)} and ${show(`{tag}${other}`)}.`
  );
}

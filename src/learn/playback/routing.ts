/**
 * Where a request goes: the hash slot of a key, and the MOVED or ASK in a reply as redis-cli prints it. The lab's page
 * imports this file, so it must not load the simulator.
 */
import { parseRedirect, type Redirect } from '../../parsers/redirect.js';
import { keySlot } from '../../slots/key-slot.js';
import type { Redirection } from './types.js';

export function slotOf(key: string): number {
  const bytes = new TextEncoder().encode(key);
  return keySlot(bytes, 0, bytes.length);
}

export function parseRedirection(answer: string | null): Redirect | null {
  return parseRedirect(/^\(error\) (.*)/.exec(answer ?? '')?.[1] ?? '');
}

/** Returns the redirection in a reply from node `from`, if any. The target is named after its port. */
export function redirectionIn(answer: string | null, from: string): Redirection | null {
  const parsed = parseRedirection(answer);
  return parsed && { kind: parsed.kind, from, to: String(parsed.to.port) };
}

/** Parses the MOVED and ASK errors of a cluster node. */
import { SLOT_COUNT } from '../slots/slot-set.js';
import { type Address, parseAddress } from './address.js';

export interface Redirect {
  readonly kind: 'MOVED' | 'ASK';
  readonly slot: number;
  /** The host may be unknown; see `resolveUnknownHost`. */
  readonly to: Address;
}

/** `text` is an error reply without its leading `-`. Returns null for any other error. */
export function parseRedirect(text: string): Redirect | null {
  const [, kind, slot, endpoint = ''] = /^(MOVED|ASK) (\d{1,5}) (\S+)$/.exec(text) ?? [];
  const to = parseAddress(endpoint);
  if (to === null || Number(slot) >= SLOT_COUNT) return null;
  return { kind: kind === 'ASK' ? 'ASK' : 'MOVED', slot: Number(slot), to };
}

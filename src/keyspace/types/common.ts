/**
 * Definitions shared by all value types.
 *
 *   LEFT ── head, lowest score          RIGHT ── tail, highest score          also used as iteration directions
 */

export const LEFT = 0;
export const RIGHT = 1;
export type Side = typeof LEFT | typeof RIGHT;

/** Receives elements one at a time, as the reply writer does. The bytes are valid only during the call. */
export interface ElementSink {
  bulk(u8: Uint8Array, view: DataView, off: number, len: number): void;
}

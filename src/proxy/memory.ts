/**
 * Checks for memory before it is used, because V8 aborts the process when the heap is full. Forwarding needs no heap.
 * Commands that the proxy parses or combines do.
 */
import { ERRORS } from '../base/errors.js';
import type { Host } from '../base/host.js';
import type { Request } from '../resp/request.js';
import { error } from './frames.js';

/** An upper bound on the heap that an argument needs, including the subscription or the request that it causes. */
export const ARGUMENT_HEAP_BYTES = 640;
/** An argument is converted to a string, and copied into a request and into a reply. */
const TEXT_COPIES = 3;
/** A decoded value takes about 200 bytes of heap, and at least 7 bytes in a reply. */
const DECODED_FACTOR = 32;
/** The heap's reserve covers this much, and asking the Host would cost more than the allocation. */
const UNCHECKED_HEAP_BYTES = 64 * 1024;
const UNCHECKED_BYTES = 1024 * 1024;

export const HEAP_FULL = error(ERRORS.HEAP_FULL);

export function hasHeap(host: Host, bytes: number): boolean {
  return bytes <= UNCHECKED_HEAP_BYTES || (host.process.heap?.canAllocate(bytes) ?? true);
}

export function hasHeapForArguments(host: Host, { argc, off, len }: Request): boolean {
  return hasHeap(host, argc * ARGUMENT_HEAP_BYTES + (off[argc - 1] + len[argc - 1] - off[0]) * TEXT_COPIES);
}

export function hasHeapToDecode(host: Host, replies: readonly Buffer[]): boolean {
  return hasHeap(host, replies.reduce((sum, { length }) => sum + length, 0) * DECODED_FACTOR);
}

/** Returns true if the operating system would grant this many bytes outside the heap. */
export function canAllocate(host: Host, bytes: number): boolean {
  return bytes <= UNCHECKED_BYTES || (host.process.canAllocate?.(bytes) ?? true);
}

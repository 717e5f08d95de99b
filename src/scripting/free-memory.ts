/**
 * The large free blocks of Lua's memory. They are found by allocating them, which needs no knowledge of the allocator's
 * layout. A new instance in which they were never written needs no physical memory for them.
 */
import type { Address, LuaApi } from './wasm/lua-api.js';

const MIN_BLOCK_BYTES = 64 * 1024;
/** `untouchedBytes` reads a sample from the middle of each part of this size. */
const PART_BYTES = MIN_BLOCK_BYTES;
const SAMPLE_BYTES = 64;

export class FreeMemory {
  private readonly blocks: { readonly at: Address; readonly bytes: number }[] = [];

  /** Allocates the blocks. The memory must not be able to grow. */
  constructor(api: LuaApi, memoryBytes: number) {
    for (let bytes = 2 ** Math.floor(Math.log2(memoryBytes)); bytes >= MIN_BLOCK_BYTES; bytes /= 2)
      for (let at = api.malloc(bytes); at !== 0; at = api.malloc(bytes)) this.blocks.push({ at, bytes });
    this.blocks.sort((a, b) => a.at - b.at);
  }

  /** Copies everything but the blocks. */
  copyRest(from: Uint8Array, to: Uint8Array): void {
    let start = 0;
    for (const { at, bytes } of this.blocks) {
      to.set(from.subarray(start, at), start);
      start = at + bytes;
    }
    to.set(from.subarray(start), start);
  }

  free(api: LuaApi): void {
    for (const { at } of this.blocks) api.free(at);
  }

  /** Estimates how much of the blocks has not been written since the copy, from the samples that are still zero. */
  untouchedBytes(view: DataView): number {
    let untouched = 0;
    for (const { at, bytes } of this.blocks)
      for (let sample = at + PART_BYTES / 2; sample < at + bytes; sample += PART_BYTES) {
        let bits = 0;
        for (let i = 0; i < SAMPLE_BYTES; i += 4) bits |= view.getInt32(sample + i);
        if (bits === 0) untouched += PART_BYTES;
      }
    return untouched;
  }
}

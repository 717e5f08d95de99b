/**
 * Removes the repeated keys from a scan. SCAN may return a key any number of times, at any distance, and an RDB file
 * with a repeated key cannot be loaded.
 *
 * The keys are divided by their hash into parts that fit in memory. The first part is passed on at once, and the others
 * wait in a temporary file until the scan has ended.
 */
import { viewOf } from '../base/bytes.js';
import { murmur32 } from '../base/murmur.js';
import { Slice } from '../base/slice.js';
import { Spool } from '../client/spool.js';
import { KEYS_PER_BATCH } from './key-reader.js';

const KEYS_PER_PART = 100_000;
const BLOCK_BYTES = 1 << 14;
const LENGTH_BYTES = 4;

interface Part {
  /** The ranges of the file, and the keys that are not in it yet, as byte strings. */
  readonly blocks: [from: number, to: number][];
  pending: string[];
  pendingBytes: number;
}

export async function* distinctKeys(
  scan: AsyncIterable<readonly Buffer[]>,
  expectedKeys: number,
  keysPerPart = KEYS_PER_PART,
): AsyncGenerator<Buffer[]> {
  const count = Math.max(1, Math.ceil(expectedKeys / keysPerPart));
  const parts = Array.from({ length: count }, (): Part => ({ blocks: [], pending: [], pendingBytes: 0 }));
  const spool = count > 1 ? new Spool() : null;
  const slice = new Slice();
  const seen = new Set<string>();
  const isNew = (key: Buffer): boolean => seen.size < seen.add(key.toString('latin1')).size;
  try {
    for await (const keys of scan) {
      const first: Buffer[] = [];
      for (const key of keys) {
        const index = spool === null ? 0 : (murmur32(slice.set(key, viewOf(key), 0, key.length), 0) >>> 0) % count;
        if (index > 0) add(parts[index] as Part, key, spool as Spool);
        else if (isNew(key)) first.push(key);
      }
      if (first.length > 0) yield first;
    }
    for (const part of parts.slice(1)) {
      seen.clear();
      store(part, spool as Spool);
      for (const [from, to] of part.blocks) {
        const keys = keysIn((spool as Spool).subarray(from, to)).filter(isNew);
        for (let at = 0; at < keys.length; at += KEYS_PER_BATCH) yield keys.slice(at, at + KEYS_PER_BATCH);
      }
    }
  } finally {
    spool?.close();
  }
}

function add(part: Part, key: Buffer, spool: Spool): void {
  part.pending.push(key.toString('latin1'));
  part.pendingBytes += LENGTH_BYTES + key.length;
  if (part.pendingBytes >= BLOCK_BYTES) store(part, spool);
}

function store(part: Part, spool: Spool): void {
  const block = Buffer.allocUnsafe(part.pendingBytes);
  let at = 0;
  for (const key of part.pending) {
    at = block.writeUInt32LE(key.length, at);
    at += block.write(key, at, 'latin1');
  }
  part.blocks.push([spool.length, spool.length + at]);
  spool.append(block);
  Object.assign(part, { pending: [], pendingBytes: 0 });
}

function keysIn(block: Buffer): Buffer[] {
  const keys: Buffer[] = [];
  for (let at = 0; at < block.length; ) {
    const start = at + LENGTH_BYTES;
    at = start + block.readUInt32LE(at);
    keys.push(block.subarray(start, at));
  }
  return keys;
}

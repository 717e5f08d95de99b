/** Decompresses a gzip file on demand, holding only a few chunks in memory. */
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';

const CHUNK_BYTES = 1 << 20;

export interface Decompressor {
  readonly parts: AsyncIterator<Uint8Array>;
  /** Stops decompressing before the end of the file. */
  stop(): void;
}

/**
 * Starts decompressing. `first` is the chunk that the caller has already read. `next` returns each following chunk, and
 * an empty chunk at EOF.
 */
export function decompress(first: Uint8Array, next: () => Uint8Array): Decompressor {
  const gunzip = createGunzip({ chunkSize: CHUNK_BYTES });
  // Errors surface through the iterator, so the callback ignores them.
  pipeline(Readable.from(parts(first, next), { objectMode: false }), gunzip, () => {});
  return { parts: gunzip[Symbol.asyncIterator](), stop: () => void gunzip.destroy() };
}

/** Recognises zlib errors by their `Z_` code prefix. */
export function isZlibError(error: unknown): error is Error {
  return error instanceof Error && 'code' in error && String(error.code).startsWith('Z_');
}

/** Copies each chunk, because the reader reuses its buffer while the stream may still need the data. */
function* parts(first: Uint8Array, next: () => Uint8Array): Generator<Buffer> {
  for (let part = first; part.length > 0; part = next()) yield Buffer.from(part);
}

/**
 * The content of a file that is packed with gzip, part by part as it is asked for. Nothing is written anywhere, and no
 * more is held than a few parts.
 */
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';

const CHUNK_BYTES = 1 << 20;

export interface Unpacked {
  readonly parts: AsyncIterator<Uint8Array>;
  /** Ends the unpacking when no more parts are needed. */
  stop(): void;
}

/** `first` was read already; `next` gives what follows, nothing at the end. */
export function unpack(first: Uint8Array, next: () => Uint8Array): Unpacked {
  const gunzip = createGunzip({ chunkSize: CHUNK_BYTES });
  // An error comes out of the iterator, which is the one place where it is heard.
  pipeline(Readable.from(parts(first, next), { objectMode: false }), gunzip, () => {});
  return { parts: gunzip[Symbol.asyncIterator](), stop: () => void gunzip.destroy() };
}

/** Recognises an error of zlib about broken bytes by its code, which begins with `Z_`. */
export function isPackError(error: unknown): error is Error {
  return error instanceof Error && 'code' in error && String(error.code).startsWith('Z_');
}

/** Copies: the reader uses its room again, and the stream may not be done with it. */
function* parts(first: Uint8Array, next: () => Uint8Array): Generator<Buffer> {
  for (let part = first; part.length > 0; part = next()) yield Buffer.from(part);
}

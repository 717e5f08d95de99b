/** Decodes an RDB string in chunks of bounded size, also if it is compressed. */
import { STRING_ENCODING } from '../persistence/rdb-layout.js';
import { bytesOf, READ_BYTES, sizeOf, type Value } from './value.js';
import { CorruptData, Window } from './value-layout.js';

/** An LZF back reference reaches at most this far, and one instruction reads or writes at most MAX_RUN bytes. */
const HISTORY_BYTES = 8192;
const MAX_RUN = 264;
const MAX_HEADER_BYTES = 19;

/** Returns the decoded length of a string, and where its data starts. An integer is returned as `text`. */
export function readStringHeader(value: Value): { length: number; at: number; isCompressed: boolean; text?: string } {
  const window = new Window();
  window.slide(0, bytesOf(value, 0, MAX_HEADER_BYTES));
  const first = window.buf.readUInt8();
  if (first < STRING_ENCODING.INT8) return { length: window.length(), at: window.p, isCompressed: false };
  if (first !== STRING_ENCODING.LZF) {
    const text = String(window.buf.readIntLE(1, 1 << (first - STRING_ENCODING.INT8)));
    return { length: text.length, at: 1, isCompressed: false, text };
  }
  window.p++;
  window.length();
  return { length: window.length(), at: window.p, isCompressed: true };
}

/** Yields at least one chunk. */
export function* stringChunks(value: Value): Generator<Buffer> {
  const { length, at, isCompressed, text } = readStringHeader(value);
  if (text !== undefined || length === 0) yield Buffer.from(text ?? '');
  else if (isCompressed) yield* decompress(value, at, length);
  else for (let from = at; from < sizeOf(value); from += READ_BYTES) yield bytesOf(value, from, from + READ_BYTES);
}

/** The format is described in base/lzf.ts, whose decoder needs the whole input and output in memory. */
function* decompress(value: Value, start: number, length: number): Generator<Buffer> {
  let history: Buffer = Buffer.alloc(0);
  let left = length;
  for (let from = start; from < sizeOf(value); ) {
    const input = bytesOf(value, from, from + READ_BYTES + MAX_RUN);
    const inputEnd = Math.min(input.length, READ_BYTES);
    const output = Buffer.allocUnsafe(history.length + Math.min(left, READ_BYTES) + MAX_RUN);
    let out = history.copy(output);
    let p = 0;
    while (p < inputEnd && out <= output.length - MAX_RUN) {
      const control = input[p++] as number;
      if (control < 32) {
        for (let n = control + 1; n > 0; n--) output[out++] = input[p++] as number;
        continue;
      }
      let n = (control >> 5) + 2;
      if (n === 9) n += input[p++] as number;
      let back = out - ((control & 31) << 8) - (input[p++] as number) - 1;
      if (!(back >= 0)) throw new CorruptData('invalid LZF data');
      for (; n > 0; n--) output[out++] = output[back++] as number;
    }
    from += p;
    left -= out - history.length;
    if (left < 0 || p > input.length) break;
    yield output.subarray(history.length, out);
    history = output.subarray(Math.max(0, out - HISTORY_BYTES), out);
  }
  if (left !== 0) throw new CorruptData('invalid LZF data');
}

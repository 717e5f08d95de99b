/** Finds the words of Chinese text with the dictionary of the runtime's ICU library. */

/** The time of `Intl.Segmenter` grows with the square of its input, so long text is segmented in pieces. */
const PIECE_BYTES = 1536;
const segmenters = new Map<string, Intl.Segmenter>();

export const canSegment = (): boolean => typeof Intl === 'object' && typeof Intl.Segmenter === 'function';

/** Yields the start and end of each word in UTF-8 text. A piece that is not valid UTF-8 counts as one word. */
export function* chineseWords(bytes: Uint8Array, start: number, end: number): Generator<[number, number], undefined> {
  if (!segmenters.has('zh')) segmenters.set('zh', new Intl.Segmenter('zh', { granularity: 'word' }));
  let at = start;
  while (at < end) {
    let stop = Math.min(end, at + PIECE_BYTES);
    for (let i = 0; i < 3 && stop < end && (bytes[stop] & 0xc0) === 0x80; i++) stop--;
    const text = Buffer.from(bytes.buffer, bytes.byteOffset + at, stop - at).toString();
    if (Buffer.byteLength(text) !== stop - at) {
      yield [at, stop];
      at = stop;
      continue;
    }
    const segments = [...segmenters.get('zh')!.segment(text)];
    // The end of the piece may have cut a word, so the last segments are read again with the next piece.
    if (stop < end && segments.length > 8) segments.length -= 4;
    for (const { segment, isWordLike } of segments) {
      const next = at + Buffer.byteLength(segment);
      if (isWordLike) yield [at, next];
      at = next;
    }
  }
  return undefined;
}

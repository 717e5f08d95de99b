/**
 * Tests UTF-8 text for its Levenshtein distance from a word, in characters. It reads terms in place and gives up at the
 * limit, which a library that takes two strings cannot do.
 *
 * As in RediSearch, text also matches if it does so without its last character and could still be continued to a match.
 * `xo` is thus near `ox`, because `x` and `xox` are.
 */
export class EditDistance {
  /** Each element has the bytes of one character. */
  private readonly word: number[] = [];
  /**
   * A row for each number of characters read. Element k of a row has bit j set if those characters are within k edits
   * of the word's prefix that is `j - limit` characters longer. Other prefixes differ too much in length.
   */
  private readonly rows: Int32Array;
  /** The characters that `rows` is valid for. Sorted terms share prefixes, whose rows are reused. */
  private readonly read: Int32Array;
  private valid = 0;

  constructor(
    word: string,
    private readonly limit: number,
  ) {
    for (let at = 0; at < word.length; ) {
      let character = word.charCodeAt(at++);
      while (at < word.length && isContinuation(word.charCodeAt(at)))
        character = (character << 8) | word.charCodeAt(at++);
      this.word.push(character);
    }
    this.read = new Int32Array(this.word.length + limit + 1);
    this.rows = new Int32Array((this.read.length + 1) * (limit + 1));
    for (let k = 0; k <= limit; k++) this.rows[k] = ((2 << Math.min(k, this.word.length)) - 1) << limit;
  }

  /** The length of the shortest prefix of ASCII text that no match can start with, or 0 if there is none. */
  deadPrefix(ascii: Uint8Array, length: number): number {
    for (let i = 0; i < length; i++) if (!this.step(i, ascii[i])) return i + 1;
    return 0;
  }

  isNear(bytes: Uint8Array, offset: number, length: number): boolean {
    let count = 0;
    for (let at = offset, end = offset + length; at < end; count++) {
      let character = bytes[at++];
      while (at < end && isContinuation(bytes[at])) character = (character << 8) | bytes[at++];
      if (!this.step(count, character)) return false;
    }
    return this.matchesAfter(count) || (count > 0 && this.matchesAfter(count - 1));
  }

  private matchesAfter(count: number): boolean {
    const { word, rows, limit } = this;
    const missing = word.length - count;
    return missing <= limit && (rows[count * (limit + 1) + limit] & (1 << (missing + limit))) !== 0;
  }

  /** Reads the character after `count` others. Returns false if no match is possible any more. */
  private step(count: number, character: number): boolean {
    if (count < this.valid && this.read[count] === character) return true;
    const { word, rows, limit } = this;
    const width = Math.min(2 * limit + 1, word.length - count + limit);
    let equal = 0;
    for (let j = Math.max(0, limit - count); j < width; j++) if (word[count + j - limit] === character) equal |= 1 << j;
    const from = count * (limit + 1);
    let bits = 0;
    for (let k = 0, fewer = 0; k <= limit; fewer = rows[from + k++]) {
      // A match, a substitution, an insertion or a deletion.
      bits = ((rows[from + k] & equal) | fewer | (fewer >> 1) | (bits << 1)) & ((1 << width) - 1);
      rows[from + limit + 1 + k] = bits;
    }
    this.read[count] = character;
    this.valid = bits === 0 ? count : count + 1;
    return bits !== 0;
  }
}

function isContinuation(byte: number): boolean {
  return (byte & 0xc0) === 0x80;
}

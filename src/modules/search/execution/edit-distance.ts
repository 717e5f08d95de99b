/**
 * Tests UTF-8 text for its Levenshtein distance from a word, in characters. It reads terms in place and gives up at the
 * limit, which a library that takes two strings cannot do.
 */
export class EditDistance {
  /** After a failed test, the number of leading bytes that no match can start with, or 0 if there are none. */
  deadPrefix = 0;
  /** Each element has the bytes of one character. */
  private readonly word: number[] = [];
  private readonly row: Int32Array;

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
    this.row = new Int32Array(this.word.length + 1);
  }

  isNear(bytes: Uint8Array, offset: number, length: number): boolean {
    const { word, row, limit } = this;
    this.deadPrefix = 0;
    for (let i = 0; i < row.length; i++) row[i] = i;
    for (let at = offset, end = offset + length; at < end; ) {
      let character = bytes[at++];
      while (at < end && isContinuation(bytes[at])) character = (character << 8) | bytes[at++];
      let diagonal = row[0]++;
      let best = row[0];
      for (let i = 1; i < row.length; i++) {
        const distance = Math.min(row[i] + 1, row[i - 1] + 1, word[i - 1] === character ? diagonal : diagonal + 1);
        diagonal = row[i];
        row[i] = distance;
        best = Math.min(best, distance);
      }
      if (best <= limit) continue;
      this.deadPrefix = at - offset;
      return false;
    }
    return row[word.length] <= limit;
  }
}

function isContinuation(byte: number): boolean {
  return (byte & 0xc0) === 0x80;
}

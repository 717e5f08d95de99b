/**
 * Glob patterns for KEYS, SCAN, PSUBSCRIBE and CONFIG GET: `h?llo`, `h*llo`, `h[ae]llo`, `h[^a-c]llo`, `\*`.
 *
 *    pattern  u s e r : * : n a m e        On a mismatch, backtrack to the last '*' and let it match one more byte.
 *    text     u s e r : 1 2 : n a m e      Earlier stars need no retry: the last one can match whatever they could.
 *                       ▔▔▔
 *
 * Matching takes O(pattern × text) time and does not recurse. It reproduces the quirks of Redis' `stringmatchlen`,
 * because users can observe them: a lone '*' does not match the empty string, a pattern with more than 1000 stars
 * matches nothing, an unclosed class ends with the pattern, an escaped character in a class is case-sensitive, and
 * bytes above 127 are negative in a range.
 *
 * HOT path for KEYS and SCAN. `matches` does not allocate.
 */

const STAR = 0x2a;
const ANY = 0x3f; //     ?
const OPEN = 0x5b; //    [
const CLOSE = 0x5d; //   ]
const NOT = 0x5e; //     ^
const DASH = 0x2d;
const ESCAPE = 0x5c; //  \

/** A pattern with more stars than this matches nothing, because Redis stops matching at this recursion depth. */
const MAX_STARS = 1000;

export class Glob {
  private readonly ignoreCase: boolean;
  /** The pattern offset just past the element that `matchesElement` compared last. */
  private next = 0;

  constructor(
    private readonly pattern: Uint8Array,
    casing: 'exact' | 'any-case' = 'exact',
  ) {
    this.ignoreCase = casing === 'any-case';
  }

  matches(text: Uint8Array, at = 0, length = text.length - at): boolean {
    const { pattern } = this;
    const end = at + length;
    if (length === 0) return pattern.length === 0;
    let p = 0; // offset in the pattern
    let t = at; // offset in the text
    let starNext = -1; // pattern offset after the last '*', or −1 if there was none
    let starEnd = 0; // text offset up to which that '*' has matched
    let stars = 0;
    for (;;) {
      if (p < pattern.length && t < end) {
        if (pattern[p] === STAR) {
          p = this.skipStars(p);
          if (p === pattern.length) return true;
          if (++stars > MAX_STARS) return false;
          starNext = p;
          starEnd = t;
          continue;
        }
        if (this.matchesElement(p, text[t])) {
          p = this.next;
          if (++t === end && this.skipStars(p) === pattern.length) return true;
          continue;
        }
      }
      if (starNext < 0 || ++starEnd === end) return false;
      p = starNext;
      t = starEnd;
    }
  }

  private skipStars(p: number): number {
    while (this.pattern[p] === STAR) p++;
    return p;
  }

  /** Matches one byte against the pattern element at `p`, and sets `next` to the end of the element. */
  private matchesElement(p: number, byte: number): boolean {
    const { pattern } = this;
    switch (pattern[p]) {
      case ANY:
        this.next = p + 1;
        return true;
      case OPEN:
        return this.matchesClass(p + 1, byte);
      case ESCAPE:
        if (p + 1 < pattern.length) p++;
    }
    this.next = p + 1;
    return pattern[p] === byte || (this.ignoreCase && lower(pattern[p]) === lower(byte));
  }

  private matchesClass(p: number, byte: number): boolean {
    const { pattern } = this;
    const { length } = pattern;
    const negated = pattern[p] === NOT;
    if (negated) p++;
    let found = false;
    for (; p < length && pattern[p] !== CLOSE; p++) {
      if (pattern[p] === ESCAPE && p + 1 < length) {
        p++;
        found ||= pattern[p] === byte;
      } else if (p + 2 < length && pattern[p + 1] === DASH) {
        found ||= this.matchesRange(signed(pattern[p]), signed(pattern[p + 2]), signed(byte));
        p += 2;
      } else {
        found ||= pattern[p] === byte || (this.ignoreCase && lower(pattern[p]) === lower(byte));
      }
    }
    this.next = Math.min(p + 1, length); // an unclosed class extends to the end of the pattern
    return found !== negated;
  }

  /**
   * Like Redis, this sorts the two bounds of the range before converting them to lower case. As a result, a
   * case-insensitive `[Z-a]` matches nothing.
   */
  private matchesRange(from: number, to: number, c: number): boolean {
    const low = Math.min(from, to);
    const high = Math.max(from, to);
    if (!this.ignoreCase) return c >= low && c <= high;
    const folded = lowerSigned(c);
    return folded >= lowerSigned(low) && folded <= lowerSigned(high);
  }
}

function lower(byte: number): number {
  return byte >= 65 && byte <= 90 ? byte + 32 : byte;
}

/** Converts a byte to a C `char`, which is signed on x86. */
function signed(byte: number): number {
  return (byte << 24) >> 24;
}

/**
 * Emulates glibc's `tolower()` on a signed char, which maps negative values other than −1 (EOF) to their unsigned
 * equivalents.
 */
function lowerSigned(c: number): number {
  return c < -1 ? c + 256 : lower(c);
}

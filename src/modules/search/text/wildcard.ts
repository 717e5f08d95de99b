/** Matches the pattern of `w'…'`: `?` is one character, `*` is any number of them, and a backslash escapes either. */
export function matchesWildcard(pattern: string, text: string): boolean {
  let p = 0;
  let t = 0;
  // Only the last star is ever extended, which bounds the time by the product of the lengths.
  let afterStar = -1;
  let starEnd = 0;
  while (t < text.length) {
    const width = pattern[p] === '\\' && p + 1 < pattern.length ? 2 : 1;
    if (pattern[p] === '*') {
      afterStar = ++p;
      starEnd = t;
    } else if (pattern[p] === '?') {
      p++;
      t = characterEnd(text, t);
    } else if (pattern[p + width - 1] === text[t]) {
      p += width;
      t++;
    } else if (afterStar >= 0) {
      p = afterStar;
      t = starEnd = characterEnd(text, starEnd);
    } else return false;
  }
  while (pattern[p] === '*') p++;
  return p === pattern.length;
}

function characterEnd(text: string, at: number): number {
  if (text.charCodeAt(at++) >= 0xc0) while ((text.charCodeAt(at) & 0xc0) === 0x80) at++;
  return at;
}

/** UTF-8 validation and encoding on byte ranges. Node's `isUtf8` is not available in a browser. */

/** Whether the bytes are well-formed UTF-8: no overlong form, no surrogate, nothing above U+10FFFF. */
export function isUtf8(u8: Uint8Array, start: number, end: number): boolean {
  for (let p = start; p < end; ) {
    const first = u8[p++];
    if (first < 0x80) continue;
    const more = first >= 0xf0 ? 3 : first >= 0xe0 ? 2 : 1;
    if (first < 0xc2 || first > 0xf4 || p + more > end) return false;
    const second = u8[p];
    if (second < (first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80)) return false;
    if (second > (first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf)) return false;
    for (let i = 1; i < more; i++) if ((u8[p + i] & 0xc0) !== 0x80) return false;
    p += more;
  }
  return true;
}

/** Writes a code point at offset `p` and returns the offset after it. */
export function writeCodePoint(u8: Uint8Array, p: number, code: number): number {
  if (code < 0x80) {
    u8[p] = code;
    return p + 1;
  }
  const more = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  u8[p++] = (0xff80 >> more) | (code >> (6 * more));
  for (let i = more - 1; i >= 0; i--) u8[p++] = 0x80 | ((code >> (6 * i)) & 0x3f);
  return p;
}

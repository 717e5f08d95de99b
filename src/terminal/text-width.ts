/**
 * Measures text in terminal columns: East Asian characters and emoji take two, combining marks none.
 *
 * Terminals disagree on joined emoji and flags. The only effect is a misaligned table column.
 */

// biome-ignore format: a table
const WIDE: readonly (readonly [from: number, to: number])[] = [
  [0x1100, 0x115f],   // Hangul Jamo initial consonants
  [0x2e80, 0x303e],   // radicals, punctuation
  [0x3041, 0xa4cf],   // Kana, Han, Yi
  [0xa960, 0xa97f],   // Hangul
  [0xac00, 0xd7a3],
  [0xf900, 0xfaff],   // CJK compatibility ideographs
  [0xfe30, 0xfe6f],
  [0xff01, 0xff60],   // full width forms
  [0xffe0, 0xffe6],
  [0x20000, 0x3fffd], // Han
];

const ASCII = /^[\x20-\x7e]*$/;
const MARK = /\p{M}/u;
const EMOJI = /\p{Emoji_Presentation}/u;

export function widthOf(text: string): number {
  if (ASCII.test(text)) return text.length;
  let width = 0;
  for (const char of text) width += charWidth(char);
  return width;
}

function charWidth(char: string): number {
  const code = char.codePointAt(0) ?? 0;
  if (MARK.test(char)) return 0;
  return WIDE.some(([from, to]) => code >= from && code <= to) || EMOJI.test(char) ? 2 : 1;
}

/** Pads `text` with spaces to `width` columns. */
export function padTo(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - widthOf(text)));
}

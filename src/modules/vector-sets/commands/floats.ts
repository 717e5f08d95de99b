/**
 * Writes numbers that come from single precision, such as the hundreds in a reply of VEMB.
 *
 * Such a number has so few bits that a double can multiply its fraction by ten without rounding. Digits are produced
 * until they identify the double (Steele and White). Redis' Grisu2 sometimes has other last digits for the same value.
 *
 * HOT path (benchmark: VEMB).
 */
import { viewOf, writeDigits } from '../../../base/bytes.js';
import type { ReplyWriter } from '../../../resp/writer.js';

const [ZERO, POINT, MINUS, LETTER_E, COMMA, CR, LF] = Buffer.from('0.-e,\r\n');
const text = new Uint8Array(32);
const textView = viewOf(text);

export function writeFloat(reply: ReplyWriter, x: number): void {
  const size = Math.abs(x);
  if (size < 1e-6 || size > 1000 || !Number.isInteger(x * 2 ** 49)) return reply.double(x);
  text[1] = MINUS;
  const end = format(size, 1 + +(x < 0));
  if (reply.resp !== 3) return reply.bulk(text, textView, 1, end - 1);
  text[0] = COMMA;
  text[end] = CR;
  text[end + 1] = LF;
  reply.rawBytes(text.subarray(0, end + 2));
}

function format(size: number, from: number): number {
  // Half the gap between two doubles of this size.
  let margin = (1 << (31 - Math.clz32(size * 2 ** 20))) * 2 ** -73;
  let rest = size;
  let exponent = 0;
  for (; size < 1e-3 && rest < 1; exponent++) {
    rest *= 10;
    margin *= 10;
  }
  let at = writeDigits(text, from, rest | 0);
  rest -= Math.floor(rest);
  if (rest > 0) text[at++] = POINT;
  while (rest >= margin && 1 - rest >= margin) {
    const digit = Math.floor(rest * 10);
    text[at++] = ZERO + digit;
    rest = rest * 10 - digit;
    margin *= 10;
  }
  text[at - 1] += +(rest >= 0.5);
  if (exponent === 0) return at;
  text[at] = LETTER_E;
  text[at + 1] = MINUS;
  text[at + 2] = ZERO + exponent;
  return at + 3;
}

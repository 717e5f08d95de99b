import { expect, test } from 'vitest';
import { fileText } from '../../src/base/file-text.js';

const TEXT = 'name = "Émile 😀"\r\n';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

test.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a BOM', Buffer.from(`\ufeff${TEXT}`)],
  ['UTF-16LE with a BOM', utf16(`\ufeff${TEXT}`)],
  ['UTF-16BE with a BOM', utf16(`\ufeff${TEXT}`).swap16()],
])('%s is decoded', (_, bytes) => {
  expect(fileText(bytes)).toBe(TEXT);
});

test.each([
  ['Latin-1', Buffer.from('Émile', 'latin1'), 'not valid UTF-8'],
  ['UTF-16 without a BOM', utf16(TEXT), 'UTF-16 without a BOM'],
])('%s is refused with the cause', (_, bytes, cause) => {
  expect(() => fileText(bytes)).toThrow(cause);
});

test('a file of zeros, as a power failure leaves it, is not taken for UTF-16', () => {
  expect(fileText(Buffer.alloc(8))).toBe('\0'.repeat(8));
});

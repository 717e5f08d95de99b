import fc from 'fast-check';
import { expect, test } from 'vitest';
import { byteString, decodeText, displayText, escapeControls } from '../../src/base/text.js';

const ANY_TEXT = fc.string({ unit: 'binary' });

test('decodeText() restores any string that was encoded with byteString()', () => {
  fc.assert(fc.property(ANY_TEXT, (text) => decodeText(byteString(text)) === text));
});

test('decodeText() falls back to Latin-1 for bytes that are not valid UTF-8', () => {
  expect(decodeText('cl\xe9 cl\xc3\xa9')).toBe('clé clé');
});

test.each([
  ['UTF-8', byteString('clé 鍵 🔑'), 'clé 鍵 🔑'],
  ['tabs and line feeds', 'a\tb\nc', 'a\tb\nc'],
  ['C0 control characters', '\x1b[2J\r\0', '\\x1b[2J\\x0d\\x00'],
  ['C1 and bidirectional control characters', byteString('\x9b\u202e'), '\\u009b\\u202e'],
  ['overlong, surrogate and truncated UTF-8', '\xc0\x9b\xed\xa0\x80\xc3', '\\xc0\\x9b\\xed\\xa0\\x80\\xc3'],
])('displayText() returns printable text for %s', (_, bytes, shown) => {
  expect(displayText(bytes)).toBe(shown);
});

test('escapeControls() does not change the value that a JSON document parses to', () => {
  const text = fc.string({ unit: fc.constantFrom(...'a\\"\x1b\x7f\x9b\u2028\u202e') });
  fc.assert(fc.property(text, (value) => JSON.parse(escapeControls(JSON.stringify(value))) === value));
});

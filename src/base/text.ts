/**
 * Conversions between byte strings and JavaScript text.
 *
 * Inside a node, every setting, name, path, error and log message is a byte string: one character per byte, as read
 * with `latin1`. Text is converted once, where it enters or leaves the node.
 */

const NON_ASCII = /[^\0-\x7f]/;

/** Matches one well-formed multi-byte UTF-8 sequence (RFC 3629), or else a single byte above 127. */
const UTF8_SEQUENCE = new RegExp(
  [
    /[\xc2-\xdf][\x80-\xbf]/,
    /(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]/,
    /(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2}/,
    /[\x80-\xff]/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
);

/** Characters that move the cursor, start an escape sequence or reorder a line. Tab and line feed are allowed. */
const CONTROL = /[^\P{Cc}\t\n]|[\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;

export function isAscii(text: string): boolean {
  return !NON_ASCII.test(text);
}

/** Encodes JavaScript text as UTF-8 and returns the byte string. */
export function byteString(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1');
}

/**
 * Decodes a byte string as UTF-8. A byte that is not valid UTF-8 is read as Latin-1, because older Windows editors save
 * files in that encoding.
 */
export function decodeText(bytes: string): string {
  return decode(bytes, (byte) => byte);
}

/** Decodes a byte string for a log. Control characters and bytes that are not UTF-8 are escaped. */
export function displayText(bytes: string): string {
  return escapeControls(decode(bytes, hexEscape));
}

/**
 * Escapes the control characters that a terminal would interpret. Characters that `JSON.stringify` does not escape are
 * written like `\u001b`, so escaping a JSON document does not change its value.
 */
export function escapeControls(text: string): string {
  return text.replace(CONTROL, (control) =>
    control < ' ' ? hexEscape(control) : `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

function decode(bytes: string, onInvalid: (byte: string) => string): string {
  return bytes.replace(UTF8_SEQUENCE, (sequence) =>
    sequence.length === 1 ? onInvalid(sequence) : Buffer.from(sequence, 'latin1').toString('utf8'),
  );
}

function hexEscape(byte: string): string {
  return `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`;
}

/** Stands for client data in the log under `hide-user-data-from-log`. */
export const REDACTED = '*redacted*';

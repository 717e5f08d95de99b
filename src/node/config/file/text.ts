/** Reads a configuration file as byte strings, with one character per byte. */
import { fileByteString } from '../../../base/file-text.js';
import { trim } from '../../../base/quoting.js';
import { cText } from '../setting.js';

/** In a file without any LF, CR ends a line. Throws a FileError if the file cannot be decoded. */
export function textOf(bytes: Uint8Array): string {
  const text = fileByteString(bytes);
  return text.includes('\n') ? text : text.replaceAll('\r', '\n');
}

/** Returns the file's lines, each truncated at its first zero byte and trimmed. */
export function linesOf(bytes: Uint8Array): string[] {
  return textOf(bytes)
    .split('\n')
    .map((line) => trim(cText(line)));
}

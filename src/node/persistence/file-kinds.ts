/**
 * Diagnoses a file that is not the expected RDB or AOF: it is compressed, was corrupted by a text conversion, or is of
 * the other kind. The server and the tools print the same message, which says what to do.
 *
 *   diagnoseFile('dump.rdb', first bytes, 'rdb')   "dump.rdb is compressed with gzip. To decompress it: mv …"
 *
 * Only the first bytes are examined, never the file name.
 */
import { isTooNew, newestReleases } from '../../persistence/versions/rdb-versions.js';

/** The number of leading bytes needed to identify a file. */
export const HEAD_BYTES = 64;
const GZIP = '\x1f\x8b';

// biome-ignore format: a table
const COMPRESSED: readonly (readonly [begins: string, name: string, ending: string, tool: string])[] = [
  [GZIP,                       'gzip',  '.gz',  'gunzip'],
  ['\x28\xb5\x2f\xfd',         'zstd',  '.zst', 'unzstd --rm'],
  ['\xfd7zXZ\x00',             'xz',    '.xz',  'unxz'],
  ['BZh',                      'bzip2', '.bz2', 'bunzip2'],
  ['\x04\x22\x4d\x18',         'LZ4',   '.lz4', 'unlz4 --rm'],
  ['PK\x03\x04',               'zip',   '.zip', 'unzip'],
];

/** Patterns that identify RDB files that a program has re-encoded as text. */
// biome-ignore format: a table
const TEXT_ENCODINGS: readonly (readonly [begins: RegExp, what: string])[] = [
  [/^\xff\xfe[RV]\x00/,                        'UTF-16, as written by PowerShell redirection'],
  [/^\xef\xbb\xbf(REDIS|VALKEY)/,              'UTF-8 with a byte-order mark'],
  [/^(REDIS|VALKE)....(\xef\xbf\xbd|\xc3\xba)/, 'UTF-8'],
];

/**
 * Matches RDB and AOF files whose line endings were converted. The conversion corrupts an RDB file because the length
 * prefix of the aux field name "redis-bits" is 10, the same byte as a line feed.
 */
const CONVERTED_LINE_ENDINGS = /^((REDIS|VALKE)[\s\S]{4,40}\xfa\r\nredis-bits|\*\d+(\n|\r\r\n))/;
const MANIFEST_WITH_BOM = /^\xef\xbb\xbffile /;
const COMMANDS = /^(\*\d|#TS:)/;
const MANIFEST = /^file /;
const RDB = /^(REDIS|VALKEY)/;

export function isGzip(head: Uint8Array): boolean {
  return textOf(head).startsWith(GZIP);
}

/**
 * Returns a message that explains why a file is not in the expected format, or null if `head` does not reveal the
 * cause.
 */
export function diagnoseFile(path: string, head: Uint8Array, expected: 'rdb' | 'log'): string | null {
  const text = textOf(head);
  const compressed = COMPRESSED.find(([begins]) => text.startsWith(begins));
  if (compressed !== undefined) return describeCompressed(path, compressed);
  const asText = TEXT_ENCODINGS.find(([begins]) => begins.test(text));
  if (asText !== undefined) return describeText(path, asText[1]);
  if (CONVERTED_LINE_ENDINGS.test(text)) return describeText(path, 'line endings changed');
  if (MANIFEST_WITH_BOM.test(text)) return `${path} begins with a byte-order mark. Save it as UTF-8 without one.`;
  if (text.startsWith('VCS\x01'))
    return `${path} uses Valkey's whole-file LZ4 compression. Save it again in Valkey with "rdbcompression yes".`;
  return expected === 'rdb' ? describeNonRdb(path, text, head) : describeNonAof(path, text);
}

function describeNonRdb(path: string, text: string, head: Uint8Array): string | null {
  if (text === '') return `${path} is empty, so saving or copying it probably failed. Use another copy.`;
  if (COMMANDS.test(text) || MANIFEST.test(text))
    return `${path} is an AOF, not an RDB file. Check it with "sextet check-aof", or load it with "appendonly yes".`;
  if (!isTooNew(head.subarray(0, 9))) return null;
  return `${path} has a newer RDB version than sextet supports. Files from up to ${newestReleases()} can be read.`;
}

function describeNonAof(path: string, text: string): string | null {
  return RDB.test(text) ? `${path} is an RDB file, not an AOF. Check it with "sextet check-rdb".` : null;
}

function describeCompressed(path: string, [, name, ending, tool]: (typeof COMPRESSED)[number]): string {
  const from = quoted(path);
  const compressed = quoted(path + ending);
  const how = path.endsWith(ending) ? `${tool} ${from}` : `mv ${from} ${compressed} && ${tool} ${compressed}`;
  return `${path} is compressed with ${name}. To decompress it: ${how}`;
}

function describeText(path: string, form: string): string {
  return `${path} was corrupted by a text conversion (${form}). Copy the original again in binary mode.`;
}

/** Quotes a path for the shell if necessary. */
function quoted(path: string): string {
  return /^[\w./:+@%-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
}

function textOf(head: Uint8Array): string {
  return Buffer.from(head.subarray(0, HEAD_BYTES)).toString('latin1');
}

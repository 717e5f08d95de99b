/**
 * The manifest of a multi-part AOF: the list of base, incremental and history files.
 *
 *   file appendonly.aof.2.base.rdb seq 2 type b      base: the dataset at the last rewrite
 *   file appendonly.aof.1.incr.aof seq 1 type h      history: replaced by a rewrite, to be deleted
 *   file appendonly.aof.2.incr.aof seq 2 type i      incremental: later writes; the last one is open for appending
 *
 * A `Manifest` is immutable. Operations return a new one, so `old !== updated` means that it must be persisted. This
 * module does no I/O. A rewrite takes these steps, and the manifest is persisted at each arrow:
 *
 *   withNewIncr ─▶ the base is written under `tempBaseName` ─▶ withNewBase, withHistory ─▶ withoutHistory
 *
 * File names are byte strings, as in the configuration. The quirks match Redis: lines are cut at 1024 bytes even inside
 * a comment, every line must end with a line feed, and the sequence numbers of history files are ignored.
 */
import { isSpace } from '../../base/numbers.js';
import { needsQuotes, quote, splitArguments } from '../../base/quoting.js';

export interface ManifestPart {
  readonly name: string;
  readonly seq: bigint;
  /** The replication offsets at which an incremental file was opened and closed (`startoffset`, `endoffset`). */
  readonly startOffset?: number | undefined;
  readonly endOffset?: number | undefined;
}

export interface Manifest {
  readonly base: ManifestPart | null;
  readonly history: readonly ManifestPart[];
  readonly incrs: readonly ManifestPart[];
  /** The sequence number of the last incremental file, even if that file has already been marked as a history file. */
  readonly lastIncrSeq: bigint;
}

export const EMPTY_MANIFEST: Manifest = { base: null, history: [], incrs: [], lastIncrSeq: 0n };

/** Error messages for an invalid manifest, based on those that Redis prints. */
const MANIFEST_ERRORS = {
  empty: 'Found an empty AOF manifest',
  longLine: 'The AOF manifest file contains too long line',
  noEnd: 'The AOF manifest file contains too long line: the last line does not end with a newline',
  format: 'Invalid AOF manifest file format',
  path: "File can't be a path, just a filename",
  secondBase: 'Found duplicate base file information',
  order: 'Found a non-monotonic sequence number',
  type: 'Unknown AOF file type',
} as const;

export interface ManifestError {
  readonly why: keyof typeof MANIFEST_ERRORS;
  /** The 1-based line number. Comment lines are counted. */
  readonly lineNumber: number;
  /** The trimmed line, or null if no complete line could be read. */
  readonly line: string | null;
}

export type ParsedManifest =
  | { readonly ok: true; readonly manifest: Manifest }
  | { readonly ok: false; readonly error: ManifestError };

/** The lines that the server or redis-check-aof prints for an invalid manifest. */
export function describeManifestError({ why, lineNumber, line }: ManifestError): string[] {
  const where = line === null ? [] : [`Reading the manifest file, at line ${lineNumber}\n`, `>>> '${line}'\n`];
  return ['\n*** FATAL AOF MANIFEST FILE ERROR ***\n', ...where, `${MANIFEST_ERRORS[why]}\n`];
}

// ── reading ─────────────────────────────────────────────────────────────────

const MAX_LINE = 1024;
const LF = 0x0a;
const HASH = 0x23;

type MutableManifest = { -readonly [key in keyof Manifest]: Manifest[key] } & {
  history: ManifestPart[];
  incrs: ManifestPart[];
};

/** Replication offsets are ignored unless `withOffsets` is set. */
export function parseManifest(bytes: Uint8Array, withOffsets = false): ParsedManifest {
  const manifest: MutableManifest = { base: null, history: [], incrs: [], lastIncrSeq: 0n };
  let lineNumber = 0;
  for (let at = 0; at < bytes.length; ) {
    const line = lineAt(bytes, at);
    at += line.length;
    lineNumber++;
    if (line[0] === HASH) continue;
    const isCut = line[line.length - 1] !== LF;
    if (isCut && at === bytes.length && line.length < MAX_LINE - 1) return parseError('noEnd', lineNumber, null);
    if (isCut || line.includes(0)) return parseError('longLine', lineNumber, null);
    const trimmed = trim(line);
    const why = addLine(manifest, trimmed, withOffsets);
    if (why !== null) return parseError(why, lineNumber, textOf(trimmed));
  }
  return lineNumber === 0 ? parseError('empty', 0, null) : { ok: true, manifest };
}

function parseError(why: ManifestError['why'], lineNumber: number, line: string | null): ParsedManifest {
  return { ok: false, error: { why, lineNumber, line } };
}

/** Returns the next line, including its line feed. As in Redis, a line is truncated to MAX_LINE bytes. */
function lineAt(bytes: Uint8Array, at: number): Uint8Array {
  const limited = bytes.subarray(at, at + MAX_LINE);
  const feed = limited.indexOf(LF);
  return feed < 0 ? limited : limited.subarray(0, feed + 1);
}

function trim(line: Uint8Array): Uint8Array {
  let from = 0;
  let to = line.length;
  while (from < to && isBlank(line[from])) from++;
  while (to > from && isBlank(line[to - 1])) to--;
  return line.subarray(from, to);
}

/** Parses a manifest line and adds the file that it lists to `manifest`. Returns the error, or null on success. */
function addLine(manifest: MutableManifest, line: Uint8Array, withOffsets: boolean): ManifestError['why'] | null {
  const args = splitArguments(line);
  if (args === null || args.length < 6 || args.length % 2 === 1) return 'format';
  let name: string | null = null;
  let seq = 0n;
  let type = '';
  const offsets: { startOffset?: number; endOffset?: number } = {};
  for (let i = 0; i < args.length; i += 2) {
    const value = untilNul(args[i + 1]);
    const field = textOf(untilNul(args[i])).toLowerCase();
    if (field === 'file') {
      if (value.includes(SLASH) || value.includes(BACKSLASH)) return 'path';
      name = textOf(value);
    } else if (field === 'seq') seq = readSeq(value);
    else if (field === 'type') type = String.fromCharCode(...value.subarray(0, 1));
    else if (withOffsets && (field === 'startoffset' || field === 'endoffset')) {
      const offset = Number(readSeq(value));
      if (Number.isSafeInteger(offset) && offset >= 0)
        offsets[field === 'startoffset' ? 'startOffset' : 'endOffset'] = offset;
    }
  }
  if (name === null || seq === 0n || type === '') return 'format';
  return addPart(manifest, { name, seq, ...offsets }, type);
}

function addPart(manifest: MutableManifest, part: ManifestPart, type: string): ManifestError['why'] | null {
  if (type === 'b') {
    if (manifest.base !== null) return 'secondBase';
    manifest.base = part;
  } else if (type === 'h') manifest.history.push(part);
  else if (type === 'i') {
    if (part.seq <= manifest.lastIncrSeq) return 'order';
    manifest.incrs.push(part);
    manifest.lastIncrSeq = part.seq;
  } else return 'type';
  return null;
}

const SLASH = 0x2f;
const BACKSLASH = 0x5c;

/** Truncates an argument at its first NUL byte, as C string functions do. */
function untilNul(arg: Buffer): Buffer {
  const zero = arg.indexOf(0);
  return zero < 0 ? arg : arg.subarray(0, zero);
}

const MAX_SEQ = 0x7fff_ffff_ffff_ffffn;

/**
 * Parses like C's `atoll`: optional whitespace, a sign and digits. Trailing characters are ignored, and overflow
 * saturates.
 */
function readSeq(bytes: Uint8Array): bigint {
  let at = 0;
  while (isSpace(bytes[at])) at++;
  const isNegative = bytes[at] === 0x2d;
  if (isNegative || bytes[at] === 0x2b) at++;
  let n = 0n;
  for (; bytes[at] >= 0x30 && bytes[at] <= 0x39 && n <= MAX_SEQ; at++) n = n * 10n + BigInt(bytes[at] - 0x30);
  if (isNegative) return n > MAX_SEQ ? -MAX_SEQ - 1n : -n;
  return n > MAX_SEQ ? MAX_SEQ : n;
}

/** Returns true for a space, tab, LF or CR. Unlike `isSpace`, this excludes vertical tab and form feed. */
function isBlank(byte: number): boolean {
  return byte === 0x20 || byte === 0x09 || byte === 0x0a || byte === 0x0d;
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('latin1');
}

// ── writing ─────────────────────────────────────────────────────────────────

export function formatManifest({ base, history, incrs }: Manifest): Buffer {
  const bases = base === null ? [] : [base];
  const lines = [
    ...bases.map((part) => formatPart(part, 'b')),
    ...history.map((part) => formatPart(part, 'h')),
    ...incrs.map((part) => formatPart(part, 'i')),
  ];
  return Buffer.concat(lines);
}

function formatPart({ name, seq, startOffset, endOffset }: ManifestPart, type: string): Buffer {
  const bytes = Buffer.from(name, 'latin1');
  const shown = needsQuotes(bytes) || name.includes("'") ? quote(bytes) : name; // an unquoted `'` is a parse error
  const end = endOffset === undefined ? '' : ` endoffset ${endOffset}`;
  const offsets = type === 'i' && startOffset !== undefined ? ` startoffset ${startOffset}${end}` : '';
  return Buffer.from(`file ${shown} seq ${seq} type ${type}${offsets}\n`, 'latin1');
}

// ── operations ──────────────────────────────────────────────────────────────

/** The files to load, in order. */
export function partsToLoad({ base, incrs }: Manifest): ManifestPart[] {
  return base === null ? [...incrs] : [base, ...incrs];
}

/** The newest incremental file, to which commands are appended. */
export function lastIncr({ incrs }: Manifest): ManifestPart | null {
  return incrs.at(-1) ?? null;
}

/** Adds a new incremental file, which becomes `lastIncr`. `filename` is the value of `appendfilename`. */
export function withNewIncr(manifest: Manifest, filename: string, startOffset?: number): Manifest {
  const seq = manifest.lastIncrSeq + 1n;
  const part = { name: `${filename}.${seq}.incr.aof`, seq, startOffset };
  return { ...manifest, incrs: [...manifest.incrs, part], lastIncrSeq: seq };
}

/** Sets or clears the end offset of the last incremental file. A file without a start offset gets none. */
export function withEndOffset(manifest: Manifest, endOffset: number | undefined): Manifest {
  const last = lastIncr(manifest);
  if (last?.startOffset === undefined || last.endOffset === endOffset) return manifest;
  return { ...manifest, incrs: [...manifest.incrs.slice(0, -1), { ...last, endOffset }] };
}

/** Adds the new base file of a rewrite, in RDB or AOF format. The old base file is marked as a history file. */
export function withNewBase(manifest: Manifest, filename: string, format: 'rdb' | 'aof'): Manifest {
  const { base, history } = manifest;
  const seq = (base?.seq ?? 0n) + 1n;
  return {
    ...manifest,
    base: { name: `${filename}.${seq}.base.${format}`, seq },
    history: base === null ? history : [base, ...history],
  };
}

/**
 * Marks the incremental files that the new base replaces as history files. While the AOF is enabled, pass `'last'` to
 * keep the file that is open for appending.
 */
export function withHistory(manifest: Manifest, kept: 'last' | 'none'): Manifest {
  const { history, incrs } = manifest;
  const stop = kept === 'last' ? Math.max(0, incrs.length - 1) : incrs.length;
  if (stop === 0) return manifest;
  return { ...manifest, history: [...incrs.slice(0, stop), ...history], incrs: incrs.slice(stop) };
}

/** Removes the history files from the manifest. */
export function withoutHistory(manifest: Manifest): Manifest {
  return manifest.history.length === 0 ? manifest : { ...manifest, history: [] };
}

/**
 * Lists an old-style (pre-7.0) single-file AOF as the base file. The caller must persist the manifest and then move the
 * file into the AOF directory.
 */
export function withLegacyFile(manifest: Manifest, filename: string): Manifest {
  return { ...manifest, base: { name: filename, seq: 1n } };
}

/**
 * Returns true if `filename` is an old-style (pre-7.0) single-file AOF that still has to be moved into the AOF
 * directory.
 */
export function needsUpgrade(
  { base, incrs }: Manifest,
  filename: string,
  found: { readonly oldFile: boolean; readonly dir: boolean; readonly oldFileInDir: boolean },
): boolean {
  if (!found.oldFile) return false;
  if (!found.dir || (base === null && incrs.length === 0)) return true;
  return base?.name === filename && incrs.length === 0 && !found.oldFileInDir;
}

// ── names ───────────────────────────────────────────────────────────────────

export function manifestName(filename: string): string {
  return `${filename}.manifest`;
}

/** The temporary name of a new manifest, which is renamed to `manifestName` after the fsync. */
export function tempManifestName(filename: string): string {
  return `temp-${filename}.manifest`;
}

/** The name of the incremental file during the first rewrite after CONFIG SET appendonly yes. */
export function tempIncrName(filename: string): string {
  return `temp-${filename}.incr`;
}

/** Returns the name of a rewrite's temporary base file, which is outside the AOF directory. `id` is a process ID. */
export function tempBaseName(id: number): string {
  return `temp-rewriteaof-bg-${id}.aof`;
}

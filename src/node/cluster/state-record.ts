/**
 * The record format of nodes.conf.log, and the detection of a torn nodes.conf.
 *
 *    state 17 412 0123456789abcdef      sequence number, length in bytes, CRC64
 *    <the text of nodes.conf>
 *
 * Each record holds a complete state, so recovery needs only the last valid one.
 */
import { Crc64 } from '../../base/crc64.js';

export interface RecordedState {
  readonly number: number;
  readonly text: Uint8Array;
}

/** The two log files are named by appending these suffixes to the nodes.conf path. */
export const LOG_SUFFIXES = ['.log', '.log2'] as const;

const LINE_END = 0x0a;
/** The maximum length of a record's header line. */
const HEAD_MAX = 64;
const HEAD = /^state (\d{1,15}) (\d{1,9}) ([0-9a-f]{16})$/;
/** The disk sector size in bytes. Writing a single sector is assumed to be atomic. */
const SECTOR = 512;

const crc = new Crc64();

function crcOf(text: Uint8Array): string {
  crc.reset();
  crc.update(text, new DataView(text.buffer, text.byteOffset, text.byteLength), 0, text.length);
  return crc.toString();
}

export function formatRecord({ number, text }: RecordedState): Uint8Array[] {
  return [Buffer.from(`state ${number} ${text.length} ${crcOf(text)}\n`, 'latin1'), text];
}

/** Reads records up to the first one that is truncated or corrupt. */
function readRecords(bytes: Uint8Array): RecordedState[] {
  const found: RecordedState[] = [];
  for (let at = 0; at < bytes.length; ) {
    const end = bytes.indexOf(LINE_END, at);
    if (end < 0 || end - at > HEAD_MAX) break;
    const head = HEAD.exec(Buffer.from(bytes.subarray(at, end)).toString('latin1'));
    if (head === null) break;
    const text = bytes.subarray(end + 1, end + 1 + Number(head[2]));
    if (text.length !== Number(head[2]) || crcOf(text) !== head[3]) break;
    found.push({ number: Number(head[1]), text });
    at = end + 1 + text.length;
  }
  return found;
}

/**
 * Returns the logged states, oldest first. Returns null if nodes.conf is neither a logged state nor the result of an
 * interrupted checkpoint.
 */
export function statesInLogs(file: Uint8Array, logs: readonly (Uint8Array | null)[]): RecordedState[] | null {
  const states = logs.flatMap((log) => (log === null ? [] : readRecords(log)));
  states.sort((a, b) => a.number - b.number);
  const texts = states.map(({ text }) => text);
  return texts.length === 0 || isMadeOf(file, texts) ? states : null;
}

/**
 * Returns true if the file equals one of the texts, or could result from an interrupted write of one text over another.
 * In such a file each sector comes from one of the texts. The shorter text may be followed by newlines, by zeros or by
 * the rest of the longer text, and the end of the file may be truncated.
 */
function isMadeOf(file: Uint8Array, texts: readonly Uint8Array[]): boolean {
  if (file.length === 0) return texts.some((text) => text.length === 0);
  for (let from = 0; from < file.length; from += SECTOR) {
    const to = Math.min(from + SECTOR, file.length);
    const startsSector = (text: Uint8Array): boolean => {
      const end = Math.max(from, Math.min(to, text.length));
      return matches(file, from, end, text) && texts.some((older) => endsSector(file, end, to, older));
    };
    if (!texts.some(startsSector)) return false;
  }
  return true;
}

/** Returns true if the bytes after the end of a text are padding, or are left over from `older`. */
function endsSector(file: Uint8Array, from: number, to: number, older: Uint8Array): boolean {
  return file.subarray(from, to).every((byte) => byte === LINE_END || byte === 0) || matches(file, from, to, older);
}

function matches(file: Uint8Array, from: number, to: number, text: Uint8Array): boolean {
  return Buffer.compare(file.subarray(from, to), text.subarray(from, to)) === 0;
}

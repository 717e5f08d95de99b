/**
 * The cursor, the options and the reply shared by SCAN, SSCAN, HSCAN and ZSCAN.
 *
 *   SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]
 *
 * Only SCAN accepts TYPE, and only HSCAN accepts NOVALUES. If an option is repeated, the last one wins.
 */
import { ERRORS, quoted } from '../base/errors.js';
import { Glob } from '../base/glob.js';
import { isSpace } from '../base/numbers.js';
import type { Profile } from '../base/profiles.js';
import type { Slice } from '../base/slice.js';
import { TYPE_NAMES } from '../keyspace/entry.js';
import { MODULE_TYPES } from '../keyspace/types/modules/module-type.js';
import type { Request } from '../resp/request.js';
import type { ReplyWriter } from '../resp/writer.js';
import { integerAt, readInteger } from './arguments.js';

/** Valid cursors have at most 45 bits. Larger values from a client are truncated. */
const CURSOR_END = 2 ** 45;
const UINT64_END = 1n << 64n;
const DEFAULT_COUNT = 10;
const STAR = 42;

export interface ScanOptions {
  /** The MATCH pattern, or null to match everything. */
  readonly glob: Glob | null;
  /** The approximate number of elements that one call visits. */
  readonly count: number;
  /** The TYPE filter in lower case, or null if there is none. */
  readonly type: string | null;
  /** NOSCORES or NOVALUES: the reply has only the members or fields. */
  readonly noValues: boolean;
  /** Upstash's WITHTYPE: each key in the reply is followed by its type. */
  readonly withType: boolean;
}

/** Parses a cursor as C's strtoul does. Replies with an error and returns NaN if it is invalid. */
export function readCursor(request: Request, i: number, reply: ReplyWriter): number {
  const plain = integerAt(request, i);
  if (plain >= 0 && plain < CURSOR_END) return plain;
  const [whole] = request.text(i).split('\0', 1);
  let start = 0;
  while (reply.profile.strictCursors && isSpace(whole.charCodeAt(start))) start++;
  const text = whole.slice(start);
  const digits = text.startsWith('-') || text.startsWith('+') ? text.slice(1) : text;
  const n = isDecimal(digits) ? BigInt(digits) : null;
  const isStrict = reply.profile.strictCursors;
  if (text === '' && !isStrict) return 0;
  if (n === null || n >= UINT64_END || (isStrict && plain < 0)) {
    reply.error(ERRORS.INVALID_CURSOR);
    return Number.NaN;
  }
  return Number((text.startsWith('-') ? -n : n) & BigInt(CURSOR_END - 1));
}

/** Writes the reply of SSCAN, HSCAN or ZSCAN for a missing key. The options are not validated in that case. */
export function writeEmptyScan(reply: ReplyWriter): void {
  reply.arrayHeader(2);
  reply.bulkInteger(0);
  reply.arrayHeader(0);
}

/** Writes the elements of SSCAN, HSCAN or ZSCAN as they are visited. `end` inserts the next cursor before them. */
export class ScanReply {
  private readonly mark: number;
  private count = 0;

  constructor(
    private readonly reply: ReplyWriter,
    private readonly options: ScanOptions,
  ) {
    this.mark = reply.mark();
  }

  /** Writes a member or a field if it matches the pattern, and returns true in that case. */
  bulk(u8: Uint8Array, view: DataView, off: number, len: number): boolean {
    const { glob } = this.options;
    if (glob !== null && !glob.matches(u8, off, len)) return false;
    this.reply.bulk(u8, view, off, len);
    this.count++;
    return true;
  }

  /** Like `bulk`. Returns true if the caller must write the value or score next. */
  startPair({ u8, view, off, len }: Slice): boolean {
    if (!this.bulk(u8, view, off, len) || this.options.noValues) return false;
    this.count++;
    return true;
  }

  end(cursor: number): void {
    this.reply.scanAt(this.mark, cursor, this.count);
  }
}

function isTypeName(type: string): boolean {
  return [...Object.values(TYPE_NAMES), ...MODULE_TYPES.map(({ name }) => name)].some(
    (name) => name.toLowerCase() === type,
  );
}

function isDecimal(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) < 48 || text.charCodeAt(i) > 57) return false;
  return text !== '';
}

/** Parses the options starting at argument `from`. Replies with an error and returns null if they are invalid. */
export function readScanOptions(
  request: Request,
  from: number,
  reply: ReplyWriter,
  extraOption: 'type' | 'novalues' | 'noscores' | 'no type',
  allowsWithType = false,
): ScanOptions | null {
  let glob: Glob | null = null;
  let count = DEFAULT_COUNT;
  let type: string | null = null;
  let noValues = false;
  let withType = false;
  for (let i = from; i < request.argc; i += 2) {
    const hasValue = i + 1 < request.argc;
    if (hasValue && request.is(i, 'count')) {
      count = readInteger(request, i + 1, reply);
      if (Number.isNaN(count)) return null;
      if (count < 1) return syntaxError(reply);
    } else if (hasValue && request.is(i, 'match')) glob = globOf(request, i + 1);
    else if (hasValue && extraOption === 'type' && request.is(i, 'type')) {
      type = request.text(i + 1).toLowerCase();
      if (reply.profile.scanType === 'known' && !isTypeName(type))
        return syntaxError(reply, `ERR unknown type name '${quoted(request.text(i + 1))}'`);
    } else if ((extraOption === 'novalues' || extraOption === 'noscores') && request.is(i, extraOption)) {
      noValues = true;
      i--; // the option has no value
    } else if (allowsWithType && request.is(i, 'withtype')) {
      withType = true;
      i--;
    } else return syntaxError(reply, misplacedOption(request, i, reply.profile));
  }
  return { glob, count, type, noValues, withType };
}

/** Compiles a glob pattern. Returns null for '*', which matches everything. */
export function globOf(request: Request, i: number): Glob | null {
  const isStar = request.len[i] === 1 && request.buf[request.off[i]] === STAR;
  return isStar ? null : new Glob(request.bytes(i));
}

/** Returns the error for an option that this command lacks. */
function misplacedOption(request: Request, i: number, profile: Profile): string {
  if (profile.strictCursors && request.is(i, 'novalues')) return 'ERR NOVALUES option can only be used in HSCAN';
  return profile.zscanNoScores && request.is(i, 'noscores')
    ? 'ERR NOSCORES option can only be used in ZSCAN'
    : ERRORS.SYNTAX;
}

function syntaxError(reply: ReplyWriter, text: string = ERRORS.SYNTAX): null {
  reply.error(text);
  return null;
}

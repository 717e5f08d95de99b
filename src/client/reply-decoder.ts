/**
 * Decodes RESP2 replies for `Connection`. A string is a view of the input unless it spans chunks, and a large one can
 * go to a temporary file as it arrives. redis-parser can do neither within a bounded amount of memory.
 *
 * HOT path (benchmark: copy).
 */
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import { SPOOL_ABOVE_BYTES, Spool } from './spool.js';

/** A reply in which large strings may be temporary files. */
export type SpooledReply = Reply | Spool | readonly SpooledReply[];

export interface DecoderEvents {
  onReply(reply: SpooledReply): void;
  /** Whether a large string of the current reply goes to a temporary file. */
  spools(): boolean;
}

const [STATUS, ERROR, INTEGER, BULK, ARRAY, CR, LF] = Buffer.from('+-:$*\r\n');
const [LETTER_O, LETTER_K] = Buffer.from('OK');
const OK = Buffer.from('OK');
const MAX_LINE_BYTES = 1 << 20;
const MAX_DEPTH = 4096;

export class ReplyDecoder {
  /** An incomplete line, the open arrays, and a bulk string with the bytes that it still lacks, including its CRLF. */
  private rest: Buffer = Buffer.alloc(0);
  private readonly arrays: { readonly items: SpooledReply[]; readonly length: number }[] = [];
  private bulk: Buffer[] | Spool | null = null;
  private bulkLeft = 0;
  private isStopped = false;

  constructor(private readonly events: DecoderEvents) {}

  /** Returns false if the input is not RESP2. Throws a UserError if a temporary file cannot be written. */
  feed(chunk: Buffer): boolean {
    const bytes = this.rest.length === 0 ? chunk : Buffer.concat([this.rest, chunk]);
    let at = 0;
    for (let before = -1; at < bytes.length && at !== before && !this.isStopped; ) {
      before = at;
      at = this.bulk === null ? this.readLine(bytes, at) : this.readBulk(this.bulk, bytes, at);
      if (at < 0) return false;
    }
    this.rest = bytes.subarray(at);
    return this.rest.length <= MAX_LINE_BYTES;
  }

  /** Delivers no further reply, and closes the temporary files of an incomplete one. */
  stop(): void {
    this.isStopped = true;
    releaseAll([this.bulk, ...this.arrays.map(({ items }) => items)]);
  }

  /** Returns the position after the line, `at` if the line is incomplete, or -1 if it is invalid. */
  private readLine(bytes: Buffer, at: number): number {
    const type = bytes[at];
    // Nearly every reply of a target is `+OK\r\n`, which needs no new object.
    if (type === STATUS && bytes[at + 1] === LETTER_O && bytes[at + 2] === LETTER_K && bytes[at + 4] === LF) {
      this.add(OK);
      return at + 5;
    }
    if (type !== STATUS && type !== ERROR && type !== INTEGER && type !== BULK && type !== ARRAY) return -1;
    const end = bytes.indexOf(LF as number, at);
    if (end < 0) return at;
    if (bytes[end - 1] !== CR) return -1;
    if (type === STATUS) this.add(bytes.subarray(at + 1, end - 1));
    else if (type === ERROR) this.add(new ReplyError(bytes.toString('utf8', at + 1, end - 1)));
    else if (!this.readNumber(type as number, bytes.toString('latin1', at + 1, end - 1))) return -1;
    return end + 1;
  }

  private readNumber(type: number, digits: string): boolean {
    const n = Number(digits);
    if (!Number.isSafeInteger(n)) {
      if (type !== INTEGER || !/^-?\d{1,20}$/.test(digits)) return false;
      this.add(BigInt(digits));
    } else if (type === INTEGER) this.add(n);
    else if (n < 0) this.add(null);
    else if (type === BULK) {
      this.bulk = n > SPOOL_ABOVE_BYTES && this.events.spools() ? new Spool() : [];
      this.bulkLeft = n + 2;
    } else if (n === 0) this.add([]);
    else return this.arrays.push({ items: [], length: n }) <= MAX_DEPTH;
    return true;
  }

  private readBulk(bulk: Buffer[] | Spool, bytes: Buffer, at: number): number {
    const n = Math.min(this.bulkLeft, bytes.length - at);
    const data = bytes.subarray(at, at + Math.max(0, Math.min(n, this.bulkLeft - 2)));
    if (bulk instanceof Spool) bulk.append(data);
    else bulk.push(data);
    this.bulkLeft -= n;
    if (this.bulkLeft === 0) {
      this.bulk = null;
      this.add(bulk instanceof Spool ? bulk : bulk.length === 1 ? data : Buffer.concat(bulk));
    }
    return at + n;
  }

  private add(reply: SpooledReply): void {
    let value = reply;
    for (let array = this.arrays.at(-1); array !== undefined; array = this.arrays.at(-1)) {
      if (array.items.push(value) < array.length) return;
      value = array.items;
      this.arrays.pop();
    }
    this.events.onReply(value);
  }
}

/** Returns the elements of an array reply, and none for any other reply. */
export function arrayOf(reply: Reply | undefined): readonly Reply[];
export function arrayOf(reply: SpooledReply | undefined): readonly SpooledReply[];
export function arrayOf(reply: SpooledReply | undefined): readonly SpooledReply[] {
  return Array.isArray(reply) ? reply : [];
}

/** Closes every temporary file in a reply. */
export function releaseAll(reply: SpooledReply | undefined): void {
  if (reply instanceof Spool) reply.close();
  else if (Array.isArray(reply)) reply.forEach(releaseAll);
}

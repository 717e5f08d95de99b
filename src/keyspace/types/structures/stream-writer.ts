/**
 * Appends entries to the nodes of a stream, producing the same bytes as Redis' `streamAppendItem`.
 *
 * HOT path (benchmark: XADD). Variables: `r` is a record address, `p` is a byte offset in a segment, and `base` is the
 * offset of the listpack. There are fast paths for the common cases: counts that fit in one byte, and values that start
 * with a letter.
 */
import { copyBytes } from '../../../base/bytes.js';
import { type Arguments, Slice } from '../../../base/slice.js';
import { SEG_MASK, SEG_SHIFT } from '../../entry.js';
import type { TypeLimits } from '../limits.js';
import { StreamId } from '../stream-id.js';
import { entryNumber, LISTPACK_HEADER, readEntry, SHORT_TEXT, skipEntry, textEntryBytes } from './listpack.js';
import { type StreamNodes, MAX_ONE_BYTE } from './stream-nodes.js';
import { SAME_FIELDS } from './stream-reader.js';

const END = 0xff;
const COUNT_UNKNOWN = 65_535;
/** Redis' size limit for a node when none is configured: 1 GiB. */
const BYTES_MAX = 1 << 30;
/**
 * Upper bounds on the encoding overhead in bytes: per new node (NODE_FRAME_BYTES), per entry (FRAME_BYTES), and per
 * field name or value (TEXT_FRAME_BYTES).
 */
const NODE_FRAME_BYTES = 32;
const FRAME_BYTES = 40;
const TEXT_FRAME_BYTES = 10;
/** A string that starts with a byte above '9' cannot be an integer. */
const NINE = 57;
/** The offset of the deleted count, provided that the live count is encoded in a single byte. */
const DELETED_COUNT = LISTPACK_HEADER + 2;

export class StreamWriter {
  private readonly master = new StreamId();
  private readonly value = new Slice();
  private readonly other = new Slice();
  /**
   * The segment that holds the listpack being written. `base` is the listpack's offset in the segment, and `p` is the
   * write offset.
   */
  private u8: Uint8Array = new Uint8Array(0);
  private view: DataView = new DataView(this.u8.buffer);
  private base = 0;
  private p = 0;

  constructor(
    private readonly nodes: StreamNodes,
    private readonly limits: TypeLimits,
  ) {}

  /** Appends an entry with `fields` field-value pairs, starting at argument `first`. */
  append(r: number, id: StreamId, request: Arguments, first: number, fields: number): void {
    const { nodes } = this;
    const stop = first + fields * 2;
    let total = 0;
    for (let i = first; i < stop; i++) total += request.len[i];
    let node = nodes.tail(r);
    if (node !== 0) this.open(node);
    let startsNode = node === 0 || !this.canAppend(node, total);
    const same = startsNode ? nodes.at(r, id) : 0;
    if (same !== 0) {
      // XSETID lowered the last ID. Redis would overwrite this node and lose its entries, so append to it instead.
      startsNode = false;
      node = same;
      this.open(node);
    }
    let isSame = true;
    if (startsNode) {
      node = nodes.create(r, id, NODE_FRAME_BYTES + textBytes(request, first, stop, 1));
      this.open(node);
    } else {
      if (nodes.guard !== null) nodes.guard.nodeChanging(r, node);
      isSame = this.hasFields(request, first, fields);
      const size = this.p - this.base + FRAME_BYTES;
      if (size + total + fields * 2 * TEXT_FRAME_BYTES > nodes.capacity(node)) {
        nodes.reserve(node, size + textBytes(request, first, stop, isSame ? 2 : 1));
        this.open(node);
      }
    }
    nodes.id(node, this.master);
    if (startsNode) this.masterEntry(request, first, stop);
    else this.countOne(node);
    this.entry(isSame, id, request, first, stop);
    const elements = isSame ? fields + 4 : fields * 2 + 5;
    this.close(startsNode ? elements + fields + 4 : elements);
  }

  // ---- the node --------------------------------------------------------------

  /** Prepares to append to a node by moving the write offset to the end of its listpack. */
  private open(node: number): void {
    const { arena } = this.nodes;
    const lp = this.nodes.listpack(node);
    this.u8 = arena.u8[lp >>> SEG_SHIFT];
    this.view = arena.view[lp >>> SEG_SHIFT];
    this.base = (lp & SEG_MASK) << 3;
    this.p = this.base + arena.i32[lp >>> SEG_SHIFT][(lp & SEG_MASK) << 1] - 1;
  }

  /**
   * Returns true if the node limits allow appending an entry whose field names and values add up to `total` bytes. Call
   * `open(node)` first.
   */
  private canAppend(node: number, total: number): boolean {
    const { u8, base, nodes } = this;
    const { streamNodeMaxBytes: bytes, streamNodeMaxEntries: entries } = this.limits;
    if (this.p + 1 - base + total >= (bytes === 0 || bytes > BYTES_MAX ? BYTES_MAX : bytes)) return false;
    if (entries === 0) return true;
    const live = u8[base + LISTPACK_HEADER];
    const deleted = u8[base + DELETED_COUNT];
    return (
      (live <= MAX_ONE_BYTE && deleted <= MAX_ONE_BYTE ? live + deleted : nodes.live(node) + nodes.deleted(node)) <
      entries
    );
  }

  private countOne(node: number): void {
    const { u8, base, nodes } = this;
    if (u8[base + LISTPACK_HEADER] < MAX_ONE_BYTE) u8[base + LISTPACK_HEADER]++;
    else {
      nodes.setCounts(node, nodes.live(node) + 1, nodes.deleted(node));
      this.open(node);
    }
  }

  /** Returns true if the request has exactly the field names of the master entry. */
  private hasFields(request: Arguments, first: number, fields: number): boolean {
    const { u8, view, base } = this;
    let p = base + LISTPACK_HEADER;
    if (u8[p] <= MAX_ONE_BYTE && u8[p + 2] <= MAX_ONE_BYTE) p += 4;
    else p = skipEntry(u8, view, skipEntry(u8, view, p));
    if (entryNumber(u8, view, p) !== fields) return false;
    p = skipEntry(u8, view, p);
    for (let i = first; fields > 0; fields--, i += 2) {
      const length = request.len[i];
      if (length < 64 && u8[p] === (SHORT_TEXT | length)) {
        let q = request.off[i];
        for (const stop = ++p + length; p < stop; p++, q++) if (u8[p] !== request.buf[q]) return false;
        p++;
      } else {
        p = readEntry(u8, view, p, this.other);
        if (!this.other.equals(this.value.argument(request, i))) return false;
      }
    }
    return true;
  }

  /** Writes the terminator and updates the header with the new size and the number of added elements. */
  private close(elements: number): void {
    const { view, base } = this;
    this.u8[this.p] = END;
    view.setUint32(base, this.p + 1 - base, true);
    const before = view.getUint16(base + 4, true);
    if (before !== COUNT_UNKNOWN) view.setUint16(base + 4, Math.min(before + elements, COUNT_UNKNOWN), true);
  }

  // ---- elements --------------------------------------------------------------

  private masterEntry(request: Arguments, first: number, stop: number): void {
    this.integer(0, 1);
    this.integer(0, 0);
    this.integer(0, (stop - first) / 2);
    for (let i = first; i < stop; i += 2) this.text(request, i);
    this.integer(0, 0);
  }

  /** Appends an entry. The field names are omitted if they equal those of the master entry. */
  private entry(isSame: boolean, id: StreamId, request: Arguments, first: number, stop: number): void {
    const fields = (stop - first) / 2;
    this.integer(0, isSame ? SAME_FIELDS : 0);
    this.difference(id.msHigh, id.msLow, this.master.msHigh, this.master.msLow);
    this.difference(id.seqHigh, id.seqLow, this.master.seqHigh, this.master.seqLow);
    if (!isSame) this.integer(0, fields);
    for (let i = isSame ? first + 1 : first; i < stop; i += isSame ? 2 : 1) this.text(request, i);
    this.integer(0, isSame ? fields + 3 : fields * 2 + 4);
  }

  private text(request: Arguments, i: number): void {
    const { u8, view, p } = this;
    const length = request.len[i];
    const off = request.off[i];
    if (length > 0 && length < 64 && request.buf[off] > NINE) {
      u8[p] = SHORT_TEXT | length;
      copyBytes(u8, view, p + 1, request.buf, request.view, off, length);
      u8[p + length + 1] = length + 1;
      this.p = p + length + 2;
      return;
    }
    const { encoded } = this.nodes;
    encoded.measure(this.value.argument(request, i));
    this.p = encoded.write(u8, view, p);
  }

  private integer(high: number, low: number): void {
    if (high === 0 && low <= MAX_ONE_BYTE) {
      this.u8[this.p] = low;
      this.u8[this.p + 1] = 1;
      this.p += 2;
      return;
    }
    const { encoded } = this.nodes;
    encoded.measureInteger(high, low);
    this.p = encoded.write(this.u8, this.view, this.p);
  }

  /** Writes the 64-bit difference a − b. */
  private difference(aHigh: number, aLow: number, bHigh: number, bLow: number): void {
    const low = aLow - bLow;
    this.integer((aHigh - bHigh - (low < 0 ? 1 : 0)) | 0, low >>> 0);
  }
}

/** An upper bound on the encoded size of the names and values (step 1), or of the values only (step 2). */
function textBytes(request: Arguments, first: number, stop: number, step: 1 | 2): number {
  let bytes = 0;
  for (let i = stop - 1; i >= first; i -= step) bytes += textEntryBytes(request.len[i]);
  return bytes;
}

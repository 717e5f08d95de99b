/**
 * Parses the framing of the RDB that a primary sends in a full sync: a header line, then the payload.
 *
 *   \n \n \n           keepalives while the primary prepares the RDB
 *   $1234\r\n          an RDB of 1234 bytes, followed by the replication stream
 *   $EOF:<40 bytes>    an RDB of unknown length that ends with the same 40 bytes (the EOF mark). The stream starts
 *                      only after the replica sends REPLCONF ACK
 *   -ERR …             the primary aborted the sync
 *
 * The last 40 bytes received are held back until it is clear that they are not the EOF mark.
 */
const MARK_BYTES = 40;
const LF = 10;
const MAX_LINE_LENGTH = 1024;

export interface BulkEvents {
  /** Called with the RDB size in bytes, or with null if the RDB is terminated by an EOF mark. */
  onHeader(size: number | null): void;
  /** Called with each chunk of the RDB. The buffer is valid only during the call. */
  onBody(bytes: Buffer): void;
  /** Called after the last chunk of the RDB. */
  onEnd(): void;
  onRefused(line: string): void;
}

export class BulkReader {
  private line = '';
  private remaining = 0;
  private mark: Buffer | null = null;
  private held: Buffer = Buffer.alloc(0);
  private phase: 'line' | 'sized' | 'marked' | 'over' = 'line';

  constructor(private readonly events: BulkEvents) {}

  /** Parses a chunk and returns the number of bytes consumed. Any remaining bytes belong to the replication stream. */
  feed(bytes: Buffer): number {
    let at = 0;
    while (at < bytes.length && this.phase === 'line') at = this.readLine(bytes, at);
    if (this.phase === 'sized') return at + this.readSized(bytes, at);
    if (this.phase === 'marked') {
      this.readMarked(bytes.subarray(at));
      return bytes.length;
    }
    return at;
  }

  private readLine(bytes: Buffer, from: number): number {
    const end = bytes.indexOf(LF, from);
    this.line += bytes.toString('latin1', from, end < 0 ? bytes.length : end);
    if (end < 0 && this.line.length <= MAX_LINE_LENGTH) return bytes.length;
    const line = this.line.endsWith('\r') ? this.line.slice(0, -1) : this.line;
    this.line = '';
    if (line !== '') this.begin(line);
    return end < 0 ? bytes.length : end + 1;
  }

  private begin(line: string): void {
    const mark = line.slice('$EOF:'.length);
    if (line.startsWith('$EOF:') && mark.length >= MARK_BYTES) {
      this.phase = 'marked';
      this.mark = Buffer.from(mark.slice(0, MARK_BYTES), 'latin1');
      return this.events.onHeader(null);
    }
    const size = line.startsWith('$') ? Number(line.slice(1)) : Number.NaN;
    if (line === '$' || !Number.isSafeInteger(size) || size < 0) {
      this.phase = 'over';
      return this.events.onRefused(line);
    }
    this.phase = 'sized';
    this.remaining = size;
    this.events.onHeader(size);
  }

  private readSized(bytes: Buffer, from: number): number {
    const count = Math.min(this.remaining, bytes.length - from);
    this.remaining -= count;
    if (count > 0) this.events.onBody(bytes.subarray(from, from + count));
    if (this.remaining === 0) this.end();
    return count;
  }

  private readMarked(bytes: Buffer): void {
    const { mark } = this;
    if (mark === null || bytes.length === 0) return;
    const out = this.held.length + bytes.length - MARK_BYTES;
    if (out > 0 && this.held.length > 0) this.events.onBody(this.held.subarray(0, Math.min(out, this.held.length)));
    if (out > this.held.length) this.events.onBody(bytes.subarray(0, out - this.held.length));
    this.held = Buffer.concat([this.held, bytes.subarray(-MARK_BYTES)]).subarray(-MARK_BYTES);
    if (this.held.equals(mark)) this.end();
  }

  private end(): void {
    this.phase = 'over';
    this.events.onEnd();
  }
}

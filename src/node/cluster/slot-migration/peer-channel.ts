/**
 * One connection of an atomic slot migration, opened by either node. After the handshake both nodes send only commands
 * and no replies, so the input is parsed here and not by the request handler.
 */
import type { ByteLink, Host, StreamAddress } from '../../../base/host.js';
import type { BufferPool } from '../../../resp/buffer-pool.js';
import { PROTOCOL_ERROR, type RequestLimits, RequestParser } from '../../../resp/reader.js';
import type { Client } from '../../client.js';

const BUFFER_BYTES = 64 * 1024;
const MAX_LINE_LENGTH = 16 * 1024;
const LINE_FEED = 10;

export interface ChannelListener {
  /** Called when input has arrived. The listener reads it with `takeLine` or `parseChunk`. */
  onInput(): void;
  onDown(wasUp: boolean, reason: string): void;
}

interface Link {
  write(bytes: Buffer): void;
  queuedBytes(): number;
  close(): void;
}

export class PeerChannel {
  /** True while the next input is the reply to a request of the handshake. */
  expectsReply = false;
  /** The size of the input that has not been given to the parser. */
  inputBytes = 0;
  readonly parser: RequestParser;
  /** The connection's entry in the client list, if it has one. */
  client: Client | null = null;
  isUp = false;
  /** Null if the peer opened the connection. */
  outbound: ByteLink | null = null;
  private link!: Link;
  private input: Buffer[] = [];
  private line = '';
  private isPaused = false;
  private isClosed = false;

  constructor(
    limits: RequestLimits,
    pool: BufferPool,
    public listener: ChannelListener,
  ) {
    this.parser = new RequestParser(pool.take(BUFFER_BYTES), limits, pool);
  }

  connect(host: Pick<Host, 'connect'>, address: StreamAddress): this {
    this.link = this.outbound = host.connect(address, {
      onUp: () => (this.isUp = true),
      onBytes: (bytes) => this.receive(bytes),
      onDown: (reason) => this.down(reason),
    });
    return this;
  }

  /** Takes over a client's connection. The node then passes its input to `receive` and reports its end to `down`. */
  adopt(client: Client): this {
    this.client = client;
    this.link = client.link;
    this.isUp = true;
    client.peerChannel = client.reader = this;
    return this;
  }

  get capacity(): number {
    return this.inputBytes + this.parser.capacity;
  }

  get unparsedBytes(): number {
    return this.inputBytes + this.parser.pendingBytes;
  }

  get queuedBytes(): number {
    return this.isClosed ? 0 : this.link.queuedBytes();
  }

  /** Stops or resumes reading from an outbound connection. Returns true if that changes anything. */
  setPaused(isPaused: boolean): boolean {
    if (isPaused === this.isPaused || this.outbound === null || this.isClosed) return false;
    this.isPaused = isPaused;
    if (isPaused) this.outbound.pauseReading();
    else this.outbound.resumeReading();
    return true;
  }

  write(bytes: Buffer): void {
    if (!this.isClosed && bytes.length > 0) this.link.write(bytes);
  }

  writeLine(line: string): void {
    this.write(Buffer.from(`${line}\r\n`, 'latin1'));
  }

  receive(bytes: Uint8Array): void {
    if (this.isClosed) return;
    this.input.push(Buffer.from(bytes));
    this.inputBytes += bytes.length;
    this.listener.onInput();
  }

  down(reason: string): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.listener.onDown(this.isUp, reason);
  }

  close(): void {
    this.input = [];
    this.inputBytes = 0;
    if (this.isClosed) return;
    this.isClosed = true;
    this.link.close();
  }

  /** Returns the next line without its ending, or null if it is incomplete. An overlong line is cut off. */
  takeLine(): string | null {
    for (let chunk = this.input[0]; chunk !== undefined; chunk = this.input[0]) {
      const end = chunk.indexOf(LINE_FEED) + 1 || chunk.length;
      this.line += chunk.toString('latin1', 0, end);
      this.inputBytes -= end;
      if (end === chunk.length) this.input.shift();
      else this.input[0] = chunk.subarray(end);
      if (!this.line.endsWith('\n') && this.line.length < MAX_LINE_LENGTH) continue;
      const line = this.line.slice(0, MAX_LINE_LENGTH).trimEnd();
      this.line = '';
      return line;
    }
    return null;
  }

  /**
   * Parses the next chunk of input and calls `run` with the size of each batch in `parser.reqs`, until `run` returns
   * false. Returns the reason if the input is invalid, and null otherwise.
   */
  parseChunk(run: (count: number) => boolean): string | null {
    const { parser } = this;
    const chunk = this.input.shift();
    if (chunk === undefined) return null;
    this.inputBytes -= chunk.length;
    if (!parser.append(chunk, chunk.length)) return 'command too large';
    while (run(parser.batch()) && parser.status === 1);
    return parser.status === PROTOCOL_ERROR ? parser.error : null;
  }
}

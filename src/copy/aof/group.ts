/** A temporary file with the history of some keys. It is an AOF: an optional RDB preamble, and then commands. */
import { appendFileSync, writeFileSync } from 'node:fs';
import { AofReader } from '../../persistence/aof/aof-reader.js';
import { CHECKSUM_BYTES, OPCODE } from '../../persistence/rdb-layout.js';
import { withFile } from '../../system/user-error.js';
import { encodeCommand } from '../../client/batch.js';
import { RdbScanner } from '../rdb-scanner.js';
import { Spool } from '../../client/spool.js';
import { type Entry, lengthBytes, READ_BYTES, rdbRecordOf } from '../value.js';

export class Group {
  private readonly spool = new Spool();
  private buffered: Buffer[] = [];
  private bufferedBytes = 0;
  private database: number | null = null;
  /** The offset of the commands, or null while keys are being added. */
  private commandsAt: number | null = null;

  /** `header` is the start of the RDB file that has the entry. All entries must be added before any command. */
  addEntry(entry: Entry, header: Buffer): void {
    if (this.database === null) this.append(header);
    if (this.database !== entry.database)
      this.append(Buffer.concat([Buffer.from([OPCODE.SELECTDB]), lengthBytes(entry.database)]));
    this.database = entry.database;
    for (const part of rdbRecordOf(entry)) this.append(part);
  }

  addCommand(args: readonly Buffer[], database: number): void {
    this.endPreamble();
    if (this.database !== database) this.append(encodeCommand(['SELECT', database]));
    this.database = database;
    this.append(encodeCommand(args));
  }

  private endPreamble(): void {
    if (this.commandsAt !== null) return;
    // A checksum of 0 is not verified.
    if (this.database !== null) this.append(Buffer.concat([Buffer.from([OPCODE.EOF]), Buffer.alloc(CHECKSUM_BYTES)]));
    this.commandsAt = this.spool.length + this.bufferedBytes;
    this.database = 0;
  }

  private append(bytes: Buffer): void {
    this.buffered.push(bytes);
    if ((this.bufferedBytes += bytes.length) >= READ_BYTES) this.flush();
  }

  flush(): void {
    if (this.bufferedBytes > 0) this.spool.append(Buffer.concat(this.buffered));
    this.buffered = [];
    this.bufferedBytes = 0;
  }

  private *chunks(part: 'preamble' | 'commands'): Generator<Buffer> {
    this.endPreamble();
    this.flush();
    const middle = this.commandsAt as number;
    const [from, to] = part === 'preamble' ? [0, middle] : [middle, this.spool.length];
    for (let at = from; at < to; at += READ_BYTES) yield this.spool.subarray(at, Math.min(at + READ_BYTES, to));
  }

  saveAs(path: string): void {
    withFile(path, () => writeFileSync(path, ''));
    for (const part of ['preamble', 'commands'] as const)
      for (const chunk of this.chunks(part)) withFile(path, () => appendFileSync(path, chunk));
  }

  /** The caller must release the entries. */
  entries(): Entry[] {
    const scanner = new RdbScanner();
    const entries: Entry[] = [];
    for (const chunk of this.chunks('preamble')) entries.push(...scanner.feed(chunk));
    return entries;
  }

  /** Yields the commands in batches, without SELECT. */
  *commands(): Generator<Buffer[][]> {
    const reader = new AofReader(0);
    for (const chunk of this.chunks('commands')) {
      reader.feed(chunk);
      const batch: Buffer[][] = [];
      for (let request = reader.next(); request !== null; request = reader.next())
        if (!request.is(0, 'select')) batch.push(Array.from({ length: request.argc }, (_, i) => request.bytes(i)));
      yield batch;
    }
  }

  close(): void {
    this.spool.close();
  }
}

/**
 * Loads one AOF file. The file contains an RDB, commands, or an RDB preamble followed by commands (the format before
 * Redis 7.0).
 *
 *   bytes ─▶ REDIS…? ─▶ KeyLoad ─▶ remaining bytes ─▶ AofReader ─▶ Replayer
 *                └ no ───────────────────────────────────▲
 *
 * If the last file is truncated and aof-load-truncated is set, it is cut after its last complete command. Trailing zero
 * bytes count as truncation, because a file system can leave them after a power failure and no command ends with one.
 * Zeros that belong to an RDB are kept. A corrupt end is cut if it is no longer than aof-load-corrupt-tail-max-size.
 * As in Redis 8, the load then still fails unless the file is the last one. Any other error fails the load and leaves
 * the file unchanged.
 */
import { messageOf } from '../../../base/host.js';
import { AofReader, isRdb } from '../../../persistence/aof/aof-reader.js';
import { mayDropTail, sizeWithoutZeros } from '../../../persistence/aof/damage.js';
import { diagnoseFile } from '../file-kinds.js';
import type { Node } from '../../node.js';
import { saysHeldKeys } from '../../replication/empty-snapshot.js';
import type { UnappliedWrite } from '../../replication/apply-guard.js';
import { keepCopy } from '../kept-files.js';
import { KeyLoad } from '../key-load.js';
import { describeRdbError } from '../rdb-load.js';
import { Replayer } from './replayer.js';

const HEAD_BYTES = 5;
/** The number of commands that are replayed between two clock checks. */
const BATCH_SIZE = 256;
const COMMAND_START = /\r\n\*\d+\r\n\$\d+\r\n/;
const SEARCHED_TAIL_BYTES = 16 * 1024 * 1024;
const CORRUPT_TAIL = 'aof-load-corrupt-tail-max-size';
const NOT_LAST = "Can't load the AOF: later files follow the incomplete one";

export type FileStep = 'more' | 'done' | 'failed';

export class FileLoad {
  readBytes = 0;
  /** Commands replayed so far. key-load-delay applies to these as well as to RDB keys. */
  private commands = 0;
  /**
   * The file offset at which reading stops, so that trailing zero bytes are ignored. Infinity if the whole file is
   * read.
   */
  private endsAt: number;
  private fileBytes = 0;
  private rdb: KeyLoad | null = null;
  private reader: AofReader | null = null;
  /** A hint about the file's actual format, which is logged if the file cannot be parsed as an AOF. */
  private diagnosis: string | null = null;
  private readonly replayer: Replayer;

  constructor(
    private readonly node: Node,
    private readonly file: { readonly name: string; readonly path: string; readonly isLast: boolean },
  ) {
    this.replayer = new Replayer(node);
    this.endsAt = file.isLast && node.config.aofLoadTruncated ? this.withoutZeros() : Number.POSITIVE_INFINITY;
  }

  private withoutZeros(): number {
    const { files } = this.node.host;
    this.fileBytes = files.size(this.file.path) ?? 0;
    return sizeWithoutZeros(this.fileBytes, (offset, length) => files.readPart(this.file.path, offset, length));
  }

  get loadedCount(): number {
    return this.commands + (this.rdb?.loader.keysLoaded ?? 0);
  }

  private log(text: string): 'failed' {
    this.node.log('warning', text);
    return 'failed';
  }

  /** Replays a batch of buffered commands, or reads up to `bytes` more bytes. */
  step(bytes: number): FileStep {
    const { node, file, reader } = this;
    if (reader !== null) {
      const ran = this.replayBatch(reader);
      if (ran !== 'none') return ran;
    }
    let chunk: Uint8Array;
    try {
      const isInRdb = this.rdb !== null && reader === null;
      const end = isInRdb ? Number.POSITIVE_INFINITY : this.endsAt;
      const maxBytes = Math.min(Math.max(bytes, HEAD_BYTES), end - this.readBytes);
      chunk = node.host.files.readPart(file.path, this.readBytes, maxBytes);
    } catch (error) {
      return this.log(`Can't read ${file.name} to replay it: ${messageOf(error)}`);
    }
    if (this.readBytes === 0 && chunk.length > 0) this.begin(chunk);
    this.readBytes += chunk.length;
    return chunk.length === 0 ? this.end() : this.take(chunk);
  }

  private begin(head: Uint8Array): void {
    const { node } = this;
    if (!isRdb(head)) {
      this.diagnosis = diagnoseFile(this.file.path, head, 'log');
      this.reader = new AofReader(0);
      return;
    }
    const what = this.isOldStyle
      ? 'The AOF starts with an RDB snapshot.'
      : 'The base file of the AOF is an RDB snapshot.';
    node.log('notice', what);
    // Keep expired keys, because later commands in the AOF may refer to them.
    this.rdb = new KeyLoad(node, node.engine, { isPrimary: false });
  }

  private get isOldStyle(): boolean {
    return this.file.name === this.node.config.appendfilename;
  }

  private take(chunk: Uint8Array): FileStep {
    const { rdb } = this;
    if (this.reader !== null) {
      this.reader.feed(chunk);
      return 'more';
    }
    const fed = rdb?.feed(chunk) ?? { kind: 'more' };
    if (fed.kind === 'more') return 'more';
    if (fed.kind === 'broken') return this.rdbFailed(fed.reason);
    const error = rdb === null ? null : this.node.storage.libraries.join(rdb.loader.libraries, 'append');
    if (error !== null) return this.rdbFailed(`Failed loading library, ${error}`);
    if (rdb?.keepSkippedData(this.file.path) === false) return 'failed';
    this.node.replication.noteKeys(rdb !== null && saysHeldKeys(rdb.loader.aux));
    if (this.isOldStyle) this.node.log('notice', 'Replaying the commands after the snapshot.');
    this.beginTail(chunk.subarray(chunk.length - fed.rest));
    return 'more';
  }

  /**
   * Starts reading the commands that follow an RDB preamble. The RDB itself may end in zero bytes, so `endsAt` is never
   * placed before the end of the RDB.
   */
  private beginTail(rest: Uint8Array): void {
    const rdbEnd = this.readBytes - rest.length;
    this.endsAt = Math.max(this.endsAt, rdbEnd);
    this.readBytes = Math.min(this.readBytes, this.endsAt);
    this.reader = new AofReader(rdbEnd);
    this.reader.feed(rest.subarray(0, this.readBytes - rdbEnd));
  }

  private rdbFailed(reason: string | null): 'failed' {
    const { file, rdb, node } = this;
    const lines = describeRdbError(reason, rdb?.loader ?? { bytesLoaded: 0, isUnsupported: false }, file.path);
    for (const line of lines) node.log('warning', line);
    return 'failed';
  }

  private replayBatch(reader: AofReader): FileStep | 'none' {
    const { node, replayer } = this;
    const { engine } = node;
    const limit = node.config.keyLoadDelay > 0 ? 1 : BATCH_SIZE;
    let unknown: string | null = null;
    let n = 0;
    engine.suspendExpiry(true);
    for (; n < limit && unknown === null && replayer.guard.unapplied === null; n++) {
      const request = reader.next();
      if (request === null) break;
      const error = replayer.run(request);
      if (error !== null) unknown = this.describeBadCommand(request.text(0), error);
    }
    engine.suspendExpiry(false);
    this.commands += n;
    if (unknown !== null) return this.log(unknown);
    if (replayer.guard.unapplied !== null) return this.unapplied(replayer.guard.unapplied);
    if (reader.error !== null) return this.badFormat();
    return n === 0 ? 'none' : 'more';
  }

  private describeBadCommand(name: string, error: string): string {
    const where = `reading the append only file ${this.file.name}`;
    if (!this.node.profile.aofLogsCommandError) return `Unknown command '${name}' ${where}`;
    return `Can't replay ${this.file.name}: ${error.slice('ERR '.length)}`;
  }

  private unapplied({ command, error }: UnappliedWrite): 'failed' {
    const advice = 'The file is unchanged. Load it with the server version and configuration that wrote it.';
    return this.log(`Cannot apply '${command}' reading the append only file ${this.file.name}: ${error}. ${advice}`);
  }

  private badFormat(): FileStep {
    const { file, node, reader } = this;
    const validUpTo = reader?.validBeforeMulti ?? 0;
    const corruptBytes = (node.host.files.size(file.path) ?? Number.POSITIVE_INFINITY) - validUpTo;
    if (reader?.error && mayDropTail(reader.error.why, corruptBytes, node.config)) {
      this.log(`!!! Warning: corrupt AOF file tail!!! The last ${corruptBytes} bytes of ${file.name} are dropped.`);
      const step = this.truncate(validUpTo, CORRUPT_TAIL);
      return step === 'done' && !file.isLast ? this.log(NOT_LAST) : step;
    }
    if (this.diagnosis !== null) this.log(this.diagnosis);
    const advice =
      "'sextet check-aof --fix MANIFEST' deletes everything from the damage onward, so copy the directory first";
    const directive = node.config.find(CORRUPT_TAIL);
    const isOffered = directive !== undefined && node.config.has(directive);
    const alternative = isOffered ? `, or set ${CORRUPT_TAIL} to ${corruptBytes}` : '';
    return this.log(`Bad file format reading the append only file ${this.file.name}: ${advice}${alternative}`);
  }

  // ── end of file ───────────────────────────────────────────────────────────

  private end(): FileStep {
    const { reader, rdb, file } = this;
    if (rdb !== null && reader === null) return this.rdbFailed(null);
    const error = reader?.end() ?? null;
    if (error === null) return this.endsAt < this.fileBytes ? this.handleTruncation(reader?.validUpTo ?? 0) : 'done';
    if (error.why !== 'truncated') return this.badFormat();
    if (error.missing === 'exec') this.log(`${file.name} ends inside a transaction, which is not applied`);
    return this.handleTruncation(reader?.validBeforeMulti ?? 0);
  }

  private handleTruncation(validUpTo: number): FileStep {
    const { node, file } = this;
    const { name } = file;
    if (!mayDropTail('truncated', this.fileBytes - validUpTo, node.config)) {
      const first = "To drop the incomplete command, start with 'aof-load-truncated yes', ";
      const second = "or copy the directory and run 'sextet check-aof --fix MANIFEST'.";
      return this.log(`Unexpected end of file reading the append only file ${name}. ${first}${second}`);
    }
    this.log(`The end of ${name} is incomplete.`);
    if (!file.isLast) return this.log(NOT_LAST);
    const reason = `The incomplete command in ${name} contains other commands, so its length may be damaged`;
    if (this.hidesCommands() && !keepCopy(node, file.path, reason)) return 'failed';
    return this.truncate(validUpTo, 'aof-load-truncated');
  }

  /** A length that has grown by damage makes all later commands look like one incomplete argument. */
  private hidesCommands(): boolean {
    const tail = this.node.host.files.readPart(this.file.path, this.reader?.validUpTo ?? 0, SEARCHED_TAIL_BYTES);
    return COMMAND_START.test(Buffer.from(tail).toString('latin1'));
  }

  private truncate(validUpTo: number, directive: string): FileStep {
    const { node, file } = this;
    const { name } = file;
    this.log(`Cutting ${name} to its first ${validUpTo} bytes.`);
    try {
      node.host.files.truncate(file.path, validUpTo);
    } catch (error) {
      return this.log(`Can't cut off the end of ${name}: ${messageOf(error)}`);
    }
    this.log(`AOF ${name} loaded anyway because ${directive} is enabled`);
    return 'done';
  }
}

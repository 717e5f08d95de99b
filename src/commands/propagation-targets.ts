/**
 * Splits a batch of propagated commands that have different targets: the AOF, the replicas, both or neither.
 *
 *   MULTI · SET a 1 · SET b 1 · EXEC      the first SET ran after redis.set_repl(redis.REPL_AOF)
 *   AOF:       MULTI · SET a 1 · SET b 1 · EXEC
 *   replicas:  MULTI · SET b 1 · EXEC
 *
 * As in Redis, both targets get MULTI and EXEC if two or more commands are propagated in total, even if one target then
 * receives an empty transaction. SELECT is sent to a target only when its next command or MULTI uses another database.
 */
import { viewOf } from '../base/bytes.js';

/** Bit flags for the propagation targets. The values match the redis.REPL_* constants. */
export const TARGET = { NONE: 0, AOF: 1, REPLICAS: 2, ALL: 3 } as const;

export const MULTI = Buffer.from('*1\r\n$5\r\nMULTI\r\n');
export const EXEC = Buffer.from('*1\r\n$4\r\nEXEC\r\n');
export const SELECT = Buffer.from('*2\r\n$6\r\nSELECT\r\n');
const CR = 13;
const ZERO = 48;

/** Receives propagated commands in RESP, including SELECT. The sink must copy any bytes that it keeps. */
export interface ChangeSink {
  /** `view` is a DataView over the same bytes. `commands` counts the commands other than SELECT. Default: 1. */
  append(bytes: Uint8Array, from: number, to: number, view: DataView, commands?: number): void;
}

/** A propagation target: its sink (null if none is attached) and its currently selected database. */
interface Target {
  readonly sink: ChangeSink | null;
  selected: number;
}

/**
 * A finished propagation unit (see propagation.ts). Its commands start at offset `from`, and the first one runs in
 * `database`.
 */
interface Unit {
  readonly bytes: Buffer;
  readonly from: number;
  readonly database: number;
  /** True if the unit is wrapped in MULTI/EXEC. */
  readonly isWrapped: boolean;
}

/** Records the byte offset and the targets of each command that is propagated to fewer than all targets. */
export class CommandTargets {
  /** The TARGET bits that apply to subsequently recorded commands. */
  current: number = TARGET.ALL;
  private marks: number[] = [];

  recordCommand(at: number): void {
    if (this.current !== TARGET.ALL) this.marks.push(at, this.current);
  }

  get isUniform(): boolean {
    return this.marks.length === 0;
  }

  reset(): void {
    if (this.marks.length > 0) this.marks = [];
  }

  /** Returns a copy of the current state for `resume` to restore. Until then, commands go to all targets. */
  suspend(): CommandTargets {
    const kept = new CommandTargets();
    kept.resume(this);
    this.current = TARGET.ALL;
    return kept;
  }

  resume(kept: CommandTargets): void {
    this.current = kept.current;
    this.marks = [...kept.marks];
  }

  /** The number of commands that have no target. */
  get droppedCount(): number {
    return this.marks.filter((targets, i) => i % 2 === 1 && targets === TARGET.NONE).length;
  }

  /** Appends the commands whose targets include `bit` to the target's sink. */
  appendTo(target: Target, bit: number, unit: Unit): void {
    if (target.sink === null) return;
    const part = this.partOf(target, bit, unit);
    if (part.length > 0) target.sink.append(part, 0, part.length, viewOf(part));
  }

  private partOf(target: Target, bit: number, { bytes, from, database, isWrapped }: Unit): Buffer {
    const parts: Buffer[] = [];
    const select = (index: number): void => {
      if (target.selected !== index) parts.push(SELECT, Buffer.from(`$${String(index).length}\r\n${index}\r\n`));
      target.selected = index;
    };
    let isOpen = !isWrapped;
    let mark = 0;
    let current = database;
    for (let at = from, end = at; at < bytes.length; at = end) {
      end = endOfCommand(bytes, at);
      if (bytes.compare(SELECT, 0, SELECT.length, at, at + SELECT.length) === 0) {
        current = numberAt(bytes, bytes.indexOf(CR, at + SELECT.length) + 1);
        continue;
      }
      const targets = this.marks[mark] === at ? this.marks[mark + 1]! : TARGET.ALL;
      if (this.marks[mark] === at) mark += 2;
      if (targets === TARGET.NONE) continue;
      if (!isOpen) {
        select(current);
        parts.push(MULTI);
        isOpen = true;
      }
      if ((targets & bit) === 0) continue;
      select(current);
      parts.push(bytes.subarray(at, end));
    }
    if (isWrapped) parts.push(EXEC);
    return Buffer.concat(parts);
  }
}

/** Parses the decimal number after the RESP type byte or line feed at `at`. */
function numberAt(bytes: Buffer, at: number): number {
  let n = 0;
  for (let p = at + 1; bytes[p] !== CR; p++) n = n * 10 + bytes[p]! - ZERO;
  return n;
}

function endOfCommand(bytes: Buffer, from: number): number {
  let at = bytes.indexOf(CR, from) + 2;
  for (let left = numberAt(bytes, from); left > 0; left--) at = bytes.indexOf(CR, at) + 2 + numberAt(bytes, at) + 2;
  return at;
}

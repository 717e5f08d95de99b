/**
 * Units of the stream that not every reader hears whole.
 *
 *   MULTI · SET a 1 · SET b 1 · EXEC      after redis.set_repl(redis.REPL_AOF) the first was for the log alone
 *   log:     MULTI · SET a 1 · SET b 1 · EXEC
 *   stream:  MULTI · SET b 1 · EXEC
 *
 * As in Redis, MULTI goes to both where two or more commands go to anybody, even if nothing is left between it and
 * EXEC. A reader selects a database only when it is given a command there, or the MULTI of a unit that begins in it.
 */
import { viewOf } from '../base/bytes.js';

/** Readers of a command, as bits: the numbers of redis.REPL_…. */
export const AUDIENCE = { NOBODY: 0, LOG: 1, STREAM: 2, ALL: 3 } as const;

export const MULTI = Buffer.from('*1\r\n$5\r\nMULTI\r\n');
export const EXEC = Buffer.from('*1\r\n$4\r\nEXEC\r\n');
export const SELECT = Buffer.from('*2\r\n$6\r\nSELECT\r\n');
const CR = 13;
const ZERO = 48;

/** Receives changes: whole commands, SELECT included. It must copy what it keeps. */
export interface ChangeSink {
  /** `view` shows the same bytes. */
  append(bytes: Uint8Array, from: number, to: number, view: DataView): void;
}

/** Null where nobody reads; and which database is selected there. */
interface Reader {
  readonly sink: ChangeSink | null;
  selected: number;
}

/** A unit at its end: its commands begin at `from`, the first of them in `database`. */
interface Gathered {
  readonly bytes: Buffer;
  readonly from: number;
  readonly database: number;
  /** MULTI and EXEC hold it together. */
  readonly isOne: boolean;
}

/** The commands of a unit that are not for all: where each begins, and who hears it. */
export class Audiences {
  /** Readers of the commands that come next. */
  present: number = AUDIENCE.ALL;
  private marks: number[] = [];

  begins(at: number): void {
    if (this.present !== AUDIENCE.ALL) this.marks.push(at, this.present);
  }

  get areAll(): boolean {
    return this.marks.length === 0;
  }

  forget(): void {
    if (this.marks.length > 0) this.marks = [];
  }

  /** The same for a unit that stands still: what is told meanwhile is for all. */
  setAside(): Audiences {
    const kept = new Audiences();
    kept.goOn(this);
    this.present = AUDIENCE.ALL;
    return kept;
  }

  goOn(kept: Audiences): void {
    this.present = kept.present;
    this.marks = [...kept.marks];
  }

  /** How many of the commands nobody hears. */
  get unheard(): number {
    return this.marks.filter((audience, i) => i % 2 === 1 && audience === AUDIENCE.NOBODY).length;
  }

  /** Gives a reader its part; `who` is its bit. */
  giveTo(reader: Reader, who: number, unit: Gathered): void {
    if (reader.sink === null) return;
    const part = this.partOf(reader, who, unit);
    if (part.length > 0) reader.sink.append(part, 0, part.length, viewOf(part));
  }

  private partOf(reader: Reader, who: number, { bytes, from, database, isOne }: Gathered): Buffer {
    const parts: Buffer[] = [];
    const stand = (there: number): void => {
      if (reader.selected !== there) parts.push(SELECT, Buffer.from(`$${String(there).length}\r\n${there}\r\n`));
      reader.selected = there;
    };
    let isOpen = !isOne;
    let mark = 0;
    let present = database;
    for (let at = from, end = at; at < bytes.length; at = end) {
      end = endOfCommand(bytes, at);
      if (bytes.compare(SELECT, 0, SELECT.length, at, at + SELECT.length) === 0) {
        present = numberAt(bytes, bytes.indexOf(CR, at + SELECT.length) + 1);
        continue;
      }
      const audience = this.marks[mark] === at ? this.marks[mark + 1]! : AUDIENCE.ALL;
      if (this.marks[mark] === at) mark += 2;
      if (audience === AUDIENCE.NOBODY) continue;
      if (!isOpen) {
        stand(present);
        parts.push(MULTI);
        isOpen = true;
      }
      if ((audience & who) === 0) continue;
      stand(present);
      parts.push(bytes.subarray(at, end));
    }
    if (isOne) parts.push(EXEC);
    return Buffer.concat(parts);
  }
}

/** The number behind the mark or the line feed at `at`. */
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

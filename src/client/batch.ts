/**
 * A batch of encoded commands for one database. It consists of units: the commands of a unit belong to one hash slot,
 * and are routed and retried together.
 *
 * HOT path (benchmark: copy).
 */
import { copyBytes, viewOf, writeDigits, writeLatin1 } from '../base/bytes.js';

/** A string is a byte string, with one character per byte. */
export type Argument = string | number | Uint8Array;

const INITIAL_BYTES = 1 << 12;
/** The most that a count or length adds to the data: a type byte, 20 digits and two CRLFs. */
const FRAME_BYTES = 32;
const SHORT_BYTES = 48;

export class Batch {
  /** For each unit: its slot, where it ends in the buffer, and how many commands it has. */
  readonly slots: number[] = [];
  readonly ends: number[] = [];
  readonly counts: number[] = [];
  size = 0;
  private buf: Buffer;
  private commands = 0;

  constructor(
    readonly database: number,
    capacity = INITIAL_BYTES,
  ) {
    this.buf = Buffer.allocUnsafe(capacity);
  }

  add(args: readonly Argument[]): this {
    this.begin(args.length);
    for (const arg of args) {
      if (typeof arg === 'object') this.bytes(arg, 0, arg.length);
      else this.text(String(arg));
    }
    return this;
  }

  /** Adds commands between MULTI and EXEC, so that a redirect cannot separate them. */
  addTransaction(commands: readonly (readonly Argument[])[]): this {
    for (const command of [['MULTI'], ...commands, ['EXEC']]) this.add(command);
    return this;
  }

  /** Starts a command. The caller must add `argc` arguments with `text` and `bytes`. */
  begin(argc: number): void {
    this.commands++;
    this.header(42, argc, 0);
  }

  text(text: string): void {
    this.header(36, text.length, text.length);
    writeLatin1(this.buf, this.size, text);
    this.endLine(this.size + text.length);
  }

  bytes(source: Uint8Array, from: number, to: number): void {
    this.header(36, to - from, to - from);
    const { buf } = this;
    let at = this.size;
    if (to - from > SHORT_BYTES) buf.set(from === 0 && to === source.length ? source : source.subarray(from, to), at);
    else for (let i = from; i < to; i++) buf[at++] = source[i] as number;
    this.endLine(this.size + to - from);
  }

  endUnit(slot: number): this {
    this.slots.push(slot);
    this.ends.push(this.size);
    this.counts.push(this.commands);
    this.commands = 0;
    return this;
  }

  /** Returns the bytes of some units, which must be in ascending order. */
  bytesOf(units: readonly number[]): Buffer {
    if (units.length === this.ends.length) return this.buf.subarray(0, this.size);
    const startOf = (unit: number): number => this.ends[unit - 1] ?? 0;
    const endOf = (unit: number): number => this.ends[unit] as number;
    const selected = Buffer.allocUnsafe(units.reduce((sum, unit) => sum + endOf(unit) - startOf(unit), 0));
    const [from, to] = [viewOf(this.buf), viewOf(selected)];
    let at = 0;
    for (const unit of units) {
      copyBytes(selected, to, at, this.buf, from, startOf(unit), endOf(unit) - startOf(unit));
      at += endOf(unit) - startOf(unit);
    }
    return selected;
  }

  private header(type: number, n: number, dataBytes: number): void {
    const needed = this.size + FRAME_BYTES + dataBytes;
    if (needed > this.buf.length) {
      const larger = Buffer.allocUnsafe(Math.max(needed, 2 * this.buf.length));
      this.buf.copy(larger, 0, 0, this.size);
      this.buf = larger;
    }
    this.buf[this.size] = type;
    this.endLine(writeDigits(this.buf, this.size + 1, n));
  }

  private endLine(at: number): void {
    this.buf[at] = 13;
    this.buf[at + 1] = 10;
    this.size = at + 2;
  }
}

export function encodeCommand(args: readonly Argument[]): Buffer {
  return new Batch(0, 256).add(args).endUnit(0).bytesOf([0]);
}

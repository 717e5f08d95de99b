/**
 * The script cache, indexed by source text and by SHA-1 digest, so that EVAL computes each digest only once.
 *
 *   EVAL source ─▶ fast keyed hash ─▶ compare the source ────────┐
 *   EVALSHA digest ─▶ first eight digits ─▶ compare the digest ──┴─▶ Script
 *
 * HOT path (benchmark: scripts). `findDigest` runs for every EVALSHA.
 */
import { viewOf } from '../base/bytes.js';
import { sha1 } from '../base/sha1.js';
import type { Chunk } from './interpreter.js';

/**
 * The `chunk` value of a script whose Lua instance was discarded. The script is compiled again when it is next called.
 */
export const NOT_COMPILED: Chunk = 0;

/** A script or a library function. */
export interface Program {
  /** The name used in errors: a script's lower-case SHA-1 digest, or a function's name. */
  readonly name: string;
  /** A bitmask of `SCRIPT_FLAG` values. */
  readonly flags: number;
  /** The registry reference to the compiled function. */
  chunk: Chunk;
}

export interface Script extends Program {
  readonly code: Buffer;
  /** Orders the scripts by their last use, for eviction. */
  lastUse?: number;
}

/** An entry in the digest index. `digest` is a DataView so that four hexadecimal digits can be compared at once. */
interface Known {
  readonly script: Script;
  readonly digest: DataView;
}

const DIGEST_CHARS = 40;
const WORD_CHARS = 4;
/** The ASCII lower-case bit in each byte of a 32-bit word. Decimal digits already have it set. */
const SMALL = 0x20202020;
const SMALL_BYTE = 0x20;
const LETTER_A = 97;
/** The estimated memory overhead per script, in bytes. */
const SCRIPT_BYTES = 200;

export class ScriptCache {
  private readonly byText = new Map<number, Script[]>();
  private readonly byDigest = new Map<number, Known[]>();
  private count = 0;
  bytes = 0;

  /** Finds a script by its source code, given as `length` bytes at `offset` in `buf`. `hash` is the source's hash. */
  findText(buf: Buffer, offset: number, length: number, hash: number): Script | null {
    for (const script of this.byText.get(hash) ?? [])
      if (script.code.length === length && script.code.compare(buf, offset, offset + length) === 0) return script;
    return null;
  }

  /** Finds a script by its digest, ignoring case. */
  findDigest(view: DataView, offset: number, length: number): Script | null {
    if (length !== DIGEST_CHARS) return null;
    const alike = this.byDigest.get(headOf(view, offset));
    if (alike === undefined) return null;
    for (const { script, digest } of alike) if (isDigest(digest, view, offset)) return script;
    return null;
  }

  add(script: Script, hash: number): void {
    put(this.byText, hash, script);
    const digest = viewOf(Buffer.from(script.name, 'latin1'));
    put(this.byDigest, headOf(digest, 0), { script, digest });
    this.count++;
    this.bytes += script.code.length + SCRIPT_BYTES;
  }

  remove(script: Script, hash: number): void {
    take(this.byText, hash, (other) => other === script);
    take(this.byDigest, headOf(viewOf(Buffer.from(script.name, 'latin1')), 0), (known) => known.script === script);
    this.count--;
    this.bytes -= script.code.length + SCRIPT_BYTES;
  }

  /** Marks every script as not compiled. Called when the Lua instance is discarded. */
  forgetChunks(): void {
    for (const scripts of this.byText.values()) for (const script of scripts) script.chunk = NOT_COMPILED;
  }

  clear(): void {
    this.byText.clear();
    this.byDigest.clear();
    this.count = this.bytes = 0;
  }

  get sources(): Buffer[] {
    return [...this.byText.values()].flat().map(({ code }) => code);
  }

  get size(): number {
    return this.count;
  }
}

export function digestOf(code: Uint8Array): string {
  return sha1(code).toString('hex');
}

function put<T>(map: Map<number, T[]>, key: number, found: T): void {
  const same = map.get(key);
  if (same === undefined) map.set(key, [found]);
  else same.push(found);
}

function take<T>(map: Map<number, T[]>, key: number, isTaken: (item: T) => boolean): void {
  const rest = map.get(key)?.filter((item) => !isTaken(item)) ?? [];
  if (rest.length === 0) map.delete(key);
  else map.set(key, rest);
}

/** Computes a case-insensitive hash of the first eight hexadecimal digits of a digest. */
function headOf(view: DataView, offset: number): number {
  return Math.imul(view.getInt32(offset) | SMALL, 31) ^ (view.getInt32(offset + WORD_CHARS) | SMALL);
}

function isDigest(digest: DataView, view: DataView, offset: number): boolean {
  for (let i = 0; i < DIGEST_CHARS; i += WORD_CHARS)
    if (digest.getInt32(i) !== view.getInt32(offset + i) && !equalsIgnoringCase(digest, view, offset, i)) return false;
  return true;
}

/** Compares four digits of a digest, ignoring the case of letters. */
function equalsIgnoringCase(digest: DataView, view: DataView, offset: number, from: number): boolean {
  for (let i = from; i < from + WORD_CHARS; i++) {
    const digit = digest.getUint8(i);
    const given = view.getUint8(offset + i);
    if (given !== digit && (digit < LETTER_A || (given | SMALL_BYTE) !== digit)) return false;
  }
  return true;
}

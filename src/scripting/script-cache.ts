/**
 * The scripts that this server knows, found by their text or by their digest, without hashing a text twice with SHA-1.
 *
 *   EVAL text ─▶ a quick keyed hash ─▶ the same text? ───┐
 *   EVALSHA digest ─▶ its first digits ─▶ the same one? ─┴─▶ Script
 *
 * HOT: `findDigest`. bench: scripts
 */
import { viewOf } from '../base/bytes.js';
import { sha1 } from '../base/sha1.js';
import type { Chunk } from './interpreter.js';

/** The chunk of a script whose Lua was discarded. The script is compiled again when it is next called. */
export const NOT_COMPILED: Chunk = 0;

/** A program that can be run: a script, or a function of a library. */
export interface Program {
  /** The name in errors: the digest of a script, 40 hexadecimal digits in lower case, or a function's own name. */
  readonly name: string;
  /** Bits of SCRIPT_FLAG. */
  readonly flags: number;
  /** Lua's reference to its function. */
  chunk: Chunk;
}

export interface Script extends Program {
  readonly code: Buffer;
}

/** A script as it is found by its digest, whose digits are compared four at a time. */
interface Known {
  readonly script: Script;
  readonly digest: DataView;
}

const DIGEST_CHARS = 40;
const WORD_CHARS = 4;
/** The bit that makes a capital small, in each byte of a word. Digits have it. */
const SMALL = 0x20202020;
const SMALL_BYTE = 0x20;
const LETTER_A = 97;
/** Bytes that a script takes beside its text. */
const SCRIPT_BYTES = 200;

export class ScriptCache {
  private readonly byText = new Map<number, Script[]>();
  private readonly byDigest = new Map<number, Known[]>();
  private count = 0;
  bytes = 0;

  /** Finds a script by its text, the `length` bytes from `offset` on, whose hash is `hash`. */
  findText(buf: Buffer, offset: number, length: number, hash: number): Script | null {
    for (const script of this.byText.get(hash) ?? [])
      if (script.code.length === length && script.code.compare(buf, offset, offset + length) === 0) return script;
    return null;
  }

  /** Finds a script by its digest, whose digits may be capitals. */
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

  /** Called when the Lua that compiled the scripts is discarded. */
  forgetChunks(): void {
    for (const scripts of this.byText.values()) for (const script of scripts) script.chunk = NOT_COMPILED;
  }

  clear(): void {
    this.byText.clear();
    this.byDigest.clear();
    this.count = this.bytes = 0;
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

/** A number of the first eight digits, the same for capitals. */
function headOf(view: DataView, offset: number): number {
  return Math.imul(view.getInt32(offset) | SMALL, 31) ^ (view.getInt32(offset + WORD_CHARS) | SMALL);
}

function isDigest(digest: DataView, view: DataView, offset: number): boolean {
  for (let i = 0; i < DIGEST_CHARS; i += WORD_CHARS)
    if (digest.getInt32(i) !== view.getInt32(offset + i) && !isInCapitals(digest, view, offset, i)) return false;
  return true;
}

/** Compares four digits one by one. A digit of the digest that is a letter may be a capital in the request. */
function isInCapitals(digest: DataView, view: DataView, offset: number, from: number): boolean {
  for (let i = from; i < from + WORD_CHARS; i++) {
    const digit = digest.getUint8(i);
    const given = view.getUint8(offset + i);
    if (given !== digit && (digit < LETTER_A || (given | SMALL_BYTE) !== digit)) return false;
  }
  return true;
}

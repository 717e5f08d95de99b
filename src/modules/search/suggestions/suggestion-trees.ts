/**
 * The value type of FT.SUGADD: a treap in the arena, ordered by lower-case text so that a prefix is a range.
 *
 *   record   │ type │ root │ count │ - │ bytes f64 │
 *   node     │ score f32 │ best f32 │ left │ right │ priority │ payload │ payload length │ characters │ fewest │
 *            │ key length │ key: lower-case text, NUL, text │
 *
 * `best` and `fewest` are the highest score and the lowest number of characters in the subtree, with which a search
 * skips it. The priority is a keyed hash, so a client cannot make the tree deep. All strings are byte strings.
 */
import { latin1Of } from '../../../base/bytes.js';
import type { Engine } from '../../../keyspace/engine.js';
import { SEG_MASK, SEG_SHIFT } from '../../../keyspace/entry.js';
import {
  FIELD,
  type ModuleInput,
  type ModuleLoader,
  type ModuleOutput,
  type ModuleSaver,
  type ModuleType,
} from '../../../keyspace/types/modules/module-type.js';
import { getWord, setWord } from '../index/blocks.js';

export const ROOT = 1;
export const COUNT = 2;
const BYTES_F64 = 2;

export const SCORE = 0;
export const BEST = 1;
export const LEFT = 2;
export const RIGHT = 3;
const PRIORITY = 4;
const PAYLOAD = 5;
const PAYLOAD_LENGTH = 6;
export const CHARACTERS = 7;
export const FEWEST = 8;
const KEY_LENGTH = 9;
const KEY_AT = 40;

export const MAX_CHARACTERS = 255;
const MAX_TEXT_BYTES = 4 * MAX_CHARACTERS;

const offsetOf = (block: number): number => (block & SEG_MASK) << 3;

/**
 * Splits UTF-8 into characters, each replaced by the first of its Unicode case folding: σ for ς, and s for ß. NUL is
 * replaced too, because it ends this part of a key.
 */
export function foldedCharacters(text: string): string[] {
  const isAscii = Buffer.byteLength(text) === text.length;
  if (isAscii && !text.includes('\0')) return text.toLowerCase().split('');
  return Array.from(Buffer.from(text, 'latin1').toString(), (character) => {
    if (character < '\x80') return character === '\0' ? '\x01' : character.toLowerCase();
    const folded = character === 'ı' ? character : character.toLowerCase().toUpperCase().toLowerCase();
    return Buffer.from([...folded][0]).toString('latin1');
  });
}

export function isTooLong(text: string): boolean {
  return (
    text.length > MAX_CHARACTERS && (text.length > MAX_TEXT_BYTES || foldedCharacters(text).length > MAX_CHARACTERS)
  );
}

const keyOf = (text: string, folded: readonly string[]): string => `${folded.join('')}\0${text}`;

export class SuggestionTrees implements ModuleType {
  constructor(private readonly engine: Pick<Engine, 'arena' | 'hasher'>) {}

  word(block: number, field: number): number {
    return getWord(this.engine.arena, block, field);
  }

  private set(block: number, field: number, value: number): void {
    setWord(this.engine.arena, block, field, value);
  }

  float(node: number, field: number): number {
    return this.viewOf(node).getFloat32(offsetOf(node) + field * 4);
  }

  private viewOf(block: number): DataView {
    return this.engine.arena.view[block >>> SEG_SHIFT];
  }

  private bytesOf(block: number): Uint8Array {
    return this.engine.arena.u8[block >>> SEG_SHIFT];
  }

  key(node: number): string {
    return latin1Of(this.bytesOf(node), offsetOf(node) + KEY_AT, this.word(node, KEY_LENGTH));
  }

  text(node: number): string {
    const key = this.key(node);
    return key.slice(key.indexOf('\0') + 1);
  }

  payload(node: number): Uint8Array | null {
    const block = this.word(node, PAYLOAD);
    return block === 0
      ? null
      : this.bytesOf(block).subarray(offsetOf(block), offsetOf(block) + this.word(node, PAYLOAD_LENGTH));
  }

  /** Returns 0 if the node's key starts with the prefix, and otherwise whether it is less or greater. */
  comparePrefix(node: number, prefix: string): number {
    const bytes = this.bytesOf(node);
    const at = offsetOf(node) + KEY_AT;
    const length = Math.min(this.word(node, KEY_LENGTH), prefix.length);
    for (let i = 0; i < length; i++)
      if (bytes[at + i] !== prefix.charCodeAt(i)) return bytes[at + i] - prefix.charCodeAt(i);
    return length - prefix.length;
  }

  private compare(node: number, key: string): number {
    return this.comparePrefix(node, key) || this.word(node, KEY_LENGTH) - key.length;
  }

  /** The first node whose key is not less than `key`, or 0. */
  seek(r: number, key: string): number {
    let found = 0;
    for (let node = this.word(r, ROOT); node !== 0; ) {
      const isBefore = this.comparePrefix(node, key) < 0;
      if (!isBefore) found = node;
      node = this.word(node, isBefore ? RIGHT : LEFT);
    }
    return found;
  }

  find(r: number, text: string): number {
    return this.findKey(r, keyOf(text, foldedCharacters(text)));
  }

  private findKey(r: number, key: string): number {
    const node = this.seek(r, key);
    return node !== 0 && this.compare(node, key) === 0 ? node : 0;
  }

  /** Adds a suggestion or changes its score. An empty payload keeps the present one. */
  put(r: number, text: string, score: number, payload: Uint8Array): void {
    const folded = foldedCharacters(text);
    const key = keyOf(text, folded);
    this.engine.arena.claim(payload.length);
    const node = this.findKey(r, key) || this.createNode(r, key, folded.length);
    this.viewOf(node).setFloat32(offsetOf(node) + SCORE * 4, score);
    this.set(r, ROOT, this.insert(this.word(r, ROOT), node, key));
    if (payload.length === 0) return;
    const block = this.allocate(r, payload.length);
    this.bytesOf(block).set(payload, offsetOf(block));
    this.release(r, this.word(node, PAYLOAD));
    this.set(node, PAYLOAD, block);
    this.set(node, PAYLOAD_LENGTH, payload.length);
  }

  private createNode(r: number, key: string, characters: number): number {
    const node = this.allocate(r, KEY_AT + key.length);
    const bytes = this.bytesOf(node);
    const at = offsetOf(node) + KEY_AT;
    bytes.fill(0, offsetOf(node), at);
    for (let i = 0; i < key.length; i++) bytes[at + i] = key.charCodeAt(i);
    this.set(node, PRIORITY, this.engine.hasher.hash(bytes, this.viewOf(node), at, key.length));
    this.set(node, CHARACTERS, characters);
    this.set(node, KEY_LENGTH, key.length);
    this.set(r, COUNT, this.word(r, COUNT) + 1);
    return node;
  }

  /** Links the node unless the tree has it, and updates the summaries above it. Returns the new top. */
  private insert(top: number, node: number, key: string): number {
    if (top === 0 || top === node) return this.summarize(node);
    const side = this.compare(top, key) > 0 ? LEFT : RIGHT;
    const child = this.insert(this.word(top, side), node, key);
    if (this.word(child, PRIORITY) <= this.word(top, PRIORITY)) return this.attach(top, side, child);
    const other = LEFT + RIGHT - side;
    return this.attach(child, other, this.attach(top, side, this.word(child, other)));
  }

  remove(r: number, node: number): void {
    this.set(r, ROOT, this.unlink(this.word(r, ROOT), node, this.key(node)));
    this.freeNode(r, node);
  }

  private unlink(top: number, node: number, key: string): number {
    if (top === node) return this.join(this.word(node, LEFT), this.word(node, RIGHT));
    const side = this.compare(top, key) > 0 ? LEFT : RIGHT;
    return this.attach(top, side, this.unlink(this.word(top, side), node, key));
  }

  private join(left: number, right: number): number {
    if (left === 0 || right === 0) return left || right;
    return this.word(left, PRIORITY) > this.word(right, PRIORITY)
      ? this.attach(left, RIGHT, this.join(this.word(left, RIGHT), right))
      : this.attach(right, LEFT, this.join(left, this.word(right, LEFT)));
  }

  private attach(parent: number, side: number, child: number): number {
    this.set(parent, side, child);
    return this.summarize(parent);
  }

  private summarize(node: number): number {
    let best = this.float(node, SCORE);
    let fewest = this.word(node, CHARACTERS);
    for (let side = LEFT; side <= RIGHT; side++) {
      const child = this.word(node, side);
      if (child === 0) continue;
      best = Math.max(best, this.float(child, BEST));
      fewest = Math.min(fewest, this.word(child, FEWEST));
    }
    this.viewOf(node).setFloat32(offsetOf(node) + BEST * 4, best);
    this.set(node, FEWEST, fewest);
    return node;
  }

  private allocate(r: number, bytes: number): number {
    const { arena } = this.engine;
    const block = arena.alloc(bytes);
    arena.f64[r >>> SEG_SHIFT][(r & SEG_MASK) + BYTES_F64] += arena.capacity(block);
    return block;
  }

  private release(r: number, block: number): void {
    const { arena } = this.engine;
    if (block === 0) return;
    arena.f64[r >>> SEG_SHIFT][(r & SEG_MASK) + BYTES_F64] -= arena.capacity(block);
    arena.free(block);
  }

  private freeNode(r: number, node: number): void {
    this.release(r, this.word(node, PAYLOAD));
    this.release(r, node);
    this.set(r, COUNT, this.word(r, COUNT) - 1);
  }

  memory(r: number): number {
    return this.engine.arena.f64[r >>> SEG_SHIFT][(r & SEG_MASK) + BYTES_F64];
  }

  freeEffort(r: number): number {
    return this.word(r, COUNT);
  }

  /** Rotates the tree into a list on the way, so that no position has to be kept between calls. */
  freeSome(r: number, budget: number): boolean {
    for (let top = this.word(r, ROOT); top !== 0; top = this.word(r, ROOT)) {
      if (budget-- <= 0) return false;
      const left = this.word(top, LEFT);
      this.set(r, ROOT, left || this.word(top, RIGHT));
      if (left === 0) this.freeNode(r, top);
      else {
        this.set(top, LEFT, this.word(left, RIGHT));
        this.set(left, RIGHT, top);
      }
    }
    return true;
  }

  /** The count, then each text, score and payload. Both strings end in NUL. */
  *save(r: number, out: ModuleOutput): ModuleSaver {
    const above: number[] = [];
    const nul = new Uint8Array(1);
    out.unsigned(this.word(r, COUNT));
    for (let node = this.word(r, ROOT); node !== 0 || above.length > 0; node = this.word(node, RIGHT)) {
      for (; node !== 0; node = this.word(node, LEFT)) above.push(node);
      node = above.pop() as number;
      const payload = this.payload(node);
      out.string(Buffer.from(`${this.text(node)}\0`, 'latin1'));
      out.double(this.float(node, SCORE));
      out.pieces(payload === null ? [nul] : [payload, nul]);
      yield;
    }
  }

  *load(r: number, input: ModuleInput): ModuleLoader {
    const { bytes } = input;
    yield FIELD.UNSIGNED;
    for (let left = input.number; left > 0; left--) {
      yield FIELD.STRING;
      if (bytes.len < 2 || bytes.len > MAX_TEXT_BYTES + 1) return false;
      const text = latin1Of(bytes.u8, bytes.off, bytes.len - 1);
      yield FIELD.DOUBLE;
      const score = input.number;
      yield FIELD.STRING;
      if (Number.isNaN(score) || bytes.len === 0) return false;
      this.put(r, text, score, bytes.u8.subarray(bytes.off, bytes.off + bytes.len - 1));
    }
    return true;
  }
}

/**
 * Keeps recently parsed paths, because applications use the same few paths over and over. The cache is direct-mapped: a
 * path replaces the one with the same hash.
 *
 * HOT path (benchmark: modules). A hit allocates nothing.
 */
import type { Slice } from '../../../base/slice.js';
import { NOT_UTF8 } from './parser.js';
import type { Path } from './path.js';
import { invalidPath, MAX_PATH_BYTES, parsePath } from './path-parser.js';
import { isUtf8 } from './utf8.js';

const ENTRY_BITS = 9;
const MAX_CACHED_BYTES = 128;

export class PathCache {
  /** The path of a command that is given none. */
  readonly root = parsePath('.');
  private readonly paths = new Array<Path>(1 << ENTRY_BITS).fill(this.root);

  get(text: Slice): Path {
    const { u8, off, len } = text;
    if (len > MAX_CACHED_BYTES) return parse(text);
    let hash = len;
    for (let i = 0; i < len; i++) hash = Math.imul(hash ^ u8[off + i], 0x9e3779b1);
    const entry = hash >>> (32 - ENTRY_BITS);
    if (hasText(this.paths[entry], text)) return this.paths[entry];
    const path = parse(text);
    if (path.error === null) this.paths[entry] = path;
    return path;
  }
}

function hasText({ text }: Path, { u8, off, len }: Slice): boolean {
  if (text.length !== len) return false;
  for (let i = 0; i < len; i++) if (text.charCodeAt(i) !== u8[off + i]) return false;
  return true;
}

function parse(text: Slice): Path {
  if (text.len > MAX_PATH_BYTES) return invalidPath(`ERR the path is longer than ${MAX_PATH_BYTES} bytes`);
  return isUtf8(text.u8, text.off, text.off + text.len) ? parsePath(text.toString()) : invalidPath(NOT_UTF8);
}

/**
 * Overwrites a file in place, as Redis does with nodes.conf, which preserves links, bind mounts and locks.
 *
 *    pad with newlines to the longer of the two lengths ─▶ write ─▶ truncate
 *
 * The padding ensures that no partial old line follows the new text, even after a crash. It also detects a full disk
 * before any content changes.
 */
import { closeSync, constants, fstatSync, ftruncateSync, openSync, writeSync } from 'node:fs';
import type { AppendFile } from '../base/host.js';
import { asFileError } from './file-error.js';
import { RealLogFile } from './log-file.js';

const LINE_END = 0x0a;

export function overwriteInPlace(path: string, bytes: Uint8Array): AppendFile {
  let file = -1;
  try {
    file = openSync(path, constants.O_RDWR | constants.O_CREAT, 0o644);
    writeOver(file, bytes);
    return new RealLogFile(file);
  } catch (error) {
    if (file >= 0) closeSync(file);
    throw asFileError(error);
  }
}

function writeOver(file: number, bytes: Uint8Array): void {
  const { size } = fstatSync(file);
  const surplus = size - bytes.length;
  if (surplus < 0) grow(file, size, -surplus);
  writeAt(file, surplus > 0 ? Buffer.concat([bytes, lineEnds(surplus)]) : bytes, 0);
  if (surplus > 0) ftruncateSync(file, bytes.length);
}

function grow(file: number, size: number, by: number): void {
  try {
    writeAt(file, lineEnds(by), size);
  } catch (error) {
    ftruncateSync(file, size);
    throw error;
  }
}

function lineEnds(count: number): Uint8Array {
  return new Uint8Array(count).fill(LINE_END);
}

function writeAt(file: number, bytes: Uint8Array, position: number): void {
  for (let at = 0; at < bytes.length; ) at += writeSync(file, bytes, at, bytes.length - at, position + at);
}

/**
 * The files of `dist/` that a server reads on first use. By then, `npm ci`, an upgrade or a renamed project may have
 * removed or replaced them. A server therefore opens them when it starts, which costs no memory.
 */
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';
import { ALL_MODULE_NAMES } from '../base/modules.js';

// An embedded server runs inside tests, which may spy on these functions later.
const { closeSync, existsSync, fstatSync, openSync, readFileSync, readSync } = fs;

/** The descriptor or the content of each file, while any server holds them. */
const held = new Map<string, number | Buffer>();
const holders = new WeakSet<object>();
let holderCount = 0;

const distDirectory = (): string => fileURLToPath(new URL('.', import.meta.url));

/** Does nothing on Windows, where open files would make an upgrade fail. */
export function holdDistFiles(holder: object): void {
  if (holders.has(holder)) return;
  holders.add(holder);
  if (holderCount++ > 0 || process.platform === 'win32') return;
  const dir = distDirectory();
  const modules = ALL_MODULE_NAMES.map((name) => `modules/${name}.cjs`);
  for (const name of ['lua51.wasm', 're2js.cjs', 'snowball.wasm', ...modules])
    if (existsSync(dir + name)) held.set(name, openSync(dir + name, 'r'));
}

export function releaseDistFiles(holder: object): void {
  if (!holders.delete(holder) || --holderCount > 0) return;
  for (const file of held.values()) if (typeof file === 'number') closeSync(file);
  held.clear();
}

/** Trades the descriptors for 2 MB of memory, in a process that may need all of its descriptors for clients. */
export function bufferDistFiles(): void {
  for (const [name, file] of held) {
    if (typeof file !== 'number') continue;
    held.set(name, readFromStart(file));
    closeSync(file);
  }
}

/** False when sextet runs from source. */
export function hasDistFile(name: string): boolean {
  return held.has(name) || existsSync(distDirectory() + name);
}

export function readDistFile(name: string): Buffer {
  const file = held.get(name) ?? readFileSync(distDirectory() + name);
  return typeof file === 'number' ? readFromStart(file) : file;
}

/** `readFileSync` would continue at the end of the previous read. */
function readFromStart(descriptor: number): Buffer {
  const bytes = Buffer.allocUnsafeSlow(fstatSync(descriptor).size);
  for (let length = 0; ; ) {
    const count = readSync(descriptor, bytes, length, bytes.length - length, length);
    length += count;
    if (count === 0 || length === bytes.length) return bytes.subarray(0, length);
  }
}

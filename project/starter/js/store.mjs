/** A Map of keys that survives a kill (stage 10). It appends each change to a file, and replays it at the start. */
import { appendFileSync, mkdirSync, readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';

/** @extends {Map<string, string>} */
export class Store extends Map {
  #path;

  /** @param {string} dir */
  constructor(dir) {
    super();
    mkdirSync(dir, { recursive: true });
    this.#path = join(dir, 'keys.jsonl');
    const bytes = readFileSync(this.#path, { flag: 'a+' });
    // A kill can cut the last line short. That write was never acknowledged.
    truncateSync(this.#path, bytes.lastIndexOf('\n') + 1);
    for (const line of bytes.toString().split('\n').slice(0, -1)) {
      const [key, value] = JSON.parse(line);
      if (value === null) super.delete(key);
      else super.set(key, value);
    }
  }

  /** @type {(key: string, value: string) => this} */
  set(key, value) {
    this.#append(key, value);
    return super.set(key, value);
  }

  /** @param {string} key */
  delete(key) {
    this.#append(key, null);
    return super.delete(key);
  }

  clear() {
    truncateSync(this.#path);
    super.clear();
  }

  /** @type {(key: string, value: string | null) => void} */
  #append(key, value) {
    appendFileSync(this.#path, `${JSON.stringify([key, value])}\n`);
  }
}

/** Measures the gzipped files of `dist/lab/`. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

const ASSETS = join(import.meta.dirname, '..', 'dist', 'lab', 'assets');

/** The parts that are downloaded on first use, and the names of their files. */
const ON_DEMAND = {
  sentinel: /^sentinel-/,
  proxy: /^proxy-/,
  docs: /^command-docs-/,
  lua: /^lua-|\.wasm$/,
  grader: /^grader-/,
  editor: /^code-editor-/,
  rules: /^rule-sources-/,
  live: /^live-backend-/,
};

/** Returns the bytes that every visit downloads, and the bytes of each part that is loaded on demand. */
export function labSizes() {
  const sizes = { initial: 0, onDemand: Object.fromEntries(Object.keys(ON_DEMAND).map((part) => [part, 0])) };
  for (const name of readdirSync(ASSETS)) {
    const { length } = gzipSync(readFileSync(join(ASSETS, name)));
    const part = Object.keys(ON_DEMAND).find((key) => ON_DEMAND[key].test(name));
    if (part === undefined) sizes.initial += length;
    else sizes.onDemand[part] += length;
  }
  return sizes;
}

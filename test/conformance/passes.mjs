/**
 * Remembers the units of the official suites that have passed, for `--resume`. A pass is a file whose name is the hash
 * of everything that can affect it: the built server, the runner with its imports and options, the version of Node.js,
 * and that unit's entries in the lists. Any other change, such as one to the manual, keeps the pass.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { PROJECT } from '../support/programs.mjs';
import { unitOf } from './baseline.mjs';

const PASSES = join(PROJECT, '.cache', 'passed-units');
/** The files of dist/ that no server loads. */
const NOT_LOADED = /^lab\b|^cli\.cjs$|^LICENSES|^sbom|\.d\.cts$/;

function withImports(path, found = new Set()) {
  if (found.has(path)) return found;
  found.add(path);
  for (const [, name] of readFileSync(path, 'utf8').matchAll(/(?:from |import |import\()'(\.[^']*\.mjs)'/g))
    withImports(join(dirname(path), name), found);
  return found;
}

function hashFiles() {
  const built = ['bin', 'dist'].flatMap((dir) =>
    readdirSync(join(PROJECT, dir), { recursive: true })
      .filter((name) => !NOT_LOADED.test(name))
      .map((name) => join(PROJECT, dir, name)),
  );
  const hash = createHash('sha256');
  for (const path of [...built.sort(), ...withImports(process.argv[1])])
    if (statSync(path).isFile()) hash.update(`\0${relative(PROJECT, path)}\0`).update(readFileSync(path));
  return hash.digest('hex');
}

function entriesOf(unit, list) {
  if (list instanceof Map) return [...list].filter(([key]) => unitOf(key) === unit);
  return Array.isArray(list) ? list.filter((entry) => entry.unit === unit) : list;
}

/** The options that only select and schedule units are not part of the hash. */
export function openPasses({ jobs, shard, unit, except, ...options }, lists) {
  const files = hashFiles();
  const variables = Object.entries(process.env).filter(([name]) => /^SEXTET_(?!PART$|SKIP_BUILD$)/.test(name));
  const settings = [files, process.version, Object.entries(options).sort(), variables.sort()];
  const pathOf = (unit) => {
    const text = JSON.stringify([settings, unit, Object.values(lists).map((list) => entriesOf(unit, list))]);
    return join(PASSES, createHash('sha256').update(text).digest('hex'));
  };
  mkdirSync(PASSES, { recursive: true });
  return {
    /** Returns the result of an earlier pass, or null. */
    find: (unit) => (existsSync(pathOf(unit)) ? JSON.parse(readFileSync(pathOf(unit), 'utf8')) : null),
    add(result) {
      if (hashFiles() !== files) throw new Error(`The server or the runner changed during ${result.unit}. Run again.`);
      const path = pathOf(result.unit);
      writeFileSync(`${path}.${process.pid}`, JSON.stringify(result), { flush: true });
      renameSync(`${path}.${process.pid}`, path);
    },
  };
}

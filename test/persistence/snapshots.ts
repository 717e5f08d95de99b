/** Checks of a finished snapshot. */
import { expect } from 'vitest';
import { RdbLoader } from '../../src/persistence/rdb-reader.js';
import { CommandRunner } from '../support/command-runner.js';
import { type Content, contentOf } from './content.js';

export const DATABASES = 3;

export function loadedFrom(file: readonly Uint8Array[]): Content {
  const { engine } = new CommandRunner(DATABASES);
  const loader = new RdbLoader(engine, { checksum: true, now: engine.now, isPrimary: false });
  const fed = file.map((bytes) => loader.feed(bytes));
  expect(fed.at(-1)).toEqual({ kind: 'done', rest: 0 });
  return contentOf(engine);
}

/** Returns the arena bytes still in use after all keys have been deleted, which indicates a leak. */
export function leakedBytes({ engine }: CommandRunner): number {
  engine.openTempDatabases(); // keeps the flush from releasing the whole arena
  engine.flushAll();
  engine.dropTempDatabases();
  while (engine.lazyFree.work(() => false));
  return engine.arena.used;
}

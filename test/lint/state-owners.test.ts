/** The cluster core's state for special cases is changed by one file, whose header says when. */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';

const CORE = join(import.meta.dirname, '../../src/gossip');
const FILES = readdirSync(CORE, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.ts'));

test.each([
  ['imported', 'recent-imports.ts'],
  ['heldUpdates', 'recent-imports.ts'],
  ['undeletedSlots', 'lost-slots.ts'],
  ['unclaimedImports', 'lost-slots.ts'],
])('%s is changed only by %s', (field, owner) => {
  const change = new RegExp(`\\b${field}\\.(add|set|delete|clear)\\(`);
  const writers = FILES.filter((path) => change.test(readFileSync(join(CORE, path), 'utf8')));
  expect(writers.map((path) => basename(path))).toEqual([owner]);
});

/** The loader reads bundles as Latin-1. esbuild escapes other characters in strings, but not in regular expressions. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const DIST = join(import.meta.dirname, '..', '..', '..', 'dist');

test('the code of the bundles is ASCII', () => {
  const bundles = readdirSync(DIST, { recursive: true }).filter((name) => /(?<!re2js)\.cjs$/.test(name));
  expect(bundles).toContain('server.cjs');
  const lines = bundles.flatMap((name) => readFileSync(join(DIST, name), 'latin1').split('\n'));
  expect(lines.filter((line) => /[\x80-\xff]/.test(line) && !/^\s*(\/\/|\/?\*)/.test(line))).toEqual([]);
});

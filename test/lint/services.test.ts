/** The managed services live in one table. */
import { expect, test } from 'vitest';
import { readDirectory, readSource, type SourceFile } from './source.js';

const NAMES = /elasticache|serverless|amazon|\baws\b/i;

function naming(files: readonly SourceFile[]): string[] {
  return files.filter(({ text }) => NAMES.test(text)).map(({ path }) => path);
}

test('the commands, the node and the scripts do not name a service', () => {
  expect(naming([readSource('src/node/a.ts', "const a = name === 'elasticache';")])).toHaveLength(1);
  expect(naming(['commands', 'node', 'scripting'].flatMap((name) => readDirectory(`src/${name}`, '.ts')))).toEqual([]);
});

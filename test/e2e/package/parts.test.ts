import { compileFunction } from 'node:vm';
import { expect, test } from 'vitest';
import { splitIntoParts } from '../../../scripts/build-parts.mjs';

const BUNDLE = `
// src/counter.ts
var count = 0;
function increment() { count++; }
function current() { return count; }
// src/table.ts
var TABLE = [];
for (let i = 0; i < 2; i++) TABLE.push(i);
// src/feature.ts
var Feature = class { table = TABLE; };
function run(n) { increment(); return n + 1; }
function text() {
  return \`a
  // b
\`;
}
// src/main.ts
module.exports = { run, current, create: () => new Feature(), text: () => ({ text }).text() };`;

test('a split bundle behaves like the whole one, and loads a part on its first use', () => {
  const parts = splitIntoParts(BUNDLE, { feature: ['feature.ts'] });
  const module = { exports: {} as Record<string, (...args: number[]) => unknown> };
  const loaded: Record<string, unknown> = {};
  const load = (name: string): unknown =>
    (loaded[name] ??= compileFunction(parts.get(name)!, ['module', 'bundleLoader'])(module, { load }));
  load('core');
  expect(Object.keys(loaded)).toEqual(['core']);
  expect(parts.get('core')).not.toContain('TABLE');
  const { run, current, create, text } = module.exports;
  expect([run(1), current(), create(), text()]).toEqual([2, 1, { table: [0, 1] }, 'a\n  // b\n']);
});

test('an entry that matches no code fails the build', () => {
  expect(() => splitIntoParts(BUNDLE, { feature: ['moved.ts'] })).toThrow('no code in src/moved.ts');
});

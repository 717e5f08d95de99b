import { transformSync } from 'esbuild';
import { expect, test } from 'vitest';
import { requireAscii } from '../../../scripts/build-ascii.mjs';

const build = (source: string): string => requireAscii('cli', transformSync(source, { charset: 'ascii' }).code);

test.each(['use(/µs/)', 'use(String.raw`µs`)'])('the build refuses %s, which Latin-1 would change', (source) => {
  expect(() => build(source)).toThrow(source);
});

test('the build accepts any character in strings and comments', () => {
  expect(build('use({\n// µs\nunit: "µs" })')).toContain('\\xB5s');
});

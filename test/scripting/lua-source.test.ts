/**
 * The patches in src/scripting/wasm work only for one exact Lua binary, so that binary must never change by accident.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';

const path = createRequire(import.meta.url).resolve('wasmoon-lua5.1/dist/liblua5.1.wasm');

test('the Lua binary has the SHA-256 digest that the patches were written for', () => {
  const digest = createHash('sha256').update(readFileSync(path)).digest('hex');
  expect(digest).toBe('cba969b97e8a319eba8996b5df488aed5cdd22a56f2de53b42598e474014e610');
});

/**
 * The patches in src/scripting/wasm work only for one exact Lua binary, so that binary must never change by accident.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { expect, test, vi } from 'vitest';
import { Lua } from '../../src/scripting/lua.js';
import { buildLuaBinary } from '../../src/scripting/wasm/precompile.js';
import { TestNode } from '../support/test-node.js';

const path = createRequire(import.meta.url).resolve('wasmoon-lua5.1/dist/liblua5.1.wasm');

test('the Lua binary has the SHA-256 digest that the patches were written for', () => {
  const digest = createHash('sha256').update(readFileSync(path)).digest('hex');
  expect(digest).toBe('cba969b97e8a319eba8996b5df488aed5cdd22a56f2de53b42598e474014e610');
});

test("the built binary has the sandbox's bytecode, which behaves like its source", () => {
  const [built, fromSource] = [new TestNode(), new TestNode()];
  const module = new WebAssembly.Module(buildLuaBinary(readFileSync(path)));
  Object.assign(built.host, { luaModule: () => module });
  const replies = (server: TestNode): string[] =>
    ['x = 1', 'return y', 'return load()', 'local t = {} for name in pairs(_G) do t[#t + 1] = name end return t'].map(
      (script) => server.connect().run('EVAL', script, '0'),
    );
  const expected = replies(fromSource);
  const load = vi.spyOn(Lua.prototype, 'load');
  expect(replies(built)).toEqual(expected);
  expect(Buffer.from(load.mock.calls[0]![0]).toString('latin1', 0, 4)).toBe('\x1bLua');
  load.mockRestore();
});

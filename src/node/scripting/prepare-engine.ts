/**
 * Creates a Lua engine in short steps, and runs sample scripts in it. V8 compiles each function of Lua and of its
 * libraries at the first call, so the samples spare a client's first script most of that work.
 */
import type { Lua } from '../../scripting/lua.js';
import type { Node } from '../node.js';
import { createLua, type Engine } from './engine.js';

/**
 * They must leave no trace, so they use no commands, no random numbers and no settings of cjson. They are short because
 * V8 optimizes Lua's lexer after a few hundred tokens, which takes 4 MB.
 */
const SAMPLES = [
  `local n = tonumber('1') if n > 0 then return 'a' .. n + 1 end`,
  'return cjson.decode(cjson.encode({ a = 1 }))',
  'return cmsgpack.unpack(cmsgpack.pack({ 1 }))',
];
const SAMPLE_NAME = '=sample';

/**
 * Yields between steps of a few milliseconds. `complete` builds the engine around a Lua instance. Returns null if Lua
 * cannot be started; the first script then tries again and reports the reason.
 */
export function* prepareEngine<E extends Engine>(
  node: Node,
  complete: (lua: Lua) => E | string,
): Generator<void, E | null> {
  let lua: Lua;
  try {
    yield; // loading this file was a step
    node.host.luaModule();
    yield;
    lua = createLua(node);
  } catch {
    return null;
  }
  yield;
  const engine = complete(lua);
  if (typeof engine === 'string') return null;
  for (const source of SAMPLES) {
    yield;
    runSample(engine, source, node.host.monotonicMs());
  }
  return engine;
}

function runSample({ interpreter }: Engine, source: string, nowMs: number): void {
  const chunk = interpreter.compile(Buffer.from(source), SAMPLE_NAME);
  if (typeof chunk === 'string') throw new Error(chunk);
  interpreter.begin(chunk, nowMs, () => {});
  const result = interpreter.resume(Number.POSITIVE_INFINITY, 0);
  if (result.kind === 'failed') throw new Error(result.error.text);
  interpreter.drop(); // a debugger needs a new thread for its line hook
  interpreter.forget(chunk);
}

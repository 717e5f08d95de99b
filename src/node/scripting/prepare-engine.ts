/**
 * Creates a Lua engine in short steps, and runs sample scripts in it. V8 compiles each function of Lua and of its
 * libraries at the first call, so the samples spare a client's first script most of that work.
 */
import type { Node } from '../node.js';
import type { Engine, Steps } from './engine.js';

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

/** Returns null if Lua cannot be started. The first script then tries again and reports the reason. */
export function* prepareEngine<E extends Engine>(node: Node, creation: Steps<E | string>): Steps<E | null> {
  yield; // loading this file was a step
  const engine = yield* creation;
  if (typeof engine === 'string') return null;
  const { interpreter } = engine;
  for (const source of SAMPLES) {
    yield;
    // A sample fails only if the system is out of memory.
    const chunk = interpreter.compile(Buffer.from(source), SAMPLE_NAME);
    if (typeof chunk === 'string') return null;
    yield;
    if (interpreter.begin(chunk, node.host.monotonicMs(), () => {}) !== null) return null;
    if (interpreter.resume(Number.POSITIVE_INFINITY, 0).kind !== 'finished') return null;
    interpreter.drop(); // a debugger needs a new thread for its line hook
    interpreter.forget(chunk);
  }
  return engine;
}

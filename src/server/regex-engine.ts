/**
 * The regular expressions of JSONPath filters and of redis-shake's key filters. JavaScript's own engine backtracks, so
 * a client's pattern or key could take years to match; re2js takes linear time. It is as large as a quarter of the
 * server, so it is a separate file in the build output and is loaded on first use.
 */
import type * as Re2js from 're2js';
import type { CompileRegex, Regex } from '../base/host.js';
import { loadLibrary } from './libraries.js';

export function regexCompiler(): CompileRegex {
  let engine: typeof Re2js | null = null;
  return (pattern) => {
    engine ??= loadLibrary('re2js') as typeof Re2js;
    try {
      return regexOf(engine.RE2JS.compile(pattern));
    } catch (error) {
      if (error instanceof engine.RE2JSException) return null;
      throw error;
    }
  };
}

/** re2js has no public way to empty the state cache of its automaton, but builds a new automaton on demand. */
interface Internals {
  readonly re2Input: { lazyDFA: object | null };
}

function regexOf(compiled: Re2js.RE2JS): Regex {
  return {
    test: (text) => compiled.test(text),
    programSize: () => compiled.programSize(),
    dropStates() {
      (compiled as unknown as Internals).re2Input.lazyDFA = null;
    },
  };
}

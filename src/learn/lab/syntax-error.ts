/** Locates a syntax error in a browser. Chromium gives its line only to an `error` listener, not to `catch`. */
import type { LocatedError } from '../exercises/compile.js';

export function locateSyntaxError(script: string): LocatedError | null {
  // An engine may report the line of the call to eval instead, so an error on a known line is tried first.
  return typeof reportError === 'function' && parse('\n\n)')?.line === 3 ? parse(script) : null;
}

function parse(script: string): LocatedError | null {
  let located: LocatedError | null = null;
  try {
    // biome-ignore lint/security/noGlobalEval: the script is only parsed, because its first statement throws
    globalThis.eval(`'use strict'; throw null; ${script}`);
  } catch (error) {
    if (!(error instanceof SyntaxError)) return null;
    const listener = (event: ErrorEvent): void => {
      event.preventDefault();
      located = { message: error.message, line: event.lineno };
    };
    addEventListener('error', listener, { once: true });
    reportError(error);
  }
  return located;
}

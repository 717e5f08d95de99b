/** What all commands need to read their arguments. HOT path (benchmark: timeseries). */
import { wrongArity } from '../../../base/errors.js';
import { parseDouble } from '../../../base/numbers.js';
import { integerAt } from '../../../commands/arguments.js';
import type { Handler } from '../../../commands/handler.js';
import { MAX_TEXT_BYTES, type Request } from '../../../resp/request.js';
import { SeriesError } from '../series-error.js';
import { MAX_TIME } from '../storage/samples.js';

const TOO_LARGE = `ERR TSDB: a command is limited to ${MAX_TEXT_BYTES >> 20} MiB`;
/** Leaves room for what `ts-compaction-policy` adds to a key and its labels, so that they can be loaded again. */
const MAX_COMMAND_BYTES = MAX_TEXT_BYTES - 256;

/** Checks the number of arguments, and replies with the error that `run` throws before it has replied. */
export function handler(run: Handler, min: number, max = Number.POSITIVE_INFINITY): Handler {
  return (request, reply, db, session) => {
    try {
      if (request.argc < min || request.argc > max) failArity(request);
      // A propagated command is longer than the one that the primary accepted.
      if (request.totalBytes() > MAX_COMMAND_BYTES && !session.fromPrimary) return reply.error(TOO_LARGE);
      run(request, reply, db, session);
    } catch (error) {
      if (!(error instanceof SeriesError)) throw error;
      reply.error(error.message);
    }
  };
}

export function failArity(request: Request): never {
  throw new SeriesError(wrongArity(request.text(0).toLowerCase()));
}

/** The index of a keyword, or 0. Clients rely on options being found anywhere, even after LABELS. */
export function indexOf(request: Request, word: string, from: number): number {
  for (let i = from; i < request.argc; i++) if (request.is(i, word)) return i;
  return 0;
}

/** The index of argument `i` in `words`, or -1. */
export function choiceAt(request: Request, i: number, words: readonly string[]): number {
  return i < request.argc ? words.findIndex((word) => request.is(i, word)) : -1;
}

/** An integer, cut to MAX_TIME. NaN if the argument is invalid or missing. */
export function boundedAt(request: Request, i: number): number {
  return i < request.argc ? Math.min(integerAt(request, i), MAX_TIME) : Number.NaN;
}

export function doubleAt({ argc, buf, off, len }: Request, i: number): number {
  return i < argc ? parseDouble(buf, off[i], len[i]) : Number.NaN;
}

export function isSymbol({ buf, off, len }: Request, i: number, symbol: string): boolean {
  return len[i] === 1 && buf[off[i]] === symbol.charCodeAt(0);
}

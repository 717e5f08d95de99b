/** The FILTER of FT.CREATE, which decides whether a key is indexed. */
import { DEFAULT_PROFILE } from '../../../base/profiles.js';
import { SearchError } from '../search-error.js';
import { type Bindings, compileExpression } from './compile.js';
import { type Expression, parseExpression } from './parser.js';
import { isTrue, type Row } from './value.js';

export type KeyFilter = (read: (name: string) => string | number | null | undefined) => boolean;

/** A limit on bytes rather than time, so that a replica reaches the same decision as its primary. */
const MAX_BYTES_PER_KEY = 64 * 1024 * 1024;

/** Throws a `SearchError` for invalid syntax. A key passes only if the filter is known to be true. */
export function compileFilter(source: string, profile = DEFAULT_PROFILE): KeyFilter {
  const columns = new Map<string, number>();
  let spent = 0;
  const spend = (bytes: number): void => {
    if ((spent += bytes) > MAX_BYTES_PER_KEY) throw new SearchError('The filter reads too much');
  };
  const evaluate = compileCondition(parseExpression(source, profile), {
    environment: { profile, reserve: spend, scan: spend },
    checksCalls: false,
    columnOf: (name) => columns.get(name) ?? columns.set(name, columns.size).size - 1,
    matchedTermsColumn: () => undefined,
  });
  const names = [...columns.keys()];
  return (read) => {
    spent = 0;
    return attempt(() => evaluate(names.map((name) => read(name)))) === true;
  };
}

/** Null stands for unknown: a field is missing, or has a value of the wrong type. */
type Truth = boolean | null;

function attempt(evaluate: () => Truth): Truth {
  try {
    return evaluate();
  } catch (error) {
    if (error instanceof SearchError) return null;
    throw error;
  }
}

/** Uses three-valued logic, so that `@a>1 || @b>1` admits a key that has only one of the fields. */
function compileCondition(expression: Expression, bindings: Bindings): (row: Row) => Truth {
  if (expression.kind === 'not') {
    const operand = compileCondition(expression.operand, bindings);
    return (row) => negate(operand(row));
  }
  const at = expression.kind === 'chain' ? expression.rest.findIndex(([op]) => op === '&&' || op === '||') : -1;
  if (expression.kind !== 'chain' || at < 0) {
    const evaluate = compileExpression(expression, bindings);
    return (row) => attempt(() => isTrue(evaluate(row)));
  }
  // The logical operators bind least, so they are the last of a chain.
  const { first, rest } = expression;
  const head = compileCondition(at === 0 ? first : { ...expression, rest: rest.slice(0, at) }, bindings);
  const links = rest.slice(at).map(([op, right]) => [op === '||', compileCondition(right, bindings)] as const);
  return (row) => {
    let truth = head(row);
    for (const [decisive, right] of links) {
      if (truth === decisive) continue;
      const other = right(row);
      if (other !== !decisive) truth = other;
    }
    return truth;
  };
}

const negate = (truth: Truth): Truth => (truth === null ? null : !truth);

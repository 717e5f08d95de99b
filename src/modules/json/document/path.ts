/** The syntax tree of a JSONPath, which path-parser.ts builds and query.ts evaluates. */
import { Slice } from '../../../base/slice.js';
import { NULL } from './slots.js';

export type Selector =
  | { readonly kind: 'names'; readonly names: readonly Slice[] }
  | { readonly kind: 'indexes'; readonly indexes: readonly number[] }
  | { readonly kind: 'slice'; readonly start: number; readonly end: number; readonly step: number }
  | { readonly kind: 'wildcard' }
  /** `..`: the current value and everything in it. Another selector always follows. */
  | { readonly kind: 'descendants' }
  | { readonly kind: 'filter'; readonly filter: Filter };

export const OPERATORS = ['>=', '>', '<=', '<', '==', '!=', '=~'] as const;
export type Operator = (typeof OPERATORS)[number];

export type Filter =
  | { readonly kind: 'or' | 'and'; readonly filters: readonly Filter[] }
  | { readonly kind: 'exists'; readonly term: Term }
  | { readonly kind: 'comparison'; readonly left: Term; readonly operator: Operator; readonly right: Term };

export type Term =
  | { readonly kind: 'literal'; readonly value: Operand }
  | { readonly kind: 'current' | 'root'; readonly selectors: readonly Selector[] };

/** One side of a comparison: a literal, or a value that is loaded from a document. */
export class Operand {
  /** A type of slots.ts, or MISSING. */
  type = NULL;
  /** The value of a number, or 0 or 1 for a boolean. */
  number = 0;
  /** The exact value of an INT64. */
  integer = 0n;
  readonly text = new Slice();
  slot = 0;
}

/** The type of a term that matches no value, or more than one. */
export const MISSING = -1;

export interface Path {
  /** The path as the client sent it, as a byte string. */
  readonly text: string;
  /** A legacy path (`.a`, `a[0]`) stands for one value. A JSONPath (`$.a`) stands for all of its matches. */
  readonly isLegacy: boolean;
  /** The equivalent JSONPath. Some error messages show this, and others `text`. */
  readonly normalized: string;
  readonly selectors: readonly Selector[];
  /** Why the path is invalid, or null. */
  readonly error: string | null;
}

export const SYNTAX_ERROR_PREFIX = 'Error occurred on position';

/** Commands with several paths or keys skip a path with a syntax error, but never one that exceeds a limit. */
export function hasSyntaxError(path: Path): boolean {
  return path.error?.startsWith(SYNTAX_ERROR_PREFIX) === true;
}

export function isRoot(path: Path): boolean {
  return path.error === null && path.selectors.length === 0;
}

/** Whether the path names one position, so that JSON.SET can create it. */
export function isStatic(path: Path): boolean {
  return path.selectors.every(
    (selector) =>
      (selector.kind === 'names' && selector.names.length === 1) ||
      (selector.kind === 'indexes' && selector.indexes.length === 1),
  );
}

/**
 * Turns a student's source text into a function. This runs the text with the caller's privileges and without a time
 * limit, so call it in a worker that can be terminated. Playback never imports this file.
 */
import { findExercise } from './catalogue.js';
import { literal, printable } from './literal.js';
import type { CodeError, ExerciseName } from './types.js';

export type StudentFunction = (inputs: object) => unknown;

export interface LocatedError {
  readonly message: string;
  readonly line: number;
}

/** Parses a script without running it. The language has no standard way to get the line of a syntax error. */
export type SyntaxErrorLocator = (script: string) => LocatedError | null;

const EXPORT_KEYWORDS = /^([ \t]*)export[ \t]+(?:default[ \t]+|(?=function|const|let|var|async|\{))/gm;
/** Matches only a parameter with a name, in `function f(key)`, `(key) =>` or `key =>`. */
const FIRST_PARAMETER = /^(?:[\w$\s]*\(\s*)?([\w$]+)\s*[,)=]/;
/** `new Function` puts this many lines before the body. */
const HEADER_LINES = 2;

/** The source must define the exercise's function by name. It may define helpers too, and exports are ignored. */
export function compile(name: ExerciseName, source: string, locate?: SyntaxErrorLocator): StudentFunction | CodeError {
  const { functionName } = findExercise(name)!;
  const body = `'use strict'; ${source.replace(/^\ufeff?(#!.*)?/, '').replace(EXPORT_KEYWORDS, '$1')}`;
  try {
    new Function(body); // parsed alone, so that a message cannot mention the code that is appended below
  } catch (error) {
    return {
      kind: 'syntax',
      message: `Your code is not valid JavaScript: ${describeSyntaxError(error, body, locate)}.`,
    };
  }
  try {
    const load = new Function('module', `${body}\n; return typeof ${functionName} === 'function' && ${functionName};`);
    const found: unknown = load({ exports: {} });
    if (typeof found === 'function') return found as StudentFunction;
    return { kind: 'no-function', message: `Your code must define a function named ${functionName}.` };
  } catch (error) {
    return { kind: 'exception', message: `Your code threw ${describeThrown(error)} while it was loaded.` };
  }
}

function describeSyntaxError(error: unknown, body: string, locate?: SyntaxErrorLocator): string {
  const located = locate?.(body.trimEnd());
  const text = located ? `${printable(located.message)} on line ${located.line}` : printable((error as Error).message);
  // After an unclosed bracket, the engine complains about the end of the text or of its own wrapper.
  return /token '[)}]'|function literal|end of input/.test(text) ? `${text}. Check that all brackets are paired` : text;
}

/** Returns a hint if the function expects its inputs as separate parameters instead of one object. */
export function signatureHint(name: ExerciseName, rule: StudentFunction): string | null {
  const { functionName, inputs } = findExercise(name)!;
  const names = inputs.map((input) => input.name);
  const first = FIRST_PARAMETER.exec(String(rule))?.[1];
  if (first === undefined || (rule.length < 2 && !names.includes(first))) return null;
  return `The inputs arrive in one object, so the parameters need braces: ${functionName}({ ${names.join(', ')} }).`;
}

/** Describes an exception of compiled code, with its line in the source if the engine reports one. */
export function describeThrown(error: unknown): string {
  if (!(error instanceof Error)) return literal(error);
  const line = /(?:<anonymous>|> Function):(\d+):\d+/.exec(error.stack ?? '')?.[1];
  const text = `"${printable(`${error.name}: ${error.message}`)}"`;
  return line === undefined ? text : `${text} on line ${Number(line) - HEADER_LINES}`;
}

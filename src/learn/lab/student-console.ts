/** Captures what a student's code writes to `console` in the grader's worker. */
import { literal, printable } from '../exercises/literal.js';

const METHODS = ['log', 'info', 'debug', 'warn', 'error'] as const;
/** The page renders once for each call, so an endless loop must not reach it. */
const MAX_CALLS = 500;
const MAX_LENGTH = 50_000;

/** Within the limits, the browser's own console also gets the values, because it can expand nested objects. */
export function captureConsole(onOutput: (text: string) => void): void {
  let callsLeft = MAX_CALLS;
  let lengthLeft = MAX_LENGTH;
  for (const method of METHODS) {
    const original = console[method];
    console[method] = (...values: unknown[]): void => {
      if (callsLeft <= 0 || lengthLeft <= 0) return;
      original(...values);
      const text = values.map(format).join(' ').slice(0, lengthLeft);
      onOutput(text);
      callsLeft--;
      lengthLeft -= text.length;
      if (callsLeft === 0 || lengthLeft === 0) onOutput('(further output is omitted)');
    };
  }
}

function format(value: unknown): string {
  if (typeof value === 'string' || value instanceof Error || value instanceof RegExp)
    return String(value)
      .slice(0, MAX_LENGTH)
      .replace(/(?![\n\t])[\p{Cc}\p{Cf}]/gu, printable);
  return literal(value instanceof Map || value instanceof Set ? [...value] : value);
}

/** Formats questions, answers and whatever a student's code returns or throws, for messages. */

const MAX_TEXT = 200;
const MAX_ITEMS = 10;
const MAX_DEPTH = 2;

/** Shortens a text and escapes its control characters. */
export function printable(text: string): string {
  const short = text.length > MAX_TEXT ? `${text.slice(0, MAX_TEXT)}…` : text;
  return short.replace(/[\p{Cc}\p{Cf}]/gu, (char) => `\\u{${char.codePointAt(0)!.toString(16)}}`);
}

/** Formats a value like a JavaScript literal, on one line. Properties that are functions are left out. */
export function literal(value: unknown, depth = 0): string {
  if (typeof value === 'string') return `'${printable(value)}'`;
  if (typeof value === 'bigint') return `${printable(String(value))}n`;
  if (typeof value === 'function') return 'a function';
  if (typeof value !== 'object' || value === null) return printable(String(value));
  if ('then' in value) return 'a promise';
  if (depth === MAX_DEPTH) return '…';
  if (Array.isArray(value)) return `[${list(value, (item) => literal(item, depth + 1))}]`;
  const fields = Object.entries(value).filter(([, field]) => typeof field !== 'function');
  if (fields.length === 0) return '{}';
  return `{ ${list(fields, ([name, field]) => `${printable(name)}: ${literal(field, depth + 1)}`)} }`;
}

function list<T>(items: readonly T[], format: (item: T) => string): string {
  return items.slice(0, MAX_ITEMS).map(format).join(', ') + (items.length > MAX_ITEMS ? ', …' : '');
}

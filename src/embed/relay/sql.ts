/** What the text of a statement suggests. A wrong guess costs time or coverage, but never changes the statement. */

/** Bounds the work for a bulk insert. Both ends stay, because FOR UPDATE comes last. */
const MAX_LENGTH = 4000;
const LEADING_COMMENTS = /^(\s|--.*|\/\*[^!][\s\S]*?\*\/)+/;
/** Drivers send these when a pool grows or checks a connection, so counting them would shift the numbers of steps. */
const HOUSEKEEPING = [
  /^((set|show|use|reset|deallocate|discard|unlisten|close all)\b|$)/i,
  /^select (1( ?\+ ?1)?( as \w+)?$|@@|(pg_catalog\.)?(version|database|current_schema|current_setting|set_config)\()/i,
  /^select pg_advisory_unlock_all\(\)$/i,
  /^(select|with)\b.*\bpg_(type|range)\b/i,
];
/** The keywords and pure functions that a plain read may have before a parenthesis. */
const BEFORE_PARENTHESIS = new Set([
  ...'select distinct from join on using where and or not in any exists as by having'.split(' '),
  ...'count sum min max avg coalesce cast lower upper length'.split(' '),
]);

/** Returns one line of bounded length. The other functions take such a line. */
export function normalize(statement: string): string {
  const isLong = statement.length > MAX_LENGTH;
  const text = isLong ? `${statement.slice(0, MAX_LENGTH / 2)}...${statement.slice(-MAX_LENGTH / 2)}` : statement;
  return text
    .replace(LEADING_COMMENTS, '')
    .replace(/\s+/g, ' ')
    .replace(/^((?:create|alter|grant|set)\b.*?\b(?:password|identified)\b).*/i, '$1 (redacted)')
    .trim();
}

/** The pool of asyncpg releases all locks after each use, which matters only if the connection has one. */
export function isHousekeeping(line: string, hasSessionLock: boolean): boolean {
  if (hasSessionLock && unlocksSession(line)) return false;
  return line.split(';').every((part) => HOUSEKEEPING.some((pattern) => pattern.test(part.trim())));
}

export function verbOf(line: string): string {
  return /[a-z]+/i.exec(line)?.[0].toLowerCase() ?? 'query';
}

export function tableOf(line: string): string | undefined {
  return /\b(?:from|into|update) (?:["`]?\w+["`]?\.)?["`]?(\w+)/i.exec(line)?.[1];
}

/** An ORM's list of columns would fill the diagram, and hide the table and the condition. */
export function abbreviate(line: string): string {
  return line.replace(/^(select) (.*?) (from) /i, (all, select, columns, from) =>
    columns.length > 24 ? `${select} ... ${from} ` : all,
  );
}

/** Leaves out the values, which may be new in each run. */
export function shapeOf(line: string): string {
  return line.replace(/'[^']*'|\w+/g, (word) => (/['\d]/.test(word) ? '?' : word));
}

export function usuallyLocks(line: string): boolean {
  return /\b(insert|update|delete|replace|merge|share|call|truncate)\b|lock/i.test(line);
}

/** True for one SELECT that takes no lock and has no effect. Any unknown function may have one. */
export function isPlainRead(line: string): boolean {
  if (!/^select\b/i.test(line) || /\b(for|into|lock)\b|;.|:=|\.\.\./i.test(line)) return false;
  return [...line.matchAll(/([^\s(),=<>+*/|-]+) ?\(/g)].every(([, word]) =>
    BEFORE_PARENTHESIS.has(word!.toLowerCase()),
  );
}

/** Such a lock outlasts the transaction. */
export function locksSession(line: string): boolean {
  return /advisory_lock|\bget_lock|^lock tables/i.test(line);
}

export function unlocksSession(line: string): boolean {
  return /advisory_unlock|\brelease_(all_)?lock|^unlock tables/i.test(line);
}

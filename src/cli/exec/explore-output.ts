/** Finds the failure in the output of a test runner. The excerpt groups and explains cases, but decides no verdict. */
import { stripVTControlCharacters } from 'node:util';

const MAX_LINES = 8;
/** The first line of a failure. The first pattern with a match applies. */
const STARTS = [
  /^\s*--- FAIL: |^panic: /, // Go
  /^\s*\u25cf (?!Console)/, // Jest
  /^ +error: /, // TAP
  /^ +(Difference( \(.*\))?|Value is not \S+):$|^ +(code: 'UNCERTAIN_STATE'|message: ')/, // AVA
  /^\s*[\w.]*Assertion\w*Error\b/,
  /^\s*[\w.:]*(Error|Exception)( \[\w+\])?:|panicked at /,
];
/** A stack, a listing of source code, or the runner's summary. */
const END = /^\s*(at |[\u276f\u203a] |>? *\d+ ?\||(code|stack): |FAIL\b|goroutine \d|[-=\u23af]{10})/;
/** Go's logger starts each line with the time, which would give each case a cause of its own. */
const TIMESTAMP = /\d{4}[/-]\d\d[/-]\d\d[ T]\d\d:\d\d:\d\d([.,]\d+)?Z? ?/g;

export function excerptOf(output: string): string[] {
  const text = stripVTControlCharacters(output).replace(TIMESTAMP, '');
  const lines = failureIn(text.split(/[\r\n]+/).filter((line) => line.trim() !== ''));
  return lines.slice(0, MAX_LINES).map((line) => line.trim());
}

function failureIn(lines: readonly string[]): string[] {
  // Python prints the exception that it was handling first, and the one that ended the test last.
  const isFromPytest = (line: string): boolean => /^E( {3}|$)/.test(line);
  const last = lines.findLastIndex(isFromPytest);
  if (last >= 0) return lines.slice(lines.findLastIndex((line, i) => i < last && !isFromPytest(line)) + 1, last + 1);
  const rest = lines.slice(lines.findLastIndex((line) => line.startsWith('Traceback (most recent')) + 1);
  const start = STARTS.map((pattern) => rest.findIndex((line) => pattern.test(line))).find((index) => index >= 0);
  if (start === undefined) return rest.slice(-MAX_LINES);
  const end = rest.findIndex((line, i) => i > start && END.test(line));
  // `go test -v` prints the messages of a test before its verdict.
  const before = rest
    .slice(0, start)
    .slice(-1)
    .filter((line) => /_test\.go:\d+: /.test(line));
  return [...before, ...rest.slice(start, end < 0 ? undefined : end)];
}

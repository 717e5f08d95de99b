/**
 * Decides whether a list of glob patterns matches every name that another pattern matches, as `app*` does for `app:*`.
 * It runs all patterns side by side as automata, in search of a name that only the other pattern matches.
 */
import { Glob } from '../base/glob.js';

const ELEMENT = /\\.|\[(?:\\.|[^\]])*\]?|./gs;
const BYTES = Array.from({ length: 256 }, (_, byte) => Uint8Array.of(byte));
/** Patterns such as `*a????????????` have exponentially many states. Beyond this number, the answer is no. */
const MAX_STATES = 5000;

/** The strings have one character per byte. */
export function patternsCover(patterns: readonly string[], wanted: string): boolean {
  if (patterns.includes(wanted) || patterns.includes('*')) return true;
  // A position is an index in this list. Each pattern ends with '', and the wanted pattern comes first.
  const elements = [wanted, ...patterns].flatMap((pattern) => [...(pattern.match(ELEMENT) ?? []), '']);
  const wantedEnd = elements.indexOf('');
  const globs = new Map(elements.map((element) => [element, new Glob(Buffer.from(element, 'latin1'))]));
  const elementsMatching = (byte: Uint8Array): string[] => [...globs.keys()].filter((e) => globs.get(e)!.matches(byte));
  // Bytes that match the same elements lead to the same states.
  const inputs = [
    ...new Map(BYTES.map(elementsMatching).map((list) => [JSON.stringify(list), new Set(list)])).values(),
  ];
  const enter = (at: number): number[] => (elements[at] === '*' ? [at, ...enter(at + 1)] : [at]);
  const states = [elements.flatMap((_, at) => (at === 0 || elements[at - 1] === '' ? enter(at) : []))];
  const seen = new Set<string>();
  for (const state of states)
    for (const input of inputs) {
      const matching = state.filter((at) => input.has(elements[at]!));
      const next = [...new Set(matching.flatMap((at) => enter(elements[at] === '*' ? at : at + 1)))];
      if (!next.some((at) => at <= wantedEnd) || seen.size === seen.add(next.join()).size) continue;
      if (next.includes(wantedEnd) && !next.some((at) => at > wantedEnd && elements[at] === '')) return false;
      if (states.push(next) > MAX_STATES) return false;
    }
  return true;
}

/** The HIGHLIGHT and SUMMARIZE options of FT.SEARCH. */
import { isSpace } from '../../../base/numbers.js';
import { isInteger, mapBytes } from '../../scanning.js';
import { SearchError } from '../search-error.js';
import { findFragments, type Fragment, type MatchOf, openingOf, type SummaryStyle, summarize } from './summary.js';
import type { Tokenizer } from './tokenizer.js';

type Tags = readonly [open: string, close: string];

const NO_TAGS: Tags = ['', ''];
/** Tags and separators repeat, so a short command could otherwise ask for a value that exhausts the heap. */
const MAX_MARKUP_BYTES = 16 * 1024 * 1024;

export class Highlighting {
  /** The fields named after FIELDS. If there are any, all other fields are returned unchanged. */
  readonly fieldNames: string[] = [];
  /** By field name. The key null holds an option that has no FIELDS. */
  private readonly tags = new Map<string | null, Tags>();
  private readonly styles = new Map<string | null, SummaryStyle>();

  /** Reads the arguments after HIGHLIGHT, and returns the index of the next one. */
  parseHighlight(args: readonly string[], start: number): number {
    let { names, at } = this.parseFields(args, start, 'HIGHLIGHT');
    let tags: Tags = ['<b>', '</b>'];
    for (; args[at]?.toUpperCase() === 'TAGS'; at += 3) {
      if (at + 2 >= args.length) throw badArguments('HIGHLIGHT');
      tags = [args[at + 1], args[at + 2]];
    }
    for (const name of names) this.tags.set(name, tags);
    return at;
  }

  /** Reads the arguments after SUMMARIZE, and returns the index of the next one. */
  parseSummarize(args: readonly string[], start: number): number {
    let { names, at } = this.parseFields(args, start, 'SUMMARIZE');
    const style: SummaryStyle = { words: 20, fragments: 3, separator: '... ' };
    for (; ; at += 2) {
      const option = args[at]?.toUpperCase();
      if (option === 'LEN') style.words = countOf(args[at + 1], 'SUMMARIZE');
      else if (option === 'FRAGS') style.fragments = countOf(args[at + 1], 'SUMMARIZE');
      else if (option !== 'SEPARATOR') break;
      else if (at + 1 < args.length) style.separator = args[at + 1];
      else throw badArguments('SUMMARIZE');
    }
    for (const name of names) this.styles.set(name, style);
    return at;
  }

  render(field: string, text: string, tokenizer: Tokenizer, language: string, matchOf: MatchOf): string {
    if (this.fieldNames.length > 0 && !this.tags.has(field) && !this.styles.has(field)) return text;
    const tags = this.tags.get(field) ?? this.tags.get(null) ?? NO_TAGS;
    const style = this.styles.get(field) ?? this.styles.get(null);
    if (text === '' && matchOf('') !== undefined) return tags[0] + tags[1] + (style?.separator ?? '');
    tokenizer.reset(Buffer.from(text, 'latin1'), 0, text.length, language);
    const markup = tags[0].length + tags[1].length + (style?.separator.length ?? 0);
    const fragments = findFragments(tokenizer, matchOf, Math.floor(MAX_MARKUP_BYTES / Math.max(64, markup)));
    if (style === undefined) return withTags(text, 0, text.length, fragments, tags);
    // As in the real module, HIGHLIGHT keeps a text without matches from being shortened.
    if (fragments.length === 0) return tags === NO_TAGS ? squeeze(openingOf(text, style)) : text;
    return summarize(text, fragments, style)
      .map(({ start, end, fragment }) => squeeze(withTags(text, start, end, [fragment], tags)) + style.separator)
      .join('');
  }

  private parseFields(args: readonly string[], at: number, option: string): { names: (string | null)[]; at: number } {
    if (args[at]?.toUpperCase() !== 'FIELDS') return { names: [null], at };
    const end = at + 2 + countOf(args[at + 1], option);
    if (end > args.length) throw badArguments(option);
    const names = [...new Set(args.slice(at + 2, end))];
    for (const name of names) if (!this.tags.has(name) && !this.styles.has(name)) this.fieldNames.push(name);
    return { names: names.length > 0 ? names : [null], at: end };
  }
}

function withTags(text: string, start: number, end: number, fragments: readonly Fragment[], tags: Tags): string {
  let result = '';
  let at = start;
  for (const [from, to] of fragments.flatMap((fragment) => fragment.matches)) {
    result += text.slice(at, from) + tags[0] + text.slice(from, to) + tags[1];
    at = to;
  }
  return result + text.slice(at, end);
}

const squeeze = (text: string): string =>
  mapBytes(text, (byte, previous) => (!isSpace(byte) ? byte : isSpace(previous) ? -1 : 0x20));
const badArguments = (option: string): SearchError => new SearchError(`Bad arguments for ${option}`);

function countOf(text: string | undefined, option: string): number {
  if (text === undefined || text.length > 10 || !isInteger(text)) throw badArguments(option);
  return Number(text);
}

/** FT.SPELLCHECK index query [DISTANCE n] [TERMS INCLUDE|EXCLUDE name …] [PARAMS …] [DIALECT n] [FULLSCOREINFO] */
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { Arguments, checkArity, fail, toInteger } from '../arguments.js';
import { IndexView } from '../execution/index-view.js';
import { createQueryOptions, prepareQuery, readQueryOption } from '../execution/query-options.js';
import type { SearchIndex } from '../index/search-index.js';
import { childrenOf, type QueryNode, type TermNode } from '../query/ast.js';
import { double, type ReplyValue, record, simple, writeValue } from '../reply-value.js';
import type { Search } from '../search.js';
import { type CheckedWord, checkSpelling, type SpellingPlan } from './corrections.js';

const MAX_DISTANCE = 4;
const BAD_DISTANCE = `bad distance given, distance must be a natural number between 1 to ${MAX_DISTANCE}`;
const NO_TERMS = 'TERM arg is given but no TERM params comes after';

interface Plan extends SpellingPlan {
  /** FULLSCOREINFO: counts instead of shares, and also the words that are correct. */
  readonly showsCounts: boolean;
}

export function ftSpellcheck(search: Search, args: string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 3);
  const index = search.open(args[1], 'Unknown Index name');
  const plan = parseSpellcheck(search, index, args);
  const view = new IndexView(search, index, search.scopeOf(session));
  writeValue(reply, spellingReply(plan, checkSpelling(view, plan), view.documents, reply.resp === 3));
}

export function parseSpellcheck(search: Search, index: SearchIndex, args: string[]): Plan {
  const options = { ...createQueryOptions(search, args[2]), verbatim: true, noStopWords: true };
  const included: ReadonlySet<string>[] = [];
  const excluded: ReadonlySet<string>[] = [];
  let distance = 1;
  let showsCounts = false;
  for (const reader = new Arguments(args, 3); !reader.done; ) {
    if (reader.accept('DISTANCE')) {
      distance = toInteger(reader.next('DISTANCE arg is given but no DISTANCE comes after'));
      if (!(distance >= 1 && distance <= MAX_DISTANCE)) fail(BAD_DISTANCE);
    } else if (reader.accept('TERMS')) {
      const [mode, name] = [reader.next(NO_TERMS).toUpperCase(), reader.next(NO_TERMS)];
      if (mode !== 'INCLUDE' && mode !== 'EXCLUDE') fail('bad format, exlude/include operation was not given');
      const dictionary = search.catalog.dictionaries.get(name) ?? fail(`Dict does not exist: ${name}`);
      (mode === 'INCLUDE' ? included : excluded).push(dictionary);
    } else if (reader.accept('FULLSCOREINFO')) showsCounts = true;
    else if (reader.peek() === 'DIALECT' || reader.peek() === 'PARAMS') readQueryOption(reader, options);
    // As in Redis, whose documented syntax has words after the dictionary that it never reads.
    else reader.next();
  }
  return { words: wordsOf(prepareQuery(search, index, options)), distance, included, excluded, showsCounts };
}

function wordsOf(node: QueryNode): TermNode[] {
  return node.kind === 'term' ? [node] : childrenOf(node).flatMap(wordsOf);
}

export function spellingReply(
  { showsCounts }: Pick<Plan, 'showsCounts'>,
  words: readonly CheckedWord[],
  documents: number,
  isResp3: boolean,
): ReplyValue {
  const item = ([word, count]: [string, number]): ReplyValue => {
    const score = double(showsCounts || count === 0 ? count : count / documents);
    return isResp3 ? { map: [word, score] } : [score, word];
  };
  const results = words
    .filter(({ isIndexed }) => showsCounts || !isIndexed)
    .map(({ word, isIndexed, corrections }) => {
      const sorted = [...corrections].sort(([a, inA], [b, inB]) => inB - inA || (a < b ? -1 : 1));
      return [word, isIndexed ? simple('term exists in index') : sorted.map(item)];
    });
  if (isResp3) return record({ total_docs: showsCounts ? documents : undefined, results: { map: results.flat() } });
  return [...(showsCounts ? [documents] : []), ...results.map((result) => [simple('TERM'), ...result])];
}

/** The commands for synonyms, dictionaries and the values of tags. */
import type { Session } from '../../../commands/handler.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { checkArity, fail } from '../arguments.js';
import { IndexView } from '../execution/index-view.js';
import { writeValue } from '../reply-value.js';
import { bytesOfWords, type Synonyms } from '../schema/catalog.js';
import type { Search } from '../search.js';
import { foldCase } from '../text/case.js';
import { propagate } from './handler.js';

/** They are on the JavaScript heap, and a snapshot writes them in one step. */
const MAX_WORD_MIB = 64;
const MAX_GROUPS_PER_TERM = 4096;

function checkRoom({ catalog }: Search, words: readonly string[], session: Session): void {
  if (!session.fromPrimary && catalog.wordBytes + bytesOfWords(words) > MAX_WORD_MIB * 2 ** 20)
    fail(`Dictionaries and synonyms are limited to ${MAX_WORD_MIB} MiB`);
}

function checkGroups(synonyms: Synonyms, group: string, terms: readonly string[]): void {
  for (const term of terms) {
    const groups = synonyms.get(foldCase(term)) ?? [];
    if (groups.length >= MAX_GROUPS_PER_TERM && !groups.includes(group))
      fail('Maximum group IDs per term limit reached');
  }
}

export function ftSynUpdate(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 4);
  const { definition, synonyms } = search.open(args[1], 'Unknown index name');
  const skipScan = args[3].toUpperCase() === 'SKIPINITIALSCAN';
  const terms = args.slice(skipScan ? 4 : 3);
  if (search.context.engine.profile.searchStrictDefinitions && !session.fromPrimary)
    checkGroups(synonyms, args[2], terms);
  checkRoom(
    search,
    terms.flatMap((term) => [term, args[2]]),
    session,
  );
  search.catalog.apply({ kind: 'synonyms', index: definition.name, group: args[2], terms, skipScan });
  propagate(search, 'FT.SYNUPDATE', args);
  reply.ok();
}

export function ftSynDump(search: Search, args: readonly string[], reply: ReplyWriter): void {
  checkArity(args, 2, 2);
  const { synonyms } = search.open(args[1], 'Unknown index name');
  writeValue(reply, { map: [...synonyms.keys()].sort().flatMap((term) => [term, synonyms.get(term)!]) });
}

/** FT.DICTADD and FT.DICTDEL. */
export function ftDictChange(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 3);
  const command = args[0].toUpperCase();
  const isAdding = command === 'FT.DICTADD';
  const known = search.catalog.dictionaries.get(args[1]) ?? new Set();
  const words = [...new Set(args.slice(2))].filter((word) => word !== '' && known.has(word) !== isAdding);
  if (isAdding) checkRoom(search, words, session);
  if (words.length > 0) {
    search.catalog.apply({ kind: isAdding ? 'add-words' : 'delete-words', dictionary: args[1], words });
    propagate(search, command, args);
  }
  reply.integer(words.length);
}

export function ftDictDump(search: Search, args: readonly string[], reply: ReplyWriter): void {
  checkArity(args, 2, 2);
  writeValue(reply, { set: [...(search.catalog.dictionaries.get(args[1]) ?? [])].sort() });
}

export function ftTagVals(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 3, 3);
  const view = new IndexView(search, search.open(args[1], 'Unknown Index name'), search.scopeOf(session));
  writeValue(reply, { set: tagValues(view, args[2]) });
}

export function tagValues(view: IndexView, name: string): string[] {
  const { field, tags } = view.index.field(name) ?? fail('No such field');
  if (field.type !== 'TAG') fail('Not a tag field');
  const values: string[] = [];
  tags?.each((tag) => {
    view.budget.allocate(32 + tags.names.nameLength(tag));
    if (view.frequency(tag) > 0) values.push(tags.names.name(tag));
  });
  return values.sort();
}

/** FT.INFO, FT.TAGVALS, FT.SPELLCHECK and FT.PROFILE in a cluster. */
import type { Asking, WriteReply } from '../../shards/shards.js';
import { checkArity } from '../arguments.js';
import { describeIndex } from '../commands/info.js';
import { parseProfile, replyProfile } from '../commands/profile.js';
import { tagValues } from '../commands/words.js';
import { IndexView } from '../execution/index-view.js';
import { double, type ReplyValue, record, simple, writeValue } from '../reply-value.js';
import { type CheckedWord, checkSpelling } from '../spelling/corrections.js';
import { parseSpellcheck, spellingReply } from '../spelling/spellcheck.js';
import { searchEverywhere } from './hits.js';
import { hybridEverywhere } from './hybrid.js';
import { collect } from './parts.js';
import type { Coordinator, Part, PartContext } from './questions.js';
import { aggregateEverywhere } from './rows.js';

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);

export function* infoEverywhere(coordinator: Coordinator, args: string[]): Asking<WriteReply> {
  checkArity(args, 2);
  const info = mergeInfo('', yield* collect(coordinator, INFO, args));
  return (reply) => writeValue(reply, info);
}

const SAME_ON_ALL = 'index_name index_options index_definition index_capacity attributes stopwords_list'.split(' ');

/** The values have one shape, because the shards have one definition. */
function mergeInfo(name: string, values: readonly ReplyValue[]): ReplyValue {
  const [first] = values;
  if (SAME_ON_ALL.includes(name) || first === null) return first;
  if (typeof first === 'number') return mergeNumbers(name, values as number[]);
  if (typeof first === 'string' || 'simple' in first) return values.find((value) => textOf(value) !== 'N/A') ?? first;
  if ('double' in first)
    return double(
      mergeNumbers(
        name,
        (values as (typeof first)[]).map((value) => value.double),
      ),
    );
  const isMap = !Array.isArray(first);
  const lists = isMap ? (values as { map: ReplyValue[] }[]).map(({ map }) => map) : (values as ReplyValue[][]);
  const merged = lists[0].map((_, i, items) =>
    mergeInfo(
      isMap && i % 2 === 1 ? textOf(items[i - 1]) : '',
      lists.map((list) => list[i]),
    ),
  );
  return isMap ? { map: merged } : merged;
}

const textOf = (value: ReplyValue): string =>
  typeof value === 'string' ? value : (value as { simple: string }).simple;

function mergeNumbers(name: string, numbers: readonly number[]): number {
  if (name === 'indexing' || name === 'number_of_uses' || name.startsWith('dialect_')) return Math.max(...numbers);
  const known = numbers.filter((number) => !Number.isNaN(number));
  return name === 'percent_indexed' || name.endsWith('_avg') ? sum(known) / known.length : sum(numbers);
}

export function* tagValuesEverywhere(coordinator: Coordinator, args: string[]): Asking<WriteReply> {
  checkArity(args, 3, 3);
  const set = [...new Set((yield* collect(coordinator, TAG_VALUES, args)).flat())].sort();
  return (reply) => writeValue(reply, { set });
}

export function* spellcheckEverywhere(coordinator: Coordinator, args: string[]): Asking<WriteReply> {
  checkArity(args, 3);
  const shards = yield* collect(coordinator, SPELLING, args);
  const words = shards[0].words.flatMap((_, i) => {
    const checks = shards.flatMap((shard) => shard.words[i]);
    const pairs = checks.flatMap(({ corrections }) => [...corrections]).sort((a, b) => a[1] - b[1]);
    const isIndexed = checks.some((check) => check.isIndexed);
    return checks.length === 0
      ? []
      : [{ word: checks[0].word, isIndexed, corrections: new Map(isIndexed ? [] : pairs) }];
  });
  // A shard offers only words of the query's fields, but a word's documents count on every shard and in any field.
  const indexed = words.flatMap(({ corrections }) =>
    [...corrections].filter(([, count]) => count > 0).map(([word]) => ({ corrections, word })),
  );
  const counts = yield* collect(coordinator, FREQUENCIES, ['', args[1], ...indexed.map(({ word }) => word)]);
  for (const [i, { corrections, word }] of indexed.entries())
    corrections.set(word, sum(counts.map((shard) => shard[i])));
  const documents = sum(shards.map((shard) => shard.documents));
  return (reply) => writeValue(reply, spellingReply(shards[0], words, documents, reply.resp === 3));
}

const PROFILED = { SEARCH: searchEverywhere, AGGREGATE: aggregateEverywhere, HYBRID: hybridEverywhere };

export function* profileEverywhere(coordinator: Coordinator, args: string[]): Asking<WriteReply> {
  const { search, session } = coordinator;
  const { host } = search.context;
  const request = parseProfile(search, args);
  const { command, isLimited, isNewer, queryArgs } = request;
  const profile: Coordinator['profile'] = { detail: isLimited ? 'limited' : 'full', isNewer, reports: [] };
  const startedAt = host.monotonicMs();
  const write = yield* PROFILED[command]({ ...coordinator, profile }, queryArgs);
  const time = double(host.monotonicMs() - startedAt);
  const reports = profile.reports as [string, ReplyValue][];
  const fields = { 'Total profile time': time, Shards: { map: reports.flat() } };
  const older =
    session.resp === 3 ? record(fields) : Object.entries(fields).map(([name, value]) => [simple(name), value]);
  const newer = (): ReplyValue =>
    record({
      Shards: reports.map(([node, report]) => ({ map: [simple('Shard ID'), node, ...membersOf(report)] })),
      Coordinator: record({
        'Total profile time': search.setting('search-_print-profile-clock') ? time : undefined,
        Warning: [simple('None')],
      }),
    });
  return (reply) =>
    replyProfile(
      reply,
      request,
      () => write(reply),
      () => (isNewer ? newer() : older),
    );
}

/** Under Search 8 a shard's report is a map. */
const membersOf = (report: ReplyValue): readonly ReplyValue[] => (report as { map: ReplyValue[] }).map;

const viewOf = ({ search, args, scope }: PartContext): IndexView =>
  new IndexView(search, search.open(args[1], 'Unknown Index name'), scope());

const INFO: Part<ReplyValue> = {
  name: 'info',
  needsPrefixes: true,
  run: ({ search, args, resp, scope }) => describeIndex(search, args[1], scope, resp),
};

const TAG_VALUES: Part<string[]> = {
  name: 'tag-values',
  run: (context) => tagValues(viewOf(context), context.args[2]),
};

/** `words` has a list for each word of the query, which is empty if a dictionary excludes the word. */
const SPELLING: Part<{ words: CheckedWord[][]; documents: number; showsCounts: boolean }> = {
  name: 'spelling',
  run(context) {
    const view = viewOf(context);
    const plan = parseSpellcheck(context.search, view.index, context.args);
    const words = plan.words.map((word) => checkSpelling(view, { ...plan, words: [word] }));
    return { words, documents: view.documents, showsCounts: plan.showsCounts };
  },
};

const FREQUENCIES: Part<number[]> = {
  name: 'frequencies',
  run(context) {
    const view = viewOf(context);
    return context.args.slice(2).map((word) => view.frequency(view.index.terms.names.find(word)));
  },
};

export const REPORT_PARTS = [INFO, TAG_VALUES, SPELLING, FREQUENCIES];

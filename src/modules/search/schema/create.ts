/** Converts between the arguments of FT.CREATE and an index definition. */
import type { Profile } from '../../../base/profiles.js';
import { Arguments, fail } from '../arguments.js';
import { parseNumber } from '../number-text.js';
import { compileFilter } from '../expression/filter.js';
import { foldCase } from '../text/case.js';
import { languageNamed } from '../text/languages.js';
import type { IndexDefinition } from './definition.js';
import { fieldArguments, parseFields } from './fields.js';

type Draft = { -readonly [Name in keyof IndexDefinition]: IndexDefinition[Name] };

export const INDEX_FLAGS = [
  ['NOFREQS', 'noFreqs'],
  ['NOFIELDS', 'noFields'],
  ['NOOFFSETS', 'noOffsets'],
  ['NOHL', 'noHighlight'],
  ['MAXTEXTFIELDS', 'maxTextFields'],
  ['SKIPINITIALSCAN', 'skipInitialScan'],
] as const;

/** Options of RediSearch 1, which later versions also accept without an effect. */
const RETIRED_FLAGS = ['ASYNC', 'NOSCOREIDX'];

const TEXT_OPTIONS = [
  ['FILTER', 'filter'],
  ['LANGUAGE', 'language'],
  ['LANGUAGE_FIELD', 'languageField'],
  ['SCORE_FIELD', 'scoreField'],
  ['PAYLOAD_FIELD', 'payloadField'],
] as const;

/** `args[0]` is the name of the command. */
export function parseCreate(args: readonly string[], profile?: Profile): IndexDefinition {
  const draft: Draft = {
    name: args[1],
    on: 'HASH',
    prefixes: [],
    filter: null,
    language: 'english',
    languageField: null,
    score: 1,
    scoreField: null,
    payloadField: null,
    maxTextFields: false,
    noOffsets: false,
    noHighlight: false,
    noFields: false,
    noFreqs: false,
    skipInitialScan: false,
    indexAll: false,
    temporaryMs: null,
    stopWords: null,
    fields: [],
  };
  const reader = new Arguments(args, 2);
  while (!reader.accept('SCHEMA')) readOption(reader, draft);
  if (draft.prefixes.length === 0) draft.prefixes = [''];
  if (!(draft.score >= 0 && draft.score <= 1)) fail('Invalid score');
  draft.noHighlight ||= draft.noOffsets;
  draft.fields = parseFields(reader, draft, profile);
  return draft;
}

function readOption(reader: Arguments, draft: Draft): void {
  const word = reader.peek();
  const argument = reader.next('No schema found');
  const flag = INDEX_FLAGS.find(([keyword]) => keyword === word);
  const text = TEXT_OPTIONS.find(([keyword]) => keyword === word);
  if (flag !== undefined) draft[flag[1]] = true;
  else if (word === 'LANGUAGE') draft.language = languageNamed(reader.text(word)) ?? fail('Invalid language');
  else if (word === 'FILTER') compileFilter((draft.filter = reader.text(word)));
  else if (text !== undefined) draft[text[1]] = reader.text(word);
  else if (word === 'PREFIX') draft.prefixes = reader.list(word);
  else if (word === 'SCORE') draft.score = readScore(reader.text(word));
  else if (word === 'TEMPORARY') draft.temporaryMs = Math.min(reader.unsigned(word), 2 ** 40) * 1000;
  else if (word === 'STOPWORDS') draft.stopWords = [...new Set(reader.list(word).map(foldCase))].sort();
  else if (word === 'INDEXALL') draft.indexAll = readIndexAll(reader);
  else if (RETIRED_FLAGS.includes(word)) return;
  else if (word !== 'ON') fail(`Unknown argument \`${argument}\``);
  else if (reader.accept('HASH')) draft.on = 'HASH';
  else if (reader.accept('JSON')) draft.on = 'JSON';
  else fail(`Invalid rule type: ${reader.text(word)}`);
}

/** The range is checked after the other options. */
function readScore(text: string): number {
  return Number.isNaN(Number.parseFloat(text)) ? fail('Invalid score') : parseNumber(text);
}

function readIndexAll(reader: Arguments): boolean {
  const value = reader.text('INDEXALL').toUpperCase();
  if (value !== 'ENABLE' && value !== 'DISABLE') fail('Invalid argument for `INDEXALL`, use ENABLE/DISABLE');
  return value === 'ENABLE';
}

/** The arguments of FT.CREATE, from the name of the index on. */
export function createArguments(definition: IndexDefinition): string[] {
  const { name, on, prefixes, score, temporaryMs, stopWords, fields } = definition;
  return [
    [name, 'ON', on, 'PREFIX', String(prefixes.length), ...prefixes, 'SCORE', String(score)],
    TEXT_OPTIONS.flatMap(([keyword, option]) => (definition[option] === null ? [] : [keyword, definition[option]])),
    INDEX_FLAGS.filter(([, flag]) => definition[flag]).map(([keyword]) => keyword),
    definition.indexAll ? ['INDEXALL', 'ENABLE'] : [],
    temporaryMs === null ? [] : ['TEMPORARY', String(Math.ceil(temporaryMs / 1000))],
    stopWords === null ? [] : ['STOPWORDS', String(stopWords.length), ...stopWords],
    ['SCHEMA', ...fields.flatMap(fieldArguments)],
  ].flat();
}

/**
 * Converts between the catalog and the aux records of RediSearch.
 *
 *   ft_index0   before the keys   indexes (layout.ts)
 *   scdtype00   after the keys    dictionaries: name, then words, each with the score 1
 */
import { quote } from '../../../base/quoting.js';
import { MissingFeatureError } from '../../../keyspace/memory/segment-pool.js';
import { AFTER_KEYS, type AuxRecord, BEFORE_KEYS } from '../../../persistence/module-aux.js';
import type { AuxFormat, Definition, OnSkipped } from '../../module.js';
import type { Catalog } from '../schema/catalog.js';
import { createArguments, parseCreate } from '../schema/create.js';
import { pathErrorOf } from '../schema/paths.js';
import { missingFeatureOf } from '../schema/runtime.js';
import { SearchError } from '../search-error.js';
import { decodeIndex } from './decode.js';
import { encodeIndex, listFields, textField } from './encode.js';
import { FieldReader } from './field-reader.js';
import { INDEX_VERSION, type StoredIndex } from './layout.js';

const INDEXES = 'ft_index0';
const DICTIONARIES = 'scdtype00';
const WORDS_PER_COMMAND = 1000;
/** Holds the versions of a cluster's definitions (cluster/versions.ts). */
export const VERSIONS_DICTIONARY = '__sextet:versions';

interface Dictionary {
  readonly dictionary: string;
  readonly words: readonly string[];
}

export const AUX_FORMAT: AuxFormat = {
  names: [INDEXES, DICTIONARIES],
  dumpCommand: 'FT._DUMP',
  internalName: VERSIONS_DICTIONARY,
  check(record, library) {
    for (const item of decodeRecord(record, () => {})) {
      if ('words' in item) continue;
      const missing = missingFeatureOf(item.definition, library);
      if (missing !== null) throw new MissingFeatureError(`${labelOf(item)}: ${missing}`);
    }
  },
  definitions: (record, skipped) =>
    decodeRecord(record, skipped).map((item) => ('words' in item ? dictionaryCommands(item) : indexCommands(item))),
};

export function saveCatalog(catalog: Catalog): AuxRecord[] {
  const indexes = listFields(catalog.indexes, ([name, entry]) =>
    encodeIndex({ ...entry, aliases: catalog.aliasesOf(name) }),
  );
  const dictionaries = listFields(catalog.dictionaries, ([name, words]) => [
    textField(name),
    ...listFields(words, (word) => [textField(word), 1]),
  ]);
  return [
    { name: INDEXES, version: INDEX_VERSION, fields: [BEFORE_KEYS, ...indexes] },
    { name: DICTIONARIES, version: 1, fields: [AFTER_KEYS, ...dictionaries] },
  ].filter(({ fields: [, count] }) => count !== 0n);
}

/** An index replaces one with the same name. Returns the number of indexes and dictionaries. */
export function loadCatalog(catalog: Catalog, record: AuxRecord, skipped: OnSkipped): number {
  const items = decodeRecord(record, skipped);
  for (const item of items) {
    if ('words' in item) catalog.apply({ kind: 'add-words', ...item });
    else {
      const { definition, synonyms, aliases } = item;
      const index = definition.name;
      if (catalog.indexes.has(index)) catalog.apply({ kind: 'drop', index });
      catalog.apply({ kind: 'create', definition, synonyms, skipScan: false });
      for (const alias of aliases) catalog.apply({ kind: 'set-alias', alias, index });
    }
  }
  return items.length;
}

function decodeRecord({ name, version, fields }: AuxRecord, skipped: OnSkipped): (StoredIndex | Dictionary)[] {
  const attempt = <T>(subject: string, read: () => T[]): T[] => {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof SearchError)) throw error;
      skipped(`The ${subject} is skipped and must be created again: ${quoted(error.message)}`);
      return [];
    }
  };
  if (fields.length <= 1) return [];
  const items = attempt(`search data of type ${name} (version ${version})`, () => {
    const reader = new FieldReader(fields.slice(1));
    const list = reader.list(() => (name === INDEXES ? decodeIndex(reader, version) : decodeDictionary(reader)));
    reader.end();
    return list;
  });
  // The parser of FT.CREATE enforces the limits on which the index relies.
  return items.flatMap((item): (StoredIndex | Dictionary)[] =>
    'words' in item
      ? [item]
      : attempt(labelOf(item), () => [
          { ...item, definition: parseCreate(['FT.CREATE', ...createArguments(item.definition)]) },
        ]),
  );
}

function decodeDictionary(reader: FieldReader): Dictionary {
  const dictionary = reader.text();
  const scored = reader.list(() => [reader.text(), reader.double()] as const);
  return { dictionary, words: scored.map(([word]) => word) };
}

const quoted = (text: string): string => quote(Buffer.from(text, 'latin1'));
const labelOf = ({ definition }: StoredIndex): string => `search index ${quoted(definition.name)}`;

/** Like a load, the commands index all keys, whether these arrive earlier or later. */
export function indexCommands(index: StoredIndex): Definition {
  const { definition, synonyms, aliases } = index;
  const { name } = definition;
  // Only the replicated form accepts these in every profile.
  const isFaulty = pathErrorOf(definition) !== null || (definition.noFields && definition.maxTextFields);
  const command = isFaulty ? 'FT._CREATEIFNX' : 'FT.CREATE';
  const create = [[command, ...createArguments({ ...definition, skipInitialScan: false })]];
  const groups = new Map<string, string[]>();
  for (const [term, ids] of synonyms)
    for (const id of ids) {
      if (!groups.has(id)) groups.set(id, []);
      groups.get(id)?.push(term);
    }
  for (const [id, terms] of groups) create.push(['FT.SYNUPDATE', name, id, ...terms]);
  for (const alias of aliases) create.push(['FT.ALIASADD', alias, name]);
  // FT.DROPINDEX would delete the documents of a TEMPORARY index.
  return { label: labelOf(index), create, drop: [['FT.DROPINDEX', name, '_FORCEKEEPDOCS']] };
}

export function dictionaryCommands({ dictionary, words }: Dictionary): Definition {
  const batches: string[][] = [];
  for (let i = 0; i < words.length; i += WORDS_PER_COMMAND) batches.push(words.slice(i, i + WORDS_PER_COMMAND));
  return {
    label: `search dictionary ${quoted(dictionary)}`,
    isInternal: dictionary === VERSIONS_DICTIONARY,
    create: batches.map((batch) => ['FT.DICTADD', dictionary, ...batch]),
    drop: batches.map((batch) => ['FT.DICTDEL', dictionary, ...batch]),
  };
}

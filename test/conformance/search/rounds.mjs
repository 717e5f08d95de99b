/**
 * The commands of one round of the differential test, and the form in which replies are compared. What is left out here
 * is listed under "Limits and differences" in docs/data-types/SEARCH.md.
 */
import { decodeTagged } from '../../support/resp.mjs';
import { SearchGenerator } from './generator.mjs';

const INFO_FIELDS = /^\+(index_\w+|attributes|num_docs|stopwords_list|hash_indexing_failures|Index Errors)$/;

const CONDITIONS = 'tag range geo special FILTER GEOFILTER INKEYS';
const INTERSECTIONS = 'and optional slop FILTER GEOFILTER INKEYS';

/**
 * The faults of the real module. A row applies to a query that uses one feature of each of its groups. Such a query is
 * not sent if the fault changes the matches, and is sent with a scorer that ignores words if it changes the scores.
 */
const WRONG_MATCHES = [
  ['pattern', 'WITHSUFFIXTRIE'], // with a suffix trie, it ignores fields and misses terms
  ['slop SLOP', `pattern or expansion optional not NOOFFSETS ${CONDITIONS}`], // it loses or lacks positions
  ['special', 'INDEXEMPTY', 'and or optional'], // after a tag clause, it refuses the empty string in a TEXT field
  ['phrase', 'FILTER GEOFILTER INKEYS'], // the filter becomes a word of the phrase
  ['not', INTERSECTIONS, 'field INFIELDS'], // a skip within a negated field can lose a match
  ['null', 'RETURN SORTBY'], // it leaves out the null of a SORTABLE field
  ['NOINDEX', 'field INFIELDS'], // a restriction to such a field also empties intersections without text
  ['stop', 'or'], // a stop word removes other members of its union
  ['SORTBY', 'arrays'], // it cannot sort by an array
  ['SORTBY', 'JSON', 'dialect-3'], // sorting changes the format of some values
];
const WRONG_SCORES = [
  ['pattern'], // which of several matching terms counts depends on earlier documents
  [INTERSECTIONS, 'or expansion tags'], // so does which members of a nested union count
  ['optional', 'field INFIELDS phrase'], // it can score an optional clause that the document does not match
  ['PHONETIC'], // a short word repeats the sound of the word before it
  ['SORTBY', 'TFIDF TFIDF.DOCNORM BM25'], // it reports some low scores as 0
  ['weight', 'BM25STD tags or'], // the weight counts never or twice
  [CONDITIONS, `or ${INTERSECTIONS}`, 'TFIDF TFIDF.DOCNORM BM25'], // conditions without positions add to the distance
  ['range geo FILTER GEOFILTER', 'EXPLAINSCORE'], // the explanation shows the shape of its tree of ranges
];

const avoids = (faults, uses) =>
  !faults.some((groups) => groups.every((group) => group.split(' ').some((name) => uses.has(name))));

/** Returns the commands that define the index, and those that use it. */
export function roundOf(seed, queries) {
  const generator = new SearchGenerator(seed);
  const searches = (count, canScore) =>
    Array.from({ length: count }, () => generator.search('idx', canScore))
      .filter(({ uses }) => avoids(WRONG_MATCHES, uses))
      .map(({ args }) => args);
  return {
    setup: [['HELLO', 2 + (seed % 2)], ['FLUSHALL'], ...generator.define('idx')],
    commands: [
      ...generator.keys.map((key) => generator.insert(key)),
      ['FT.INFO', 'idx'],
      ['FT.TAGVALS', 'idx', 'g'],
      ...searches(queries * 0.75, (uses) => avoids(WRONG_SCORES, uses)),
      ...generator.keys.map(() => generator.write()),
      // The real module's statistics include deleted documents until its garbage collector runs.
      // It also leaves out a document that has only NOINDEX fields, which a write can produce.
      ...searches(generator.define('idx').flat().includes('NOINDEX') ? 0 : queries * 0.25, () => false),
    ],
  };
}

function pairsOf([, ...items]) {
  return items.flatMap((name, i) => (i % 2 === 0 ? [[name, items[i + 1]]] : []));
}

/** Sorts the fields of each document. The real module lists them in the order in which the query first saw them. */
function sortFields(value) {
  if (!Array.isArray(value)) return value;
  const isFields =
    value.length % 2 === 1 && value.slice(1).every((item) => typeof item === 'string' && !/^[+:]/.test(item));
  return isFields ? [value[0], ...pairsOf(value).sort().flat()] : value.map(sortFields);
}

/**
 * The real module divides 0 by 0 for a document without text, and NaN has no place in the order. It also
 * cannot sort a mix of JSON booleans and strings.
 */
export const isUndefined = (reply) => /"[$,]-?nan"|^-Error converting string/.test(reply);

/**
 * Returns the query for all scores of a search that is ranked by score, or null for any other command. A NaN disturbs
 * the order even if its document is on another page, or if the search does not ask for scores.
 */
export function withAllScores(args) {
  return args[0] === 'FT.SEARCH' && !args.includes('SORTBY') ? [...args, 'LIMIT', 0, 1000, 'WITHSCORES'] : null;
}

export function comparable(args, frame) {
  const reply = decodeTagged(frame);
  if (!Array.isArray(reply)) return reply.replace(/(?<=^-Syntax error) .*/, '');
  if (args[0] === 'FT.INFO')
    return JSON.stringify(pairsOf(reply).map((pair) => (INFO_FIELDS.test(pair[0]) ? pair : pair[0])));
  if (args[0] === 'FT.TAGVALS') return JSON.stringify(reply.sort());
  const text = JSON.stringify(args.includes('RETURN') ? reply : sortFields(reply));
  // Logarithms differ in the last digit.
  return text.replace(/(?<="[$,])\d+\.\d{11,}(?=")/g, (digits) => Number(Number(digits).toPrecision(13)));
}

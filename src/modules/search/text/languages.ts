/** The languages of documents and queries, and their stemmers. */
import { stem } from 'porter2';
import { SearchError } from '../search-error.js';
import { decodeUtf8, encodeUtf8 } from './characters.js';
import { canSegment } from './chinese.js';
import { ALGORITHMS, snowballStemmer } from './snowball.js';

/** Takes and returns a byte string in lower case. */
export type Stemmer = (word: string) => string;

/** No language has longer words, and some stemmers take quadratic time. */
const MAX_STEMMED_BYTES = 256;
const stemmers = new Map<string, Stemmer>();

/** Returns the name in lower case, or undefined if it is unknown. Throws if the runtime lacks the language. */
export function languageNamed(name: string): string | undefined {
  const language = name.toLowerCase();
  if (language === 'chinese' && !canSegment())
    throw new SearchError('The language chinese needs a runtime with Intl.Segmenter');
  return language === 'english' || language === 'chinese' || ALGORITHMS.has(language) ? language : undefined;
}

/** Throws if the runtime cannot run the stemmer. */
export function stemmerFor(language: string, library: (name: string) => unknown): Stemmer | null {
  if (language === 'chinese') return null;
  let stemmer = stemmers.get(language);
  if (stemmer === undefined) {
    const run = language === 'english' ? stemEnglish : loadStemmer(language, library);
    stemmer = (word) => (word.length > MAX_STEMMED_BYTES ? word : run(word));
    stemmers.set(language, stemmer);
  }
  return stemmer;
}

function loadStemmer(language: string, library: (name: string) => unknown): Stemmer {
  try {
    return snowballStemmer(() => library('snowball.wasm') as Uint8Array, language);
  } catch (error) {
    const { message } = error as Error;
    const advice = error instanceof RangeError ? '. It reserves 10 GiB of address space; check ulimit -v' : '';
    throw new SearchError(`The language ${language} needs a WebAssembly stemmer, which failed: ${message}${advice}`);
  }
}

function stemEnglish(word: string): string {
  const text = decodeUtf8(word);
  return text.includes('\ufffd') ? word : encodeUtf8(stem(text));
}

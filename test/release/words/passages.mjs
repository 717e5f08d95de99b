// @ts-check
/**
 * Finds the passages that a text shares with the strings of a program.
 *
 * Texts are compared as sequences of words. Case, punctuation, line breaks, numbers and format specifiers do not count,
 * so `Took %lld ms` equals both a template and a recorded line. A passage is measured in the program's string.
 */

const FORMAT_SPECIFIER = /%[-+#0]*[\d*]*(?:\.[\d*]+)?(?:ll|hh|[lhzjL])?[a-zA-Z@]/g;
/** Passages are looked up by their first words, which have at least this many letters together. */
const KEY_LETTERS = 14;

/**
 * @typedef {{ words: string[], starts: number[] }} Words
 * @typedef {Words & { text: string, source: string }} RealString
 * @typedef {{ key: string, text: string, source: string }} Passage
 *   `text` is in the program's spelling
 */

/** @param {string} text @returns {Words} */
function wordsOf(text) {
  const plain = text.replace(FORMAT_SPECIFIER, (specifier) => ' '.repeat(specifier.length));
  const matches = [...plain.matchAll(/\w+/g)].filter(([word]) => !/^(?:\d+|[\da-f]{40})$/.test(word));
  return { words: matches.map(([word]) => word.toLowerCase()), starts: matches.map((match) => match.index) };
}

/** One passage is part of another if its key is a substring of the other's. @param {string} text */
export const keyOf = (text) => ` ${wordsOf(text).words.join(' ')} `;

/** @param {string[]} words @param {number} at */
function lookupKey(words, at) {
  let key = '';
  for (let i = at; i < words.length && key.length < KEY_LETTERS; i++) key += words[i];
  return key.length < KEY_LETTERS ? '' : key;
}

export class PassageIndex {
  /** @type {Map<string, [RealString, number][]>} */
  #places = new Map();
  #seen = new Set();

  /** @param {number} minLength */
  constructor(minLength) {
    this.minLength = minLength;
  }

  /** A passage of several sources is attributed to the first. @param {string} source @param {string} text */
  add(source, text) {
    if (text.length < this.minLength || this.#seen.has(text)) return;
    this.#seen.add(text);
    const real = { ...wordsOf(text), text, source };
    for (let at = 0; at < real.words.length; at++) {
      const key = lookupKey(real.words, at);
      if (key === '') break;
      const places = this.#places.get(key) ?? [];
      places.push([real, at]);
      this.#places.set(key, places);
    }
  }

  /** The shared passages, each as long as possible. @param {string} text @returns {Generator<Passage>} */
  *find(text) {
    const { words } = wordsOf(text);
    let coveredUntil = 0;
    for (let at = 0; at < words.length; at++) {
      let longest;
      for (const [real, from] of this.#places.get(lookupKey(words, at)) ?? []) {
        let count = 0;
        while (from + count < real.words.length && real.words[from + count] === words[at + count]) count++;
        if (count === 0 || at + count <= coveredUntil) continue;
        const shared = real.text.slice(from === 0 ? 0 : real.starts[from], real.starts[from + count]);
        const passage = shared.replace(/\s+/g, ' ').trim();
        if (passage.length < this.minLength) continue;
        coveredUntil = at + count;
        longest = { key: keyOf(passage), text: passage, source: real.source };
      }
      if (longest) yield longest;
    }
  }
}

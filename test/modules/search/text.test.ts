import fc from 'fast-check';
import { expect, test } from 'vitest';
import { foldCase } from '../../../src/modules/search/text/case.js';
import { decodeUtf8, encodeUtf8 } from '../../../src/modules/search/text/characters.js';
import { stemmerFor } from '../../../src/modules/search/text/languages.js';
import { soundOf } from '../../../src/modules/search/text/phonetics.js';
import { StopWords } from '../../../src/modules/search/text/stop-words.js';
import { Tokenizer } from '../../../src/modules/search/text/tokenizer.js';
import { matchesWildcard } from '../../../src/modules/search/text/wildcard.js';
import { loadLibrary } from '../../../src/server/libraries.js';

function wordsOf(text: string, language = 'english') {
  const tokenizer = new Tokenizer(new StopWords(null));
  const bytes = Buffer.from(`x${text}x`);
  const words: string[] = [];
  tokenizer.reset(bytes, 1, bytes.length - 1, language);
  while (tokenizer.next()) words.push(decodeUtf8(tokenizer.text()));
  return words;
}

test.each([
  ['The Quick,brown\tFOX.', ['quick', 'brown', 'fox']],
  ['a_b e\\-Mail c\\\\d x\\ y\\', ['a_b', 'e-mail', 'c\\d', 'x y']],
  ['line\nbreak ÄPFEL', ['linebreak', 'äpfel']],
  ['It is. ', []],
])('the tokenizer splits %j', (text, words) => {
  expect(wordsOf(text)).toEqual(words);
});

test('the tokenizer keeps a long word whole', () => {
  expect(wordsOf(`${'Ab'.repeat(999)} z`)).toEqual(['ab'.repeat(999), 'z']);
});

test('every character folds to its lower case, whatever its neighbors', () => {
  const characters = Array.from({ length: 0x20000 }, (_, code) =>
    code >> 11 === 0x1b ? '' : String.fromCodePoint(code),
  );
  const lower = characters.map((character) => character.toLowerCase());
  expect(foldCase(encodeUtf8(characters.join(''))) === encodeUtf8(lower.join(''))).toBe(true);
  expect(wordsOf(`${'İȺ'.repeat(200)} É`)).toEqual(['i̇ⱥ'.repeat(200), 'é']);
});

test('folding keeps the bytes that are not UTF-8', () => {
  expect(foldCase('\xc3A\xc1\x81\xff\xc3\x89\x89\xe1\xba')).toBe('\xc3a\xc1\x81\xff\xc3\xa9\x89\xe1\xba');
});

test('Chinese text is segmented in the same way throughout a long text', () => {
  expect(wordsOf('我喜欢太平洋。'.repeat(200), 'chinese').join('/')).toBe('/我/喜欢/太平洋'.repeat(200).slice(1));
});

// The stems are those of the real module.
test.each([
  ['english', 'business', 'busi'],
  ['arabic', 'الوقت', 'وقت'],
  ['armenian', 'որոնք', 'որ'],
  ['basque', 'baina', 'bai'],
  ['catalan', 'gràcies', 'grac'],
  ['danish', 'ville', 'vil'],
  ['dutch', 'mensen', 'mens'],
  ['finnish', 'mutta', 'mut'],
  ['french', 'également', 'égal'],
  ['german', 'einen', 'ein'],
  ['greek', 'ήταν', 'ητ'],
  ['hindi', 'कहकर', 'कह'],
  ['hungarian', 'vagyok', 'vagy'],
  ['indonesian', 'adalah', 'ada'],
  ['irish', 'seachtar', 'seach'],
  ['italian', 'grazie', 'graz'],
  ['lithuanian', 'apie', 'ap'],
  ['nepali', 'मानिसहरूलाई', 'मानिस'],
  ['norwegian', 'kommer', 'komm'],
  ['portuguese', 'fazer', 'faz'],
  ['romanian', 'trebui', 'treb'],
  ['russian', 'почему', 'поч'],
  ['serbian', 'možemo', 'može'],
  ['spanish', 'gracias', 'graci'],
  ['swedish', 'eller', 'ell'],
  ['tamil', 'மரங்களில்', 'மரங்'],
  ['turkish', 'bana', 'ba'],
  ['yiddish', 'געגאנגען', 'גײ'],
])('the %s stem of %s is %s', (language, word, stem) => {
  const stemmer = stemmerFor(language, loadLibrary)!;
  expect(decodeUtf8(stemmer(encodeUtf8(word)))).toBe(stem);
  expect(stemmer('\xffings\xe2')).toBe('\xffings\xe2');
});

test('words that sound alike have one phonetic term', () => {
  expect(['jon', 'john', 'boys', '123'].map(soundOf)).toEqual(['<JN', '<JN', '<PS', null]);
});

test('a wildcard pattern matches like its regular expression', () => {
  const parts = fc.array(fc.constantFrom('a', 'é', '?', '*', '\\*'), { maxLength: 5 });
  const texts = fc.string({ unit: fc.constantFrom('a', 'é', '𐐨', '*'), maxLength: 5 });
  const property = fc.property(parts, texts, (pattern, text) => {
    const source = pattern.map((part) => (part === '?' ? '.' : part === '*' ? '.*' : part)).join('');
    return (
      matchesWildcard(encodeUtf8(pattern.join('')), encodeUtf8(text)) === new RegExp(`^${source}$`, 'u').test(text)
    );
  });
  fc.assert(property, { numRuns: 2000 });
});

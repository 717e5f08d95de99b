/**
 * Calls the Snowball stemmers in the WebAssembly binary of the package `multilingual-stemmer`. The package's own
 * JavaScript loads asynchronously, which a command cannot wait for.
 */
import { decodeUtf8 } from './characters.js';

/** The numbers that the binary gives to the languages of Redis. A test has a word for each. */
// biome-ignore format: a table
export const ALGORITHMS: ReadonlyMap<string, number> = new Map(Object.entries({
  arabic: 0, armenian: 1, basque: 2, catalan: 3, danish: 5, dutch: 6, finnish: 10, french: 11, german: 12, greek: 13,
  hindi: 14, hungarian: 15, indonesian: 16, irish: 17, italian: 18, lithuanian: 19, nepali: 20, norwegian: 21,
  portuguese: 24, romanian: 25, russian: 26, serbian: 27, spanish: 29, swedish: 30, tamil: 31, turkish: 32, yiddish: 33,
}));

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  stemmer_new(algorithm: number): number;
  /** Frees the word. The caller frees the stem. */
  stemmer_stem(stemmer: number, word: number, length: number): [stem: number, length: number];
  __wbindgen_malloc(length: number, alignment: number): number;
  __wbindgen_free(address: number, length: number, alignment: number): void;
}

declare const WebAssembly: {
  Module: { new (binary: Uint8Array): object; imports(module: object): { module: string; name: string }[] };
  Instance: new (module: object, imports: object) => { exports: Exports };
};

/** All languages share one instance, because each reserves gigabytes of address space. */
let shared: Exports | null = null;

function instantiate(binary: Uint8Array): Exports {
  const compiled = new WebAssembly.Module(binary);
  // Stemming calls none of the imports.
  const imports: Record<string, object> = {};
  for (const { module, name } of WebAssembly.Module.imports(compiled))
    imports[module] = { ...imports[module], [name]: unexpectedCall };
  return new WebAssembly.Instance(compiled, imports).exports;
}

export function snowballStemmer(readBinary: () => Uint8Array, language: string): (word: string) => string {
  const exports = (shared ??= instantiate(readBinary()));
  const stemmer = exports.stemmer_new(ALGORITHMS.get(language)!);
  return (word) => {
    // The binary assumes valid UTF-8.
    if (decodeUtf8(word).includes('\ufffd')) return word;
    const input = exports.__wbindgen_malloc(word.length, 1);
    Buffer.from(exports.memory.buffer).write(word, input, 'latin1');
    const [output, length] = exports.stemmer_stem(stemmer, input, word.length);
    const stem = Buffer.from(exports.memory.buffer).toString('latin1', output, output + length);
    exports.__wbindgen_free(output, length, 1);
    return stem;
  };
}

function unexpectedCall(): never {
  throw new Error('the stemmer called an import');
}

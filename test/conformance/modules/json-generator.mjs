/**
 * Generates random JSON documents, paths and commands. Documents and paths share a few names, so that most paths match.
 * All strings are byte strings.
 */
import { isUtf8 } from 'node:buffer';
import { makeRequest, parseLine, Random } from '../differential/grammar.mjs';

const utf8 = (text) => Buffer.from(text).toString('latin1');

export const KEYS = ['doc1', 'doc2', 'doc3'];

/** No name is a prefix of another, because RedisJSON then fails to delete both (docs/data-types/MODULES.md). */
const NAMES = ['a', 'b', 'c', 'd', '7', '3', 'long_member_name', 'x-y'];
const NUMBERS = (
  '0 1 2 3 -1 7 100 0.0 1.0 2.5 -0 -0.5 1e2 1E-7 0.00001 1e15 1e16 1.5e300 4294967296 140737488355327 140737488355328 ' +
  '-140737488355328 9007199254740993 9223372036854775807 -9223372036854775808 18446744073709551615 18446744073709551616'
).split(' ');
const STRINGS = [
  '',
  'a',
  'b',
  'ab',
  'six ch',
  'seven ch',
  'A long string of text',
  utf8('é€😀'),
  '\\n\\"\\\\\\u0001\\/',
];
const ESCAPES = ['\\u00e9', '\\ud83d\\ude00', '\\uFFFF', '\\u0000'];
const OPERATORS = ['==', '!=', '<', '<=', '>', '>='];
const PATTERNS = ['^a', 'b$', '(?i)^a', '[a-c]+', 'a|six', '^.$', '(', 's.*ch', ''];
const NOISE = [...'[]{}",:.\\ 0-eE$@*?()&|=<\'ux\n'];

const FORMAT = '(FORMAT (STRING | EXPAND | EXPAND1 | STRINGS))?';
const GRAMMAR = [
  [6, 'JSON.SET key root document'],
  [8, 'JSON.SET key path value (NX | XX)?'],
  [8, 'JSON.GET key (path)?'],
  [3, `JSON.GET key (INDENT blank | NEWLINE blank | SPACE blank | NOESCAPE)* ${FORMAT} (path)*`],
  [1, 'JSON.MGET (key)+ path'],
  [2, 'JSON.MSET doc1 path value doc2 (root | path) document'],
  [4, 'JSON.MERGE key path (value | document)'],
  [3, '(JSON.DEL | JSON.FORGET) key path'],
  [1, 'JSON.CLEAR key (path)?'],
  [1, 'JSON.DEL key'],
  [6, '(JSON.TYPE | JSON.RESP | JSON.STRLEN | JSON.OBJKEYS | JSON.OBJLEN | JSON.ARRLEN) key (path)?'],
  [2, 'JSON.TOGGLE key path'],
  [5, '(JSON.NUMINCRBY | JSON.NUMMULTBY) key path (number | number | value)'],
  [1, 'JSON.NUMPOWBY key path (index | 0.5 | 2.0)'],
  [2, 'JSON.STRAPPEND key (path)? (string | string | value)'],
  [2, 'JSON.ARRAPPEND key path (value)+'],
  [2, 'JSON.ARRINSERT key path index (value)+'],
  [3, 'JSON.ARRINDEX key path value (index)? (index)?'],
  [2, `JSON.ARRPOP key ${FORMAT} (path)? (index)?`],
  [2, 'JSON.ARRTRIM key path index index'],
  [1, 'JSON.DEBUG MEMORY key (path)?'],
].flatMap(([weight, line]) => Array(weight).fill(parseLine(line)));

export class JsonGenerator {
  constructor(seed) {
    const random = new Random(seed);
    this.random = random;
    const pools = {
      key: () => random.pick([...KEYS, ...KEYS, ...KEYS, ...KEYS, 'missing', 'text']),
      root: () => random.pick(['$', '.']),
      path: () => this.damaged(this.path(), 15),
      document: () => this.damaged(this.container(3), 15),
      value: () => this.damaged(this.value(random.below(3)), 25),
      number: () => this.number(),
      string: () => this.string(),
      index: () => this.index(),
      blank: () => random.pick(['', ' ', '\t', '\n']),
      odd: () => random.pick(['x', '1', '$', '.a', 'NX', 'FORMAT', '1.5', '']),
    };
    const entries = Object.entries(pools).map(([name, make]) => [name, () => Buffer.from(make(), 'latin1')]);
    this.pools = Object.fromEntries(entries);
  }

  command() {
    const args = makeRequest(this.random.pick(GRAMMAR), this.random, this.pools);
    // RedisJSON takes an optional argument that is not UTF-8 for absent, where sextet refuses it.
    return args.every((arg) => isUtf8(arg)) ? args.map((arg) => arg.toString('latin1')) : this.command();
  }

  /** In one of `rate` cases, cuts the text or changes one character. Text with multi-byte characters stays whole. */
  damaged(text, rate) {
    const { random } = this;
    if (random.below(rate) > 0 || /[\x80-\xff]/.test(text)) return text;
    const at = random.below(text.length + 1);
    if (random.below(4) === 0) return text.slice(0, at);
    return text.slice(0, at) + random.pick(['', random.pick(NOISE)]) + text.slice(at + random.below(2));
  }

  several(max, make) {
    return Array.from({ length: this.random.below(max + 1) }, make);
  }

  index() {
    return String(this.random.pick([0, 0, 1, 1, 2, 3, -1, -1, -2, -9, 9]));
  }

  number() {
    const { random } = this;
    if (random.below(6) > 0) return random.pick(random.below(2) === 0 ? NUMBERS : NUMBERS.slice(0, 10));
    const digits = () => `${1 + random.below(9)}${this.several(22, () => random.below(10)).join('')}`;
    const exponent = random.pick(['', '', `e${random.below(40) - 20}`, `e${random.below(660) - 350}`]);
    return `${random.pick(['', '-'])}${digits()}${random.pick(['', `.${digits()}`])}${exponent}`;
  }

  string() {
    return `"${this.random.pick(STRINGS)}${this.random.below(10) === 0 ? this.random.pick(ESCAPES) : ''}"`;
  }

  value(depth) {
    const choice = this.random.below(depth > 0 ? 12 : 6);
    if (choice >= 6) return this.container(depth);
    return choice < 3 ? this.number() : choice < 5 ? this.string() : this.random.pick(['true', 'false', 'null']);
  }

  container(depth) {
    const { random } = this;
    const comma = random.pick([',', ',', ', ', '\n,\t']);
    if (random.below(3) === 0) return `[${this.several(5, () => this.value(depth - 1)).join(comma)}]`;
    const members = this.several(7, () => `"${random.pick(NAMES)}":${this.value(depth - 1)}`);
    if (random.below(20) === 0) for (let i = 10; i < 40; i++) members.push(`"m${i}":${i}`);
    return `{${members.join(comma)}}`;
  }

  path() {
    const { random } = this;
    const selectors = Array.from({ length: random.pick([0, 1, 1, 1, 1, 2, 2, 3]) }, () => this.selector(2)).join('');
    if (random.below(3) > 0) return `$${selectors}`;
    return random.below(3) === 0 ? selectors.replace(/^\./, '') || '.' : selectors || '.';
  }

  selector(depth) {
    const { random } = this;
    const name = () => random.pick(NAMES);
    const bound = () => random.pick(['', this.index()]);
    const filter = () => (depth > 0 ? `[?(${this.filter(depth - 1)})]` : `.${name()}`);
    const forms = [
      ...Array(6).fill(() => `.${name()}`),
      () => `..${name()}`,
      () => `..${name()}`,
      () => random.pick(['.*', '[*]']),
      () => random.pick(['.*', '..*']),
      () => `${random.pick(['', '', '.', '..'])}[${this.index()}]`,
      () => `[${this.index()}, ${this.index()}]`,
      () => `["${name()}"${random.pick(['', `,'${name()}'`])}]`,
      () => `[${bound()}:${bound()}${random.pick(['', ':', ':2'])}]`,
      filter,
      () => `${random.pick(['', '..'])}${filter()}`,
    ];
    return random.pick(forms)();
  }

  filter(depth) {
    const { random } = this;
    const query = () => random.pick(['@', '@', '@', '$']) + this.several(1, () => this.selector(depth)).join('');
    const literal = () =>
      random.pick(['0', '1', '2', '1.0', '-0.5', '9007199254740993', 'true', 'null', '"a"', "'ab'"]);
    const comparison = () => `${query()}${random.pick(['', ' '])}${random.pick(OPERATORS)}${literal()}`;
    const forms = [
      comparison,
      comparison,
      query,
      () => `${query()} ${random.pick(OPERATORS)} ${query()}`,
      () => `${query()} =~ "${random.pick(PATTERNS)}"`,
      () => `${comparison()} ${random.pick(['&&', '||'])} ${this.filter(0)}`,
      () => `(${this.filter(0)}) ${random.pick(['&&', '||'])} ${comparison()}`,
    ];
    return random.pick(forms)();
  }
}
